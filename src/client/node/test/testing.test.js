// `quorder/testing`, as the tests of a service use it.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import * as quorder from 'quorder';
import { startNode } from 'quorder/testing';
import { root } from './cluster.js';

const ORDER = join(root, 'cluster/definitions/order.yaml');
const QUORDERD = resolve(root, process.env.QUORDER_BUILD ?? 'build/release', 'src/server/quorderd');

const require = createRequire(import.meta.url);

test('import and require get the same classes', () => {
  for (const [name, value] of Object.entries(require('quorder'))) {
    assert.equal(/** @type {any} */ (quorder)[name], value, name);
  }
  assert.equal(require('quorder/testing').startNode, startNode);
});

test('a service tests itself with Jest', async (t) => {
  const cacheDirectory = await mkdtemp(join(tmpdir(), 'quorder-jest-'));
  t.after(() => rm(cacheDirectory, { recursive: true }));
  const config = {
    rootDir: join(root, 'src/client/node/test'),
    testMatch: ['**/*.jest.cjs'],
    testTimeout: 60_000,
    fakeTimers: { enableGlobally: true },
    cacheDirectory,
  };
  const words = [require.resolve('jest/bin/jest'), '--runInBand', '--config', JSON.stringify(config)];
  const env = { ...process.env, QUORDERD };
  const { stderr } = await promisify(execFile)(process.execPath, words, { env, timeout: 240_000 });
  assert.match(stderr, /3 passed/);
});

test('`await using` closes a client and stops a node', async () => {
  process.env.QUORDERD = QUORDERD;
  const clients = [];
  {
    await using node = await startNode();
    await using client = new quorder.Client(node.address);
    await client.ping();
    clients.push(client, node.client);
  }
  for (const client of clients) await assert.rejects(client.ping(), quorder.Closed);
});

test('the clock of a test node accepts Temporal times', async () => {
  process.env.QUORDERD = QUORDERD;
  const clock = Temporal.ZonedDateTime.from('2026-01-01T01:00:00.000001999[Europe/Berlin]');
  await using node = await startNode({ clock });
  assert.equal((await node.advance(1)).at, 1_767_225_600_001_001);
  assert.equal((await node.advance(clock.toInstant().add({ seconds: 1 }))).at, 1_767_225_601_000_001);
});

test('a node for tests has a clock and faults, and leaves nothing behind', async (t) => {
  const place = await mkdtemp(join(tmpdir(), 'quorder-testing-'));
  t.after(() => rm(place, { recursive: true }));
  Object.assign(process.env, { QUORDERD, TMPDIR: place, QUORDER_CA_FILE: 'production.pem' });
  const node = await startNode({ clock: new Date('2026-01-01T00:00:00Z') }, ORDER);
  t.after(() => node.stop());
  const attributes = { customer_id: 'c', total_cents: 1, currency: 'EUR' };
  await node.fault('lost_answer');
  assert.equal((await node.client.create('o-1', 'order', attributes)).replayed, true);
  await node.fault('unavailable');
  assert.equal((await node.client.create('o-2', 'order', attributes)).replayed, false);
  assert.deepEqual({ ...(await node.advance(30 * 60_000)) }, { at: Date.parse('2026-01-01T00:30Z') * 1000, fired: 2 });
  assert.equal((await node.client.get('o-1')).state, 'CANCELLED');
  const later = new Date('2036-01-01T00:00:00Z');
  await node.advance(later);
  assert.deepEqual(await node.now(), later);
  await node.stop();

  await assert.rejects(startNode(join(root, 'LICENSE')), /LICENSE: /);
  await assert.rejects(startNode({ clock: new Date(0) }), /--clock must be/);
  process.env.QUORDERD = 'missing';
  await assert.rejects(startNode(), /Cannot run missing/);
  assert.deepEqual(await readdir(place), []);
});
