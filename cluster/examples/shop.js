// The backend of a small shop: checkout with stock, the webhooks of a payment provider, and workers.
// It keeps no state, so you can run several instances. Every request can be repeated, on any instance.
// Usage: PAYMENT_SECRET=secret node cluster/examples/shop.js 8000

import { createHmac, hash, randomUUID, timingSafeEqual } from 'node:crypto';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { AlreadyExists, BadRequest, Client, InvalidTransition, NotFound, RequestIdReused } from 'quorder';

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

/** If the client cannot encode a value, it throws a TypeError, or BadRequest with the outcome `failed`. */
const isRefusal = (error) => error instanceof TypeError || error instanceof BadRequest || error.outcome === 'refused';

/** The provider repeats its message until it gets status 200, so a refused payment becomes a report. */
async function receivePayment(payment) {
  try {
    if (payment.cents !== 0) await recordPayment(payment); // Otherwise the provider has only checked a card.
  } catch (error) {
    if (!isRefusal(error)) throw error;
    const report = `payment for ${payment.order_id}: ${error.code ?? 'bad_request'}`;
    await receiveReversal({ ...payment, event_id: null, report });
  }
}

/**
 * Records a payment under the provider's id. A repeat has no effect, unless it contradicts the order with
 * that id: then a person must decide.
 */
async function recordPayment({ payment_id, order_id = null, cents, currency }) {
  const values = { sale: order_id, cents, currency };
  try {
    const { replayed } = await q.create(payment_id, 'remittance', values, { requestId: 'webhook' });
    if (!replayed) return await apply(payment_id);
  } catch (error) {
    if (!(error instanceof AlreadyExists || error instanceof RequestIdReused)) throw error;
  }
  const { machine, state, attributes: known } = await q.get(payment_id);
  if (machine !== 'remittance' || state === 'VOID' || known.cents !== cents
      || known.currency.toUpperCase() !== String(currency).toUpperCase()) {
    const conflict = { ...values, conflicts_with: payment_id, report: 'payment' };
    await q.create(`conflict-${randomUUID()}`, 'remittance', conflict);
  }
}

async function receiveRefund({ payment_id, refund_id, cents }) {
  let problem = 'unmatched'; // So the payment could not stop its sale.
  try {
    await recordRefund(payment_id, refund_id || null, cents);
    if (!(await q.get(payment_id)).state.startsWith('REFUNDED') || !await findSale(payment_id)) return;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    problem = error.code ?? 'bad_request';
  }
  await receiveReversal({ payment_id, event_id: refund_id, cents, report: `refund ${refund_id}: ${problem}` });
}

async function recordRefund(payment_id, refund_id, refund_cents) {
  const values = { refund_id, refund_cents };
  await q.send(payment_id, 'record_refund', values, { requestId: refund_id }).catch((error) => {
    if (!(error instanceof RequestIdReused && error.reason === 'undone')) throw error;
  });
  if (!(await q.get(payment_id)).attributes.refund_ids?.includes(refund_id)) {
    await q.send(payment_id, 'record_refund', values); // The first record was undone.
  }
}

const storable = (value) => String(value || 'unknown').slice(0, 500).toWellFormed().replaceAll('\0', '?');

/**
 * Stores a report, which waits for a person. The provider repeats its webhook until then, so no value may
 * cause a refusal.
 */
async function receiveReversal({ payment_id, event_id, cents, currency, report }) {
  if (!Number.isSafeInteger(cents) || cents === 0) [cents, report] = [1, `invalid amount ${cents}: ${report}`];
  const eventId = storable(event_id || randomUUID());
  const values = {
    conflicts_with: storable(payment_id), cents: Math.abs(cents), currency: storable(currency), report: storable(report),
  };
  const digest = hash('sha256', [eventId, ...Object.values(values)].join('\0')).slice(0, 32);
  const sale = await findSale(values.conflicts_with);
  if (sale) values.suspends = sale;
  try {
    await q.create(`report-${eventId}`, 'remittance', values, { requestId: digest });
  } catch (error) {
    if (error instanceof RequestIdReused) return; // A redelivery, after its sale was suspended.
    if (error.outcome !== 'refused') throw error; // Otherwise the id is taken or invalid.
    await q.create(`report-${digest}`, 'remittance', values).catch((again) => {
      if (!(again instanceof AlreadyExists)) throw again;
    });
  }
}

/** Returns the id of the unshipped sale that has this payment, even if the payment was missed. */
async function findSale(payment_id) {
  const sales = q.list('purchase', { states: ['PAID', 'PACKING', 'DEAD'], match: { payment_id } });
  try {
    for await (const { id } of sales) return id;
  } catch (error) {
    if (error.outcome !== 'refused') throw error; // For example, the token may not read sales.
  }
  return null;
}

const WEBHOOKS = new Map([['/payments', receivePayment], ['/refunds', receiveRefund], ['/reversals', receiveReversal]]);

/** Returns the answer to a webhook. After any refusal, the provider must retry. */
async function receive(path, body) {
  try {
    await WEBHOOKS.get(path)(body);
    return [200, {}];
  } catch (error) {
    if (error.outcome !== 'refused') throw error;
    return [503, { error: error.message, code: error.code }];
  }
}

async function hasReport(paymentId) {
  const reports = q.list('remittance', { state: 'CONFLICT_DEAD', match: { conflicts_with: paymentId } });
  for await (const _ of reports) return true;
  return false;
}

/** Pays the sale. If the sale refuses, or the payment has changed, as by an undo, a person must decide. */
async function apply(paymentId) {
  try {
    const event = await hasReport(paymentId) ? 'escalate' : 'apply'; // A report can precede its payment.
    await q.send(paymentId, event, {}, { expectVersion: 1 });
  } catch (error) {
    if (error instanceof NotFound) return; // The sale may still arrive.
    if (error.outcome !== 'refused') throw error;
    await q.send(paymentId, 'escalate', {}, { reason: error.code }).catch((late) => {
      if (!(late instanceof InvalidTransition)) throw late; // Otherwise another instance was faster.
    });
  }
}

/** Applies the payments from early webhooks, files and brokers. */
async function applyPayments() {
  while (!signal.aborted) {
    try {
      for await (const { id } of q.list('remittance', { state: 'RECEIVED' })) await apply(id);
    } catch (error) {
      if (error.outcome !== 'failed' && error.outcome !== 'unknown') throw error;
    }
    await sleep(2000, null, { signal }).catch(() => {});
  }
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
    if (method === 'POST' && WEBHOOKS.has(url)) {
      if (!hasSignature(data, headers['x-signature'])) return [401, { error: 'wrong signature' }];
      return await receive(url, JSON.parse(data.toString()));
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
/**
 * The key names the payment, because the refund can have another id after a restore. It also names the last
 * failed refund, or the provider would repeat that failure.
 */
async function payBack({ order: { attributes: { payment_id: id } } }) {
  if (await hasReport(id)) throw new Error('a report about the payment waits for a decision');
  const { attributes: { cents, refunded_cents = 0, reversed_ids = [] } } = await q.get(id);
  const key = [id, 'refund', ...reversed_ids.slice(-1)].join('.');
  if (cents > refunded_cents) console.log(`pay back ${cents - refunded_cents} of ${id} (key ${key})`);
}
const write = ({ order: { id, attributes: { to, about, text } } }) =>
  console.log(`to ${to}: your order ${about} is ${text} (key ${id})`);

createServer(async (request, response) => {
  const [status, body] = await respond(request);
  response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
}).listen({ host: '127.0.0.1', port: Number(process.argv[2]), signal });
process.once('SIGTERM', () => stop.abort()); // Closes the server. The workers finish their orders.
await Promise.all([
  applyPayments(),
  q.work('purchase', 'PAID', 'pack', pack, { done: 'ship', failed: 'give_back', signal }),
  q.work('refund', 'DUE', 'take', payBack, { done: 'paid', failed: 'give_back', signal }),
  q.work('notice', 'DUE', 'take', write, { done: 'sent', failed: 'failed', signal }),
]).finally(() => q.close());
