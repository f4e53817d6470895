// Goal: call(), and the methods for consumers, personal data and holds, work as index.d.ts describes.
// Method: a real cluster.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { AlreadyExists, Client, NotFound, UnknownMethod } from 'quorder';
import { TestCluster } from './cluster.js';

const LETTER = `
machine: letter
version: 1
keep: 30d
initial: OPEN
attributes:
  customer_id: {type: string, indexed: true, personal: true}
states: {OPEN: {}, SENT: {final: true}}
events: {send: {from: OPEN, to: SENT}}
`;

const cluster = new TestCluster();
/** @type {Client} */
let q;

before(async () => {
  await cluster.start();
  q = new Client(cluster.addresses);
  await q.putMachine(new TextEncoder().encode(LETTER));
});
after(async () => {
  await q.close();
  await cluster.end();
});

/**
 * @template Item
 * @param {AsyncIterable<Item>} pages
 */
async function all(pages) {
  const items = [];
  for await (const item of pages) items.push(item);
  return items;
}

/** Takes the next event of a consumer, reports it as failed, and returns its seq. @param {string} name */
async function failAnEvent(name) {
  const { lease, events } = await q.call('consumer.take', { name, waitMs: 60_000 });
  const failed = [{ seq: events[0].seq, error: 'full', retryMs: 60_000 }];
  const { results, replayed } = await q.call('consumer.done', { name, lease, failed });
  assert.deepEqual([results, typeof replayed], [[], 'boolean']);
  return events[0].seq;
}

test('call() gives writes a request id, and accepts both spellings of parameters', async () => {
  const params = { id: 'c-1', machine: 'letter', attributes: { customer_id: 'c-1' } };
  const receipt = await q.call('order.create', params);
  const { events } = await q.call('order.history', { id: 'c-1', consistency: 'local', minSeq: receipt.seq });
  assert.deepEqual(events[0].attributes, params.attributes);
  const repeat = await q.call('order.create', { ...params, request_id: events[0].requestId });
  assert.deepEqual(repeat, { ...receipt, replayed: true });
  await assert.rejects(q.call('order.create', params), AlreadyExists);
});

test('call() returns each outcome of a batch', async () => {
  const operations = [
    { op: 'create', id: 'b-1', machine: 'letter', machineVersion: 1 },
    { op: 'transition', id: 'none', event: 'send' },
  ];
  const { results } = await q.call('order.batch', { atomic: false, operations });
  assert.equal(results[0].receipt?.to, 'OPEN');
  assert.ok(results[1].error instanceof NotFound);
  assert.ok(!('request_id' in operations[0]));
  assert.ok((await q.history('b-1')).events[0].requestId);
});

test('call() reaches the chosen node, and returns binary values unchanged', async () => {
  const node = cluster.addresses[1];
  assert.equal((await q.call('cluster.status', {}, { node })).nodeId, 2);
  const { index } = await q.call('backup.point');
  const { files } = await q.call('backup.begin', { backup: 7, index }, { node });
  let isBinary = false;
  for (let file = 1; file <= files; file += 1) {
    const { size, bytes } = await q.call('backup.read', { backup: 7, file, offset: 0 }, { node });
    assert.equal(bytes.length, size);
    isBinary ||= !Buffer.from(Buffer.from(bytes).toString()).equals(bytes);
  }
  assert.ok(isBinary);
  assert.deepEqual(await q.call('backup.end', { backup: 7 }, { node }), {});
});

test('call() rejects requests that it cannot send', async () => {
  await assert.rejects(q.call('feed.subscribe', { credit: 1 }), { field: 'method' });
  await assert.rejects(q.call('peer.hello'), { field: 'method' });
  await assert.rejects(q.call('ping', { timeoutMs: 1 }), { field: 'timeout_ms' });
  await assert.rejects(q.call('ping', { colour: 1 }), { field: 'colour' });
  await assert.rejects(q.call('order.paint'), UnknownMethod);
});

test('a program manages a consumer', async () => {
  const options = { machines: ['letter'], events: ['create'], leaseMs: 60_000, retryMs: [1], maxLeases: 2 };
  await q.putConsumer('mail', options);
  assert.deepEqual(await q.putConsumer('mail', options), { created: false, changed: false });
  const found = await q.getConsumer('mail');
  assert.deepEqual(found, { ...found, ...options });
  const { seq } = await q.create('m-1', 'letter');
  assert.equal(await failAnEvent('mail'), seq);
  assert.deepEqual((await all(q.listFailedEvents('mail'))).map((one) => one.error), ['full']);
  assert.deepEqual((await q.listFailedEvents('mail', { dead: true })).parked, []);
  assert.equal(await q.retryEvents('mail'), 1);
  assert.equal(await q.skipEvents('mail', [seq, seq + 99]), 1);
  await q.resetConsumer('mail', seq);
  await q.stopConsumer('mail', { reason: 'holiday' });
  assert.deepEqual((await q.listConsumers()).map((one) => one.stopped), ['holiday']);
  await q.startConsumer('mail');
  assert.equal(await failAnEvent('mail'), seq);
  await q.removeConsumer('mail');
  await assert.rejects(q.getConsumer('mail'), NotFound);
});

test('any value that a handler throws fails its event, but a shutdown does not', async (t) => {
  const worker = new Client(cluster.addresses, { log: () => {} });
  t.after(() => worker.close());
  await q.putConsumer('odd', { retryMs: [3_600_000] });
  const thrown = [Object.create(null), undefined, Symbol('odd'), ''];
  for (const i of thrown.keys()) await q.create(`thrown-${i}`, 'letter');
  const fail = (/** @type {{ id: string }} */ { id }) => {
    throw thrown[Number(id.at(-1))];
  };
  await worker.consume('odd', fail, { waitMs: 0 });
  await q.create('stopped', 'letter');
  const stop = new AbortController();
  const { signal } = stop;
  await worker.consume('odd', () => (stop.abort(), q.ping({ signal })), { signal });
  assert.equal((await q.getConsumer('odd')).parked, thrown.length);
  const handler = t.mock.fn((/** @type {import('quorder').ConsumerEvent} */ event) => event.attempt);
  await worker.consume('odd', handler, { waitMs: 0 });
  assert.deepEqual(handler.mock.calls.map((call) => call.result), [1]);
  await q.removeConsumer('odd');
});

test('the caller chooses among spellings', async () => {
  await q.putMachine(LETTER.replace('letter', 'card').replace('indexed: true', 'indexed: loose'));
  for (let n = 0; n <= 100; n++) await q.create(`s-${n}`, 'card', { customer_id: n < 100 ? 'eva' : 'e-va' });
  const match = { customer_id: 'eva' };
  await assert.rejects(q.forgetMatching('card', match, 'request'), { field: 'spellings' });
  const tried = await q.forgetMatching('card', match, 'a test', { dryRun: true });
  assert.deepEqual(tried.spellings, ['eva', 'e-va']);
  assert.deepEqual(tried.selected?.[100], { id: 's-100', attributes: { customer_id: 'e-va' } });
  assert.equal((await q.forgetMatching('card', match, 'request', { spellings: ['e-va'] })).waiting, 1);
  assert.ok((await all(q.listForgotten({ waiting: true }))).includes('s-100'));
});

test('a reset logs that events were removed', async () => {
  await q.putMachine(LETTER.replace('letter', 'note').replace('30d', '1s'));
  const { seq } = await q.create('n-1', 'note');
  while ((await q.retention({ machine: 'note' })).machines[0].firstSeq <= seq);
  /** @type {string[]} */
  const lines = [];
  const logging = new Client(cluster.addresses, { log: (line) => lines.push(line) });
  await logging.putConsumer('late', { machines: ['note'] });
  await logging.resetConsumer('late', 1);
  await logging.removeConsumer('late');
  await logging.close();
  assert.ok(lines.some((line) => line.startsWith('late: Retention has removed')));
});

test('forgetting covers all pages', async () => {
  const ids = Array.from({ length: 250 }, (_, n) => `f-${n}`);
  const ended = ids.slice(1, -1);
  const attributes = { customer_id: 'c-7' };
  await q.batch(ids.map((id) => ({ op: 'create', id, machine: 'letter', attributes })), { atomic: true });
  await q.batch(ended.map((id) => ({ op: 'transition', id, event: 'send' })), { atomic: true });
  const wider = /** @type {any} */ ({ ...attributes, email: undefined });
  await assert.rejects(q.forgetMatching('letter', wider, 'a mistake'), { field: 'match.email' });
  const tried = await q.forgetMatching('letter', attributes, 'a test', { dryRun: true });
  assert.deepEqual([tried.forgotten, tried.dryRun], [248, true]);
  assert.equal((await q.forget('f-1', 'request 1', { actor: 'anna' })).forgotten, 1);
  assert.equal((await q.history('f-1')).events.at(-1)?.actor, 'anna');
  const rest = await q.forgetMatching('letter', attributes, 'request 2');
  assert.deepEqual([rest.forgotten, rest.waiting, rest.cursor], [247, 2, null]);
  assert.deepEqual(rest.erased, ['customer_id']);
  assert.deepEqual(rest.waitingOrders?.map((one) => one.id), ['f-0', 'f-249']);
  assert.ok((await q.getMany(ended)).every((one) => one && !('customer_id' in one.attributes)));
  const forgotten = await all(q.listForgotten());
  assert.ok(ended.every((id) => forgotten.includes(id)));
});

test('a program sets and releases a hold', async () => {
  const { seq } = await q.create('h-1', 'letter');
  assert.equal(await q.putHold('archive', { seq, machine: 'letter' }), seq);
  const { machines, holds } = await q.retention({ machine: 'letter' });
  assert.deepEqual([machines[0].keep, holds], ['30d', [{ name: 'archive', seq, machine: 'letter' }]]);
  await q.putHold('archive');
  await assert.rejects(q.putHold('archive', { machine: 'letter' }), { name: 'NeedsConsent', kind: 'hold' });
  await q.putHold('archive', { machine: 'letter', accept: ['hold'] });
  await q.releaseHold('archive');
  await assert.rejects(q.releaseHold('archive'), NotFound);
});
