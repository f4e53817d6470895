// Works on a queue: takes an order for each free slot, calls the handler, and sends the event for its result.
// lease.js ensures that a job changes its order only while it holds the lease.
'use strict';

const { onAbort, pauseUnlessAborted } = require('./abort.js');
const { Breaker } = require('./breaker.js');
const { BadRequest, Closed } = require('./errors.js');
const { describe, textOf } = require('./failures.js');
const { isScanning } = require('./judge.js');
const { Lease } = require('./lease.js');
const { BUSY_TAKE_WAIT, TAKE_DEADLINE, TAKE_ORDERS, TAKE_WAIT, TICK } = require('./limits.js');
const { Link } = require('./link.js');
const { checkOptions, checkRange } = require('./options.js');
const { Retries } = require('./retries.js');
const { clearTimeout, monotonic, setTimeout } = require('./system.js');
const { copyParams } = require('./values.js');

/**
 * The result of a take, and the epoch of the node that answered it.
 * @typedef {{ orders: import('../index.js').Order[], epoch: number, retries?: boolean, states?: string[] }}
 *   Taken
 */

const EVENT_OPTIONS = /** @type {const} */ (['done', 'failed', 'heartbeat']);

/** @param {any} error */
function reasonOf(error) {
  try {
    return describe(error.message || error);
  } catch {
    return describe(error); // A handler can throw any value, such as null.
  }
}

/** Returns the text of an exception, with its stack if it has one. @param {any} error */
function traceOf(error) {
  const text = textOf(error);
  try {
    return error.stack.includes(text) ? error.stack : `${text}\n${error.stack}`;
  } catch {
    return text;
  }
}

/** Returns a copy of the attributes that a handler has returned. @param {unknown} result */
function attributesOf(result) {
  if (result === undefined || result === null) return undefined;
  if (typeof result !== 'object' || Array.isArray(result)) {
    const type = Array.isArray(result) ? 'an array' : `a ${typeof result}`;
    throw new TypeError(`The handler returned ${type}; return an object with attributes, or nothing.`);
  }
  return copyParams({ attributes: result }).attributes;
}

/**
 * @param {unknown} handler
 * @param {object} given
 * @returns {import('../index.js').WorkOptions}
 */
function checkArguments(handler, given) {
  const options = checkOptions('work', given);
  if (typeof handler !== 'function') {
    throw new BadRequest('The handler must be a function.', { field: 'handler' });
  }
  checkRange('concurrency', options.concurrency ?? 1, Number.MAX_SAFE_INTEGER);
  if (options.waitMs !== undefined && !(typeof options.waitMs === 'number' && options.waitMs >= 0)) {
    throw new BadRequest('`waitMs` must be a number of at least 0.', { field: 'wait_ms' });
  }
  for (const field of EVENT_OPTIONS) {
    options[field] ??= undefined;
    if (options[field] !== undefined && typeof options[field] !== 'string') {
      throw new BadRequest(`\`${field}\` must be the name of an event.`, { field });
    }
  }
  return options;
}

/** One call of work(). */
class QueueWorker {
  #cluster;
  #link;
  #handler;
  #options;
  #takeParams;
  #retries;
  #breaker;
  #stop = new AbortController(); // Ends the takes, but not the jobs.
  /** @type {Set<Promise<void>>} The slots that have a job. */
  #busy = new Set();
  /** @type {Set<Lease>} */
  #leases = new Set();
  #idleSince = monotonic();
  #wake = () => {}; // Ends the wait for a free slot or for the breaker.

  /**
   * @param {import('./cluster.js').Cluster} cluster
   * @param {import('./link.js').CallOnce} call
   * @param {{ machine: string, state: string, event: string }} queue
   * @param {import('../index.js').JobHandler} handler
   * @param {import('../index.js').WorkOptions} options
   */
  constructor(cluster, call, queue, handler, options) {
    this.#cluster = cluster;
    this.#handler = handler;
    this.#options = checkArguments(handler, options);
    const { match, attributes, actor } = this.#options;
    this.#takeParams = copyParams({ ...queue, match, attributes, actor });
    this.#retries = new Retries(this.#options);
    this.#breaker = new Breaker(this.#retries.hasBackoff);
    this.#link = new Link(cluster, call, `${queue.machine} in ${queue.state}`);
  }

  async run() {
    const { signal } = this.#options;
    if (signal?.aborted) return;
    const listeners = [onAbort(signal, () => this.#stop.abort()), onAbort(this.#stop.signal, () => this.#wake())];
    const { promise: closed, reject } = Promise.withResolvers();
    listeners.push(onAbort(this.#cluster.closing.signal, () => this.#abandon(reject)));
    try {
      await Promise.race([this.#work().finally(() => this.#finish()), closed]);
    } finally {
      for (const ignoreAbort of listeners) ignoreAbort();
    }
  }

  /**
   * Ends the worker without waiting for its handlers, because their results can no longer be sent.
   * @param {(error: Error) => void} reject
   */
  #abandon(reject) {
    const isComplete = this.#options.signal?.aborted && this.#leases.size === 0;
    if (!isComplete) reject(new Closed('The client was closed.'));
    this.#stop.abort();
    for (const lease of this.#leases) lease.lose('the client was closed');
  }

  async #finish() {
    this.#stop.abort();
    await Promise.all(this.#busy);
  }

  async #work() {
    const { signal } = this.#stop;
    try {
      await this.#checkEvents();
      await this.#awaitEpoch();
      while (!signal.aborted) {
        if (this.#freeSlots === 0 || this.#breaker.delay > 0) {
          await this.#sleep();
          continue;
        }
        // A job that ends during the take may return its order to the queue, so another take must follow.
        const wasIdle = this.#isIdle;
        if ((await this.#take()) === 0 && wasIdle && this.#waitLeft() === 0) return;
      }
    } catch (error) {
      if (!signal.aborted || !(error instanceof Closed || this.#link.isOutage(error))) throw error;
    }
  }

  /** Waits for the end of a job, the shutdown, or the breaker's permission to use a free slot. */
  async #sleep() {
    const timer = this.#freeSlots > 0 ? setTimeout(() => this.#wake(), this.#breaker.delay) : undefined;
    await new Promise((resolve) => (this.#wake = () => resolve(undefined)));
    clearTimeout(timer);
  }

  get #isIdle() {
    return this.#busy.size === 0 && !this.#retries.arePending;
  }

  get #freeSlots() {
    return (this.#options.concurrency ?? 1) - this.#busy.size;
  }

  /** Returns the time until `waitMs` is over. It ends only while the worker is idle. */
  #waitLeft() {
    const { waitMs = Infinity } = this.#options;
    if (!this.#isIdle) return Math.max(waitMs, BUSY_TAKE_WAIT);
    return Math.max(0, this.#idleSince + waitMs - monotonic());
  }

  /**
   * Repeats a call during an outage. Gives up at the shutdown, or after `waitMs` if no slot is busy.
   * @param {string} method
   * @param {Record<string, any>} params
   * @param {Pick<import('./call.js').Frame, 'accept' | 'signal'>} settings
   */
  #call(method, params, settings) {
    const deadlineMs = Math.min(TAKE_DEADLINE, this.#cluster.options.deadlineMs + (params.wait_ms ?? 0));
    const end = monotonic() + (this.#options.waitMs ?? Infinity);
    const isOver = () => this.#stop.signal.aborted || (this.#busy.size === 0 && monotonic() >= end);
    return this.#link.call(method, params, { ...settings, deadlineMs }, isOver);
  }

  /** Rejects an event that no version of the machine has. This also proves the right `read`. */
  async #checkEvents() {
    const { machine } = this.#takeParams;
    const settings = { signal: this.#stop.signal };
    let unknown = EVENT_OPTIONS.filter((field) => this.#options[field] !== undefined);
    const consult = async (/** @type {number | undefined} */ version) => {
      const { events } = await this.#call('machine.get', { machine, version }, settings);
      unknown = unknown.filter((field) => !events.includes(this.#options[field]));
    };
    await consult(undefined);
    if (unknown.length === 0) return;
    /** @type {import('../index.js').Machines} */
    const { machines } = await this.#call('machine.list', {}, settings);
    for (const { version } of machines.find((one) => one.machine === machine)?.versions.reverse() ?? []) {
      await consult(version);
      if (unknown.length === 0) return;
    }
    const [field] = unknown;
    const name = this.#options[field];
    const message = `The machine \`${machine}\` has no event \`${name}\`; correct the option \`${field}\`.`;
    throw new BadRequest(message, { field, outcome: 'refused' });
  }

  /**
   * Until its first log entry, a restored cluster reports the epoch 0, and a new one 1. A job that was taken
   * after such a hello would lose its lease at the next one. The cluster has now answered a read, so the
   * leader's hello is final. It may still be 1, in a cluster that an old release has created.
   */
  async #awaitEpoch() {
    const cluster = this.#cluster;
    const { signal } = this.#stop;
    /** @type {import('./call.js').Frame['accept']} */
    const accept = (node, hello) => void cluster.greeted(node, hello);
    while (cluster.epoch <= 1) {
      const params = { protocol: 1, client: cluster.options.name };
      if ((await this.#call('hello', params, { signal, accept })).epoch !== 0) return;
      await pauseUnlessAborted(TICK, signal);
    }
  }

  /** Starts jobs in the free slots. Returns their number, or undefined if the take must be retried. */
  async #take() {
    const sentAt = monotonic();
    const isTrial = this.#breaker.isOpen;
    const taken = await this.#requestOrders(isTrial ? 1 : Math.min(this.#freeSlots, TAKE_ORDERS));
    if (!taken) return undefined;
    this.#retries.recordTake(taken.orders, sentAt);
    if (taken.orders.length > 0) this.#breaker.recordStart(isTrial);
    for (const order of taken.orders) {
      const slot = this.#occupy(order, taken).finally(() => {
        this.#busy.delete(slot);
        this.#idleSince = monotonic();
        this.#wake();
      });
      this.#busy.add(slot);
    }
    return taken.orders.length;
  }

  /**
   * @param {number} limit
   * @returns {Promise<Taken | undefined>}
   */
  async #requestOrders(limit) {
    let epoch = 0;
    const waitMs = Math.ceil(Math.min(TAKE_WAIT, this.#waitLeft()));
    const params = { ...this.#takeParams, ...this.#retries.takeParams(), limit, wait_ms: waitMs };
    try {
      // The shutdown does not abort this call, because the cluster may already have taken an order.
      const result = await this.#call('order.take', params, { accept: (node) => (epoch = node.epoch) });
      return { ...result, epoch };
    } catch (error) {
      if (!isScanning(error)) throw error;
      await pauseUnlessAborted(TICK, this.#stop.signal);
      return undefined;
    }
  }

  /**
   * Runs a job in a free slot, and reports its outcome to the breaker.
   * @param {import('../index.js').Order} order
   * @param {Taken} taken
   */
  async #occupy(order, { epoch, retries = false, states = [] }) {
    if (this.#cluster.isClosed) return;
    const { attempt = 1 } = order;
    const lease = new Lease(this.#link, order, epoch, this.#options, (event) =>
      this.#retries.recordRelease(event, attempt, states),
    );
    this.#leases.add(lease);
    const job = { order, attempt, signal: lease.signal, send: lease.send };
    const hasSucceeded = await this.#runJob(job, lease);
    await lease.settle();
    lease.end();
    this.#leases.delete(lease);
    if (lease.signal.aborted) return; // Neither a failure nor a success.
    const wasOpen = this.#breaker.isOpen;
    if (hasSucceeded) this.#breaker.recordSuccess();
    else this.#breaker.recordFailure(attempt, retries);
    if (this.#breaker.isOpen && !wasOpen) {
      this.#link.warn('jobs keep failing, so the worker slows down until one succeeds.');
    }
  }

  /** Lets the result of a handler that has just ended outlast an outage. @param {Lease} lease */
  #keepResult(lease) {
    const giveUpAt = monotonic() + (this.#options.waitMs ?? Infinity);
    lease.keepsResult = () => !this.#stop.signal.aborted && monotonic() < giveUpAt;
  }

  /**
   * Calls the handler, and sends `done` or `failed`. Returns false after a failure.
   * @param {import('../index.js').Job} job
   * @param {Lease} lease
   */
  async #runJob(job, lease) {
    const { id } = job.order;
    const { done, failed } = this.#options;
    try {
      const result = await this.#handler(job);
      this.#keepResult(lease);
      if (done === undefined || !lease.isHeld) return true;
      const attributes = attributesOf(result);
      await lease.settle();
      if (lease.isHeld) await lease.send(done, attributes);
      return true;
    } catch (error) {
      this.#keepResult(lease);
      if (!lease.signal.aborted || error !== lease.signal.reason) {
        this.#link.warn(`the job of order ${id} has failed: ${traceOf(error)}`);
      }
      await lease.settle();
      if (failed === undefined || !lease.isHeld) return false;
      await lease.send(failed, undefined, { reason: reasonOf(error) }).catch((refusal) => {
        if (lease.isHeld) this.#link.warn(`order ${id} has refused \`${failed}\`: ${textOf(refusal)}`);
      });
      return false;
    }
  }
}

module.exports = { QueueWorker };
