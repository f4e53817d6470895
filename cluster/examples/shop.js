// The backend of a small shop: checkout with stock, the webhook of a payment provider, and workers.
// It keeps no state, so you can run several instances. Every request can be repeated, on any instance.
// Usage: PAYMENT_SECRET=secret node cluster/examples/shop.js 8000

import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { Client, InvalidTransition, NotFound } from 'quorder';

const PRICES = new Map([['mug', 1999], ['tea', 450]]); // In cents.
const { PAYMENT_SECRET } = process.env;
if (!PAYMENT_SECRET) throw new Error('PAYMENT_SECRET is not set');
const q = new Client(); // Connects to QUORDER_ENDPOINTS.
const stop = new AbortController();
const { signal } = stop;

async function showOrder(orderId) {
  const { id, state, attributes } = await q.get(orderId);
  return { id, state, ...attributes };
}

/** Reserves the goods for half an hour. The browser picks the order id, so a second click is harmless. */
async function placeOrder(orderId, { customer_id, goods }) {
  let total_cents = 0;
  for (const [name, count] of Object.entries(goods)) {
    if (!PRICES.has(name)) throw new TypeError(`unknown product ${name}`);
    total_cents += PRICES.get(name) * count;
  }
  await q.create(orderId, 'purchase', { customer_id, goods, total_cents }, { requestId: 'checkout' });
  return showOrder(orderId);
}

/** The payment provider resends its message until it gets status 200. The repeats have no effect. */
async function receivePayment({ order_id, payment_id }) {
  try {
    await q.send(order_id, 'pay', { payment_id }, { requestId: payment_id });
  } catch (error) {
    if (!(error instanceof InvalidTransition)) throw error;
    const refund = { about: order_id, payment_id }; // Paid twice or too late: the money goes back.
    await q.create(`refund-${payment_id}`, 'refund', refund, { requestId: payment_id });
  }
  return {};
}

function hasSignature(data, signature = '') {
  const expected = createHmac('sha256', PAYMENT_SECRET).update(data).digest('hex');
  return signature.length === expected.length && timingSafeEqual(Buffer.from(signature), Buffer.from(expected));
}

/** Returns the answer's status and body. A refusal, for example if the mugs are sold out, is 409. */
async function respond(request) {
  const { method, url, headers } = request;
  const orderId = url.match('^/orders/([^/]+)$')?.[1];
  try {
    const data = await buffer(request);
    if (method === 'GET' && orderId) return [200, await showOrder(orderId)];
    if (method === 'PUT' && orderId) return [200, await placeOrder(orderId, JSON.parse(data.toString()))];
    if (method === 'POST' && url === '/payments') {
      if (!hasSignature(data, headers['x-signature'])) return [401, { error: 'wrong signature' }];
      return [200, await receivePayment(JSON.parse(data.toString()))];
    }
    return [404, { error: 'unknown path' }];
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return [400, { error: error.message }];
    if (error instanceof NotFound) return [404, { error: error.message, code: error.code }];
    if (error.outcome === 'refused') return [409, { error: error.message, code: error.code }];
    console.error(error); // For example, no node can be reached.
    return [503, { error: 'please retry the request' }];
  }
}

// These jobs stand for calls to other services. A job can run twice, for example if its worker was killed, so
// each call has an idempotency key that names its step of the business.
function pack({ order: { id } }) {
  console.log(`buy a label (key ${id}.label)`);
  return { tracking_id: `t-${id}` };
}
/** The key names the payment, because the refund can have another id after a restore. */
const payBack = ({ order: { attributes: { payment_id } } }) =>
  console.log(`pay back ${payment_id} (key ${payment_id}.refund)`);
const write = ({ order: { id, attributes: { to, about, text } } }) =>
  console.log(`to ${to}: your order ${about} is ${text} (key ${id})`);

createServer(async (request, response) => {
  const [status, body] = await respond(request);
  response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
}).listen({ host: '127.0.0.1', port: Number(process.argv[2]), signal });
process.once('SIGTERM', () => stop.abort()); // Closes the server. The workers finish their orders.
await Promise.all([
  q.work('purchase', 'PAID', 'pack', pack, { done: 'ship', failed: 'give_back', signal }),
  q.work('refund', 'DUE', 'take', payBack, { done: 'paid', failed: 'give_back', signal }),
  q.work('notice', 'DUE', 'take', write, { done: 'sent', failed: 'failed', signal }),
]).finally(() => q.close());
