import type { Client } from 'quorder';
import * as meal from './first/meal.js';
import * as parcel from './machines/parcel.js';

export function calls(client: Client, order: parcel.Order) {
  parcel.expire(client, 'p-1');
  parcel.ship(client, 'p-1', {}); // wrong: a missing attribute
  parcel.ship(client, 'p-1', { tracking: 7 }); // wrong: another type
  parcel.ship(client, 'p-1', { tracking: null }); // wrong: cannot be removed
  parcel.fly(client, 'p-1'); // wrong: an unknown event
  parcel.remind(client, 'p-1'); // wrong: only for timeouts
  parcel.note(client, 'p-1', { reason: 'a', tracking: 't-1' }); // wrong: not accepted
  parcel.create(client, 'p-1', { recipient: 'Ida', cents: 1, size: 'HUGE' }); // wrong: not in the enum
  client.batch([parcel.expireOperation('p-1'), parcel.shipOperation('p-2', { tracking: 't-2' })]);
  parcel.shipOperation('p-1', {}); // wrong: a missing attribute
  parcel.createOperation('p-1', { recipient: 'Ida', cents: '1' }); // wrong: another type
  parcel.remindOperation('p-1'); // wrong: only for timeouts
  parcel.noteOperation('p-1', {}, { timeoutMs: 1 }); // wrong: an option of the whole batch
  client.batch([parcel.expire(client, 'p-1')]); // wrong: a call instead of an operation
  if (order.state === 'NEW') order.attributes.recipient.trim();
  if (order.state === 'NEW') order.attributes.tracking.trim(); // wrong: may be absent
  if (order.state === 'EXPIRED') order.attributes.recipient.trim(); // wrong: may be forgotten
}

export function handlers(client: Client, meals: meal.OwnerClient, order: meal.OwnerOrder) {
  meal.workThenServe(client, 'PLACED', 'cook', (job) => ({ tray: job.order.attributes.dish }));
  meal.workThenServe(client, 'PLACED', 'cook', async (job) => (job.attempt ? { tray: '' } : { tray: '', note: null }));
  meal.workThenServe(client, 'PLACED', 'cook', () => JSON.parse('{}'));
  meal.workThenServe(client, 'PLACED', 'cook', () => ({ tray: '', old: 1 })); // wrong: not accepted
  meal.workThenServe(client, 'PLACED', 'cook', async (job) => ({ tray: job.order.id, old: 1 })); // wrong: the same
  meal.workThenServe(client, 'PLACED', 'cook', (job) => ({ tray: job.order.attributes.old })); // wrong: unknown
  meal.workThenServe(client, 'PLACED', 'cook', async () => ({ note: '' })); // wrong: a missing attribute
  meal.workThenServe(client, 'PLACED', 'cook', async () => {}); // wrong: no result
  meal.workThenServe(client, 'PLACED', 'cook', async (job) => (job.attempt ? (await job.send('give_back'), null) : { tray: '' }));
  meal.workThenGiveBack(client, 'PLACED', 'cook', async () => {});
  meal.workThenGiveBack(client, 'PLACED', 'cook', () => ({ tray: '' })); // wrong: takes no attributes
  meal.workThenGiveBack(client, 'PLACED', 'cook', () => {}, { failed: 'fly' }); // wrong: an unknown event
  meals.send(order, 'cook'); // wrong: not for owners
  return order.attributes.tray; // wrong: hidden from owners
}
