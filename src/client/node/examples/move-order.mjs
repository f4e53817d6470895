import { Client, InvalidTransition } from 'quorder';

const q = new Client(process.env.QUORDER_ENDPOINTS);
const id = `o-${Date.now()}`;
await q.create(id, 'order', { customer_id: 'c-7', total_cents: 1999, currency: 'EUR' });
const { version } = await q.send(id, 'pay', { payment_id: 'p-1' }, { requestId: 'p-1' });
console.log(`${id} is paid, at version ${version}`);
await q.send(id, 'pay', { payment_id: 'p-2' }).catch((error) => {
  if (!(error instanceof InvalidTransition)) throw error;
  console.log(`it is in ${error.from} now and accepts ${error.allowed.join(', ')}`);
});
await q.close();
