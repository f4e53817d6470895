// Sends a message to the customer when an order is shipped. Start as many of these workers as you need:
//     quorderctl consumer put notify --machine order --enters SHIPPED
//     node notify.mjs 127.0.0.1:7401,127.0.0.1:7402 http://127.0.0.1:8025/messages

import { Client } from 'quorder';

const [endpoints, service] = process.argv.slice(2);
const q = new Client(endpoints);
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort()); // Ends the worker after its current event.

/** Sends one message. If this fails, the cluster delivers the event again later. */
async function notify(/** @type {import('quorder').ConsumerEvent} */ event) {
  const { id, attributes } = await q.get(event.id);
  const response = await fetch(service, {
    method: 'POST',
    // The service recognises a repeat by this key, so that no customer gets a message twice.
    headers: { 'Content-Type': 'application/json', 'Idempotency-Key': `${event.epoch}-${event.seq}` },
    body: JSON.stringify({ to: attributes.customer_id, text: `Your order ${id} is on its way.` }),
    signal: AbortSignal.timeout(10_000),
  });
  if (!response.ok) throw new Error(`the service returned ${response.status}`);
}

await q.consume('notify', notify, { signal: stop.signal });
await q.close();
