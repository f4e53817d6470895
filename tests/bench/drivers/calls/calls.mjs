// The driver for Node.js; see features/clients.py. Its argument is the directory of the client.

import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

const { Client } = createRequire(import.meta.url)(`${process.argv[2]}/lib/index.js`);
const client = new Client(process.env.QUORDER_ENDPOINTS);
let attributes;

async function sum(items, count) {
  let total = 0;
  for (const item of items) total += Number(await count(item));
  return total;
}

async function countNew(orders) {
  let total = 0;
  for await (const order of orders) total += Number(order.state === 'NEW');
  return total;
}

const operations = {
  async load(id) {
    ({ attributes } = await client.get(id));
    return 1;
  },
  create: (machine, ids) => sum(ids, async (id) => (await client.create(id, machine, attributes)).to === 'NEW'),
  send: (_, ids) => sum(ids, async (id) => (await client.send(id, 'pay', { payment: id })).to === 'PAID'),
  get: (_, ids) => sum(ids, async (id) => (await client.get(id)).attributes.customer === id),
  list: (machine) => countNew(client.list(machine)),
  search: (machine, ids, name) => sum(ids, (id) => countNew(client.list(machine, { match: { [name]: id } }))),
  async batch(machine, ids, size) {
    let created = 0;
    while (ids.length > 0) {
      const batch = ids.splice(0, Number(size)).map((id) => ({ op: 'create', id, machine, attributes }));
      created += (await client.batch(batch)).filter(({ receipt }) => receipt?.to === 'NEW').length;
    }
    return created;
  },
  async feed(machine, ids, fromSeq) {
    let seen = 0;
    for await (const event of client.feed({ fromSeq: Number(fromSeq), machines: [machine] })) {
      if (event.id !== ids[seen] || ++seen === ids.length) break;
    }
    return seen;
  },
  async consume(name, _, idleMs) {
    const seen = new Set();
    await client.consume(name, (event) => void seen.add(event.id), { waitMs: Number(idleMs) });
    return seen.size;
  },
  async work(machine, _, concurrency) {
    const seen = new Set();
    await client.work(machine, 'NEW', 'pack', ({ order }) => void seen.add(order.id),
      { done: 'ship', concurrency: Number(concurrency), waitMs: 0, waitForRetries: false });
    return seen.size;
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [operation, name, count, argument] = line.split(' ');
  const ids = Array.from({ length: Number(count) }, (_, number) => `${name}-${number}`);
  console.log(String(await operations[operation](name, ids, argument)));
}
await client.close();
