// Uses stock levels, cluster ids and generated operations.

import { Client, WrongCluster } from 'quorder';
import { startNode } from 'quorder/testing';
import * as basket from './machines/kit-basket.js';

const node = await startNode('basket.yaml');
const [q, other] = [node.client, new Client(node.address, { cluster: 'other' })];
await q.putResource('ware', 'big_mug', 9);
const goods = { big_mug: 2 };
await q.batch([basket.createOperation('t-1', { customer: 'c', shop: 'NORTH', goods, prices: goods })]);
await q.putConsumer('low', { resources: ['ware/big_mug'], fromSeq: 1 });
await q.consume('low', (event) => [basket.payOperation(event.id, { payment: 'x' })], { waitMs: 200 });
const found = [
  (await q.get('t-1')).state, (await q.resourceHistory('ware', 'big_mug')).changes.map((one) => one.capacityChange),
  (await q.history('t-1')).events[0].levels?.ware.big_mug.heldChange,
  await other.get('t-1').catch((error) => error instanceof WrongCluster),
].join();
await other.close();
await node.stop();
console.log(found === 'PAID,0,9,2,true' ? '1 checks, 0 faults' : found);
