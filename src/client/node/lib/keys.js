// Caches the keys of maps for the MessagePack library. Its own cache has 16 keys of each length, so it
// thrashes on the SKUs of a large order.
'use strict';

const { CACHED_KEY_BYTES, CACHED_KEYS } = require('./limits.js');

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
/** Recent ASCII keys, by their hash. @type {string[]} */
const cache = Array(CACHED_KEYS).fill('');

exports.keyDecoder = {
  /** @param {number} size */
  canBeCached: (size) => size <= CACHED_KEY_BYTES,

  /** @param {Uint8Array} bytes @param {number} at @param {number} size */
  decode(bytes, at, size) {
    let hash = 0;
    for (let i = 0; i < size; i++) hash = Math.imul(hash ^ bytes[at + i], 0x9e3779b1);
    const slot = (hash >>> 16) % CACHED_KEYS;
    const cached = cache[slot];
    let same = 0;
    while (same < cached.length && same < size && cached.charCodeAt(same) === bytes[at + same]) same++;
    if (same === size && cached.length === size) return cached;
    const key = utf8.decode(bytes.subarray(at, at + size));
    if (key.length === size) cache[slot] = key;
    return key;
  },
};
