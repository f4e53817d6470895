// The methods of the client, which index.d.ts describes. Most of them call one method of the protocol.
'use strict';

const { Call } = require('./call.js');
const { Cluster } = require('./cluster.js');
const { Worker } = require('./consume.js');
const { follow } = require('./feed.js');
const limits = require('./limits.js');
const { kindOf, paramsOf } = require('./methods.js');
const { addressesOf, checkNode, checkOptions, checkRange, settingsOf } = require('./options.js');
const { randomUUID } = require('./system.js');
const { fromWire, toParams } = require('./values.js');

/**
 * An answer with several pages. `await` gives the first page, and `for await` gives the items of all pages.
 * @template {object} Page
 */
class Pages {
  #ask;
  #items;
  #next;

  /**
   * @param {(more: object) => Promise<Page>} ask
   * @param {keyof Page} items
   * @param {(page: Page) => object | null} next returns the parameters for the next page, or null
   */
  constructor(ask, items, next) {
    this.#ask = ask;
    this.#items = items;
    this.#next = next;
  }

  /** @type {Promise<Page>['then']} */
  then(resolve, reject) {
    return this.#ask({}).then(resolve, reject);
  }

  async *[Symbol.asyncIterator]() {
    for (let more = /** @type {object | null} */ ({}); more; ) {
      const page = await this.#ask(more);
      yield* /** @type {any} */ (page[this.#items]);
      more = this.#next(page);
    }
  }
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
   * @param {{ isWrite?: boolean, wantsLeader?: boolean, ids?: string[], isRecognised?: boolean,
   *   waitMs?: number, accept?: import('./call.js').Frame['accept'] }} [kind]
   * @returns {Promise<any>}
   */
  async #call(method, params, options, { isWrite = false, wantsLeader = isWrite, ...kind } = {}) {
    const { timeoutMs, deadlineMs, node, signal, ...more } = checkOptions(method, options);
    const { options: settings } = this.#cluster;
    if (timeoutMs !== undefined) checkRange('timeoutMs', timeoutMs, limits.TIMEOUT);
    if (deadlineMs !== undefined) checkRange('deadlineMs', deadlineMs, limits.DEADLINE);
    checkNode(node);
    const waitMs = kind.waitMs ?? more.waitMs ?? 0;
    const frame = {
      isWrite,
      wantsLeader,
      ...kind,
      waitMs,
      node,
      signal,
      timeoutMs: timeoutMs ?? settings.timeoutMs,
      deadlineMs: deadlineMs ?? settings.deadlineMs + waitMs,
    };
    return new Call(this.#cluster, method, { ...params, ...toParams(more) }, frame).run();
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').WriteOptions} given
   */
  async #write(method, params, given) {
    const { requestId: chosen, ...options } = checkOptions(method, given);
    const requestId = chosen ?? randomUUID();
    const kind = { isWrite: true, ids: [requestId] };
    return this.#call(method, { ...params, request_id: requestId }, options, kind);
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').ReadOptions} options
   */
  #read(method, params, options) {
    return this.#call(method, params, options, { wantsLeader: options.consistency !== 'local' });
  }

  /**
   * @param {string} method
   * @param {object} [given]
   * @param {import('../index.js').CallOptions} [options]
   */
  async call(method, given = {}, options = {}) {
    const params = paramsOf(method, given);
    /** @type {unknown} */
    let last;
    const accept = (/** @type {unknown} */ _, /** @type {unknown} */ answer) => void (last = answer);
    const kind = { ...kindOf(method, params), accept };
    const result = await this.#call(method, params, checkOptions('call', options), kind);
    // For a result with the key `results`, the call returns only that list, with its errors as objects.
    return Array.isArray(result) ? { ...fromWire(last), results: result } : result;
  }

  /**
   * Sends a write that has no request id.
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').CallOptions} options
   */
  #change(method, params, options) {
    return this.#call(method, params, options, { isWrite: true });
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {import('../index.js').ReadOptions} options
   * @param {string} items the key of the items in a page
   */
  #listing(method, params, options, items) {
    return new Pages(
      (more) => this.#read(method, params, { ...options, ...more }),
      items,
      ({ cursor }) => (cursor ? { cursor } : null),
    );
  }

  // -- Orders ----------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['create']} */
  create(id, machine, attributes, options = {}) {
    return this.#write('order.create', { id, machine, attributes }, options);
  }

  /** @type {import('../index.js').Client['send']} */
  send(id, event, attributes, options = {}) {
    return this.#write('order.transition', { id, event, attributes }, options);
  }

  /**
   * @param {string} id
   * @param {string} reason
   * @param {import('../index.js').Attributes | null} [attributes]
   * @param {import('../index.js').AmendOptions & { dryRun?: boolean }} [options]
   */
  amend(id, reason, attributes, options = {}) {
    const params = { id, reason, attributes };
    return options.dryRun
      ? this.#call('order.amend', params, options, { wantsLeader: true })
      : this.#write('order.amend', params, options);
  }

  /** @type {import('../index.js').Client['batch']} */
  async batch(operations, { atomic = false, requestId, ...options } = {}) {
    if (atomic) {
      const params = { atomic, operations: operations.map(toParams) };
      return this.#write('order.batch', params, { requestId, ...options });
    }
    const named = operations.map(toParams);
    const ids = named.map((one) => /** @type {string} */ (one.request_id ??= randomUUID()));
    const params = { atomic, operations: named, request_id: requestId };
    return this.#call('order.batch', params, options, { isWrite: true, ids });
  }

  /** @type {import('../index.js').Client['get']} */
  get(id, options = {}) {
    return this.#read('order.get', { id }, options);
  }

  /** @type {import('../index.js').Client['getMany']} */
  async getMany(ids, options = {}) {
    const orders = [];
    while (orders.length < ids.length) {
      const some = ids.slice(orders.length, orders.length + limits.IDS);
      const page = await this.#read('order.get_many', { ids: some }, options);
      orders.push(...page.orders);
    }
    return orders;
  }

  /** @type {import('../index.js').Client['history']} */
  history(id, options = {}) {
    const step = options.descending ? -1 : 1;
    return new Pages(
      (more) => this.#read('order.history', { id }, { ...options, ...more }),
      'events',
      ({ more, events }) => (more ? { fromVersion: events.at(-1).version + step } : null),
    );
  }

  /** @type {import('../index.js').Client['list']} */
  list(machine, options = {}) {
    return this.#listing('order.list', { machine }, options, 'orders');
  }

  /** @type {import('../index.js').Client['count']} */
  count(machine, options = {}) {
    return this.#read('order.count', { machine }, options);
  }

  /** @type {import('../index.js').Client['take']} */
  async take(machine, state, event, attributes, options = {}) {
    const kind = { isWrite: true };
    return (await this.#call('order.take', { machine, state, event, attributes }, options, kind)).orders;
  }

  /** @type {import('../index.js').Client['listRefusals']} */
  listRefusals(options = {}) {
    return this.#listing('order.refusals', {}, options, 'refusals');
  }

  // -- Resources -------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['putResource']} */
  putResource(kind, name, capacity, options = {}) {
    return this.#change('resource.put', { kind, name, capacity }, options);
  }

  /** @type {import('../index.js').Client['getResources']} */
  async getResources(kind, names, options = {}) {
    const resources = [];
    while (resources.length < names.length) {
      const some = names.slice(resources.length, resources.length + limits.IDS);
      const page = await this.#read('resource.get', { kind, names: some }, options);
      resources.push(...page.resources);
    }
    return resources;
  }

  /** @type {import('../index.js').Client['listResources']} */
  listResources(kind, options = {}) {
    return this.#listing('resource.list', { kind }, options, 'resources');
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
    const ask = (method, params, { signal, ...kind } = {}) => this.#call(method, params, { signal }, kind);
    const { log } = this.#cluster.options;
    const isClosed = () => this.#cluster.isClosed;
    await new Worker(ask, name, handler, checkOptions('consume', options), log, isClosed).run();
  }

  // -- Consumers -------------------------------------------------------------------------------------

  /** @type {import('../index.js').Client['putConsumer']} */
  putConsumer(name, options = {}) {
    return this.#change('consumer.put', { name }, options);
  }

  /** @type {import('../index.js').Client['getConsumer']} */
  async getConsumer(name, options = {}) {
    return (await this.#read('consumer.list', { name }, options)).consumers[0];
  }

  /** @type {import('../index.js').Client['listConsumers']} */
  async listConsumers(options = {}) {
    let page = await this.#read('consumer.list', {}, options);
    const { consumers } = page;
    while (page.cursor) {
      page = await this.#read('consumer.list', { cursor: page.cursor }, options);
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
    return (await this.#change('consumer.retry', { name, seqs }, options)).count;
  }

  /** @type {import('../index.js').Client['skipEvents']} */
  async skipEvents(name, seqs, options = {}) {
    return (await this.#change('consumer.skip', { name, seqs }, options)).count;
  }

  /** @type {import('../index.js').Client['resetConsumer']} */
  async resetConsumer(name, fromSeq, options = {}) {
    const { warnings = [] } = await this.#change('consumer.reset', { name, from_seq: fromSeq }, options);
    for (const warning of warnings) this.#cluster.options.log(`${name}: ${warning}`, 'warn');
  }

  /** @type {import('../index.js').Client['stopConsumer']} */
  async stopConsumer(name, options = {}) {
    await this.#change('consumer.stop', { name }, options);
  }

  /** @type {import('../index.js').Client['startConsumer']} */
  async startConsumer(name, options = {}) {
    await this.#change('consumer.start', { name }, options);
  }

  /** @type {import('../index.js').Client['removeConsumer']} */
  async removeConsumer(name, options = {}) {
    await this.#change('consumer.remove', { name }, options);
  }

  // -- Personal data and retention -------------------------------------------------------------------

  /**
   * @param {object} params
   * @param {import('../index.js').ForgetOptions} given
   */
  async #forget(params, given) {
    const { dryRun, ...options } = checkOptions('order.forget', given);
    const kind = { isWrite: !dryRun, wantsLeader: true };
    // A cluster below level 6 rejects `dry_run`, even if it is false.
    return this.#call('order.forget', { ...params, dry_run: dryRun || undefined }, options, kind);
  }

  /** @type {import('../index.js').Client['forget']} */
  forget(id, reason, options = {}) {
    return this.#forget({ id, reason }, options);
  }

  /** @type {import('../index.js').Client['forgetMatching']} */
  async forgetMatching(machine, match, reason, options = {}) {
    const params = { machine, match, reason };
    const total = await this.#forget(params, options);
    while (total.cursor) {
      const page = await this.#forget({ ...params, cursor: total.cursor }, options);
      total.forgotten += page.forgotten;
      total.waiting += page.waiting;
      total.cursor = page.cursor;
      total.erased = [...new Set([total.erased ?? [], page.erased ?? []].flat())].sort();
      total.waitingOrders = [total.waitingOrders ?? [], page.waitingOrders ?? []].flat();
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
    return (await this.#change('keep.hold', { name }, options)).seq;
  }

  /** @type {import('../index.js').Client['releaseHold']} */
  async releaseHold(name, options = {}) {
    await this.#change('keep.release', { name }, options);
  }

  /** @type {import('../index.js').Client['retention']} */
  retention(options = {}) {
    return this.#call('keep.status', {}, options, { wantsLeader: true });
  }

  // -- Machines and the cluster ----------------------------------------------------------------------

  /** @type {import('../index.js').Client['putMachine']} */
  putMachine(source, options = {}) {
    // `isRecognised` means that the call can be repeated safely although it has no request id: the cluster
    // accepts a definition that it already has.
    const kind = { isWrite: true, isRecognised: true };
    return this.#call('machine.put', { source: String(source) }, options, kind);
  }

  /** @type {import('../index.js').Client['getMachine']} */
  getMachine(machine, options = {}) {
    return this.#call('machine.get', { machine }, options, { wantsLeader: true });
  }

  /** @type {import('../index.js').Client['listMachines']} */
  async listMachines(options = {}) {
    return (await this.#call('machine.list', {}, options, { wantsLeader: true })).machines;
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
}

module.exports = { Client };
