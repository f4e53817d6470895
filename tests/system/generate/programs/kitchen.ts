import assert from 'node:assert/strict';
import type { Client, Job, JobHandler } from 'quorder';
import type { Owner } from 'quorder/browser';
import { startNode } from 'quorder/testing';
import * as meal from './first/meal.js';

export async function page(me: Owner, client: Client) {
  const meals = meal.forOwner(me);
  meals.orders({}, ({ orders }) => orders?.map((one) => one.attributes.dish)); // renamed
  meals.orders({ states: ['PLACED'] }, () => {}); // renamed
  const order = await meals.get('m-1');
  console.log(order.attributes.dish?.trim(), (order.attributes.cents ?? 0) / 100); // renamed
  console.log(order.state === 'COOKING'); // renamed
  await meals.send(order, 'edit', { note: 'hot' }); // renamed
  await meal.edit(client, 'm-1', { note: 'hot' }); // renamed
}

/** Tests that were written for 0.5.0 build jobs without `attempt`. */
export async function fake(client: Client, handler: JobHandler, { order, send, signal }: Job) {
  const built: Job = { order, send, signal };
  await handler(built);
  await client.work('meal', 'DUE', 'cook', handler);
  const stub: Pick<Client, 'work'> = { work: async (_machine, _state, _event, run) => void (await run(built)) };
  await stub.work('meal', 'DUE', 'cook', handler);
}

async function cook(job: meal.Job<'cook'>): Promise<meal.Events['serve']> {
  const food: string = job.order.attributes.dish; // renamed
  if (job.attempt === 1) throw new Error('burnt');
  assert.ok(job.order.state === 'COOKING' && !job.signal.aborted); // renamed
  await job.send('edit', { note: 'hot' }); // renamed
  return { tray: food, cents: job.attempt ?? 1, heat: 'MILD' }; // renamed
}

const node = await startNode('meal.yaml');
try {
  const { client } = node;
  await client.create('m-1', 'meal', { dish: 'soup' }, { machineVersion: 1 }); // stored
  const options = { failed: 'give_back', retryMs: [1], waitForRetries: true, waitMs: 0 } as const;
  await meal.workThenServe(client, 'PLACED', 'cook', cook, options); // renamed
  const { attributes } = await client.get('m-1');
  const expected = { dish: 'soup', tray: 'soup', note: 'hot', cents: 2, heat: 'MILD' }; // stored
  assert.deepEqual({ ...attributes }, expected);
} finally {
  await node.stop();
}
