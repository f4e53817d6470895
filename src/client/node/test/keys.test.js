// Goal: the cache of keys never returns another key.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode } from '@msgpack/msgpack';
import { CACHED_KEY_BYTES, CACHED_KEYS } from '../lib/limits.js';
import { decodeMessage } from '../lib/values.js';

test('keys that share a slot are told apart', () => {
  // The character codes of 'Ã©' are the bytes of 'é'.
  for (const prefix of ['', 'ab', 'Ã©', 'é', 'x'.repeat(CACHED_KEY_BYTES - 3), 'ab']) {
    const map = Object.fromEntries(Array.from({ length: 2 * CACHED_KEYS }, (_, number) => [`${prefix}${number}`, number]));
    assert.deepEqual(decodeMessage(Buffer.from(encode(map))), map);
  }
});
