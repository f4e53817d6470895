// The driver for Node.js; see programs.py.

import assert from 'node:assert/strict';
import { randomInt, randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

import { Client } from '../../../src/client/node/lib/index.js';

const pg = createRequire(import.meta.url)('pg'); // `import` ignores NODE_PATH.

const ADDRESS = { street: 'Example Street 12', city: 'Sampletown', zip: '12345' };
const STATES = ['CREATED', 'PAID', 'SHIPPED', 'DELIVERED'];
const READ_ORDERS = 1000;

class Quorder {
  client = new Client(process.env.QUORDER_ENDPOINTS);

  send(id, step, [customer, first, second, third]) {
    const options = { expectVersion: step };
    if (step === 1) return this.client.send(id, 'pay', { payment_id: id }, options);
    if (step === 2) return this.client.send(id, 'ship', { tracking_id: id }, options);
    if (step === 3) return this.client.send(id, 'deliver', null, options);
    const goods = { [`a-${first}`]: 1, [`a-${second}`]: 2, [`a-${third}`]: 3 };
    return this.client.create(id, 'order',
      { customer_id: `c-${customer}`, total_cents: 1999, currency: 'EUR', goods, address: ADDRESS });
  }

  async step(id, step, basket) {
    assert.equal((await this.send(id, step, basket)).to, STATES[step]);
  }

  async read(id, isLocal) {
    const { attributes } = await this.client.get(id, isLocal ? { consistency: 'local' } : undefined);
    return [attributes.customer_id, attributes.address.city];
  }
}

class Postgres {
  connections = [];
  idle = [];
  waiters = [];

  async resize(size) {
    while (this.connections.length < size) {
      this.connections.push(new pg.Client());
      await this.connections.at(-1).connect();
    }
    this.idle = this.connections.slice(0, size);
  }

  // pg prepares a statement that has a name.
  async query(name, text, values) {
    const connection = this.idle.pop() ?? await new Promise((resolve) => this.waiters.push(resolve));
    const { rows } = await connection.query({ name, text, values });
    if (this.waiters.length > 0) this.waiters.shift()(connection);
    else this.idle.push(connection);
    return rows[0];
  }

  step(id, step, basket) {
    return this.query('step', 'SELECT step($1, $2, $3, $4, $5, $6)', [id, step, ...basket]);
  }

  async read(id) {
    const row = await this.query('read', 'SELECT * FROM orders WHERE id = md5($1)::uuid', [id]);
    return [row.customer, row.address.city];
  }
}

async function callUntil(store, workload, end) {
  let calls = 0;
  do {
    if (workload !== 'events') {
      const number = randomInt(READ_ORDERS);
      const [customer, city] = await store.read(`read-${number}`, workload === 'local-reads');
      assert(customer === `c-${number}` && city === ADDRESS.city);
      calls++;
    } else {
      const id = randomUUID();
      const basket = [randomInt(30000), randomInt(333), randomInt(333, 666), randomInt(666, 1000)];
      for (let step = 0; step < STATES.length; step++) await store.step(id, step, basket);
      calls += STATES.length;
    }
  } while (performance.now() < end);
  return calls;
}

const store = process.argv[2] === 'postgres' ? new Postgres() : new Quorder();
for await (const line of createInterface({ input: process.stdin })) {
  const [workload, callers, poolSize, seconds] = line.split(' ');
  await store.resize?.(Number(poolSize));
  const end = performance.now() + Number(seconds) * 1000;
  const counts = Array.from({ length: Number(callers) }, () => callUntil(store, workload, end));
  console.log(String((await Promise.all(counts)).reduce((sum, count) => sum + count)));
}
process.exit();
