// Goal: the client behaves as index.d.ts describes in situations that a real cluster rarely causes. Method:
// simulated nodes whose answers the test provides (peer.js).

import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { Client } from 'quorder';
import { Mailbox } from '../lib/feed.js';
import { addressesOf } from '../lib/options.js';
import { Peer } from './peer.js';

/** @typedef {{ method: string, params: any }} Request */

/** @type {[number, string, object]} */
const CONFLICT = [
  203,
  'The capacity is 2, not as expected.',
  { code: 'version_conflict', applied: false, capacity: 2 },
];

/**
 * @param {import('node:test').TestContext} t
 * @param {import('./peer.js').Answer} answer
 * @param {import('quorder').ClientOptions} [options]
 */
async function start(t, answer, options) {
  const peer = await new Peer(answer).listen();
  const client = new Client(peer.address, options);
  t.after(async () => {
    await client.close();
    peer.close();
  });
  return { peer, client };
}

/**
 * Returns the answers of a node with a consumer. consumer.take returns `leases` in turn, then no events.
 * @param {(object | Promise<object>)[]} leases
 * @returns {import('./peer.js').Answer}
 */
function consumerWith(...leases) {
  return async (_, { method }) => {
    if (method === 'consumer.list') return { result: { consumers: [{ lease_ms: 30000, concurrency: 1 }] } };
    if (method !== 'consumer.take') return { result: { results: [] } };
    return { result: (await leases.shift()) ?? { lease: null, stopped: null } };
  };
}

test('a refusal after a lost answer is unknown without a request id', async (t) => {
  let copies = 0;
  const { client } = await start(t, (_, { lose }) => {
    copies += 1;
    if (copies === 1) lose(); // The node has set the capacity, but its answer is lost.
    return { error: CONFLICT };
  });
  const put = client.putResource('seat', 'left', 2, { expectCapacity: 1 });
  await assert.rejects(put, (/** @type {any} */ error) => {
    assert.deepEqual([error.name, error.outcome, error.copies], ['UnknownOutcome', 'unknown', 2]);
    assert.equal(error.cause.name, 'VersionConflict');
    return true;
  });
  await assert.rejects(client.putResource('seat', 'left', 2, { expectCapacity: 1 }), {
    name: 'VersionConflict',
    outcome: 'refused',
  });
});

test('calls wait for a node that starts late, and the reason is logged at once', async (t) => {
  const peer = await new Peer(() => ({ result: { at: 0, clock: 1 } })).listen();
  const { address } = peer;
  peer.close();
  /** @type {string[]} */
  const logged = [];
  let wake = () => {};
  const outage = /** @type {Promise<void>} */ (new Promise((resolve) => (wake = resolve)));
  const log = (/** @type {string} */ message, /** @type {string} */ level) => {
    logged.push(`${level}: ${message}`);
    wake();
  };
  const client = new Client(address, { log });
  t.after(() => client.close());
  const answered = client.ping();
  await outage;
  assert.match(logged[0], new RegExp(`^warn: No node responds; .* ${address}: .*ECONNREFUSED`));
  const late = await new Peer(() => ({ result: { at: 0, clock: 1 } })).listen(Number(address.split(':')[1]));
  t.after(() => late.close());
  assert.deepEqual(await answered, { at: 0, clock: 1 });
  assert.deepEqual(logged.slice(1), [`info: ${address} responds.`]);
});

test('waiting for a leader is logged once', { timeout: 60_000 }, async (t) => {
  /** @type {string[]} */
  const logged = [];
  let wake = () => {};
  const first = /** @type {Promise<void>} */ (new Promise((resolve) => (wake = resolve)));
  const log = (/** @type {string} */ message, /** @type {string} */ level) => {
    logged.push(`${level}: ${message}`);
    wake();
  };
  /** @type {[number, string, object]} */
  const unavailable = [301, 'There is no leader.', { code: 'unavailable', applied: false }];
  /** @type {Peer} */
  const peer = new Peer(() => (peer.isLeader ? { result: {} } : { error: unavailable }));
  peer.isLeader = false;
  await peer.listen();
  const client = new Client(peer.address, { log });
  t.after(async () => {
    await client.close();
    peer.close();
  });
  const put = client.putResource('seat', 'left', 2);
  await first;
  // The client learns of the leader from its next heartbeat, which may come after the end of the call.
  const second = /** @type {Promise<void>} */ (new Promise((resolve) => (wake = resolve)));
  peer.isLeader = true;
  await Promise.all([put, second]);
  await client.hello();
  assert.deepEqual(logged, [
    'warn: No node knows a leader; calls that need one wait until their deadline.',
    `info: ${peer.address} leads.`,
  ]);
});

test('by default, an outage is a warning of the process', async (t) => {
  const client = new Client('127.0.0.1:1');
  t.after(() => client.close());
  const warning = await /** @type {Promise<Error>} */ (
    new Promise((resolve) => process.once('warning', resolve))
  );
  assert.equal(warning.name, 'QuorderWarning');
  assert.match(warning.message, /^No node responds; .* 127\.0\.0\.1:1: /);
});

test('endpoints may have blanks, and come from the environment by default', (t) => {
  const before = process.env.QUORDER_ENDPOINTS;
  t.after(() => {
    if (before === undefined) delete process.env.QUORDER_ENDPOINTS;
    else process.env.QUORDER_ENDPOINTS = before;
  });
  assert.deepEqual(addressesOf('a:1, b:2'), ['a:1', 'b:2']);
  assert.deepEqual(addressesOf('a:1 b:2,'), ['a:1', 'b:2']);
  assert.deepEqual(addressesOf([' a:1', 'b:2 ', 'a:1']), ['a:1', 'b:2']);
  process.env.QUORDER_ENDPOINTS = ' c:3 ,d:4\te:5\r\n';
  assert.deepEqual(addressesOf(undefined), ['c:3', 'd:4', 'e:5']);
  assert.deepEqual(addressesOf('a:1'), ['a:1']);
  process.env.QUORDER_ENDPOINTS = ' ';
  assert.throws(() => addressesOf(null), /not ''/);
  delete process.env.QUORDER_ENDPOINTS;
  assert.deepEqual(addressesOf(null), ['127.0.0.1:7401']);
  process.env.QUORDER_ENDPOINTS = 'nowhere';
  assert.throws(() => addressesOf(undefined), /not 'nowhere'/);
});

test('the option cluster names the expected cluster', async (t) => {
  assert.throws(() => new Client('a:1', { cluster: 'Orders EU' }), /id of a cluster, not 'Orders EU'/);
  const { client } = await start(t, consumerWith(), { cluster: 'orders-eu' });
  await assert.rejects(client.get('o'), { name: 'WrongCluster', message: /'c', not to 'orders-eu'/ });
});

test('consume() throws if its last report is refused', async (t) => {
  const leases = [{ lease: 'l-1', events: [{ seq: 1, id: 'o-1', kind: 'order' }] }];
  const { client } = await start(t, (_, { method }) => {
    if (method === 'consumer.list') return { result: { consumers: [{ lease_ms: 30000, concurrency: 1 }] } };
    if (method === 'consumer.take') return { result: leases.pop() };
    return { error: [103, 'The right is missing.', { code: 'forbidden', applied: false, needs: 'read' }] };
  });
  // The handler aborts, so the worker's loop ends without waiting for the answer to its report
  // (consumer.done). consume() must still throw when that answer turns out to be a refusal.
  const stop = new AbortController();
  const consuming = client.consume('mail', () => stop.abort(), { signal: stop.signal });
  await assert.rejects(consuming, { code: 'forbidden' });
});

test('unknown options are rejected without a request', async (t) => {
  const { peer, client } = await start(t, () => ({ result: {} }));
  const options = /** @type {any} */ ({ exact: true });
  const calls = [
    () => client.create('o-1', 'order', {}, options),
    () => client.send('o-1', 'pay', {}, options),
    () => client.amend('o-1', 'why', {}, options),
    () => client.batch([], options),
    () => client.get('o-1', options),
    () => client.getMany(['o-1'], options),
    () => client.history('o-1', options),
    () => client.list('order', options),
    () => client.count('order', options),
    () => client.take('order', 'NEW', 'pay', {}, options),
    () => client.listRefusals(options),
    () => client.putResource('seat', 'left', 1, options),
    () => client.getResources('seat', ['left'], options),
    () => client.listResources('seat', options),
    () => client.feed(options).next(),
    () => client.readFeed(options),
    () => client.putMachine('', options),
    () => client.getMachine('order', options),
    () => client.listMachines(options),
    () => client.status(options),
    () => client.hello(options),
    () => client.ping(options),
  ];
  for (const call of calls) {
    await assert.rejects(async () => await call(), { name: 'BadRequest', field: 'exact' }, String(call));
  }
  // An option must not replace a parameter.
  await assert.rejects(client.get('o-1', /** @type {any} */ ({ id: 'o-2' })), { field: 'id' });
  assert.deepEqual(peer.requests, []);
  await client.send('o-1', 'pay', {}, /** @type {any} */ ({ expect_version: 3, exact: undefined }));
  const [{ params }] = /** @type {Request[]} */ (peer.requests);
  assert.equal(params.expect_version, 3, 'names of the protocol are accepted');
});

test('a write always has a request id, and keeps the id of the program', async (t) => {
  const { peer, client } = await start(t, () => ({ result: { results: [] } }));
  const operation = /** @type {any} */ ({ op: 'transition', id: 'o-1', event: 'pay' });
  await client.send('o-1', 'pay', {}, /** @type {any} */ ({ requestId: null }));
  await client.batch([{ ...operation, request_id: 'p-1' }, { ...operation, requestId: null }]);
  const [send, named, unnamed] = peer.requests.flatMap(({ params }) => params.operations ?? params);
  assert.deepEqual([typeof send.request_id, typeof unnamed.request_id], ['string', 'string']);
  assert.equal(named.request_id, 'p-1');
});

test('an unknown outcome has the request ids of a batch', async (t) => {
  // The client is closed when the batch arrives, so no answer reaches the call.
  const { peer, client } = await start(t, () => new Promise(() => void client.close()));
  const operation = /** @type {const} */ ({ op: 'transition', id: 'o-1', event: 'pay' });
  const error = await client.batch([operation, { ...operation, requestId: 'mine' }]).catch((why) => why);
  const [generated] = peer.requests.flatMap(({ params }) => params.operations);
  assert.deepEqual([error.name, error.requestIds], ['UnknownOutcome', [generated.request_id, 'mine']]);
});

test('consume() throws if an option cannot be sent', async (t) => {
  const { client } = await start(t, consumerWith());
  await assert.rejects(client.consume('mail', () => {}, { limit: NaN }), { field: 'limit' });
});

test('workers and feeds continue while other calls fill the limit', { timeout: 30_000 }, async (t) => {
  const consumer = consumerWith({ lease: 'l-1', events: [{ seq: 1, id: 'o-1' }] });
  /** @type {import('./peer.js').Answer} */
  const answer = (params, request) => {
    if (request.method === 'ping') return new Promise(() => {});
    if (request.method === 'feed.read') return { result: { events: [], next_seq: 7 } };
    return consumer(params, request);
  };
  const { peer, client } = await start(t, answer, { callsMax: 1 });
  client.ping().catch(() => {});
  await assert.rejects(client.ping(), { name: 'LocalOverloaded' });
  await client.consume('mail', () => {}, { waitMs: 0 });
  assert.ok(peer.requests.some(({ method }) => method === 'consumer.done'));
  assert.equal((await client.feedBatches().next()).value?.nextSeq, 7);
});

test('a worker that starts during an outage waits, unless it has a time limit', async (t) => {
  const consumer = consumerWith({ lease: 'l-1', events: [{ seq: 1, id: 'o-1' }] });
  let failures = 3;
  /** @type {import('./peer.js').Answer} */
  const answer = (params, request) => {
    // The pause exceeds the deadline, so each of these answers ends its call.
    const details = { code: 'unavailable', applied: false, retry_after_ms: 10_000 };
    return failures-- > 0 ? { error: [301, 'There is no leader.', details] } : consumer(params, request);
  };
  const { client } = await start(t, answer, { deadlineMs: 9_000 });
  await assert.rejects(client.consume('mail', () => {}, { waitMs: 0 }), { name: 'Unavailable' });
  const stop = new AbortController();
  await client.consume('mail', () => stop.abort(), { signal: stop.signal });
});

test('a handler may reuse its objects, and learns of an operation outside an array', async (t) => {
  const events = [1, 2, 3, 4].map((seq) => ({ seq, id: `o-${seq}` }));
  const log = t.mock.fn((/** @type {string} */ message) => assert.fail(`a broken logger: ${message}`));
  const { peer, client } = await start(t, consumerWith({ lease: 'l-1', events }), { log });
  const operation = { op: 'transition', id: 'total', event: 'count', attributes: { seq: 0 } };
  const handler = (/** @type {{ seq: number }} */ { seq }) => {
    if (seq === 4) throw new Error('no address');
    operation.attributes.seq = seq;
    return seq < 3 ? [operation] : operation;
  };
  await client.consume('mail', handler, { waitMs: 0 });
  const { params } = /** @type {Request} */ (peer.requests.find(({ method }) => method === 'consumer.done'));
  assert.deepEqual(params.operations.map((/** @type {any} */ one) => one.attributes.seq), [1, 2, 3]);
  assert.deepEqual(params.failed, [{ seq: 4, error: 'Error: no address' }]);
  assert.match(log.mock.calls[0].arguments[0], /no address/);
});

test('an event fails if the operations of its handler cannot be sent', async (t) => {
  const valid = { op: 'transition', id: 'total', event: 'count' };
  for (const invalid of [{ ...valid, attributes: { weight: NaN } }, undefined]) {
    const events = [{ seq: 1, id: 'o-1' }];
    const { peer, client } = await start(t, consumerWith({ lease: 'l-1', events }), { log: () => {} });
    await client.consume('mail', () => [valid, invalid], { waitMs: 0 });
    const done = peer.requests.find(({ method }) => method === 'consumer.done');
    assert.deepEqual([done?.params.failed[0].seq, done?.params.operations], [1, []]);
  }
});

test('operations that exceed one message are reported in parts', async (t) => {
  const events = [{ seq: 1, id: 'o-1' }, { seq: 2, id: 'o-2' }];
  const { peer, client } = await start(t, consumerWith({ lease: 'l-1', events }));
  const large = { op: 'transition', id: 'total', event: 'count', attributes: { note: 'x'.repeat(16_000) } };
  await client.consume('mail', () => Array(40).fill(large), { waitMs: 0 });
  const done = peer.requests.find(({ method }) => method === 'consumer.done');
  assert.deepEqual([done?.params.count, done?.params.failed, done?.params.operations.length], [1, [], 40]);
});

test('no event is handled after close()', async (t) => {
  const events = [{ seq: 1, id: 'o-1' }, { seq: 2, id: 'o-2' }];
  const { client } = await start(t, consumerWith({ lease: 'l-1', events }), { log: () => {} });
  const handler = t.mock.fn(() => client.close());
  await assert.rejects(client.consume('mail', handler), { name: 'Closed' });
  assert.equal(handler.mock.callCount(), 1);
});

test('a worker that does not wait handles the events that its last lease has held back', async (t) => {
  const [first, second] = [1, 2].map((seq) => ({ lease: `l-${seq}`, events: [{ seq, id: 'o-1' }] }));
  // The node answers the second consumer.take before it has executed the first consumer.done.
  const { client } = await start(t, consumerWith(first, { lease: null, stopped: null }, second));
  const handler = t.mock.fn();
  await client.consume('mail', handler, { waitMs: 0 });
  assert.equal(handler.mock.callCount(), 2);
});

test('a lease that arrives after an abort is released', { timeout: 30_000 }, async (t) => {
  const stop = new AbortController();
  const answer = consumerWith({ lease: 'l-1', events: [{ seq: 1, id: 'o-1' }] });
  /** @type {(params: any) => void} */
  let report = () => {};
  const reported = /** @type {Promise<any>} */ (new Promise((resolve) => (report = resolve)));
  const { client } = await start(t, (params, request) => {
    if (request.method === 'consumer.take') stop.abort();
    if (request.method === 'consumer.done') report(params);
    return answer(params, request);
  });
  await client.consume('mail', () => assert.fail(), { signal: stop.signal });
  const { lease, count } = await reported;
  assert.deepEqual([lease, count], ['l-1', 0]);
});

test('the log has the reason if all addresses of a name fail', async (t) => {
  const peer = await new Peer(() => ({})).listen();
  const [, port] = peer.address.split(':');
  peer.close();
  const addresses = [{ address: '127.0.0.1', family: 4 }, { address: '::1', family: 6 }];
  const lookup = (/** @type {any[]} */ ...args) => setImmediate(() => args.at(-1)(null, addresses));
  t.mock.method(dns, 'lookup', lookup);
  const logged = await new Promise((log) => {
    const client = new Client(`localhost:${port}`, { log });
    t.after(() => client.close());
  });
  assert.match(logged, /ECONNREFUSED/);
});

test('`wait_ms` counts like `waitMs`', async (t) => {
  const { peer, client } = await start(t, () => ({ result: { orders: [] } }));
  const options = /** @type {any} */ ({ wait_ms: 60_000, deadlineMs: 30_000 });
  await client.take('order', 'NEW', 'pay', {}, options);
  await client.readFeed(options);
  assert.deepEqual(peer.requests.map(({ params }) => params.wait_ms < 30_000), [true, true]);
});

test('the silence of a feed counts from its subscription, not from the outage before it', () => {
  const mailbox = new Mailbox(1, 1000, false);
  const subscribedAt = performance.now();
  mailbox.open(/** @type {any} */ ({ subscriptions: new Map() }), { subscription: 1 });
  assert.ok(mailbox.heardAt >= subscribedAt);
});

test('a feed leaves a cut-off node, even if the leader is unreachable', { timeout: 120_000 }, async (t) => {
  const hanging = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  await once(hanging, 'listening');
  /** @type {Peer[]} */
  const peers = [0, 1].map((n) => new Peer(() => {
    if (!peers[1 - n].isLeader) return { error: [103, 'Moved.', { code: 'forbidden', applied: false }] };
    peers[n].isLeader = false;
    return { result: { subscription: 1 } };
  }));
  for (const peer of peers) {
    peer.advertised = `127.0.0.1:${/** @type {any} */ (hanging.address()).port}`;
    await peer.listen();
  }
  const client = new Client(peers.map((peer) => peer.address));
  t.after(() => [client, hanging, ...peers].forEach((one) => void one.close()));
  await assert.rejects(client.feed({ fromSeq: 1 }).next(), { code: 'forbidden' });
});

test('a feed rejects an invalid `node`', { timeout: 30_000 }, async (t) => {
  const { client } = await start(t, () => ({ result: {} }));
  await assert.rejects(client.feed({ node: 'no-port' }).next(), { name: 'BadRequest', field: 'node' });
});

test('an abort ends consume() before any node has answered', async (t) => {
  const stop = new AbortController();
  const { client } = await start(t, () => new Promise(() => stop.abort()));
  await client.consume('mail', () => {}, { signal: stop.signal });
});

test('a feed without a position starts with an event that the answer about its position has', async (t) => {
  const page = { events: [{ seq: 7 }], next_seq: 8, high_seq: 7, epoch: 1 };
  const { client } = await start(t, () => ({ result: page }));
  assert.equal((await client.feedBatches().next()).value?.nextSeq, 7);
});

test('a feed learns an epoch that begins after the last hello', { timeout: 30_000 }, async (t) => {
  const peer = await new Peer((params, { method, lose }) => {
    if (params.epoch !== undefined) return { error: [103, 'Enough.', { code: 'forbidden', applied: false }] };
    if (method === 'feed.subscribe') return { result: { subscription: 1 } };
    if (peer.requests.length === 2) lose(); // Ends the subscription too.
    return { result: { events: [], epoch: 5 } };
  }).listen();
  peer.epoch = 0;
  const client = new Client([peer.address]);
  t.after(() => [client, peer].forEach((one) => void one.close()));
  await assert.rejects(client.feed({ fromSeq: 1 }).next(), { code: 'forbidden' });
  assert.equal(peer.requests.at(-1)?.params.epoch, 5);
});

for (const [early, final] of [[0, 7], [1, 7], [1, 1]]) {
  test(`a job keeps its lease in the epoch ${final} if the first hello had ${early}`, async (t) => {
    const orders = [{ id: 'f-1', state: 'COOKING', version: 2, attributes: {}, updated_at: 0, deadline: null }];
    const { peer, client } = await start(t, (_, { method }) => {
      peer.epoch = final;
      if (method === 'order.take') return { result: { orders: orders.splice(0) } };
      if (method === 'machine.get') return { result: { events: ['cook', 'serve'] } };
      return { result: { from: 'COOKING', to: 'SERVED', version: 3 } };
    });
    peer.epoch = early;
    const cook = async () => {
      const { hellos } = peer;
      while (peer.hellos === hellos) await client.ping();
      await client.ping(); // The client has now read the answer to the next hello.
    };
    await client.work('food', 'PLACED', 'cook', cook, { done: 'serve', waitMs: 0 });
    assert.equal(peer.requests.filter(({ method }) => method === 'order.transition').length, 1);
  });
}
