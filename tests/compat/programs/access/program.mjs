// Uses the Node.js client with TLS, tokens and a consumer: node program.mjs HOST:PORT
//
// The working directory and the node are as secured() in check-programs describes. The node has the machine
// kit.visit and the consumer `node`. Prints each difference, then `N checks, N faults`.

import { isDeepStrictEqual } from 'node:util';
import { Client, Forbidden, NotFound, Unauthorized } from 'quorder';

const address = process.argv[2];
const tls = { caFile: 'certs/ca.pem', serverName: 'node' };
const faults = [];
let checks = 0;

function same(found, wanted, what) {
  checks += 1;
  if (isDeepStrictEqual(found, wanted)) return;
  faults.push(`${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`);
}

async function using(options, check) {
  const q = new Client(address, { log: () => {}, ...options });
  await check(q).catch((error) => faults.push(error.stack));
  await q.close();
}

const errorOf = (call) => call.then(() => ({}), (error) => error);

await using({ tokenFile: 'kit.token', ...tls }, async (q) => {
  await q.create('n-1', 'kit.visit');
  const receipt = await q.send('n-1', 'enter', {}, { firstOf: { rooms: [['n1', 'n2']] } });
  same(receipt.chosen, ['n1', 'n2'], 'a chosen list');
  const error = await errorOf(q.send('n-1', 'inspect'));
  same([error instanceof Forbidden, error.needs, error.roles], [true, 'role', ['inspector']], 'a missing role');
  const batch = await errorOf(q.batch([{ op: 'transition', id: 'n-1', event: 'leave', requestId: 'mine' }],
    { signal: AbortSignal.abort() }));
  same(batch.requestIds, ['mine'], 'requestIds');
});
await using({ certFile: 'certs/reader.pem', keyFile: 'certs/reader.key', ...tls }, async (q) => {
  same((await q.get('n-1')).state, 'IN', 'a read with a certificate');
  same((await errorOf(q.send('n-1', 'leave'))).needs, 'write', 'a missing right');
});
await using({}, async (q) => same(await errorOf(q.get('n-1')) instanceof Unauthorized, true, 'no token'));
await using({ token: 'test-token-of-kit' }, async (q) => {
  const seen = [];
  await q.consume('node', async (event) => {
    seen.push([event.event, event.attempt]);
    if (seen.length === 1) throw new Error('not now');
    return event.event === 'enter' ? [{ op: 'transition', id: event.id, event: 'leave' }] : undefined;
  }, { waitMs: 1500, limit: 1, actor: 'worker' });
  same(seen, [['create', 1], ['create', 2], ['enter', 1], ['leave', 1]], 'consume');
  same(await errorOf(q.consume('none', () => {}, { waitMs: 1500 })) instanceof NotFound, true, 'an unknown consumer');
});
Object.assign(process.env, { QUORDER_TOKEN_FILE: 'kit.token', QUORDER_CA_FILE: 'certs/ca.pem' });
await using({}, async (q) => {
  const stop = new AbortController();
  await q.create('n-2', 'kit.visit');
  await q.consume('node', (event) => {
    same(event.id, 'n-2', 'consume with a signal');
    stop.abort();
  }, { signal: stop.signal });
});
console.log([...faults, `${checks} checks, ${faults.length} faults`].join('\n'));
process.exit(faults.length > 0 ? 1 : 0);
