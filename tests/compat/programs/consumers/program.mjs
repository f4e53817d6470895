// Uses the Node.js client's consumers, erasure and test node: node program.mjs MACHINE_FILE
//
// Prints each difference, then `N checks, N faults`.

import { isDeepStrictEqual } from 'node:util';
import { startNode } from 'quorder/testing';

const faults = [];
let checks = 0;

function same(found, wanted, what) {
  checks += 1;
  if (isDeepStrictEqual(found, wanted)) return;
  faults.push(`${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`);
}

const start = new Date('2026-01-01T00:00:00Z');
const node = await startNode({ clock: start }, process.argv[2]);
const q = node.client;
try {
  await node.fault('lost_answer');
  same((await q.create('n-1', 'kit.basket', { customer: 'c-1', shop: 'NORTH' })).replayed, true, 'a lost answer');
  await q.send('n-1', 'pay', { payment: 'x' });

  const put = await q.putConsumer('mail', {
    machines: ['kit.basket'], enters: ['PAID'], skipImported: true, match: { shop: 'NORTH' }, include: ['payment'],
    concurrency: 4, workers: [], fromSeq: 1, retryMs: [],
  });
  same(put.created, true, 'putConsumer');
  await q.consume('mail', (event) => {
    same(event.order, { state: 'PAID', version: 2, attributes: { payment: 'x' } }, 'the order of an event');
    throw new Error('no');
  }, { waitMs: 200 });
  const { parked: [failed] } = await q.listFailedEvents('mail', { dead: true });
  same([failed.id, (await q.getConsumer('mail')).dead], ['n-1', 1], 'a dead letter');
  same([await q.retryEvents('mail', [failed.seq]), await q.skipEvents('mail', [failed.seq])], [1, 1], 'retry, skip');
  await q.stopConsumer('mail', { reason: 'why' });
  await q.resetConsumer('mail', 1);
  same((await q.listConsumers()).map((one) => [one.stopped, one.lag]), [['why', 1]], 'listConsumers');
  await q.startConsumer('mail');
  await q.removeConsumer('mail');
  same((await q.call('consumer.list', {}, { node: node.address })).consumers, [], 'call');

  const dry = await q.forget('n-1', 'why', { actor: 'op', dryRun: true });
  same(dry.waitingOrders, [{ id: 'n-1', state: 'PAID' }], 'forget');
  await q.send('n-1', 'send');
  same((await q.forgetMatching('kit.basket', { customer: 'C1' }, 'why')).erased, ['customer'], 'forgetMatching');
  same((await q.listForgotten()).orders, ['n-1'], 'listForgotten');
  same(await q.putHold('h', { seq: 1, machine: 'kit.basket' }), 1, 'putHold');
  same((await q.retention({ machine: 'kit.basket', keep: '1d' })).holds.map((one) => one.name), ['h'], 'retention');
  await q.releaseHold('h');

  await q.create('n-2', 'kit.basket', { customer: 'c-2', shop: 'SOUTH' });
  const later = new Date('2026-01-02T00:00:00Z');
  same([(await node.advance(3_600_000)).fired, (await node.advance(later)).fired], [1, 1], 'advance');
  same(await node.now(), later, 'now');
} catch (error) {
  faults.push(error.stack);
}
await node.stop();
console.log([...faults, `${checks} checks, ${faults.length} faults`].join('\n'));
process.exit(faults.length > 0 ? 1 : 0);
