// The lease of one job of work(): the order's stay in the state that the take has entered.
//
// Each event of the job expects the last version that is known to belong to this stay, so it can never reach
// the order of another worker. After a conflict, the history shows whether the stay continues. A restore
// reuses versions, so all requests go only to nodes of the take's epoch.
'use strict';

const { onAbort } = require('./abort.js');
const {
  AbortError, Closed, NotFound, RequestIdReused, Timeout, VersionConflict, WrongCluster,
} = require('./errors.js');
const { textOf } = require('./failures.js');
const { HEARTBEAT_MIN, LEASE_CHECK, OVERDUE_CHECK, TIMER } = require('./limits.js');
const { checkOptions } = require('./options.js');
const { clearTimeout, monotonic, randomUUID, setImmediate, setTimeout } = require('./system.js');
const { copyParams } = require('./values.js');

/**
 * @typedef {import('../index.js').Order} Order
 * @typedef {import('../index.js').Receipt} Receipt
 * @typedef {import('../index.js').CallOptions} CallOptions
 * @typedef {'job' | 'heartbeat' | 'give back'} Purpose
 */

/**
 * Waits for the earlier events of a job, which may take as long as an outage, within the limits of a call.
 * @param {Promise<void>} line
 * @param {CallOptions} options
 * @returns {Promise<void>}
 */
function waitFor(line, { signal, deadlineMs }) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(new AbortError('The call was aborted.', { cause: signal?.reason }));
    /** @type {() => Error} */
    const late = () => new Timeout('The call timed out while an earlier event of the job was pending.');
    const expire = () => reject(late());
    const timer = deadlineMs === undefined ? undefined : setTimeout(expire, deadlineMs);
    const ignoreAbort = onAbort(signal, abort);
    if (signal?.aborted) abort();
    void line.then(() => {
      clearTimeout(timer);
      ignoreAbort();
      resolve();
    });
  });
}

class Lease {
  keepsResult = () => false; // Whether an outage may outlast the deadline.
  #onRelease;
  #link;
  #options;
  #id;
  #epoch;
  #takenAt; // On the cluster's clock, in microseconds.
  #receivedAt = monotonic(); // The same moment on the local clock.
  #version = 0; // The last version that is known to belong to the stay.
  #state;
  /**
   * edited: the job has lost the lease, but the stay continues, so the worker can still send `failed`.
   * @type {'held' | 'edited' | 'over'}
   */
  #stay = 'held';
  #loss = new AbortController(); // Its signal belongs to the job.
  #end = new AbortController(); // Ends the requests in progress.
  /** @type {Map<string | null, Purpose>} Own events without a final answer, by request id. */
  #pending = new Map();
  /** @type {Promise<void>} The last event in line. Each event needs the version from the one before. */
  #line = Promise.resolve();
  #readVersion = 0; // The version at which the deadline was last read.
  #hasDeadline = false;
  #beatMs = TIMER;
  #isBeating = true;
  /** @type {NodeJS.Timeout | undefined} */
  #deadlineTimer;
  /** @type {NodeJS.Timeout | undefined} */
  #beatTimer;

  /**
   * @param {import('./link.js').Link} link
   * @param {Order} order the result of the take
   * @param {number} epoch of the node that answered the take
   * @param {import('../index.js').WorkOptions} options
   * @param {(event: { id: string, event: string, to: string }) => void} onRelease receives the job's own
   *   event that leaves the state
   */
  constructor(link, order, epoch, options, onRelease) {
    this.#onRelease = onRelease;
    this.#link = link;
    this.#options = options;
    this.#id = order.id;
    this.#epoch = epoch;
    this.#takenAt = order.updatedAt;
    this.#version = order.version;
    this.#state = order.state;
    this.#watch(order);
  }

  /** Aborted when the lease is lost. */
  get signal() {
    return this.#loss.signal;
  }

  /** Whether the job may send events. False also if the job itself has moved the order out of the state. */
  get isHeld() {
    return this.#stay === 'held';
  }

  get #isStaying() {
    return this.#stay !== 'over';
  }

  /** @type {import('../index.js').Job['send']} */
  send = async (event, attributes, given = {}) => {
    const { timeoutMs, deadlineMs, node, signal, ...more } = checkOptions('order.transition', given);
    const params = copyParams({ actor: this.#options.actor, ...more, event, attributes });
    if (!this.isHeld) throw this.#conflict();
    const options = { timeoutMs, deadlineMs, node, signal };
    return this.#inTurn(() => this.#transition(params, options, 'job'), options);
  };

  /** Stops the heartbeat, and waits for the events in line. */
  async settle() {
    this.#isBeating = false;
    clearTimeout(this.#beatTimer);
    for (let last; last !== this.#line; ) await (last = this.#line);
  }

  /** Notes that the stay is over. An own event that has ended it may still be waiting for its receipt. */
  #leave() {
    this.#stay = 'over';
    clearTimeout(this.#deadlineTimer);
    clearTimeout(this.#beatTimer);
  }

  /** Ends all requests and timers. */
  end() {
    this.#leave();
    this.#end.abort();
  }

  /** @param {string} why */
  lose(why) {
    if (!this.#isStaying) return;
    this.end();
    this.#notify(why);
  }

  /** @param {string} why */
  #notify(why) {
    if (this.signal.aborted) return;
    this.#link.warn(`the lease of order ${this.#id} is lost: ${why}.`);
    this.#loss.abort(this.#conflict(`is lost: ${why}`));
  }

  #conflict(what = 'has ended') {
    const details = { outcome: 'refused', version: this.#version, state: this.#state };
    return this.signal.reason ?? new VersionConflict(`The lease of order \`${this.#id}\` ${what}.`, details);
  }

  // -- Events ----------------------------------------------------------------------------------------

  /**
   * @template T
   * @param {() => Promise<T>} action
   * @param {CallOptions} [options]
   */
  #inTurn(action, options = {}) {
    const result = waitFor(this.#line, options).then(action);
    this.#line = Promise.allSettled([this.#line, result]).then(() => {});
    return result;
  }

  /**
   * Sends an event, and repeats it with a newer version if others have sent harmless events.
   * @param {Record<string, any>} given
   * @param {CallOptions} options
   * @param {Purpose} purpose
   * @returns {Promise<Receipt>}
   */
  async #transition(given, options, purpose) {
    const params = { ...given, request_id: given.request_id ?? randomUUID() };
    const expected = given.expect_version; // The caller's own expectation, if it has one.
    for (;;) {
      if (expected > this.#version) await this.#refresh();
      if (this.#stay !== (purpose === 'give back' ? 'edited' : 'held')) throw this.#conflict();
      const version = this.#version;
      // The order might reach a higher version in the stay of another worker.
      if (expected > version) throw this.#conflict(`has not reached version ${expected}`);
      try {
        return await this.#attempt({ expect_version: version, ...params }, options, purpose);
      } catch (/** @type {any} */ error) {
        if (error instanceof RequestIdReused) return this.#replay(params, options, error);
        if (!(error instanceof VersionConflict || error instanceof NotFound)) throw error;
        await this.#refresh();
        if (this.#isStaying && (this.#version === version || expected !== undefined)) throw error;
      }
    }
  }

  /**
   * @param {Record<string, any>} params
   * @param {CallOptions} options
   * @param {Purpose} purpose
   * @returns {Promise<Receipt>}
   */
  async #attempt(params, options, purpose) {
    this.#pending.set(params.request_id, purpose);
    /** @type {Receipt} */
    let receipt;
    try {
      receipt = await this.#ask('order.transition', params, options);
    } catch (/** @type {any} */ error) {
      if (error.outcome === 'refused') this.#pending.delete(params.request_id);
      throw error;
    }
    this.#pending.delete(params.request_id);
    // The history may already have shown this event, or it may be the repeat of an old one.
    if (receipt.version < this.#version) return receipt;
    this.#version = receipt.version;
    this.#state = receipt.to;
    if (receipt.from !== receipt.to && this.#isStaying) this.#onRelease(receipt);
    if (receipt.from === receipt.to) void this.#refresh(); // The event may have moved the deadline.
    else if (purpose === 'heartbeat') this.lose(`the heartbeat has moved the order to ${receipt.to}`);
    else this.end();
    return receipt;
  }

  /**
   * Repeats an event whose request id the order already has, for example from an earlier run of the job. The
   * cluster recognises the repeat only if it expects the same version as the first request did.
   * @param {Record<string, any>} params
   * @param {CallOptions} options
   * @param {Error} refusal
   * @returns {Promise<Receipt>}
   */
  async #replay(params, options, refusal) {
    const first = (await this.#history(1)).find(({ requestId }) => requestId === params.request_id);
    if (!first) throw refusal;
    return this.#ask('order.transition', { expect_version: first.version - 1, ...params }, options);
  }

  /**
   * Calls a method for the order. Repeats the call during an outage, until the lease ends.
   * @param {string} method
   * @param {object} params
   * @param {CallOptions} [options]
   */
  async #ask(method, params, options = {}) {
    const stop = new AbortController();
    const signals = [this.#end.signal, options.signal];
    const listeners = signals.map((signal) => onAbort(signal, () => stop.abort(signal?.reason)));
    for (const signal of signals) if (signal?.aborted) stop.abort(signal.reason);
    const isRestored = () => this.#link.epoch !== this.#epoch;
    const isOver = () => options.deadlineMs !== undefined || isRestored();
    const settings = { ...options, signal: stop.signal, epoch: this.#epoch };
    try {
      return await this.#link.call(method, { ...params, id: this.#id }, settings, isOver);
    } catch (error) {
      if (isRestored()) this.lose('the cluster has been restored');
      if (error instanceof Closed || error instanceof WrongCluster) this.lose(textOf(error));
      throw this.#end.signal.aborted ? this.#conflict() : error;
    } finally {
      for (const ignoreAbort of listeners) ignoreAbort();
    }
  }

  // -- The history -----------------------------------------------------------------------------------

  /** @param {number} from the first version */
  async #history(from) {
    /** @type {import('../index.js').OrderEvent[]} */
    const all = [];
    for (;;) {
      const { events, more } = await this.#ask('order.history', { from_version: from });
      all.push(...events);
      if (!more || events.length === 0) return all;
      from = events.at(-1).version + 1;
    }
  }

  /** Reads the order and its new events, to learn whether the stay continues, and until when. */
  async #refresh() {
    const known = this.#version;
    try {
      /** @type {Order} */
      const order = await this.#ask('order.get', {});
      if (order.version > this.#version) await this.#catchUp();
      if (order.version < known || order.version > this.#version) this.lose('its history has a gap');
      this.#watch(order);
    } catch (error) {
      this.lose(`the order cannot be read: ${textOf(error)}`);
    }
  }

  /** Decides from the new events whether the stay continues. */
  async #catchUp() {
    let isEdited = false;
    const events = await this.#history(this.#version + 1);
    for (const { version, event, from, to, attributes, keepsValues, requestId } of events) {
      if (version <= this.#version) continue; // A receipt or another read was faster.
      if (version > this.#version + 1) return this.lose('its history has a gap');
      const isOwn = this.#pending.has(requestId);
      if (from !== to && (!isOwn || this.#pending.get(requestId) === 'heartbeat')) {
        return this.lose(`\`${event}\` has moved the order to ${to}`);
      }
      this.#version = version;
      this.#state = to;
      if (from !== to) {
        this.#onRelease({ id: this.#id, event, to });
        return this.#leave();
      }
      isEdited ||= !isOwn && !keepsValues && Object.keys(attributes).length > 0;
    }
    if (isEdited && this.isHeld) this.#giveBack();
  }

  /** Ends the job after an edit, and returns the order so that the job runs again with the new values. */
  #giveBack() {
    const { failed: event, actor } = this.#options;
    const reason = 'the order was edited during the job';
    if (event === undefined) return this.lose(reason);
    this.#stay = 'edited';
    void this.#inTurn(() => this.#transition({ event, actor, reason }, {}, 'give back')).then(
      () => this.end(),
      (error) => this.#warnIfStaying(event, error),
    );
    this.#notify(reason);
  }

  // -- Timers ----------------------------------------------------------------------------------------

  /**
   * Sets the timers for the order's present deadline.
   * @param {Order} order
   */
  #watch({ version, deadline }) {
    if (!this.#isStaying || version < this.#readVersion) return;
    this.#readVersion = version;
    this.#hasDeadline = deadline !== null;
    clearTimeout(this.#deadlineTimer);
    if (!deadline) return;
    const termMs = (Number(deadline.at) - this.#takenAt) / 1000;
    const left = this.#receivedAt + termMs - monotonic();
    // A timeout is overdue for a moment before it fires, and for long if an operator has paused timeouts.
    const ms = left > 0 ? left : Math.min(Math.max(-left, OVERDUE_CHECK.min), OVERDUE_CHECK.max);
    this.#deadlineTimer = setTimeout(() => void this.#checkDeadline(), Math.min(ms, TIMER));
    this.#beatMs = Math.min(this.#beatMs, Math.max(termMs / 3, HEARTBEAT_MIN));
    this.#beatTimer ??= this.#planHeartbeat(this.#beatMs);
  }

  async #checkDeadline() {
    let isAnswered = false;
    const check = () => {
      if (isAnswered) return;
      if (this.keepsResult()) timer.refresh();
      else this.lose('its deadline has passed, and the cluster does not respond');
    };
    // setImmediate() lets the client first read an answer that arrived while the event loop was blocked.
    const timer = setTimeout(() => setImmediate(check), LEASE_CHECK);
    await this.#refresh();
    isAnswered = true;
    clearTimeout(timer);
  }

  /** @param {number} ms */
  #planHeartbeat(ms) {
    const { heartbeat } = this.#options;
    if (heartbeat === undefined || !this.#isBeating || !this.isHeld) return undefined;
    return setTimeout(() => void this.#beat(heartbeat), ms);
  }

  /** @param {string} event */
  async #beat(event) {
    const start = monotonic();
    const send = () => this.#transition({ event, actor: this.#options.actor }, {}, 'heartbeat');
    if (this.#hasDeadline) await this.#inTurn(send).catch((error) => this.#warnIfStaying(event, error));
    this.#beatTimer = this.#planHeartbeat(Math.max(start + this.#beatMs - monotonic(), HEARTBEAT_MIN));
  }

  /**
   * @param {string} event
   * @param {unknown} error
   */
  #warnIfStaying(event, error) {
    if (!this.#isStaying || error === this.signal.reason) return;
    this.#link.warn(`order ${this.#id} has refused \`${event}\`: ${textOf(error)}`);
  }
}

module.exports = { Lease };
