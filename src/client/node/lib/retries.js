// The retry schedule of a queue worker. The leader applies the backoff; the worker only tracks the retries
// that it must await before it returns.
'use strict';

const { BadRequest } = require('./errors.js');
const { DUE_MARGIN, PENDING_RETRIES, SCHEDULE } = require('./limits.js');
const { monotonic } = require('./system.js');

const DEFAULT_SCHEDULE = [1_000, 10_000, 60_000, 600_000];

/** @param {number} ms */
const isDelay = (ms) => Number.isInteger(ms) && ms >= 0 && ms <= SCHEDULE.delay;

class Retries {
  /** @type {number[]} */
  #schedule;
  #failed;
  #areAwaited;
  /** @type {Map<string, number>} The end of each backoff, by order id. */
  #pending = new Map();

  /** @param {import('../index.js').WorkOptions} options */
  constructor({ done, failed, retryMs = DEFAULT_SCHEDULE, waitMs = Infinity, waitForRetries = true }) {
    if (!Array.isArray(retryMs) || retryMs.length > SCHEDULE.length || ![...retryMs].every(isDelay)) {
      const expected = `an array of at most ${SCHEDULE.length} integers from 0 to ${SCHEDULE.delay}`;
      throw new BadRequest(`\`retryMs\` must be ${expected}.`, { field: 'retry_ms' });
    }
    this.#schedule = failed && failed !== done ? [...retryMs] : []; // Otherwise a cycle may be healthy.
    this.#failed = failed;
    this.#areAwaited = waitForRetries && waitMs < Infinity && this.hasBackoff;
  }

  get hasBackoff() {
    return this.#schedule.length > 0;
  }

  get arePending() {
    return this.#pending.size > 0;
  }

  takeParams() {
    return { failed: this.#failed, retry_ms: this.#schedule };
  }

  /**
   * Notes that a job's own event has ended its lease.
   * @param {{ id: string, event: string, to: string }} receipt
   * @param {number} attempt
   * @param {string[]} states the names of the queue's state
   */
  recordRelease({ id, event, to }, attempt, states) {
    if (!this.#areAwaited || event !== this.#failed || !states.includes(to)) return;
    const due = monotonic() + this.#schedule[Math.min(attempt, this.#schedule.length) - 1] + DUE_MARGIN;
    const key = this.#pending.size < PENDING_RETRIES ? id : '';
    this.#pending.set(key, Math.max(due, this.#pending.get(key) ?? due));
  }

  /**
   * @param {{ id: string }[]} orders
   * @param {number} sentAt
   */
  recordTake(orders, sentAt) {
    for (const { id } of orders) this.#pending.delete(id);
    if (orders.length > 0) return;
    // The orders that were due have left the queue, or are no longer eligible.
    for (const [key, due] of this.#pending) if (due <= sentAt) this.#pending.delete(key);
  }
}

module.exports = { Retries };
