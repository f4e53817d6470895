// Goal: the client finds the same messages wherever the network splits them, and limits their size.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode } from '@msgpack/msgpack';
import { Cutter } from '../lib/cutter.js';
import { MESSAGE_BYTES } from '../lib/limits.js';

/**
 * @param {Uint8Array[]} messages
 * @param {number} size of each chunk
 */
function cut(messages, size) {
  const [bytes, cutter] = [Buffer.concat(messages), new Cutter()];
  const found = [];
  for (let at = 0; at < bytes.length; at += size) {
    cutter.add(bytes.subarray(at, at + size));
    for (let message = cutter.next(); message; message = cutter.next()) found.push(new Uint8Array(message));
  }
  return found;
}

/** Returns a string, bytes, a list and a map. @param {number} length */
function ofLength(length) {
  const list = Array(length).fill([null]);
  return ['\u0080'.repeat(length), new Uint8Array(length).fill(0xc1), list, { ...list }];
}

test('each type is cut at its end', () => {
  const numbers = [1, 100, 200, 2 ** 14, 2 ** 30, 2 ** 40, 0.5].flatMap((number) => [number, -number]);
  const small = [null, true, false, ...numbers, ...[0, 15, 16, 256].flatMap(ofLength)].map((v) => encode(v));
  small.push(encode(0.5, { forceFloat32: true }));
  for (const size of [1, 2, 3, 7, 100, 65_536]) assert.deepEqual(cut(small, size), small);
  const large = ofLength(65_536).map((value) => encode(value));
  assert.deepEqual(cut(large, 50_000), large);
});

test('invalid and oversized messages are rejected by their header', () => {
  assert.equal(cut([encode('x'.repeat(MESSAGE_BYTES - 5))], 65_536).length, 1);
  assert.throws(() => cut([encode('x'.repeat(MESSAGE_BYTES - 4)).subarray(0, 5)], 1), /too large/);
  assert.throws(() => cut([Buffer.from('ddffffffff', 'hex')], 1), /too large/);
  assert.throws(() => cut([encode(new Date(0))], 1), /invalid/);
});
