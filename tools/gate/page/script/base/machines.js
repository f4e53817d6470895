// The state machines of the cluster: their outlines, and the number of orders in each state.

import { attributeOf } from './attributes.js';
import { callGateway, path } from './gateway.js';
import { ownValue } from './json.js';
import { covers } from './rights.js';
import { statesInSequence } from './states.js';

// Maps a machine's name to { counts, outline, versions }. `counts` has the number of orders in each state. `outline`
// describes the rules of the machine's latest version as JSON. `versions` has the numbers of all versions, ascending.
export const machines = new Map();
export const changed = new Set(); // Machines whose counts of orders are outdated.

export const total = (name) => machines.get(name)?.counts?.total || 0;
export const mayHaveOrders = (name) => total(name) > 0 || changed.has(name);
let newest = null; // The order that had the latest event when the page was opened. Its machine is the default.
export const defaultMachine = () => (machines.has(newest?.machine) ? newest.machine : [...machines.keys()].reduce((a, b) => (total(b) > total(a) ? b : a), [...machines.keys()][0]));

/* Returns the orders of all machines that have entered their states last, sorted by their latest events, newest first. */
export async function readNewest(limit) {
  const pages = await Promise.all([...machines.keys()].filter(total)
    .map((machine) => callGateway(`/orders?${new URLSearchParams({ machine, limit, descending: true })}`)));
  return pages.flatMap(({ orders }) => orders).sort((a, b) => b.seq - a.seq).slice(0, limit);
}

export async function findNewest() {
  [newest] = await readNewest(1);
}

export async function countOrders(name) {
  machines.get(name).counts = await callGateway(`/machines/${path(name)}/counts`);
}

const sequences = new WeakMap(); // The result of statesInSequence(), by outline.

/* Returns the counted states of a machine in their sequence. Those that only older versions have come last. */
export function statesOf(name) {
  const { counts, outline } = machines.get(name) ?? {};
  if (outline && !sequences.has(outline)) sequences.set(outline, statesInSequence(outline));
  const counted = counts?.states ?? {};
  return [...new Set([...(sequences.get(outline) ?? []).filter((state) => Object.hasOwn(counted, state)), ...Object.keys(counted)])];
}

// A cache of requests, by machine and version. A stored version never changes.
export const outlines = new Map();

export function readOutline(machine, version) {
  const key = `${machine}@${version}`;
  if (!outlines.has(key)) {
    outlines.set(key, callGateway(`/machines/${path(machine)}?version=${version}`).then(({ outline }) => outline));
    outlines.get(key).catch(() => outlines.delete(key));
  }
  return outlines.get(key);
}

export async function latestOutline(name) {
  const machine = machines.get(name) ?? {};
  if (machine.outline === undefined) {
    // The rows of a list share one request.
    machine.request ??= callGateway(`/machines/${path(name)}`).finally(() => { machine.request = null; });
    machine.outline = (await machine.request).outline;
  }
  return machine.outline;
}

/* Returns the renames of attributes that have happened since the version of an order or an event. */
const renamesSince = ({ machine, machine_version: version }) =>
  (machines.get(machine)?.outline?.old_names ?? []).filter(({ first, last }) => version >= first && version <= last);

/* Returns the name under which an order stores an attribute. Orders keep old names until they are migrated. */
export const storedName = (one, name) => renamesSince(one).find((row) => row.name === name)?.old ?? name;
export const storedValue = (one, name) => ownValue(one.attributes, storedName(one, name));

/* Reverses storedName(). The table lists the latest names first. */
export const latestName = (one, old) => renamesSince(one).find((row) => row.old === old)?.name ?? old;

/* Returns the outline of the machine version that an order or an event uses. Its attributes also get `money` and
 * `personal` from the latest version, because both apply to older orders too. */
export async function outlineOf(one) {
  const [own, latest] = await Promise.all([readOutline(one.machine, one.machine_version), latestOutline(one.machine)]);
  const complete = (attribute) => {
    const { type, money, personal } = attributeOf(latest, latestName(one, attribute.name)) ?? {};
    const ownMoney = money?.attribute ? { attribute: storedName(one, money.attribute) } : money;
    return { personal, ...(type === attribute.type && { money: ownMoney }), ...attribute };
  };
  return own && { ...own, attributes: own.attributes.map(complete) };
}

/* Returns a map from each machine's name to the outline of its latest version. */
export async function findOutlines() {
  await Promise.all([...machines.keys()].map(latestOutline));
  return new Map([...machines].filter(([, { outline }]) => outline).map(([name, { outline }]) => [name, outline]));
}

/* Reports whether a machine exists. Reads the list of machines again if the page does not know it. */
export async function machineExists(name) {
  if (machines.size > 0 && !machines.has(name)) await findMachines();
  return machines.has(name);
}

let onMachinesFound = null;

/* Registers the function that redraws the page after findMachines(). */
export function watchMachines(callback) {
  onMachinesFound = callback;
}

/* A new version can add indexed attributes, which a search must not miss. */
async function noteVersions(name, versions) {
  const machine = machines.get(name);
  if (machine.outline && machine.versions?.length !== versions.length) machine.outline = (await callGateway(`/machines/${path(name)}`)).outline;
  machine.versions = versions.map(({ version }) => version);
}

export async function findMachines() {
  const list = (await callGateway('/machines')).machines.filter(({ machine }) => covers(machine));
  for (const { machine } of list) if (!machines.has(machine)) machines.set(machine, {});
  await Promise.all(list.flatMap(({ machine, versions }) => [countOrders(machine), noteVersions(machine, versions)]));
  onMachinesFound();
}
