// Decides which events of a lease a worker may handle now. Each waits for the previous event of its order.
'use strict';

const { BATCH_TIME } = require('./limits.js');
const { monotonic } = require('./system.js');

/**
 * @typedef {import('../index.js').ConsumerEvent} Event
 * @typedef {object} Step an event and the result of its handler
 * @property {Event} event
 * @property {object[]} operations with the protocol's names
 * @property {string} [error]
 * @property {'blocked' | 'ready' | 'running' | 'finished'} state
 * @property {Step} [next] the next event of its order in the lease
 */

class Schedule {
  /** @type {Step[]} */
  #steps = [];
  #begun = -1; // The highest index that has begun.
  #end = monotonic() + BATCH_TIME;

  /** @param {Event[]} events */
  constructor(events) {
    /** @type {Map<string, Step>} */
    const latest = new Map();
    for (const event of events) {
      const previous = latest.get(event.id);
      /** @type {Step} */
      const step = { event, operations: [], state: previous ? 'blocked' : 'ready' };
      if (previous) previous.next = step;
      latest.set(event.id, step);
      this.#steps.push(step);
    }
  }

  /**
   * Returns the first event that need not wait. Only the first events of a lease can be reported, so after
   * BATCH_TIME, it still returns those before an event that has begun.
   */
  begin() {
    const index = this.#steps.findIndex(({ state }) => state === 'ready');
    const isLate = this.#begun >= 0 && index > this.#begun && monotonic() >= this.#end;
    if (index < 0 || isLate) return undefined;
    this.#begun = Math.max(this.#begun, index);
    this.#steps[index].state = 'running';
    return this.#steps[index];
  }

  /**
   * After a failure, the later events of the order are skipped: they are delivered again.
   * @param {Step} step
   */
  finish(step) {
    step.state = 'finished';
    if (step.next) step.next.state = 'ready';
    if (step.error === undefined) return;
    for (let later = step.next; later; later = later.next) later.state = 'finished';
  }

  /** Returns the steps before the first unfinished one. */
  handled() {
    const index = this.#steps.findIndex(({ state }) => state !== 'finished');
    return index < 0 ? this.#steps : this.#steps.slice(0, index);
  }
}

module.exports = { Schedule };
