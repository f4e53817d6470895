// Reads sorted lists with the Node.js client: node program.mjs HOST:PORT. The node has the data of wire.py.

import { Client } from 'quorder';

const q = new Client(process.argv[2], { tokenFile: 'kit.token' });
const found = [];
for (const options of [
  { by: 'due_at', below: new Date('2026-01-03') }, { by: 'cents', atLeast: 71 }, { by: 'name', prefix: 'anna' },
]) {
  found.push(...(await q.list('kit.invoice', options)).orders.map((order) => order.id));
}
await q.close();
console.log(found.join() === 'w-3,w-2,w-1,w-3' ? '1 checks, 0 faults' : found.join());
