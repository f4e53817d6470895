// The options of the client and of its methods, with their defaults and limits.
'use strict';

const { BadRequest } = require('./errors.js');
const limits = require('./limits.js');
const { parseAddress } = require('./node.js');
const { Security } = require('./security.js');

/** @typedef {import('../index.js').ClientOptions} ClientOptions */
/** @typedef {Required<Omit<ClientOptions, keyof import('./security.js').SecurityOptions>>} OwnSettings */
/** @typedef {OwnSettings & { security: Security }} Settings */

/**
 * The default and the maximum of each number.
 * @type {Record<Exclude<keyof OwnSettings, 'name' | 'log' | 'cluster'>, [number, number]>}
 */
const SETTINGS = {
  connectTimeoutMs: [2_000, limits.TIMEOUT],
  timeoutMs: [5_000, limits.TIMEOUT],
  deadlineMs: [30_000, limits.DEADLINE],
  callsMax: [limits.CALLS, limits.CALLS],
  bytesMax: [limits.CALL_BYTES, Number.MAX_SAFE_INTEGER],
};

const CALL = ['timeoutMs', 'deadlineMs', 'signal', 'node', 'trace'];
const READ = [...CALL, 'consistency', 'minSeq'];
const PAGE = [...READ, 'limit', 'cursor'];
const WRITE = [...CALL, 'requestId', 'actor'];
const FILTER = ['shards', 'machines', 'states', 'ids', 'resources', 'fromSeq', 'epoch'];

/** @type {Record<string, string[]>} The options of each method. Other methods accept those in CALL. */
const OPTIONS = {
  'order.create': [...WRITE, 'machineVersion', 'firstOf', 'reason', 'since'],
  'order.transition': [...WRITE, 'expectVersion', 'expectState', 'firstOf', 'reason', 'since'],
  'order.amend': [...WRITE, 'machineVersion', 'expectVersion', 'state', 'dryRun', 'accept'],
  'order.batch': [...CALL, 'requestId'],
  'order.get': [...READ, 'asOf'],
  'order.get_many': READ,
  'order.history': [...READ, 'fromVersion', 'descending', 'limit'],
  'order.list': [
    ...PAGE, 'state', 'states', 'match', 'enteredAfter', 'enteredBefore', 'descending', 'attribute', 'value',
    'by', 'atLeast', 'below', 'prefix',
  ],
  'order.count': [...READ, 'match'],
  'order.take': [...READ, 'match', 'limit', 'waitMs', 'actor'],
  'order.refusals': [...PAGE, 'machine', 'id', 'codes'],
  'resource.put': [...CALL, 'expectCapacity'],
  'resource.get': READ,
  'resource.list': PAGE,
  'resource.history': PAGE,
  'feed.read': [...CALL, ...FILTER, 'limit', 'waitMs'],
  'feed.subscribe': [...FILTER, 'credit', 'node', 'signal'],
  'consumer.put': [
    ...CALL, 'machines', 'states', 'events', 'fromSeq', 'leaseMs', 'retryMs', 'maxLeases', 'maxFailures',
    'skipDead', 'url', 'secretVersion', 'enters', 'skipImported', 'match', 'include', 'concurrency',
    'headers', 'workers', 'resources', 'accept',
  ],
  'consumer.list': READ,
  'consumer.parked': [...PAGE, 'dead'],
  'consumer.stop': [...CALL, 'reason'],
  'order.forget': [...CALL, 'actor', 'dryRun', 'spellings'],
  'order.forgotten': [...PAGE, 'waiting'],
  'keep.hold': [...CALL, 'seq', 'machine', 'accept'],
  'machine.put': [...CALL, 'accept'],
  'keep.status': [...CALL, 'machine', 'keep'],
  'machine.get': [...CALL, 'version'],
  hello: [...CALL, 'token'],
  // These are methods of the client only.
  call: CALL,
  consume: ['waitMs', 'limit', 'actor', 'signal'],
  work: [
    'done', 'failed', 'heartbeat', 'concurrency', 'match', 'attributes', 'actor', 'waitMs', 'signal',
    'retryMs', 'waitForRetries',
  ],
};

/** @param {string} key */
const toCamelCase = (key) => key.replace(/_(\w)/g, (_, letter) => letter.toUpperCase());

/**
 * Rejects unknown options. Options are merged into the request's parameters, so an unknown option such as
 * `id` would silently replace a parameter. The protocol's snake_case names are accepted as well.
 * @param {string} method
 * @param {object} options
 * @returns {any} the options that are set, in camelCase
 */
function checkOptions(method, options) {
  const known = OPTIONS[method] ?? CALL;
  /** @type {Record<string, unknown>} */
  const checked = {};
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const name = toCamelCase(key);
    if (!known.includes(name)) {
      const field = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      throw new BadRequest(`Unknown option \`${key}\`; this method has: ${known.join(', ')}.`, { field });
    }
    checked[name] = value;
  }
  return checked;
}

/**
 * @param {string} field
 * @param {unknown} value
 * @param {number} limit
 */
function checkRange(field, value, limit) {
  if (!Number.isInteger(value) || Number(value) < 1 || Number(value) > limit) {
    throw new BadRequest(`\`${field}\` must be an integer from 1 to ${limit}.`, { field, limit });
  }
}

/** Checks the option `node` of a call or a feed. @param {string | undefined} node */
function checkNode(node) {
  if (node !== undefined && !parseAddress(node)) {
    throw new BadRequest('`node` must be "host:port".', { field: 'node' });
  }
}

/**
 * Checks the options of a client, and returns them with defaults for those that are missing.
 * @param {import('../index.js').ClientOptions} given
 * @returns {Settings}
 */
function settingsOf({ name = 'quorder for Node.js', log = warn, cluster, ...options }) {
  const { token, tokenFile, caFile, certFile, keyFile, serverName, ...given } = options;
  const texts = { token, tokenFile, caFile, certFile, keyFile, serverName };
  for (const [key, value] of Object.entries(given)) {
    const [, max] = SETTINGS[/** @type {keyof typeof SETTINGS} */ (key)] ?? [];
    if (!max) {
      const known = ['name', 'log', 'cluster', ...Object.keys(SETTINGS), ...Object.keys(texts)].join(', ');
      throw new TypeError(`Unknown option '${key}'; the client has: ${known}.`);
    }
    if (value !== undefined) checkRange(key, value, max);
  }
  const numbers = Object.entries(SETTINGS).map(([key, [otherwise]]) => [
    key,
    given[/** @type {keyof typeof given} */ (key)] ?? otherwise,
  ]);
  const security = new Security(texts);
  return { name, log: guarded(log), cluster: clusterOf(cluster), security, ...Object.fromEntries(numbers) };
}

/** Returns the id of the expected cluster, or ''. @param {string | undefined} given */
function clusterOf(given) {
  const id = given ?? process.env.QUORDER_CLUSTER ?? '';
  if (/^[a-z0-9-]{0,63}$/.test(id.trim())) return id.trim();
  throw new TypeError(
    `cluster or QUORDER_CLUSTER must be the id of a cluster, not '${id}': up to 63 characters of a-z, 0-9 ` +
      'and -, as `quorderctl cluster status` prints it.',
  );
}

/**
 * Writes warnings where Node.js writes its own.
 * @type {Settings['log']}
 */
function warn(message, level) {
  if (level === 'warn') process.emitWarning(message, 'QuorderWarning');
}

/**
 * The client logs while it changes its state, so an exception of the program's logger must not interrupt it.
 * @param {Settings['log']} log
 * @returns {Settings['log']}
 */
function guarded(log) {
  return (message, level) => {
    try {
      log(message, level);
    } catch {
      warn(`The option \`log\` has thrown an exception for this message: ${message}`, 'warn');
    }
  };
}

/**
 * Returns the addresses of the nodes to which a client connects, by default those in QUORDER_ENDPOINTS. If
 * they are given as one string, both commas and blanks separate them, because it may come from a settings
 * file.
 * @param {string | readonly string[] | null | undefined} endpoints
 */
function addressesOf(endpoints) {
  const split = (/** @type {string} */ text) => text.split(/[,\s]+/).filter(Boolean);
  const given = endpoints ?? process.env.QUORDER_ENDPOINTS ?? '127.0.0.1:7401';
  const list = typeof given === 'string' ? split(given) : given;
  const addresses = [...new Set(list.map((address) => address.trim()))];
  const areValid = addresses.every((address) => parseAddress(address));
  if (!areValid || addresses.length < 1 || addresses.length > limits.NODES) {
    throw new TypeError(`Expected 1 to ${limits.NODES} endpoints "host:port", not '${list.join()}'.`);
  }
  return addresses;
}

module.exports = { addressesOf, checkNode, checkOptions, checkRange, settingsOf };
