// Moves an order through its states with a client that knows only the gateway's /openapi.json.
// openapi-typescript creates the types from that file, so a wrong key does not compile.
import assert from 'node:assert/strict';
import createClient from 'openapi-fetch';
import type { operations, paths } from './api.js';

const gate = createClient<paths>({ baseUrl: process.argv[2] });
const key = `typed-${process.pid}`;
const attributes = { customer_id: 'c-7', total_cents: 1999, currency: 'EUR' };

const made = await gate.POST('/orders', {
  params: { header: { 'Idempotency-Key': key } }, body: { machine: 'order', attributes },
});
assert(made.data, JSON.stringify(made.error));
const { id, version } = made.data;

const again = await gate.POST('/orders', {
  params: { header: { 'Idempotency-Key': key } }, body: { machine: 'order', attributes },
});
assert.equal(again.data?.replayed, true);
assert.equal(again.data?.seq, made.data.seq);

// Code generators name functions and types after the operation ids in the document, such as
// `sendEvent`.
type Event = NonNullable<operations['sendEvent']['requestBody']>['content']['application/json'];
const payment: Event = { attributes: { payment_id: 'p-1' } };
const pay = (match: number) => gate.POST('/orders/{id}/events/{event}', {
  params: { path: { id, event: 'pay' }, header: { 'If-Match': `"${match}"` } }, body: payment,
});
const refused = await pay(version + 1);
assert.equal(refused.response.status, 412);
assert.equal(refused.error?.code, 'version_conflict');
assert.equal((await pay(version)).data?.to, 'PAID');

const order = await gate.GET('/orders/{id}', { params: { path: { id } } });
assert.equal(order.data?.state, 'PAID');
const list = await gate.GET('/orders', { params: { query: { machine: 'order', state: 'PAID' } } });
assert(list.data?.orders.some((one) => one.id === id));
const none = await gate.GET('/orders', {
  params: { query: { machine: 'order', entered_before: '2020-01-01T00:00:00Z', entered_after: 1 } },
});
assert.deepEqual(none.data?.orders, []);
const history = await gate.GET('/orders/{id}/history', { params: { path: { id } } });
assert.deepEqual(history.data?.events.map((event) => event.event), ['create', 'pay']);
const counts = await gate.GET('/machines/{name}/counts', { params: { path: { name: 'order' } } });
assert(counts.data && (counts.data.states.PAID ?? 0) > 0);
console.log(`typed client: ${id} is ${order.data?.state}`);
