import assert from 'node:assert/strict';
import { VersionConflict } from 'quorder';
import { startNode } from 'quorder/testing';
import * as awkward from './machines/awkward.js';
import * as parcel from './machines/parcel.js';
import * as till from './machines/till.js';

const node = await startNode('parcel.yaml', 'parcel@2.yaml', 'awkward.yaml', 'till.yaml', 'till@2.yaml', 'till@3.yaml');
const { client } = node;

async function later(id: string, name: string, value: string, event?: string) {
  await client.create(id, 'parcel', { recipient: 'Ida', cents: 1, [name]: value });
  if (event) await client.send(id, event);
  return parcel.getOrder(client, id);
}

try {
  const kept = {
    recipient: 'Ida', cents: 2n ** 53n + 1n, size: 'x-large' as const, weight: 2, fragile: false,
    goods: { mug: 2 }, prices: { mug: 0 }, labels: ['a'], address: { zip: 1 },
  };
  await parcel.create(client, 'p-1', { ...kept, due: new Date(5), reason: 'gift' }, { machineVersion: 1 });
  await parcel.note(client, 'p-1', { reason: null }, { requestId: 'r-1' });
  assert.ok((await parcel.note(client, 'p-1', { reason: null }, { requestId: 'r-1' })).replayed);
  await assert.rejects(parcel.ship(client, 'p-1', { tracking: 't-1' }, { expectVersion: 1 }), VersionConflict);
  await node.advance(30 * 60_000);
  const order = await parcel.getOrder(client, 'p-1');
  assert.equal(order.state, 'EXPIRED');
  assert.deepEqual({ ...order.attributes }, { ...kept, due: 5000, reminders: 1 });
  await client.forget('p-1', 'asked');
  const forgotten = await parcel.getOrder(client, 'p-1');
  assert.deepEqual([forgotten.state, forgotten.attributes.recipient], ['EXPIRED', undefined]);

  await parcel.create(client, 'p-2', { recipient: 'Ida', cents: 1 }, { machineVersion: 1 });
  await parcel.ship(client, 'p-2', { tracking: 't-2' });
  const sent = await parcel.getOrder(client, 'p-2');
  assert.ok(sent.state === 'SENT' && sent.attributes.tracking.startsWith('t-2'));

  const fits = await later('fits', 'colour', 'red');
  assert.deepEqual([fits.state, fits.raw.attributes.colour], ['NEW', 'red']);
  for (const one of [await later('state', 'colour', 'red', 'lose'), await later('has', 'colour', 'red', 'ship'),
    await later('enum', 'size', 'HUGE'), await later('type', 'weight', '2 kg')]) {
    assert.deepEqual([one.state, Object.keys(one.attributes).length], ['@unknown', 3]);
  }

  await parcel.workThenNote(client, 'NEW', 'ship', () => assert.fail('called'),
    { failed: 'lose' as never, concurrency: 3, waitMs: 0 });
  assert.match(String((await client.history('fits')).events.at(-1)?.reason), /does not fit/);

  const stored = { cents: 7, kg: 2, size: 'S' };
  await client.create('t-1', 'till', stored, { machineVersion: 1 });
  await client.send('t-1', 'end');
  const ended = await till.getOrder(client, 't-1');
  assert.deepEqual([ended.state, { ...ended.attributes }], ['CLOSED', { ...stored, total: 7, size: 'SMALL' }]);
  assert.deepEqual([ended.raw.state, { ...ended.raw.attributes }], ['DONE', stored]);

  await awkward.create(client, 'a-1', { ['__proto__']: 'x', 'order-no': 'y' });
  const { attributes } = await awkward.getOrder(client, 'a-1');
  assert.deepEqual([attributes['__proto__'], attributes['order-no'], attributes.toString], ['x', 'y', undefined]);

  const checkout = (expectVersion: number) => client.batch([
    parcel.createOperation('p-3', { recipient: 'Ida', cents: 1, due: new Date(5) }, { machineVersion: 1 }),
    parcel.shipOperation('p-3', { tracking: 't-3' }, { expectVersion }),
    awkward.createOperation('a-2', { ['__proto__']: 'x' }),
  ], { atomic: true });
  await assert.rejects(checkout(7), { name: 'VersionConflict', index: 1 });
  await client.putConsumer('returns', { machines: ['parcel'], enters: ['SENT'] });
  assert.deepEqual((await checkout(1)).map(({ receipt }) => receipt?.machine), ['parcel', 'parcel', 'awkward']);
  await client.consume('returns', ({ id }) => [parcel.expireOperation(id, { reason: 'lost' })], { waitMs: 0 });
  const expired = await parcel.getOrder(client, 'p-3');
  assert.deepEqual([expired.state, expired.attributes.due], ['EXPIRED', 5000]);
} finally {
  await node.stop();
}
