// The methods of the client, which index.d.ts describes. Most of them call one method of the protocol.
'use strict';

const { Call } = require('./call.js');
const { Cluster } = require('./cluster.js');
const { Worker } = require('./consume.js');
const { BadRequest } = require('./errors.js');
const { follow } = require('./feed.js');
const limits = require('./limits.js');
const { kindOf, paramsOf } = require('./methods.js');
const { addressesOf, checkNode, checkOptions, checkRange, settingsOf } = require('./options.js');
const { monotonic, pause } = require('./system.js');
const { fromWire, toParams } = require('./values.js');
const { QueueWorker } = require('./work.js');

const INDEX_PAUSE_MS = 100; // Between two requests for a page whose index is being built.

/**
 * @typedef {object} Gaps Tells a loop how to handle a page from which items may be missing.
 * @property {() => void} warn called once if the loop continues without these items
 * @property {number} [waitMs] how long the loop requests the page again, for an index that is being built
 * @property {(page: any, more: object) => boolean} [isIn] by default, whether the page's `complete` is false
 */

/** @param {any} page */
const isIncomplete = (page) => page.complete === false;

/**
 * An answer with several pages. `await` gives the first page, and `for await` gives the items of all pages.
 * @template {object} Page
 */
class Pages {
  #ask;
  #items;
  #next;
  #gaps;
  #complete = true;

  /**
   * @param {(more: object) => Promise<Page>} ask
   * @param {keyof Page} items
   * @param {(page: Page) => object | null} next returns the parameters for the next page, or null
   * @param {Gaps} [gaps]
   */
  constructor(ask, items, next, gaps) {
    this.#ask = ask;
    this.#items = items;
    this.#next = next;
    this.#gaps = gaps;
  }

  get complete() {
    return this.#complete;
  }

  /** @type {Promise<Page>['then']} */
  then(resolve, reject) {
    return this.#ask({}).then(resolve, reject);
  }

  async *[Symbol.asyncIterator]() {
    const { warn, waitMs = 0, isIn = isIncomplete } = this.#gaps ?? {};
    let complete = (this.#complete = true);
    for (let more = /** @type {object | null} */ ({}); more; ) {
      const start = monotonic();
      let page = await this.#ask(more);
      while (complete && isIn(page, more) && monotonic() - start + INDEX_PAUSE_MS < waitMs) {
        await pause(INDEX_PAUSE_MS);
        page = await this.#ask(more);
      }
      if (complete && isIn(page, more)) {
        complete = this.#complete = false;
        warn?.();
      }
      yield* /** @type {any} */ (page[this.#items]);
      more = this.#next(page);
    }
  }
}

/**
 * Reports whether retention, which removes the oldest events first, has cut a page of an order's history.
 * @param {{ events: { version: number }[], more: boolean }} page
 * @param {{ fromVersion?: number, descending?: boolean }} options those of the first page
 * @param {{ fromVersion?: number }} next the parameters of a later page
 */
function lacksEvents({ events, more }, { fromVersion, descending }, next) {
  const start = next.fromVersion ?? fromVersion;
  if (descending) return !more && (events.length > 0 ? events[events.length - 1].version > 1 : start !== 0);
  const wanted = start || 1;
  return events.length > 0 ? events[0].version > wanted : wanted === 1 || 'fromVersion' in next;
}

class Client {
  #cluster;

  /**
   * @param {string | readonly string[]} [endpoints]
   * @param {import('../index.js').ClientOptions} [options]
   */
  constructor(endpoints, options = {}) {
    this.#cluster = new Cluster(addressesOf(endpoints), settingsOf(options));
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').CallOptions} options may also contain parameters of `method`
   * @param {Partial<import('./call.js').Frame>} [own] further settings, for the client's own use
   * @returns {Promise<any>}
   */
  async #call(method, params, options, own) {
    const { timeoutMs, deadlineMs, node, signal, ...more } = checkOptions(method, options);
    const { options: settings } = this.#cluster;
    if (timeoutMs !== undefined) checkRange('timeoutMs', timeoutMs, limits.TIMEOUT);
    if (deadlineMs !== undefined) checkRange('deadlineMs', deadlineMs, limits.DEADLINE);
    checkNode(node);
    // Spreading objects is slow in V8, and every call passes here.
    const all = Object.assign({}, params, toParams(more));
    const kind = kindOf(method, all);
    const frame = Object.assign(kind, own, {
      node,
      signal,
      timeoutMs: timeoutMs ?? settings.timeoutMs,
      deadlineMs: deadlineMs ?? settings.deadlineMs + kind.waitMs,
    });
    return new Call(this.#cluster, method, all, frame).run();
  }

  /**
   * @param {string} method
   * @param {object} [given]
   * @param {import('../index.js').CallOptions} [options]
   */
  async call(method, given = {}, options = {}) {
    /** @type {unknown} */
    let last;
    const accept = (/** @type {unknown} */ _, /** @type {unknown} */ answer) => void (last = answer);
    const params = paramsOf(method, given);
    const result = await this.#call(method, params, checkOptions('call', options), { accept });
    // For a result with the key `results`, the call returns only that list, with its errors as objects.
    return Array.isArray(result) ? { ...fromWire(last), results: result } : result;
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').ReadOptions} options
   * @param {string} items the key of the items in a page
   * @param {Gaps} [gaps]
   */
  #listing(method, params, options, items, gaps) {
    return new Pages(
      (more) => this.#call(method, params, { ...options, ...more }),
      items,
      ({ cursor }) => (cursor ? { cursor } : null),
      gaps,
    );
  }

  /** @param {string} subject the order or resource */
  #warnOfHistory(subject) {
    this.#cluster.options.log(`${subject}: the history is incomplete, because its start is not stored.`, 'warn');
  }

  // -- Orders ----------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['create']} */
  create(id, machine, attributes, options = {}) {
    return this.#call('order.create', { id, machine, attributes }, options);
  }

  /** @type {import('../index.js').Client['send']} */
  send(id, event, attributes, options = {}) {
    return this.#call('order.transition', { id, event, attributes }, options);
  }

  /**
   * @param {string} id
   * @param {string} reason
   * @param {import('../index.js').Attributes | null} [attributes]
   * @param {import('../index.js').AmendOptions & { dryRun?: boolean }} [options]
   */
  amend(id, reason, attributes, options = {}) {
    return this.#call('order.amend', { id, reason, attributes }, options);
  }

  /** @type {import('../index.js').Client['batch']} */
  async batch(operations, { atomic = false, ...options } = {}) {
    return this.#call('order.batch', { atomic, operations: operations.map(toParams) }, options);
  }

  /** @type {import('../index.js').Client['get']} */
  get(id, options = {}) {
    return this.#call('order.get', { id }, options);
  }

  /** @type {import('../index.js').Client['getMany']} */
  async getMany(ids, options = {}) {
    const orders = [];
    while (orders.length < ids.length) {
      const some = ids.slice(orders.length, orders.length + limits.IDS);
      const page = await this.#call('order.get_many', { ids: some }, options);
      orders.push(...page.orders);
    }
    return orders;
  }

  /** @type {import('../index.js').Client['history']} */
  history(id, options = {}) {
    const step = options.descending ? -1 : 1;
    return new Pages(
      (more) => this.#call('order.history', { id }, { ...options, ...more }),
      'events',
      ({ more, events }) => (more ? { fromVersion: events.at(-1).version + step } : null),
      { warn: () => this.#warnOfHistory(id), isIn: (page, next) => lacksEvents(page, options, next) },
    );
  }

  /** @type {import('../index.js').Client['list']} */
  list(machine, options = {}) {
    const { deadlineMs, log } = this.#cluster.options;
    return this.#listing('order.list', { machine }, options, 'orders', {
      waitMs: options?.deadlineMs ?? deadlineMs,
      warn: () => log(`${machine}: orders may be missing, because an index is still being built.`, 'warn'),
    });
  }

  /** @type {import('../index.js').Client['count']} */
  count(machine, options = {}) {
    return this.#call('order.count', { machine }, options);
  }

  /** @type {import('../index.js').Client['take']} */
  async take(machine, state, event, attributes, options = {}) {
    return (await this.#call('order.take', { machine, state, event, attributes }, options)).orders;
  }

  /** @type {import('../index.js').Client['work']} */
  async work(machine, state, event, handler, options = {}) {
    const queue = { machine, state, event };
    await new QueueWorker(this.#cluster, this.#call.bind(this), queue, handler, options).run();
  }

  /** @type {import('../index.js').Client['listRefusals']} */
  listRefusals(options = {}) {
    return this.#listing('order.refusals', {}, options, 'refusals');
  }

  // -- Resources -------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['putResource']} */
  putResource(kind, name, capacity, options = {}) {
    return this.#call('resource.put', { kind, name, capacity }, options);
  }

  /** @type {import('../index.js').Client['getResources']} */
  async getResources(kind, names, options = {}) {
    const resources = [];
    while (resources.length < names.length) {
      const some = names.slice(resources.length, resources.length + limits.IDS);
      const page = await this.#call('resource.get', { kind, names: some }, options);
      resources.push(...page.resources);
    }
    return resources;
  }

  /** @type {import('../index.js').Client['listResources']} */
  listResources(kind, options = {}) {
    return this.#listing('resource.list', { kind }, options, 'resources');
  }

  /** @type {import('../index.js').Client['resourceHistory']} */
  resourceHistory(kind, name, options = {}) {
    return this.#listing('resource.history', { kind, name }, options, 'changes', {
      warn: () => this.#warnOfHistory(`${kind}/${name}`),
    });
  }

  // -- The feed --------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['feed']} */
  feed(options = {}) {
    return this.#events(this.feedBatches(options), options.signal);
  }

  /**
   * @param {AsyncIterable<import('../index.js').FeedBatch>} batches
   * @param {AbortSignal} [signal]
   */
  async *#events(batches, signal) {
    for await (const { events } of batches) {
      for (const event of events) {
        yield event;
        if (signal?.aborted || this.#cluster.isClosed) break;
      }
    }
  }

  /** @type {import('../index.js').Client['feedBatches']} */
  feedBatches(options = {}) {
    return follow(this.#cluster, options);
  }

  /** @type {import('../index.js').Client['readFeed']} */
  readFeed(options = {}) {
    return this.#call('feed.read', {}, options);
  }

  /** @type {import('../index.js').Client['consume']} */
  async consume(name, handler, options = {}) {
    /** @type {import('./consume.js').Ask} */
    const ask = (method, params, { signal, accept } = {}) =>
      this.#call(method, params, { signal }, { accept, isOwn: true });
    const { log } = this.#cluster.options;
    const isClosed = () => this.#cluster.isClosed;
    await new Worker(ask, name, handler, checkOptions('consume', options), log, isClosed).run();
  }

  // -- Consumers -------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['putConsumer']} */
  putConsumer(name, options = {}) {
    return this.#call('consumer.put', { name }, options);
  }

  /** @type {import('../index.js').Client['getConsumer']} */
  async getConsumer(name, options = {}) {
    return (await this.#call('consumer.list', { name }, options)).consumers[0];
  }

  /** @type {import('../index.js').Client['listConsumers']} */
  async listConsumers(options = {}) {
    let page = await this.#call('consumer.list', {}, options);
    const { consumers } = page;
    while (page.cursor) {
      page = await this.#call('consumer.list', { cursor: page.cursor }, options);
      consumers.push(...page.consumers);
    }
    return consumers;
  }

  /** @type {import('../index.js').Client['listFailedEvents']} */
  listFailedEvents(name, options = {}) {
    return this.#listing('consumer.parked', { name }, options, 'parked');
  }

  /** @type {import('../index.js').Client['retryEvents']} */
  async retryEvents(name, seqs, options = {}) {
    return (await this.#call('consumer.retry', { name, seqs }, options)).count;
  }

  /** @type {import('../index.js').Client['skipEvents']} */
  async skipEvents(name, seqs, options = {}) {
    return (await this.#call('consumer.skip', { name, seqs }, options)).count;
  }

  /** @type {import('../index.js').Client['resetConsumer']} */
  async resetConsumer(name, fromSeq, options = {}) {
    const { warnings = [] } = await this.#call('consumer.reset', { name, from_seq: fromSeq }, options);
    for (const warning of warnings) this.#cluster.options.log(`${name}: ${warning}`, 'warn');
  }

  /** @type {import('../index.js').Client['stopConsumer']} */
  async stopConsumer(name, options = {}) {
    await this.#call('consumer.stop', { name }, options);
  }

  /** @type {import('../index.js').Client['startConsumer']} */
  async startConsumer(name, options = {}) {
    await this.#call('consumer.start', { name }, options);
  }

  /** @type {import('../index.js').Client['removeConsumer']} */
  async removeConsumer(name, options = {}) {
    await this.#call('consumer.remove', { name }, options);
  }

  // -- Personal data and retention -------------------------------------------------------------------

  /** @type {import('../index.js').Client['forget']} */
  forget(id, reason, options = {}) {
    return this.#call('order.forget', { id, reason }, options);
  }

  /** @type {import('../index.js').Client['forgetMatching']} */
  async forgetMatching(machine, match, reason, options = {}) {
    // As everywhere, `undefined` would be omitted. Here that would erase the data of other persons.
    const missing = Object.entries(match ?? {}).find(([, value]) => value === undefined);
    if (missing) {
      const field = `match.${missing[0]}`;
      throw new BadRequest(`\`${field}\` is undefined; give it a value, or omit it.`, { field });
    }
    const params = { machine, match, reason };
    const total = await this.#call('order.forget', params, options);
    while (total.cursor) {
      const page = await this.#call('order.forget', { ...params, cursor: total.cursor }, options);
      total.forgotten += page.forgotten;
      total.waiting += page.waiting;
      total.cursor = page.cursor;
      total.erased = [...new Set([...total.erased, ...page.erased])].sort();
      total.waitingOrders.push(...page.waitingOrders);
      if (page.selected) total.selected = [...(total.selected ?? []), ...page.selected];
      if (page.spellings) total.spellings = [...new Set([...(total.spellings ?? []), ...page.spellings])];
    }
    return total;
  }

  /** @type {import('../index.js').Client['listForgotten']} */
  listForgotten(options = {}) {
    return this.#listing('order.forgotten', {}, options, 'orders');
  }

  /** @type {import('../index.js').Client['putHold']} */
  async putHold(name, options = {}) {
    return (await this.#call('keep.hold', { name }, options)).seq;
  }

  /** @type {import('../index.js').Client['releaseHold']} */
  async releaseHold(name, options = {}) {
    await this.#call('keep.release', { name }, options);
  }

  /** @type {import('../index.js').Client['retention']} */
  retention(options = {}) {
    return this.#call('keep.status', {}, options);
  }

  // -- Machines and the cluster ----------------------------------------------------------------------

  /** @type {import('../index.js').Client['putMachine']} */
  putMachine(source, options = {}) {
    const text = ArrayBuffer.isView(source) ? Buffer.from(source) : source;
    return this.#call('machine.put', { source: String(text) }, options);
  }

  /** @type {import('../index.js').Client['getMachine']} */
  getMachine(machine, options = {}) {
    return this.#call('machine.get', { machine }, options);
  }

  /** @type {import('../index.js').Client['listMachines']} */
  async listMachines(options = {}) {
    return (await this.#call('machine.list', {}, options)).machines;
  }

  /** @type {import('../index.js').Client['status']} */
  status(options = {}) {
    return this.#call('cluster.status', {}, options);
  }

  /** @type {import('../index.js').Client['hello']} */
  hello(options = {}) {
    return this.#call('hello', { protocol: 1, client: this.#cluster.options.name }, options);
  }

  /** @type {import('../index.js').Client['ping']} */
  ping(options = {}) {
    return this.#call('ping', {}, options);
  }

  /** @type {import('../index.js').Client['close']} */
  close() {
    this.#cluster.close();
    return Promise.resolve();
  }

  [Symbol.asyncDispose]() {
    return this.close();
  }
}

module.exports = { Client };
