// Decodes the messages that cutter.js has checked. Integers beyond 2^53 become BigInt.
//
// The MessagePack library's decoder drops a leading U+FEFF from long strings, rejects keys such as
// `__proto__` and `constructor`, and is several times slower for a map with many keys.
'use strict';

const { CACHED_KEY_BYTES, CACHED_KEYS, RECORD_KEYS } = require('./limits.js');
const { setOwn } = require('./values.js');

/** Recent ASCII keys, by their hash. @type {string[]} */
const cachedKeys = Array(CACHED_KEYS).fill('');

class Decoder {
  #bytes;
  #at = 0;

  /** @param {Buffer} bytes one complete message */
  constructor(bytes) {
    this.#bytes = bytes;
  }

  /** Skips `size` bytes, and returns the offset of the first. @param {number} size */
  #take(size) {
    return (this.#at += size) - size;
  }

  /** @param {number} width */
  #unsigned(width) {
    return this.#bytes.readUIntBE(this.#take(width), width);
  }

  /** @param {boolean} [isKey] @returns {unknown} */
  value(isKey = false) {
    const bytes = this.#bytes;
    const type = bytes[this.#at++];
    if (type < 0x80 || type >= 0xe0) return (type << 24) >> 24; // fixint
    if (type < 0x90) return this.#map(type - 0x80); // fixmap
    if (type < 0xa0) return this.#list(type - 0x90); // fixarray
    if (type < 0xc0) return this.#string(type - 0xa0, isKey); // fixstr
    if (type >= 0xde) return this.#map(this.#unsigned(2 << (type - 0xde)));
    if (type >= 0xdc) return this.#list(this.#unsigned(2 << (type - 0xdc)));
    if (type >= 0xd9) return this.#string(this.#unsigned(1 << (type - 0xd9)), isKey);
    if (type === 0xd3 || type === 0xcf) return this.#integer64(type === 0xd3);
    if (type >= 0xd0) return bytes.readIntBE(this.#take(1 << (type - 0xd0)), 1 << (type - 0xd0));
    if (type >= 0xcc) return this.#unsigned(1 << (type - 0xcc));
    if (type === 0xcb) return bytes.readDoubleBE(this.#take(8));
    if (type === 0xca) return bytes.readFloatBE(this.#take(4));
    if (type < 0xc4) return type === 0xc0 ? null : type === 0xc3;
    return Buffer.from(bytes.subarray(this.#take(this.#unsigned(1 << (type - 0xc4))), this.#at)); // bin
  }

  /** @param {boolean} isSigned */
  #integer64(isSigned) {
    const at = this.#take(8);
    const big = isSigned ? this.#bytes.readBigInt64BE(at) : this.#bytes.readBigUInt64BE(at);
    return Number.isSafeInteger(Number(big)) ? Number(big) : big;
  }

  /** @param {number} size @param {boolean} isKey */
  #string(size, isKey) {
    const bytes = this.#bytes;
    const at = this.#take(size);
    if (!isKey || size > CACHED_KEY_BYTES) return bytes.toString(undefined, at, at + size);
    let hash = 0;
    for (let i = 0; i < size; i++) hash = Math.imul(hash ^ bytes[at + i], 0x9e3779b1);
    const slot = (hash >>> 16) % CACHED_KEYS;
    const cached = cachedKeys[slot];
    let same = 0;
    while (same < cached.length && same < size && cached.charCodeAt(same) === bytes[at + same]) same++;
    if (same === size && cached.length === size) return cached;
    const key = bytes.toString(undefined, at, at + size);
    if (key.length === size) cachedKeys[slot] = key;
    return key;
  }

  /** @param {number} size */
  #list(size) {
    const list = [];
    for (let i = 0; i < size; i++) list.push(this.value());
    return list;
  }

  /** @param {number} size */
  #map(size) {
    // V8 makes an object without a prototype a hash table at once, which is much faster to fill.
    const map = size > RECORD_KEYS ? Object.create(null) : {};
    for (let i = 0; i < size; i++) setOwn(map, /** @type {string} */ (this.value(true)), this.value());
    return size > RECORD_KEYS ? Object.setPrototypeOf(map, Object.prototype) : map;
  }
}

module.exports = { Decoder };
