// Decides how Client.call() sends a method of the protocol: to which node, and with which request id.
'use strict';

const { BadRequest } = require('./errors.js');
const { randomUUID } = require('./system.js');
const { toParams } = require('./values.js');

// generated: methods read (tests/reference/update)
const READ = new Set([
  'order.get', 'order.get_many', 'order.history', 'order.list', 'order.count', 'order.refusals',
  'order.forgotten', 'machine.get', 'machine.list', 'resource.get', 'resource.list', 'keep.status',
  'consumer.list', 'consumer.parked', 'access.list', 'audit.read', 'backup.point',
]);
// end
// generated: methods local (tests/reference/update)
const LOCAL = new Set([
  'hello', 'ping', 'feed.read', 'feed.subscribe', 'feed.credit', 'feed.unsubscribe', 'keep.clean',
  'cluster.status', 'backup.begin', 'backup.read', 'backup.end', 'backup.log', 'test.fault',
]);
// end

const SUBSCRIPTIONS = new Set(['feed.subscribe', 'feed.credit', 'feed.unsubscribe']);
const WITH_REQUEST_ID = new Set([
  'order.create', 'order.transition', 'order.amend', 'order.batch', 'consumer.take',
]);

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
 * repeat.
 * @param {string} method
 * @param {Record<string, any>} params
 * @returns {string[]}
 */
function addRequestIds(method, params) {
  if (method === 'order.batch' && !params.atomic) {
    const operations = /** @type {any[]} */ (Array.isArray(params.operations) ? params.operations : []);
    return operations.map((one) => (one.request_id ??= randomUUID()));
  }
  if (WITH_REQUEST_ID.has(method)) params.request_id ??= randomUUID();
  const id = method === 'consumer.done' ? params.lease : params.request_id;
  return id ? [id] : [];
}

/**
 * Returns the settings of a call, and adds its request ids to `params`. A method that this client does not
 * know counts as a write, so that its outcome is never misjudged.
 * @param {string} method
 * @param {Record<string, any>} params
 */
function kindOf(method, params) {
  const isWrite = !READ.has(method) && !LOCAL.has(method) && !params.dry_run;
  return {
    isWrite,
    wantsLeader: isWrite || (!LOCAL.has(method) && params.consistency !== 'local'),
    ids: isWrite ? addRequestIds(method, params) : undefined,
    isRecognised: method === 'machine.put',
    waitMs: Number(params.wait_ms ?? 0),
  };
}

module.exports = { kindOf, paramsOf };
