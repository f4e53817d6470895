// Goal: the parts of work() that are special to JavaScript: signals, close(), and odd results and exceptions.
// tests/system/clients/work_test.py has the scenarios that all clients share.
// Method: a real node, whose clock moves only when the test advances it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { BadRequest, Client, Closed, RequestIdReused, VersionConflict } from 'quorder';
import { startNode } from 'quorder/testing';
import { root } from './cluster.js';

const FOOD = `
version: 1
initial: PLACED
attributes: {tray: {type: string}}
states:
  PLACED:  {}
  COOKING: {timeout: {after: 10m, event: give_back}}
  SERVED:  {final: true}
  SPOILT:  {final: true}
events:
  cook:      {from: PLACED, to: COOKING}
  note:      {from: COOKING, accepts: [tray]}
  serve:     {from: COOKING, to: SERVED, accepts: [tray]}
  spoil:     {from: COOKING, to: SPOILT}
  give_back: {from: COOKING, to: PLACED}
`;

/** @type {import('quorder/testing').TestNode} */
let node;

before(async () => {
  process.env.QUORDERD = resolve(root, process.env.QUORDER_BUILD ?? 'build/release', 'src/server/quorderd');
  node = await startNode();
});
after(() => node.stop());

/**
 * Creates a machine with the orders `NAME-0`, `NAME-1` and so on, and a client that works on them.
 * @param {import('node:test').TestContext} t
 * @param {string} name
 */
async function kitchen(t, name, count = 1) {
  /** @type {string[]} */
  const log = [];
  const q = new Client(node.address, { log: (message) => log.push(message) });
  t.after(() => q.close());
  await q.putMachine(`machine: ${name}${FOOD}`);
  for (let i = 0; i < count; i += 1) await q.create(`${name}-${i}`, name);
  /**
   * @param {import('quorder').JobHandler} handler
   * @param {import('quorder').WorkOptions} options
   */
  const work = (handler, options) => q.work(name, 'PLACED', 'cook', handler, { done: 'serve', ...options });
  return { q, log, work };
}

/** @param {string} id */
const eventsOf = async (id) => (await node.client.history(id)).events;

test('the signal of the worker does not disturb its job', async (t) => {
  const { q, work } = await kitchen(t, 'stopped', 2);
  const stop = new AbortController();
  await work(
    async ({ signal, send }) => {
      stop.abort();
      await send('note', { tray: 't-0' });
      return { tray: `aborted: ${signal.aborted}` };
    },
    { signal: stop.signal },
  );
  await work(() => assert.fail('an aborted signal starts no take'), { signal: stop.signal });
  const [first, second] = await q.getMany(['stopped-0', 'stopped-1']);
  assert.deepEqual([first?.state, first?.attributes.tray, second?.version], ['SERVED', 'aborted: false', 1]);
});

test('close() aborts the job, and does not wait for its handler', async (t) => {
  const { q, work } = await kitchen(t, 'closed');
  /** @type {import('quorder').Job[]} */
  const jobs = [];
  const hang = (/** @type {import('quorder').Job} */ job) => {
    jobs.push(job);
    void q.close();
    return new Promise(() => {});
  };
  await assert.rejects(work(hang, { failed: 'spoil' }), Closed);
  assert.ok(jobs[0].signal.reason instanceof VersionConflict);
  await assert.rejects(jobs[0].send('serve'), VersionConflict);
  assert.equal((await node.client.get('closed-0')).state, 'COOKING');
});

test('sends that the handler does not await keep their sequence, and precede `done`', async (t) => {
  const { work } = await kitchen(t, 'hasty');
  await work(
    ({ send }) => {
      const attributes = { tray: '' };
      for (attributes.tray of ['a', 'b', 'c']) void send('note', attributes);
      return { tray: 'd' };
    },
    { waitMs: 0 },
  );
  const trays = (await eventsOf('hasty-0')).slice(2).map(({ attributes }) => attributes.tray);
  assert.deepEqual(trays, ['a', 'b', 'c', 'd']);
});

test("a job's send has the options of the client's", async (t) => {
  const { q, log, work } = await kitchen(t, 'options');
  /** @type {boolean[]} */
  const replayed = [];
  await work(
    async ({ order, signal, send }) => {
      replayed.push((await send('note', { tray: 'a' }, { requestId: 'once' })).replayed);
      await assert.rejects(send('note', { tray: 'b' }, { requestId: 'once' }), RequestIdReused);
      for (const options of [{ expectState: 'PLACED' }, { expectVersion: 1 }, { expectVersion: 99 }]) {
        await assert.rejects(send('note', {}, options), VersionConflict);
      }
      await assert.rejects(send('note', {}, { signal: AbortSignal.abort() }), { code: 'aborted' });
      assert.equal(signal.aborted, false);
      if (replayed.length > 1) return;
      await q.send(order.id, 'give_back');
      await Promise.all([once(signal, 'abort'), assert.rejects(send('note'), VersionConflict)]);
    },
    { failed: 'spoil', waitMs: 0 },
  );
  assert.deepEqual(replayed, [false, true]);
  assert.equal(log.length, 1, log.join('\n')); // The loss.
  assert.equal((await q.get('options-0')).state, 'SERVED');
});

test('any exception, and a result that cannot be sent, fail the job', async (t) => {
  const thrown = [new Error('no\x07 gas'), 'a string', null, Object.create(null)];
  const { log, work } = await kitchen(t, 'odd', thrown.length + 2);
  const stop = new AbortController();
  await work(
    ({ order }) => {
      const i = Number(order.id.split('-')[1]);
      if (i < thrown.length) throw thrown[i];
      if (i === thrown.length) return /** @type {any} */ ('t-1');
      stop.abort();
      return { tray: NaN };
    },
    { failed: 'spoil', concurrency: 6, signal: stop.signal },
  );
  const reasons = await Promise.all(
    [0, 1, 2, 3, 4, 5].map(async (i) => (await eventsOf(`odd-${i}`))[2].reason),
  );
  assert.deepEqual(reasons, [
    'no gas', 'a string', 'null', 'a value that cannot be converted to a string',
    'The handler returned a string; return an object with attributes, or nothing.',
    '`attributes.tray` must be a finite number.',
  ]);
  assert.match(log.join('\n'), /odd-0 has failed: Error: no. gas\n +at .*work\.test\.js/);
});

test('invalid options are rejected before an order is taken', async (t) => {
  const { q, work } = await kitchen(t, 'invalid');
  const schedules = [5, [-1], [0.5], [604_800_001], Array(21).fill(1)].map((retryMs) => ({ retryMs }));
  for (const options of [{ concurrency: 0 }, { waitMs: -1 }, { done: 7 }, { wait: 1 }, ...schedules]) {
    await assert.rejects(work(() => {}, /** @type {any} */ (options)), BadRequest);
  }
  await assert.rejects(work(/** @type {any} */ ({ done: 'serve' }), {}), BadRequest);
  assert.equal((await q.get('invalid-0')).version, 1);
});
