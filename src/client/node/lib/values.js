// Converts JavaScript values to MessagePack and back without loss. Integers beyond 2^53 are BigInt,
// `undefined` never becomes nil, and values without an exact MessagePack form are rejected.
'use strict';

const { Decoder, Encoder } = require('@msgpack/msgpack');
const { BadRequest } = require('./errors.js');
const { keyDecoder } = require('./keys.js');
const { MESSAGE_BYTES, NESTING } = require('./limits.js');
const { types } = require('./system.js');

// With `useBigInt64` the encoder writes a number beyond 32 bits as a float, so toWire() makes it a BigInt.
const encoder = new Encoder({ useBigInt64: true });
// UTF-8 would silently replace a lone surrogate.
const HALF_CHARACTER = 'half of a character; cut strings between characters, or use toWellFormed()';
const CONVERT = 'convert it to a string, a number, an array or a plain object';
const EXACT_TIMES = new Set(['Temporal.Instant', 'Temporal.ZonedDateTime']);
const INEXACT_TIME = 'which is not an exact time; pass an Instant or a ZonedDateTime, or a number or a string';

// `instanceof` is not enough: Jest runs each test with its own classes, and its fake timers replace `Date`.
/** @param {unknown} value @returns {value is Date} */
const isDate = (value) => value instanceof Date || types.isDate(value);
/** @param {any} value @returns {string | undefined} a name such as `Temporal.PlainDate` */
function temporalType(value) {
  const tag = value?.[Symbol.toStringTag];
  return typeof tag === 'string' && tag.startsWith('Temporal.') ? tag : undefined;
}
/** @param {unknown} value @returns {value is import('../index.js').Time} */
const isTime = (value) => isDate(value) || EXACT_TIMES.has(temporalType(value) ?? '');
/** @param {unknown} value @returns {value is Uint8Array} */
const isBytes = (value) => ArrayBuffer.isView(value);

/**
 * @param {string} field
 * @param {string} why
 * @returns {never}
 */
function rejectValue(field, why) {
  throw new BadRequest(`\`${field}\` ${why}.`, { field });
}

/**
 * Prepares a value for the encoder. Rejects values that would arrive as something else.
 * @param {unknown} value
 * @param {string} field the path of the value, for the error
 * @param {number} depth
 * @returns {unknown}
 */
function toWire(value, field, depth) {
  switch (typeof value) {
    case 'boolean':
      return value;
    case 'string':
      return value.isWellFormed() ? value : rejectValue(field, `has ${HALF_CHARACTER}`);
    case 'number':
      if (!Number.isFinite(value)) rejectValue(field, 'must be a finite number');
      return Number.isSafeInteger(value) && Math.abs(value) > 0x7fffffff ? BigInt(value) : value;
    case 'bigint':
      if (value >= -(2n ** 63n) && value < 2n ** 64n) return value;
      return rejectValue(field, 'has more than 64 bits; send it as a string');
    case 'object':
      return value === null ? null : objectToWire(value, field, depth + 1);
    default:
      return rejectValue(field, `cannot be ${typeof value}; omit it, or use null`);
  }
}

/**
 * Sets a property, even if its name is `__proto__`.
 * @param {Record<string, unknown>} object
 * @param {string} key
 * @param {unknown} value
 */
function setOwn(object, key, value) {
  if (key !== '__proto__') object[key] = value;
  else Object.defineProperty(object, key, { value, configurable: true, enumerable: true, writable: true });
}

/**
 * @param {import('../index.js').Time} time
 * @param {string} field
 */
function toMicroseconds(time, field) {
  if (!isDate(time)) {
    const ns = time.epochNanoseconds;
    return ns / 1000n - (ns % 1000n < 0n ? 1n : 0n); // Rounds down, also before 1970.
  }
  const ms = time.getTime();
  return Number.isNaN(ms) ? rejectValue(field, 'is not a valid date') : BigInt(ms) * 1000n;
}

/**
 * @param {object} value
 * @param {string} field
 * @param {number} depth
 */
function objectToWire(value, field, depth) {
  if (depth > NESTING) rejectValue(field, 'is nested too deep');
  if (isTime(value)) return toMicroseconds(value, field);
  if (Array.isArray(value)) {
    return Array.from(value, (item, i) => toWire(item, `${field}[${i}]`, depth));
  }
  const kind = Object.getPrototypeOf(value);
  if (kind !== null && Object.getPrototypeOf(kind) !== null) {
    if (temporalType(value)) rejectValue(field, `cannot be a ${temporalType(value)}, ${INEXACT_TIME}`);
    rejectValue(field, `cannot be a ${value.constructor?.name || 'derived object'}; ${CONVERT}`);
  }
  if (typeof /** @type {any} */ (value).toJSON === 'function') {
    rejectValue(field, `has a method toJSON(), which the client does not call; ${CONVERT}`);
  }
  /** @type {Record<string, unknown>} */
  const made = {};
  for (const [key, item] of Object.entries(value)) {
    if (item === undefined) continue;
    if (!key.isWellFormed()) rejectValue(field, `has a key with ${HALF_CHARACTER}`);
    setOwn(made, key, toWire(item, field ? `${field}.${key}` : key, depth));
  }
  return made;
}

/**
 * A request, encoded once. Its copies (transmissions) differ only in the msgid, the timeout and `wait_ms`.
 */
class Message {
  /**
   * @param {string} method
   * @param {object} params with the protocol's names; `undefined` is omitted
   */
  constructor(method, params) {
    const map = /** @type {Record<string, unknown>} */ (toWire(params, '', 0));
    // These two keys come last, so that copy() finds their values at the end.
    const { wait_ms } = map;
    if (wait_ms !== undefined) {
      delete map.wait_ms;
      map.wait_ms = wait_ms;
    }
    map.timeout_ms = 0xffff;
    this.bytes = Buffer.from(encoder.encodeSharedRef([0, 0xffffffff, method, [map]]));
    if (this.bytes.length > MESSAGE_BYTES) {
      const limit = MESSAGE_BYTES;
      throw new BadRequest(`The request must be at most ${limit} bytes.`, { field: 'message', limit });
    }
  }

  /**
   * @param {number} msgid
   * @param {number} timeoutMs
   * @param {number} [waitMs] replaces `wait_ms`. The `wait_ms` of the request must be at least 256, because
   *   this method overwrites two bytes, and MessagePack encodes smaller numbers in fewer
   */
  copy(msgid, timeoutMs, waitMs) {
    const copy = Buffer.from(this.bytes);
    copy.writeUInt32BE(msgid, 3);
    if (waitMs !== undefined) copy.writeUInt16BE(waitMs, copy.length - 3 - '_timeout_ms'.length - 2);
    copy.writeUInt16BE(timeoutMs, copy.length - 2);
    return copy;
  }
}

/**
 * @param {string} method
 * @param {object} params
 */
function encodeNotification(method, params) {
  return encoder.encode([2, method, [params]]);
}

// The library's decoder changes or rejects valid data: it drops a leading U+FEFF from long strings, and throws
// at keys such as `__proto__` and `constructor`. For such a message, rawDecoder hides all strings from the
// library: values stay bytes, and keys get a prefix. That is slower, but needs no list of the rejected keys.
const BYTE_ORDER_MARK = Buffer.from('\uFEFF');
const KEY_PREFIX = '.';
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
const decoder = new Decoder({ useBigInt64: true, keyDecoder });
const rawDecoder = new Decoder({
  useBigInt64: true,
  rawStrings: true,
  keyDecoder: {
    canBeCached: () => true,
    decode: (bytes, at, size) => KEY_PREFIX + utf8.decode(bytes.subarray(at, at + size)),
  },
});

/**
 * Restores the strings and keys in the output of rawDecoder.
 * @param {any} value
 * @returns {any}
 */
function restoreStrings(value) {
  if (value === null || typeof value !== 'object') return value;
  if (isBytes(value)) return utf8.decode(value);
  if (Array.isArray(value)) return value.map(restoreStrings);
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key.slice(KEY_PREFIX.length), restoreStrings(item)]),
  );
}

/** @param {Buffer} encoded */
function decodeRaw(encoded) {
  const raw = /** @type {any} */ (rawDecoder.decode(encoded));
  // Strings and binary values now look alike. Only the key `bytes` of a result can be binary.
  const bytes = raw?.[3]?.[`${KEY_PREFIX}bytes`];
  const message = restoreStrings(raw);
  if (isBytes(bytes)) message[3].bytes = bytes;
  return message;
}

/**
 * @param {Buffer} encoded one complete message
 * @returns {unknown}
 */
function decodeMessage(encoded) {
  let message;
  try {
    message = encoded.includes(BYTE_ORDER_MARK) ? decodeRaw(encoded) : decoder.decode(encoded);
  } catch {
    message = decodeRaw(encoded); // Throws again if the message is invalid.
  }
  const result = message?.[3];
  if (isBytes(result?.bytes)) result.bytes = Buffer.from(result.bytes); // A copy, not a view of the input.
  return message;
}

const KEYS_WITH_NAMES = new Set([
  'after', 'attributes', 'before', 'chosen', 'headers', 'limits', 'match', 'reasons', 'states', 'store',
]);

/**
 * Returns down to which depth the keys inside the value are data, such as the names of attributes, and must
 * not be converted to camelCase. In an event, `resources` and `levels` have the kinds and names of resources.
 * Elsewhere `resources` is a list.
 * @param {string} key
 * @param {unknown} value
 */
function depthOfNames(key, value) {
  if (typeof value !== 'object') return 0;
  if (key === 'levels') return 2;
  if (key === 'owners') return 1;
  return KEYS_WITH_NAMES.has(key) || (key === 'resources' && !Array.isArray(value)) ? Infinity : 0;
}

/** @type {Map<string, string>} A cache. It stays small, because the protocol has few keys. */
const camelCase = new Map();

/** @param {string} key */
function toCamelCase(key) {
  const made = key.replace(/_(\w)/g, (_, letter) => letter.toUpperCase());
  camelCase.set(key, made);
  return made;
}

/**
 * Converts a decoded value for the application: a BigInt becomes a number if that loses no precision, and the
 * protocol's keys become camelCase. Maps of names can be large, so they are converted in place.
 * @param {any} value
 * @param {number} [named] the depth down to which keys are not converted: see depthOfNames()
 * @returns {any}
 */
function fromWire(value, named = 0) {
  if (typeof value === 'bigint') {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  }
  if (value === null || typeof value !== 'object' || isBytes(value)) return value;
  if (Array.isArray(value)) return value.map((item) => fromWire(item, named));
  if (named > 0) {
    for (const key of Object.keys(value)) {
      const item = value[key];
      if (typeof item === 'object' || typeof item === 'bigint') value[key] = fromWire(item, named - 1);
    }
    return value;
  }
  /** @type {Record<string, unknown>} */
  const made = {};
  for (const key of Object.keys(value)) {
    made[camelCase.get(key) ?? toCamelCase(key)] = fromWire(value[key], depthOfNames(key, value[key]));
  }
  return made;
}

// These options are times in microseconds. toParams() converts them to BigInt, because times from the year
// 2255 on exceed 2^53, and such a JavaScript number would be sent as a float.
const TIMES = new Set(['asOf', 'enteredAfter', 'enteredBefore', 'since']);

/**
 * Converts options in camelCase to parameters of the protocol.
 * @param {object} options
 */
function toParams(options) {
  /** @type {Record<string, unknown>} */
  const params = {};
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const name = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    params[name] = TIMES.has(key) && Number.isInteger(value) ? BigInt(value) : value;
  }
  return params;
}

/**
 * Converts operations that are sent later. Returns copies, because the program may reuse its objects.
 * @param {object[]} operations
 */
function copyOperations(operations) {
  return /** @type {object[]} */ (toWire(operations.map(toParams), 'operations', 1));
}

/**
 * Copies parameters that are sent later or repeatedly, because the program may reuse its objects.
 * @param {object} params
 */
function copyParams(params) {
  return /** @type {Record<string, any>} */ (toWire(toParams(params), '', 0));
}

module.exports = {
  copyOperations, copyParams, decodeMessage, encodeNotification, fromWire, isDate, isTime, Message, toParams,
};
