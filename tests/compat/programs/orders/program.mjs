// The Node.js client as programs use it: node program.mjs HOST:PORT MEAL_FILE RIDE_FILE
//
// Calls every public method and checks known answers. Prints each difference, then `N checks, N faults`.
// Exit status: 0 no fault, 1 some.

import { readFileSync } from 'node:fs';
import * as quorder from 'quorder';

const { Client } = quorder;
const [address, meal, ride] = process.argv.slice(2);
const source = readFileSync(meal, 'utf8');
const q = new Client([address], {
  name: 'kit', connectTimeoutMs: 2000, timeoutMs: 4000, deadlineMs: 20000, callsMax: 100, bytesMax: 1 << 22,
});
const faults = [];
let checks = 0;

const sorted = (value) => JSON.stringify(value, (_, one) =>
  one && typeof one === 'object' && !Array.isArray(one) ? Object.fromEntries(Object.entries(one).sort()) : one);

function same(found, wanted, what) {
  checks += 1;
  if (sorted(found) !== sorted(wanted)) faults.push(`${what}: ${sorted(found)}, not ${sorted(wanted)}`);
}

function has(found, keys, what) {
  same(keys.split(' ').filter((key) => !(key in found)), [], `${what} has no`);
}

async function refused(name, call) {
  const error = await call.then(() => null, (one) => one);
  same(error?.constructor?.name, name, `an error ${error?.message}`);
  same([error instanceof quorder[name], error instanceof quorder.QuorderError, error?.outcome, error?.applied],
    [true, true, 'refused', false], name);
  has(error ?? {}, 'number code node copies', name);
  return error ?? {};
}

async function all(pages) {
  const found = [];
  for await (const one of pages) found.push(one);
  return found;
}

const receipt = 'id machine machineVersion event from to version seq at epoch replayed';
const order = 'id machine machineVersion state version attributes createdAt updatedAt enteredAt seq final allowed deadline';
const event = 'seq kind epoch id machine machineVersion shard version event from to at actor reason requestId trace attributes';

async function orders() {
  const options = { requestId: 'r-1', machineVersion: 1, actor: 'eva', reason: 'why', trace: 't', since: 1767225600000000 };
  const first = await q.create('n-1', 'kit.meal', { customer: 'n', table: 1 }, options);
  has(first, receipt, 'a receipt');
  same((await q.create('n-1', 'kit.meal', { customer: 'n', table: 1 }, options)).replayed, true, 'a repeat');
  const moved = await q.send('n-1', 'seat', { table: 2 }, {
    requestId: 'r-2', expectVersion: 1, expectState: 'ORDERED', actor: 'eva', reason: 'why', timeoutMs: 3000, deadlineMs: 9000 });
  same([moved.event, moved.version], ['seat', 2], 'send');
  const found = await q.get('n-1', { consistency: 'local', minSeq: moved.seq, node: address });
  has(found, `${order} appliedSeq`, 'an order');
  same([found.attributes, found.createdAt], [{ customer: 'n', table: 2 }, 1767225600000000], 'get');
  same((await q.get('n-1', { asOf: first.at })).version, 1, 'asOf');
  same((await q.getMany(['n-1', 'none'])).map((one) => one && one.id), ['n-1', null], 'getMany');
  const page = await q.history('n-1', { fromVersion: 2, descending: true, limit: 1 });
  has(page, 'events more appliedSeq', 'a page of history');
  has(page.events[0], event, 'an event');
  same((await all(q.history('n-1'))).map((one) => one.version), [1, 2], 'history');
  const make = (id) => ({ op: 'create', id, machine: 'kit.meal', attributes: { customer: 'n' } });
  const done = await q.batch([make('n-2'), make('n-3')], { atomic: true, requestId: 'b' });
  same(done.map((one) => one.receipt.id), ['n-2', 'n-3'], 'an atomic batch');
  const [ok, not] = await q.batch([{ op: 'transition', id: 'n-2', event: 'seat' }, { op: 'transition', id: 'n-2', event: 'serve' }]);
  same([ok.receipt.version, not.error.constructor.name], [2, 'InvalidTransition'], 'a batch');
  same((await q.amend('n-3', 'why', null, { state: 'COOKING', dryRun: true })).state, 'COOKING', 'dryRun');
  const amended = await q.amend('n-3', 'why', { table: 5 }, { state: 'SERVED', machineVersion: 1, expectVersion: 1, actor: 'op', requestId: 'a' });
  same([amended.event, amended.to], ['@amend', 'SERVED'], 'amend');
}

async function lists() {
  const page = await q.list('kit.meal', { match: { customer: 'n' }, descending: true, limit: 2 });
  has(page, 'orders cursor appliedSeq complete', 'a page of orders');
  same(page.orders.map((one) => one.id), ['n-3', 'n-2'], 'list with match');
  const next = await q.list('kit.meal', { match: { customer: 'n' }, descending: true, limit: 2, cursor: page.cursor });
  same(next.orders.map((one) => one.id), ['n-1'], 'the next page');
  const served = await all(q.list('kit.meal', { states: ['SERVED'], enteredAfter: new Date(0), enteredBefore: new Date('2200-01-01') }));
  same(served.some((one) => one.id === 'n-3'), true, 'list by state and time');
  await q.send('n-1', 'seat', { code: 'n-code' });
  same((await q.list('kit.meal', { attribute: 'code', value: 'n-code' })).orders[0].id, 'n-1', 'by a unique value');
  same((await all(q.list('kit.meal', { state: 'ORDERED' }))).some((one) => one.id === 'n-1'), true, 'list of a state');
  const counts = await q.count('kit.meal', { match: { customer: 'n' } });
  same([counts.states, counts.total, counts.complete], [{ ORDERED: 2, SERVED: 1 }, 3, true], 'count');
  const taken = await q.take('kit.meal', 'ORDERED', 'cook', { cook: 'eva' }, { match: { customer: 'n' }, limit: 5, waitMs: 10, actor: 'eva' });
  same(taken.map((one) => [one.id, one.state]), [['n-1', 'COOKING'], ['n-2', 'COOKING']], 'take');
  const refusals = await q.listRefusals({ machine: 'kit.meal', id: 'n-2', codes: ['invalid_transition'], limit: 1 });
  has(refusals, 'refusals cursor appliedSeq', 'a page of refusals');
  has(refusals.refusals[0], 'at id event code details actor requestId', 'a refusal');
}

async function feeds() {
  const filter = { ids: ['n-1'], machines: ['kit.meal'], states: ['COOKING'], shards: [...Array(16).keys()] };
  const read = await q.readFeed({ ...filter, fromSeq: 1, limit: 1, waitMs: 10 });
  has(read, 'events nextSeq highSeq epoch', 'readFeed');
  for await (const one of q.feed({ ...filter, fromSeq: 1, credit: 10 })) {
    same([one.id, one.event], ['n-1', 'cook'], 'feed');
    break;
  }
  for await (const batch of q.feedBatches({ ...filter, fromSeq: 1, epoch: read.epoch, node: address })) {
    has(batch, 'events nextSeq highSeq epoch', 'feedBatches');
    if (batch.events.length > 0) break;
  }
  await refused('PositionLost', q.readFeed({ fromSeq: 1, epoch: read.epoch + 1 }));
}

async function resources() {
  same(await q.putResource('seat', 'n-left', 2, { expectCapacity: 0 }), { capacity: 2, held: 0 }, 'putResource');
  await q.create('n-ride', 'kit.ride');
  await q.create('n-ride 2', 'kit.ride');
  const done = await q.send('n-ride', 'go', { seats: { 'n-left': 2 } }, { firstOf: { driver: ['n-ann', 'n-bob'] } });
  same(done.chosen, 'n-ann', 'firstOf');
  const found = await q.getResources('driver', ['n-ann', 'n-zoe']);
  same(found.map((one) => [one.held, one.heldBy]), [[1, 'n-ride'], [0, null]], 'getResources');
  const left = (await all(q.listResources('seat'))).find((one) => one.name === 'n-left');
  same(left, { name: 'n-left', capacity: 2, held: 2, available: 0 }, 'listResources');
  const taken = await refused('ResourceTaken', q.send('n-ride 2', 'go', { driver: 'n-ann' }));
  same([taken.resource, taken.heldBy], ['driver/n-ann', 'n-ride'], 'a taken resource');
  const few = await refused('Insufficient', q.send('n-ride 2', 'go', { driver: 'n-bob', seats: { 'n-left': 1 } }));
  same([few.resource, few.available], ['seat/n-left', 0], 'a missing resource');
  same((await refused('InvalidTransition', q.send('n-ride', 'stop'))).when, 'actor = driver', 'a condition');
  same((await refused('VersionConflict', q.putResource('seat', 'n-left', 1, { expectCapacity: 9 }))).capacity, 2, 'a capacity');
}

async function cluster() {
  const put = await q.putMachine(source);
  has(put, 'machine version checksum changed warnings', 'putMachine');
  same((await q.getMachine('kit.meal', { version: 1 })).source, source, 'getMachine');
  same((await q.listMachines()).some((one) => one.machine === 'kit.meal' && one.versions[0].version === 1), true, 'listMachines');
  const status = await q.status({ node: address });
  has(status, 'clusterId nodeId leader term epoch shards members digest store uptimeS', 'status');
  has(status.members[0], 'id address role state appliedIndex committedIndex lag', 'a member');
  has(await q.hello(), 'protocol server clusterId nodeId leader shards epoch limits', 'hello');
  has(await q.ping(), 'at clock', 'ping');
}

async function errors() {
  same((await refused('NotFound', q.get('none'))).what, 'order', 'NotFound');
  same((await refused('AlreadyExists', q.create('n-1', 'kit.meal', { customer: 'x' }))).state, 'COOKING', 'AlreadyExists');
  same((await refused('VersionConflict', q.send('n-1', 'serve', {}, { expectVersion: 1 }))).version, 4, 'VersionConflict');
  const wrong = await refused('InvalidAttribute', q.create('n-9', 'kit.meal', { customer: 'x', table: 99 }));
  same([wrong.attribute, wrong.why], ['table', 'max'], 'InvalidAttribute');
  same((await refused('NotUnique', q.create('n-9', 'kit.meal', { customer: 'x', code: 'n-code' }))).heldBy, 'n-1', 'NotUnique');
  await refused('RequestIdReused', q.create('n-1', 'kit.meal', { customer: 'y' }, { requestId: 'r-1' }));
  same((await refused('InvalidMachine', q.putMachine('machine: x'))).line, 1, 'InvalidMachine');
  const aborted = await q.get('n-1', { signal: AbortSignal.abort() }).catch((error) => error);
  same(aborted instanceof quorder.AbortError, true, 'AbortError');
}

const finish = () => {
  console.log([...faults, `${checks} checks, ${faults.length} faults`].join('\n'));
  process.exit(faults.length > 0 ? 1 : 0);
};
setTimeout(() => finish(faults.push('no end after 20 seconds')), 20000);
await q.putMachine(source);
await q.putMachine(readFileSync(ride));
for (const check of [orders, lists, feeds, resources, cluster, errors]) {
  await check().catch((error) => faults.push(`${check.name}: ${error.stack}`));
}
await q.close();
same((await q.get('n-1').catch((error) => error)).constructor.name, 'Closed', 'a closed client');
finish();
