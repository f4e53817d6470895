// Goal: after an answer, a call ends or is repeated as PROTOCOL.md describes. Each answer is tested with and
// without a live copy, which is an earlier transmission of the request that a node may still execute.

import assert from 'node:assert/strict';
import test from 'node:test';
import { decode } from '@msgpack/msgpack';
import { Call } from '../lib/call.js';
import { errorOf } from '../lib/explain.js';
import { backoff, copyTimeout, judge, judgeAll, liveUntil } from '../lib/judge.js';
import { LateCopies } from '../lib/late.js';

/** @type {[object, import('../lib/judge.js').Verdict, import('../lib/judge.js').Verdict][]} */
const TABLE = [
  // An error, and the verdicts for a write without and with a live copy.
  [{ number: 100 }, 'final', 'again late'],
  [{ number: 200 }, 'final', 'again late'],
  [{ number: 202 }, 'final', 'again late'],
  [{ number: 206 }, 'final', 'again late'],
  [{ number: 299 }, 'final', 'again late'], // An error that only a later release knows.
  [{ number: 300, leader: null }, 'again', 'again'],
  [{ number: 300, leader: 'db2:7401' }, 'redirected', 'redirected'],
  [{ number: 301 }, 'again', 'again'],
  [{ number: 302, applied: null }, 'again', 'again'],
  [{ number: 303 }, 'again', 'again'],
  [{ number: 400 }, 'again', 'again'],
  [{ number: 500 }, 'final', 'again late'],
  [{ number: 500, applied: null }, 'again', 'again'],
];

test('answers are judged', () => {
  for (const [told, alone, inLive] of TABLE) {
    const error = /** @type {any} */ ({ applied: false, ...told });
    assert.equal(judge(error, true, false), alone, JSON.stringify(told));
    assert.equal(judge(error, true, true), inLive, JSON.stringify(told));
    assert.equal(judge(error, false, true), alone, 'a read has no effect');
    const unrecognised = judge(error, true, true, true);
    assert.equal(unrecognised, alone === 'final' ? 'unknown' : alone, JSON.stringify(told));
  }
  assert.equal(judgeAll([]), 'done');
  assert.equal(judgeAll(['final', 'redirected', 'done']), 'again');
  assert.equal(judgeAll(['again', 'again late', 'final']), 'again late');
});

test('lost rights leave the outcome of a copy in doubt unknown', () => {
  for (const number of [102, 103]) {
    const error = /** @type {any} */ ({ applied: false, number });
    assert.equal(judge(error, true, false, false, true), 'unknown');
    assert.equal(judge(error, true, false, false, false), 'final');
  }
  assert.equal(judge({ applied: false, number: 202 }, true, false, false, true), 'final');
  assert.equal(judgeAll(['unknown', 'again late']), 'unknown');
});

test('an unknown error without `applied` may have had an effect', () => {
  const applied = (/** @type {number} */ number, details = {}) => errorOf([number, 'New.', details]).applied;
  assert.equal(applied(250), false);
  assert.equal(applied(555), null);
  assert.equal(applied(555, { applied: false }), false);
});

test('nodes wait no longer than the call lasts', () => {
  const frame = { isWrite: true, wantsLeader: true, timeoutMs: 5000, deadlineMs: 35_000, waitMs: 30_000 };
  const params = { machine: 'm', wait_ms: frame.waitMs, state: 'A' };
  const call = new Call(/** @type {any} */ (null), 'order.take', params, frame);
  const sent = () => /** @type {any} */ (decode(call.copy(7)))[3][0];
  const first = sent();
  assert.equal(first.wait_ms, 30_000);
  call.deadline -= 25_000; // As if the connection was lost after 25 s.
  const second = sent();
  assert.ok(second.wait_ms > 0 && second.wait_ms + second.timeout_ms <= 10_000, JSON.stringify(second));
  assert.deepEqual({ ...second, wait_ms: 0, timeout_ms: 0 }, { ...first, wait_ms: 0, timeout_ms: 0 });
});

test('times are within their limits', () => {
  assert.ok(liveUntil(7, 5000) > 5007);
  assert.equal(copyTimeout(5000, Infinity), 5000);
  assert.equal(copyTimeout(5000, 800), 700);
  assert.equal(copyTimeout(5000, -3), 1);
  for (let attempts = 0; attempts < 99; attempts++) {
    const wait = backoff(attempts, { min: 20, max: 1000 });
    assert.ok(wait >= 10 && wait <= 1000, `${wait}`);
  }
});

test('late copies are remembered, including dropped ones', () => {
  const late = new LateCopies();
  /** @returns {import('../lib/late.js').ScopedId[]} */
  const ids = (/** @type {string[]} */ ...names) => names.map((name) => ['o-1', name]);
  late.remember(ids('a', 'b'), 100);
  late.remember(ids('b'), 50);
  assert.equal(late.until(ids('b', 'c')), 100);
  assert.equal(late.until(ids('c')), 0);
  assert.equal(late.until([['o-2', 'a']]), 0, 'an id belongs to its order');
  // Only 1,024 ids are kept, so these push out `a`. From then on, every id counts as live at least until the
  // time that was stored for `a` (100).
  late.remember(ids(...Array.from({ length: 1023 }, (_, i) => `later-${i}`)), 200);
  assert.equal(late.until(ids('c')), 100, 'any id may be the dropped one');
  assert.equal(late.until([]), 0, 'a call without an id is no repeat');
  assert.equal(late.until(ids('later-7')), 200);
});
