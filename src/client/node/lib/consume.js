// Processes the events of a consumer: takes leases, calls the handler, and reports the results.
//
// A lease gives one worker some events of one shard for a limited time. A shard is a fixed subset of the
// orders. Until the lease ends, no other worker gets events of this shard. The worker renews the lease until
// the cluster has stored the results, so a handler may run for hours. The worker sends the results of a lease
// and, without waiting for the answer, requests the next lease.
//
// A handler may return operations on orders. The cluster executes them when it stores the results.
'use strict';

const { Closed } = require('./errors.js');
const { describe, isOutage, isRejected, textOf } = require('./failures.js');
const { CONSUMER_WAIT, LEASE_EVENTS, RETRY, STOPPED_PAUSE } = require('./limits.js');
const { Schedule } = require('./schedule.js');
const { clearInterval, monotonic, pause, randomUUID, setImmediate, setInterval } = require('./system.js');
const { copyOperations } = require('./values.js');

/**
 * @typedef {import('../index.js').ConsumerEvent} Event
 * @typedef {import('./schedule.js').Step} Step
 * @typedef {Pick<import('./call.js').Frame, 'signal' | 'accept'>} Settings
 * @typedef {(method: string, params: object, settings?: Settings) => Promise<any>} Ask calls one method
 */

const OPERATIONS = new Set(['create', 'transition']);

/**
 * Builds the parameters of `consumer.done`. If an event has failed, the cluster delivers it again together
 * with the later events of the same order. So the operations returned for those later events are omitted.
 * @param {Step[]} steps
 */
function reportOf(steps) {
  /** @type {{ seq: number, error: string }[]} */
  const failed = [];
  /** @type {object[]} */
  const operations = [];
  /** @type {Step[]} */
  const owners = []; // For each operation, the step that it came from.
  const orders = new Set();
  for (const step of steps) {
    const { event, error } = step;
    if (orders.has(event.id)) continue;
    if (error !== undefined) {
      orders.add(event.id);
      failed.push({ seq: event.seq, error });
      continue;
    }
    for (const operation of step.operations) {
      operations.push(operation);
      owners.push(step);
    }
  }
  return { failed, operations, owners };
}

/** One call of consume(). */
class Worker {
  #ask;
  #name;
  #handler;
  #options;
  #log;
  #isClosed;
  #leaseMs = 0;
  #concurrency = 1;

  /**
   * @param {Ask} ask
   * @param {string} name
   * @param {(event: Event) => unknown} handler
   * @param {import('../index.js').ConsumeOptions} options
   * @param {(message: string, level: 'info' | 'warn') => void} log
   * @param {() => boolean} isClosed whether the client is closed, so that no result can be reported
   */
  constructor(ask, name, handler, options, log, isClosed) {
    this.#ask = ask;
    this.#name = name;
    this.#handler = handler;
    this.#options = options;
    this.#log = log;
    this.#isClosed = isClosed;
  }

  async run() {
    const end = monotonic() + (this.#options.waitMs ?? Infinity);
    await this.#outlast(() => this.#readLeaseTime(), end);
    /** @type {Promise<void> | undefined} */
    let reporting;
    /** @type {Error | undefined} */
    let refusal; // The first error that #report() has thrown. It ends the loop.
    try {
      for (;;) {
        let taken = await this.#take(this.#options.waitMs);
        if (!taken && reporting) {
          // The shard of the last lease may have more events, but it is free only after the report.
          await reporting;
          if (!refusal) taken = await this.#take(0);
        }
        if (refusal || !taken) break;
        const stopRenewing = this.#renew(taken.lease);
        this.#concurrency = taken.concurrency ?? 1;
        const steps = await this.#handle(taken.events);
        reporting = Promise.resolve(reporting)
          .then(() => this.#report(taken.lease, steps))
          .catch((/** @type {Error} */ error) => void (refusal ??= error))
          .finally(stopRenewing);
        await new Promise(setImmediate); // Lets `consumer.done` be sent before the next `consumer.take`.
      }
    } finally {
      await reporting;
    }
    if (refusal) throw /** @type {Error} */ (refusal);
  }

  async #readLeaseTime() {
    const { signal } = this.#options;
    const { consumers } = await this.#ask('consumer.list', { name: this.#name, skip_lag: true }, { signal });
    this.#leaseMs = consumers[0].leaseMs;
    this.#concurrency = consumers[0].concurrency;
  }

  /** Returns a lease with its events. Returns undefined after `waitMs` without events, or after an abort. */
  async #take(waitMs = Infinity) {
    const { limit = Math.max(LEASE_EVENTS, 2 * this.#concurrency), actor, signal } = this.#options;
    const end = monotonic() + waitMs;
    const left = () => Math.max(0, Math.ceil(end - monotonic()));
    for (;;) {
      // A repeat with the same id returns the same lease.
      const params = { name: this.#name, limit, request_id: randomUUID(), actor };
      const settings = { signal, accept: this.#releaseIfAborted };
      const take = () =>
        this.#ask('consumer.take', { ...params, wait_ms: Math.min(CONSUMER_WAIT, left()) }, settings);
      const taken = await this.#outlast(take, end);
      if (taken?.lease) return taken;
      if (signal?.aborted || left() === 0) return undefined;
      if (taken.stopped !== null) await pause(Math.min(STOPPED_PAUSE, left()));
    }
  }

  /**
   * Repeats a call during an outage, until the time `end`. Returns undefined after an abort.
   * @param {() => Promise<any>} call
   * @param {number} end
   */
  async #outlast(call, end) {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (this.#options.signal?.aborted) return undefined;
        if (!isOutage(error) || monotonic() >= end) throw error;
      }
      await pause(RETRY.min);
    }
  }

  /**
   * After an abort, consumer.take may get a lease before its wait has ended. Releases this lease, which
   * would otherwise block its shard until it expires.
   * @type {import('./call.js').Frame['accept']}
   */
  #releaseIfAborted = (_, { lease }) => {
    if (!lease || !this.#options.signal?.aborted) return;
    const params = { name: this.#name, lease, count: 0 };
    this.#ask('consumer.done', params).catch(() => {});
  };

  /**
   * Calls the handler for the events, up to `concurrency` at a time, and returns the results. Stops early
   * after BATCH_TIME, if the signal is aborted, or if the client is closed; the remaining events then have no
   * result.
   * @param {Event[]} events
   */
  async #handle(events) {
    const schedule = new Schedule(events);
    await Promise.all(Array.from({ length: this.#concurrency }, () => this.#handleInTurn(schedule)));
    return schedule.handled();
  }

  /** @param {Schedule} schedule */
  async #handleInTurn(schedule) {
    while (!this.#options.signal?.aborted && !this.#isClosed()) {
      const step = schedule.begin();
      if (!step) return;
      const { event } = step;
      try {
        const result = /** @type {any} */ (await this.#handler(event));
        if (Array.isArray(result)) step.operations = copyOperations(result);
        else if (OPERATIONS.has(result?.op)) step.operations = copyOperations([result]);
      } catch (error) {
        if (this.#isShutdown(error)) return; // The event has no result, so it is delivered again.
        this.#log(`${this.#name}: event ${event.seq} of order ${event.id} failed: ${textOf(error)}`, 'warn');
        step.error = describe(error);
      }
      schedule.finish(step);
    }
  }

  /** Whether a handler has thrown because the worker is stopping. @param {any} error */
  #isShutdown(error) {
    const { signal } = this.#options;
    if (this.#isClosed()) return true;
    if (!signal?.aborted) return false;
    return [error, error?.cause].some(
      (one) => one === signal.reason || one?.name === 'AbortError' || one instanceof Closed,
    );
  }

  /**
   * Renews a lease until the returned function is called or the lease is lost.
   * @param {string} lease
   */
  #renew(lease) {
    const renew = async () => {
      const params = { name: this.#name, lease };
      try {
        await this.#ask('consumer.renew', params);
      } catch (/** @type {any} */ error) {
        // Only not_found means that the lease is lost. After any other error, renewing continues, because
        // the lease stays valid until another worker gets the shard.
        if (error.code !== 'not_found') return;
        clearInterval(timer);
        this.#log(`${this.#name}: a lease has expired; its events are delivered again.`, 'warn');
        await this.#readLeaseTime().catch(() => {}); // The consumer's lease time may be shorter now.
      }
    };
    const timer = setInterval(() => void renew(), this.#leaseMs / 3);
    return () => clearInterval(timer);
  }

  /**
   * Stores the results of a lease. Events that are not in `steps` can be leased again at once.
   * @param {string} lease
   * @param {Step[]} steps
   */
  async #report(lease, steps) {
    for (;;) {
      const { failed, operations, owners } = reportOf(steps);
      const params = { name: this.#name, lease, count: steps.length, failed, operations };
      try {
        await this.#ask('consumer.done', params);
        return;
      } catch (/** @type {any} */ error) {
        if (!isRejected(error)) {
          this.#log(`${this.#name}: results were not stored, so events may be redelivered: ${error}`, 'warn');
          return;
        }
        if (error.what === 'lease' || error.what === 'consumer') return; // The events are delivered again.
        if (owners.length === 0) throw error;
        if (error.index === undefined && owners[0] !== owners.at(-1)) {
          // The error names no operation, so all operations together may exceed a limit. The next attempt
          // reports only the events up to the first one that has operations.
          steps = steps.slice(0, steps.indexOf(owners[0]) + 1);
        } else {
          owners[error.index ?? 0].error = describe(error);
        }
      }
    }
  }
}

module.exports = { Worker };
