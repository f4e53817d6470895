// Goal: the client converts values, reads pages, enforces its limits, obeys abort signals and closes as
// index.d.ts describes. Method: the tests run against a real cluster.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { getEventListeners } from 'node:events';
import { after, before, test } from 'node:test';
import * as quorder from 'quorder';
import { TestCluster } from './cluster.js';

const cluster = new TestCluster();
/** @type {quorder.Client} */
let q;

before(async () => {
  await cluster.start();
  q = new quorder.Client(cluster.addresses);
});
after(async () => {
  await q.close();
  await cluster.end();
});

/** Creates an order. */
async function order() {
  return (await q.create(randomUUID(), 'toggle')).id;
}

test('values are returned as they were sent', async () => {
  const id = await order();
  const extra = JSON.parse('{"__proto__": {"a": 1}, "list": [null, true, -1.5]}');
  const attributes = {
    count: 2n ** 63n - 1n,
    weight: 2 ** 70,
    due: new Date(1_767_225_600_123),
    extra,
    many: [Number.MAX_SAFE_INTEGER, -(2n ** 63n), 2 ** 31, -(2 ** 40), -0],
    note: undefined,
    ['__proto__']: 'a name like any other',
  };
  await q.send(id, 'go', attributes);
  const stored = (await q.get(id)).attributes;
  assert.equal(stored.count, 9_223_372_036_854_775_807n);
  assert.equal(stored.weight, 2 ** 70);
  assert.equal(stored.due, 1_767_225_600_123_000);
  assert.deepEqual(stored.many, [Number.MAX_SAFE_INTEGER, -(2n ** 63n), 2 ** 31, -(2 ** 40), 0]);
  assert.deepEqual(stored.extra, extra);
  assert.equal(Object.entries(stored).find(([name]) => name === '__proto__')?.[1], attributes['__proto__']);
  assert.ok(!('note' in stored), 'undefined is not sent');
});

test('a leading U+FEFF is part of a string', async () => {
  // The library's decoder has separate paths for cached keys, short strings and long ones.
  const strings = [0, 20, 300].map((length) => `\uFEFF${'x'.repeat(length)}`);
  const attributes = { many: strings, extra: Object.fromEntries(strings.map((one) => [one, one])) };
  const id = await order();
  await q.send(id, 'go', attributes);
  assert.deepEqual((await q.get(id)).attributes, attributes);
});

test('keys that the MessagePack library rejects are returned, next to large integers', async () => {
  for (const key of ['__proto__', 'constructor', 'prototype']) {
    const attributes = { count: 2n ** 63n - 1n, extra: { [key]: [{ [key]: -(2n ** 63n) }, 2 ** 40] } };
    const id = await order();
    await q.send(id, 'go', attributes);
    assert.deepEqual((await q.get(id)).attributes, attributes);
  }
});

test('the names in a plan and a migration are not converted to camelCase', async () => {
  const source = (/** @type {number} */ version, /** @type {string} */ more) =>
    `{machine: bag, version: ${version}, initial: A, states: {A: {}, B: {final: true}},
      events: {go: {from: A, to: B}}, ${more}}`;
  await q.putMachine(source(1, 'attributes: {unit_price: {type: integer}}'));
  await q.create(randomUUID(), 'bag', { unit_price: 5 });
  const second = source(2, 'migrate: {drop: [unit_price]}');
  const { samples, hazards } = await q.call('machine.plan', { machine: 'bag', sources: [second] });
  assert.deepEqual(samples?.[0].before, { unit_price: 5 });
  assert.match(Object.keys(hazards[0].reasons).join(), /unit_price/);
});

test('times after the year 2255 are exact', async () => {
  const id = await order();
  const due = new Date('2999-12-31T23:59:59.999Z');
  await q.send(id, 'go', { due });
  assert.equal((await q.get(id)).attributes.due, BigInt(due.getTime()) * 1000n);
  const { orders } = await q.list('toggle', { state: 'B', enteredBefore: due, enteredAfter: 0 });
  assert.ok(orders.length > 0);
  assert.deepEqual((await q.list('toggle', { enteredAfter: due.getTime() * 1000 })).orders, []);
});

test('exact Temporal times keep their microseconds', async () => {
  const id = await order();
  const instant = Temporal.Instant.from('2026-01-01T00:00:00.123456789Z');
  const many = [instant.toZonedDateTimeISO('America/Chicago'), new Temporal.Instant(-1n)];
  const { at } = await q.send(id, 'go', { due: instant, many });
  const us = 1_767_225_600_123_456;
  assert.deepEqual((await q.get(id)).attributes, { due: us, many: [us, -1] });
  const sent = new Temporal.Instant(BigInt(at) * 1000n);
  const [enteredAfter, enteredBefore] = [sent.subtract({ microseconds: 1 }), sent.add({ microseconds: 1 })];
  const { orders } = await q.list('toggle', { state: 'B', enteredAfter, enteredBefore });
  assert.deepEqual(orders.map((one) => one.id), [id]);
});

test('other Temporal values are rejected with a remedy', async () => {
  const local = Temporal.PlainDateTime.from('2026-01-01T12:00');
  for (const due of [local, local.toPlainDate(), local.toPlainTime(), Temporal.Duration.from('P1D')]) {
    const message = /cannot be a Temporal\.\w+, which is not an exact time; pass an Instant/;
    // @ts-expect-error The types reject it too.
    await assert.rejects(q.send('none', 'go', { due }), { name: 'BadRequest', field: 'attributes.due', message });
  }
});

test('bounds can be dates and have 64 bits, and only lists accept them', async () => {
  await q.putMachine(`{machine: bill, version: 1, initial: A, states: {A: {}, B: {final: true}},
    attributes: {due: {type: timestamp, indexed: true}, cents: {type: integer, indexed: true}},
    events: {pay: {from: A, to: B}}}`);
  const [due, min, max] = [new Date('2999-12-31'), -(2n ** 63n), 2n ** 63n - 1n];
  await q.create('high', 'bill', { due: new Date(0), cents: max });
  await q.create('low', 'bill', { due, cents: min });
  /** @param {Parameters<quorder.Client['list']>[1]} options */
  const ids = async (options) => (await q.list('bill', options)).orders.map(({ id }) => id);
  assert.deepEqual(await ids({ by: 'due', atLeast: due }), ['low']);
  assert.deepEqual(await ids({ by: 'due', below: due }), ['high']);
  assert.deepEqual(await ids({ by: 'cents', atLeast: min, below: max }), ['low']);
  assert.deepEqual(await ids({ by: 'cents', atLeast: max }), ['high']);
  await assert.rejects(ids({ by: 'cents', below: 0.5 }), { code: 'bad_request', field: 'below' });
  const by = /** @type {any} */ ({ by: 'cents' });
  for (const call of [
    () => q.count('bill', by),
    () => q.take('bill', 'A', 'pay', null, by),
    () => q.work('bill', 'A', 'pay', () => {}, by),
    () => q.forgetMatching('bill', { cents: max }, 'request', by),
    () => q.putConsumer('bills', by),
    () => q.consume('bills', () => {}, by),
    () => q.feed(by).next(),
  ]) {
    await assert.rejects(async () => call(), { code: 'bad_request', field: 'by' }, String(call));
  }
});

test('errors name what does not exist, and the expected type', async () => {
  /** @type {[string, () => PromiseLike<unknown>][]} */
  const cases = [
    ['The order `none` does not exist.', () => q.get('none')],
    ['The order `none` does not exist.', () => q.send('none', 'go')],
    ['The machine `togle` does not exist.', () => q.create(randomUUID(), 'togle')],
    ['The machine `togle` does not exist.', () => q.list('togle')],
    ['The machine `toggle` has no version 7.', () => q.getMachine('toggle', { version: 7 })],
    ['The machine `toggle` has no event `og`.', () => q.take('toggle', 'A', 'og')],
    ['No machine uses resources of the kind `seat`.', () => q.putResource('seat', 'left', 1)],
  ];
  for (const [message, call] of cases) {
    await assert.rejects(async () => await call(), { name: 'NotFound', message });
  }
  const [{ error }] = await q.batch([{ op: 'transition', id: 'none', event: 'go' }]);
  assert.equal(error?.message, 'The order `none` does not exist.');
  const sent = q.send(await order(), 'go', { count: 'many' });
  await assert.rejects(sent, { message: 'The attribute `count` must be an integer.' });
});

test('only null removes an attribute', async () => {
  const id = await order();
  await q.send(id, 'go', { note: 'kept' });
  await q.send(id, 'back', { note: undefined });
  assert.equal((await q.get(id)).attributes.note, 'kept');
  await q.send(id, 'go', { note: null });
  assert.deepEqual((await q.get(id)).attributes, {});
});

test('values without an exact form are rejected by name', async () => {
  /** @type {[string, any][]} */
  const wrong = [
    ['attributes.many[1]', { many: [1, undefined] }],
    ['attributes.count', { count: 2n ** 64n }],
    ['attributes.weight', { weight: NaN }],
    ['attributes.due', { due: new Date(NaN) }],
    ['attributes.note', { note: 'half a \ud83d' }],
    ['attributes.extra', { extra: new Map([['a', 1]]) }],
    ['attributes.note', { note: () => 'text' }],
    ['attributes.extra', { extra: { [`${'x'.repeat(60)}\ud83d`]: 1 } }],
    ['attributes.extra', { extra: Object.defineProperty({ cents: 1 }, 'toJSON', { value: () => '0.01' }) }],
    ['attributes.extra', { extra: Object.create(Object.create(Object.create(null))) }],
    ['attributes.many[0]', { many: [Buffer.from('a')] }],
  ];
  const id = await order();
  for (const [field, attributes] of wrong) {
    await assert.rejects(q.send(id, 'go', attributes), { name: 'BadRequest', field }, field);
  }
  // An integer beyond 2^53 may already be rounded, so it is sent as a float.
  await assert.rejects(q.send(id, 'go', { count: 2 ** 60 }), { attribute: 'count', why: 'type' });
  await assert.rejects(q.send(id, 'go', { extra: { note: 'x'.repeat(2 ** 21) } }), { field: 'message' });
  assert.equal((await q.get(id)).version, 1);
});

test('unknown options are rejected by name', async () => {
  const options = /** @type {any} */ ({ expectedVersion: 1 });
  await assert.rejects(q.send(await order(), 'go', {}, options), { field: 'expected_version' });
  const more = /** @type {any} */ ({ timeout: 1 });
  assert.throws(() => new quorder.Client(cluster.addresses, more), TypeError);
  for (const endpoints of ['', 'db1', 'db1:99999', 'a:b:1', '::1:7401', '[::1]']) {
    assert.throws(() => new quorder.Client(endpoints), TypeError, endpoints);
  }
});

test('each error of the reference has its class', async () => {
  const { readFile } = await import('node:fs/promises');
  const text = await readFile(new URL('../../../../docs/reference/errors.md', import.meta.url), 'utf8');
  const expected = [...text.matchAll(/^\| (\d{3}) \| `(\w+)` \|/gm)].map(([, number, code]) => `${number} ${code}`);
  const found = Object.values(quorder)
    .map((one) => /** @type {any} */ (one))
    .filter((one) => one.number >= 100 && one.number < 600)
    .map((one) => `${one.number} ${one.code}`);
  assert.equal(expected.length, 22);
  assert.deepEqual(found.sort(), expected.sort());
});

test('pages can be awaited or iterated', async () => {
  const id = await order();
  for (const event of ['go', 'back', 'go', 'back']) await q.send(id, event);
  const page = await q.history(id, { limit: 2 });
  assert.deepEqual([page.events.length, page.more], [2, true]);
  const versions = async (/** @type {object} */ options) => {
    const all = [];
    for await (const event of q.history(id, options)) all.push(event.version);
    return all;
  };
  assert.deepEqual(await versions({ limit: 2 }), [1, 2, 3, 4, 5]);
  assert.deepEqual(await versions({ limit: 2, descending: true }), [5, 4, 3, 2, 1]);
  const ids = await Promise.all(Array.from({ length: 300 }, order));
  const orders = await q.getMany([...ids, 'nobody']);
  assert.deepEqual(orders.map((one) => one?.id), [...ids, undefined]);
  const listed = new Set();
  for await (const one of q.list('toggle', { state: 'A', limit: 100 })) listed.add(one.id);
  assert.ok(ids.every((one) => listed.has(one)));
});

test('concurrent calls are executed in their order', async () => {
  const id = await order();
  const events = Array.from({ length: 500 }, (_, i) => (i % 2 ? 'back' : 'go'));
  const receipts = await Promise.all(events.map((event) => q.send(id, event)));
  assert.deepEqual(receipts.map((receipt) => receipt.version), events.map((_, i) => i + 2));
});

test('a signal ends a call, whose outcome is known', async () => {
  const id = await order();
  const cause = new Error('enough');
  await assert.rejects(q.get(id, { signal: AbortSignal.abort(cause) }), {
    name: 'AbortError',
    outcome: 'failed',
    cause,
  });
  const controller = new AbortController();
  const sent = q.send(id, 'go', {}, { requestId: 'aborted', signal: controller.signal });
  await q.ping(); // By now the request has been sent, or answered.
  controller.abort();
  const outcome = await sent.then(() => 'ok', (error) => error.outcome);
  assert.ok(['ok', 'unknown'].includes(outcome), outcome);
  const receipt = await q.send(id, 'go', {}, { requestId: 'aborted' });
  assert.equal(receipt.version, 2);
});

test('calls share one listener on their signal', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const listeners = () => getEventListeners(signal, 'abort').length;
  await Promise.all(Array.from({ length: 50 }, () => q.ping({ signal })));
  assert.equal(listeners(), 0);
  // These reads wait for an event that never comes.
  const options = { signal, consistency: /** @type {const} */ ('local'), minSeq: 2 ** 40 };
  const calls = Array.from({ length: 50 }, () => q.get('o', options).catch((error) => error.name));
  await q.ping(); // By now all calls have started.
  assert.equal(listeners(), 1);
  controller.abort();
  assert.deepEqual(new Set(await Promise.all(calls)), new Set(['AbortError']));
  assert.equal(listeners(), 0);
});

test('calls beyond the limit are rejected', async () => {
  const small = new quorder.Client(cluster.addresses, { callsMax: 2 });
  const outcomes = await Promise.allSettled([small.ping(), small.ping(), small.ping()]);
  assert.deepEqual(outcomes.map((one) => one.status), ['fulfilled', 'fulfilled', 'rejected']);
  assert.equal(/** @type {any} */ (outcomes[2]).reason.code, 'local_overloaded');
  await small.close();
});

test('without a node, a call ends in time with the reason', async () => {
  const alone = new quorder.Client('127.0.0.1:1', { deadlineMs: 300 });
  await assert.rejects(alone.create('o', 'toggle'), { name: 'Unreachable', outcome: 'failed', copies: 0 });
  const waiting = alone.create('o', 'toggle', {}, { deadlineMs: 60_000 });
  await Promise.all([assert.rejects(waiting, { name: 'Closed', outcome: 'failed' }), alone.close()]);
  await assert.rejects(alone.ping(), { name: 'Closed' });
});

test('a feed starts at its position and ends with its loop, its signal or its client', async () => {
  const id = await order();
  const fromSeq = (await q.send(id, 'go')).seq;
  const ids = await Promise.all(Array.from({ length: 50 }, order));
  const seen = new Set();
  for await (const event of q.feed({ fromSeq, credit: 3 })) {
    assert.equal(event.seq, fromSeq + seen.size);
    seen.add(event.id);
    if (seen.size === 51) break;
  }
  assert.deepEqual(seen, new Set([id, ...ids]));

  const later = q.feed(); // The feed starts at this call, not at the first later.next().
  const created = await q.create(randomUUID(), 'toggle');
  assert.equal((await later.next()).value?.seq, created.seq);
  await later.return();

  const next = q.feedBatches({ states: ['B'] });
  const first = await next.next();
  assert.deepEqual(first.value?.events, [], 'the position arrives before the first event');
  const sent = await q.send(ids[0], 'go');
  for await (const { events } of next) {
    if (events.length === 0) continue;
    assert.deepEqual(events.map((event) => event.seq), [sent.seq]);
    break;
  }

  const signal = AbortSignal.timeout(50);
  await assert.rejects(async () => {
    for await (const event of q.feed({ signal })) assert.ok(event);
  }, { name: 'AbortError' });
  const closed = new quorder.Client(cluster.addresses);
  for await (const event of closed.feed({ fromSeq: 1 })) {
    assert.equal(event.seq, 1);
    await closed.close();
  }
  const { epoch } = await q.status();
  await assert.rejects(q.feed({ fromSeq: 1, epoch: epoch + 1 }).next(), { name: 'PositionLost', epoch });
  await assert.rejects(q.feed({ credit: 0 }).next(), { field: 'credit' });
});

test('one connection can have many feeds in turn', async () => {
  const node = cluster.addresses[0];
  for (let round = 0; round < 3; round++) {
    const feeds = Array.from({ length: 64 }, () => q.feed({ fromSeq: 1, node }));
    const firsts = await Promise.all(feeds.map((feed) => feed.next()));
    assert.ok(firsts.every(({ value }) => value?.seq === 1));
    await assert.rejects(q.feed({ fromSeq: 1 }).next(), { field: 'feed' });
    await Promise.all(feeds.map((feed) => feed.return()));
  }
});

test('an aborted take takes nothing', async () => {
  await q.putMachine(`{machine: job, version: 1, initial: NEW, states: {NEW: {}, DONE: {final: true}},
    events: {run: {from: NEW, to: DONE}}}`);
  const controller = new AbortController();
  const take = q.take('job', 'NEW', 'run', null, { waitMs: 50_000, signal: controller.signal });
  await q.count('job'); // Afterwards, the take waits on the node.
  controller.abort();
  await assert.rejects(take, quorder.AbortError);
  await q.create(randomUUID(), 'job');
  assert.equal((await q.take('job', 'NEW', 'run')).length, 1);
});
