// Measures the commands per second of one program with this client, like tests/bench/clients/pace.c:
//     node pace.js ENDPOINTS CALLS SECONDS NAME
// For SECONDS seconds, it moves CALLS orders back and forth between two states. Each order has one command in
// flight at a time. The ids of the orders begin with NAME.

import { Client } from 'quorder';

const [endpoints, calls, seconds, name] = process.argv.slice(2);
const client = new Client(endpoints);
const begin = performance.now();
const until = begin + Number(seconds) * 1000;

/** @param {string} id */
async function walk(id) {
  let { version } = await client.create(id, 'toggle');
  while (performance.now() < until) {
    const event = version % 2 ? 'go' : 'back';
    ({ version } = await client.send(id, event, null, { expectVersion: version }));
  }
  return version;
}

const walks = Array.from({ length: Number(calls) }, (_, i) => walk(`${name}-${i}`));
const commands = (await Promise.all(walks)).reduce((sum, version) => sum + version, 0);
console.log(Math.round(commands / ((performance.now() - begin) / 1000)));
await client.close();
