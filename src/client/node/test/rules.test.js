// Goal: `firstOf`, resources and effects work as index.d.ts describes. Method: a real cluster.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from 'quorder';
import { TestCluster } from './cluster.js';

const TRIP = `
machine: trip
version: 1
initial: WANTED
attributes:
  driver_id: {type: string}
  seats: {type: counts}
resources: {driver: driver_id, seat: seats}
states:
  WANTED: {}
  OFFERED: {holds: [driver, seat]}
events:
  offer: {from: WANTED, to: OFFERED, requires: [driver_id], accepts: [seats]}
  drop: {from: OFFERED, to: WANTED}
`;
const cluster = new TestCluster();
/** @type {Client} */
let q;

before(async () => {
  await cluster.start();
  q = new Client(cluster.addresses);
  await q.putMachine(TRIP);
});
after(async () => {
  await q.close();
  await cluster.end();
});

test('the first available driver is assigned, and the resources are in the events', async () => {
  const firstOf = { driver_id: ['d-7', 'd-3'] };
  for (const id of ['t-1', 't-2', 't-3']) await q.create(id, 'trip');
  const receipts = [
    await q.send('t-1', 'offer', {}, { firstOf }),
    await q.send('t-2', 'offer', {}, { firstOf }),
  ];
  assert.deepEqual(receipts.map(({ chosen }) => chosen), ['d-7', 'd-3']);
  const refusal = { name: 'ResourceTaken', resource: 'driver/d-7', heldBy: 't-1', outcome: 'refused' };
  await assert.rejects(q.send('t-3', 'offer', {}, { firstOf }), refusal);

  const { events } = await q.history('t-1');
  assert.deepEqual(events[1].resources, { driver: { 'd-7': -1 } });
  assert.ok(!('resources' in events[0]), 'a creation without resources has no such key');
  const [held, free] = await q.getResources('driver', ['d-7', 'd-9']);
  assert.deepEqual(held, { name: 'd-7', capacity: 1, held: 1, available: 0, heldBy: 't-1' });
  assert.equal(free.heldBy, null);
});

test('a capacity is set only if it is as expected', async () => {
  assert.deepEqual(await q.putResource('seat', 'window', 2), { capacity: 2, held: 0 });
  await assert.rejects(q.putResource('seat', 'window', 3, { expectCapacity: 1 }), {
    name: 'VersionConflict',
    capacity: 2,
  });
  await q.create('t-4', 'trip');
  await assert.rejects(q.send('t-4', 'offer', { driver_id: 'd-1', seats: { window: 3 } }), {
    name: 'Insufficient',
    resource: 'seat/window',
    available: 2,
  });
  for (const name of ['aisle', 'middle']) await q.putResource('seat', name, 1);
  const names = [];
  for await (const { name } of q.listResources('seat', { limit: 2 })) names.push(name);
  assert.deepEqual(names, ['aisle', 'middle', 'window']);
});

test('levels keep the names of resources, and select events', async () => {
  await q.putResource('seat', 'row_one', 3);
  await q.create('t-5', 'trip');
  const { seq } = await q.send('t-5', 'offer', { driver_id: 'd-5', seats: { row_one: 2 } });
  const { events } = await q.readFeed({ fromSeq: 1, resources: ['seat/row_one'], waitMs: 30000 });
  assert.deepEqual(events.map((event) => [event.seq, event.levels]), [
    [seq, { seat: { row_one: { capacity: 3, held: 2, capacityChange: 0, heldChange: 2 } } }],
  ]);
});

test('the history of a resource is read in pages', async () => {
  await q.putResource('seat', 'row_two', 3);
  await q.create('t-6', 'trip');
  await q.send('t-6', 'offer', { driver_id: 'd-6', seats: { row_two: 2 } });
  const changes = [];
  for await (const change of q.resourceHistory('seat', 'row_two', { limit: 1 })) {
    changes.push([change.id, change.capacityChange, change.heldChange]);
  }
  assert.deepEqual(changes, [['t-6', 0, 2], [null, 3, 0]]);
  assert.equal((await q.resourceHistory('seat', 'row_two')).complete, true);
});
