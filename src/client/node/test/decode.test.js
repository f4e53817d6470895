// Goal: the client decodes each value as the MessagePack library has encoded it.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode } from '@msgpack/msgpack';
import { Decoder } from '../lib/decode.js';
import { CACHED_KEY_BYTES, CACHED_KEYS, RECORD_KEYS } from '../lib/limits.js';

/**
 * The second element shows that the decoder has found the end of the value.
 * @param {unknown} value
 * @param {import('@msgpack/msgpack').EncoderOptions} [options]
 */
function roundTrip(value, options, expected = value) {
  assert.deepEqual(new Decoder(Buffer.from(encode([value, 'end'], options))).value(), [expected, 'end']);
}

/** @param {string[]} keys */
const mapOf = (keys) => Object.fromEntries(keys.map((key) => [key, { [key]: key }]));

test('scalars', () => {
  for (const value of [null, true, false, 0, 0.1, -1e300]) roundTrip(value);
  roundTrip(0.5, { forceFloat32: true });
  for (let bits = 1n; bits < 64n; bits++) {
    for (const big of [2n ** bits - 1n, 2n ** bits, 1n - 2n ** bits, -(2n ** bits)]) {
      const isSafe = Number.isSafeInteger(Number(big));
      roundTrip(big, { useBigInt64: true }, isSafe ? Number(big) : big);
      if (isSafe) roundTrip(Number(big));
    }
  }
  roundTrip(2n ** 64n - 1n, { useBigInt64: true });
});

test('strings, bytes, lists and maps of each size', () => {
  for (const length of [0, 15, 16, RECORD_KEYS, RECORD_KEYS + 1, CACHED_KEY_BYTES + 1, 256, 65_536]) {
    const keys = Array.from({ length }, (_, number) => `k${number}`);
    for (const value of [Buffer.alloc(length, 0xc1), keys, mapOf(keys)]) roundTrip(value);
    roundTrip(mapOf(['x', 'é', '\uFEFF', '😀'].map((character) => character.repeat(length))));
  }
});

test('the names of the properties of Object.prototype are ordinary keys', () => {
  const names = Object.getOwnPropertyNames(Object.prototype);
  roundTrip(mapOf(names));
  roundTrip(mapOf([...names, ...Array.from({ length: RECORD_KEYS }, (_, number) => `k${number}`)]));
});

test('keys that share a slot of the cache are told apart', () => {
  // The character codes of 'Ã©' are the bytes of 'é'.
  for (const prefix of ['ab', 'Ã©', 'é', 'ab']) {
    roundTrip(mapOf(Array.from({ length: 2 * CACHED_KEYS }, (_, number) => `${prefix}${number}`)));
  }
});
