// Uses generated code. Prints each difference, then `N checks, N faults`.

import { startNode } from 'quorder/testing';
import * as basket from './machines/kit-basket.js';

const node = await startNode('basket.yaml');
const q = node.client;
await q.putResource('ware', 'mug', 9);
await basket.create(q, 't-1', {
  customer: 'c-1', shop: 'NORTH', goods: { mug: 2 }, prices: { mug: 950 }, due: new Date(1), gift: true, kg: 1.5,
  address: { city: 'Graz' }, note: 'n',
}, { machineVersion: basket.VERSION });
await basket.pay(q, 't-1', { payment: 'x', note: null }, { requestId: 'x', expectVersion: 1 });
const order = await basket.getOrder(q, 't-1');
const found = order.state === 'PAID' && [
  order.attributes.payment.toUpperCase(), order.attributes.cents, order.attributes.due, order.attributes.note,
  basket.parseOrder(await q.get('t-1')).raw.version,
].join();
await node.stop();
console.log(found === 'X,1900,1000,,2' ? '1 checks, 0 faults' : `a type: ${found}\n1 checks, 1 faults`);
