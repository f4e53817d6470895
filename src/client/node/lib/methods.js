// Decides how the client sends a method of the protocol: to which node, and with which request id.
'use strict';

const { BadRequest } = require('./errors.js');
const { randomUUID } = require('./system.js');
const { toParams } = require('./values.js');

/**
 * The kind of each method, and how the cluster recognises its repeat (enum wire_repeat in wire/methods.h).
 * @type {Map<string, ['local' | 'read' | 'write', Repeat]>}
 * @typedef {'none' | 'order_request' | 'batch_request' | 'consumer_request' | 'lease' | 'idempotent'} Repeat
 */
const METHODS = new Map([
// generated: methods (tools/generator/update)
  ['hello', ['local', 'none']],
  ['ping', ['local', 'none']],
  ['wait.cancel', ['local', 'none']],
  ['order.create', ['write', 'order_request']],
  ['order.transition', ['write', 'order_request']],
  ['order.get', ['read', 'none']],
  ['order.get_many', ['read', 'none']],
  ['order.history', ['read', 'none']],
  ['order.list', ['read', 'none']],
  ['order.count', ['read', 'none']],
  ['order.take', ['write', 'none']],
  ['order.amend', ['write', 'order_request']],
  ['order.migrate', ['write', 'idempotent']],
  ['order.refusals', ['read', 'none']],
  ['order.forget', ['write', 'none']],
  ['order.forgotten', ['read', 'none']],
  ['order.batch', ['write', 'batch_request']],
  ['feed.read', ['local', 'none']],
  ['feed.subscribe', ['local', 'none']],
  ['feed.credit', ['local', 'none']],
  ['feed.unsubscribe', ['local', 'none']],
  ['machine.put', ['write', 'idempotent']],
  ['machine.plan', ['read', 'none']],
  ['machine.get', ['read', 'none']],
  ['machine.list', ['read', 'none']],
  ['resource.put', ['write', 'none']],
  ['resource.get', ['read', 'none']],
  ['resource.list', ['read', 'none']],
  ['resource.history', ['read', 'none']],
  ['keep.status', ['read', 'none']],
  ['keep.hold', ['write', 'none']],
  ['keep.release', ['write', 'none']],
  ['keep.clean', ['local', 'none']],
  ['consumer.put', ['write', 'none']],
  ['consumer.list', ['read', 'none']],
  ['consumer.take', ['write', 'consumer_request']],
  ['consumer.renew', ['write', 'idempotent']],
  ['consumer.done', ['write', 'lease']],
  ['consumer.parked', ['read', 'none']],
  ['consumer.retry', ['write', 'none']],
  ['consumer.skip', ['write', 'none']],
  ['consumer.reset', ['write', 'none']],
  ['consumer.stop', ['write', 'none']],
  ['consumer.start', ['write', 'none']],
  ['consumer.remove', ['write', 'none']],
  ['cluster.status', ['local', 'none']],
  ['cluster.connections', ['local', 'none']],
  ['cluster.upgrade', ['write', 'none']],
  ['cluster.open', ['write', 'idempotent']],
  ['timeouts.pause', ['write', 'none']],
  ['timeouts.resume', ['write', 'none']],
  ['clock.accept', ['write', 'idempotent']],
  ['member.change', ['write', 'none']],
  ['member.join', ['write', 'none']],
  ['leader.transfer', ['write', 'none']],
  ['access.put', ['write', 'none']],
  ['access.remove', ['write', 'none']],
  ['access.list', ['read', 'none']],
  ['access.set', ['write', 'none']],
  ['audit.read', ['read', 'none']],
  ['backup.point', ['read', 'none']],
  ['backup.begin', ['local', 'none']],
  ['backup.read', ['local', 'none']],
  ['backup.end', ['local', 'none']],
  ['backup.log', ['local', 'none']],
  ['clock.advance', ['write', 'none']],
  ['test.fault', ['local', 'none']],
// end
]);

const SUBSCRIPTIONS = new Set(['feed.subscribe', 'feed.credit', 'feed.unsubscribe']);

/**
 * Converts parameters to the protocol's names, also inside the lists whose maps are parameters too.
 * @param {string} method
 * @param {object} given
 * @returns {Record<string, any>}
 */
function paramsOf(method, given) {
  if (SUBSCRIPTIONS.has(method) || method.startsWith('peer.')) {
    throw new BadRequest(`call() cannot send \`${method}\`; feed() follows events.`, { field: 'method' });
  }
  const params = toParams(given);
  if ('timeout_ms' in params) {
    const field = 'timeout_ms';
    throw new BadRequest('The client sets `timeout_ms`; use the option `timeoutMs`.', { field });
  }
  for (const key of ['operations', 'failed']) {
    if (Array.isArray(params[key])) params[key] = params[key].map(toParams);
  }
  return params;
}

/**
 * Adds the missing request ids of a write to `params`. Returns the ids by which the cluster recognises a
 * repeat, each with its scope: the order or the consumer to which it belongs.
 * @param {Repeat | undefined} repeat undefined if this client does not know the method
 * @param {Record<string, any>} params
 * @returns {import('./late.js').ScopedId[]}
 */
function addRequestIds(repeat, params) {
  const idOf = (/** @type {Record<string, any>} */ request) => (request.request_id ??= randomUUID());
  switch (repeat) {
    case 'order_request':
      return [[params.id, idOf(params)]];
    case 'batch_request': {
      const operations = Array.isArray(params.operations) ? params.operations : [];
      return operations.map((one) => [one.id, idOf(params.atomic ? params : one)]);
    }
    case 'consumer_request':
      return [[params.name, idOf(params)]];
    case 'lease':
      return params.lease ? [[params.name, params.lease]] : [];
    case undefined:
      return params.request_id ? [[params.id ?? params.name, params.request_id]] : [];
    default:
      return [];
  }
}

/**
 * Returns the settings of a call, and adds its request ids to `params`. A method that this client does not
 * know counts as a write, so that its outcome is never misjudged.
 * @param {string} method
 * @param {Record<string, any>} params
 */
function kindOf(method, params) {
  const [kind = 'write', repeat] = METHODS.get(method) ?? [];
  const isWrite = kind === 'write' && !params.dry_run;
  return {
    isWrite,
    wantsLeader: isWrite || (kind !== 'local' && params.consistency !== 'local'),
    ids: isWrite ? addRequestIds(repeat, params) : [],
    isIdempotent: repeat === 'idempotent',
    waitMs: Number(params.wait_ms ?? 0),
  };
}

module.exports = { kindOf, paramsOf };
