// Finds failing jobs: live orders whose latest attempt has failed, and that are not dead letters.
//
// Definitions do not mark queues, so this file looks for retry loops: an event leads from a queue to a working state,
// whose timeout leads back. No index has the failing jobs, so the page examines a sample of each state.

import { callGateway } from './gateway.js';
import { machines, readOutline, statesOf } from './machines.js';
import { isDeadLetter, isFinal } from './states.js';

export const ATTEMPT_CHANGES = 4; // A take, its failure, the end of a backoff, and the next take.

export const stateChanges = (events) => events.filter(({ from, to }) => from !== null && from !== to);
export const isTimeout = ({ actor }) => actor === 'timer';
const isTimed = ({ after, at }) => Boolean(after || at);
const exitsOf = (outline, state) => outline.ways.filter(({ from, to }) => from === state && to !== state);

/* Returns the states that `way` and later timeouts pass before they reach `queue`, or null if they never do. */
function pathToQueue(outline, way, queue) {
  // If a client can move the order forward from a state, the job has succeeded, although that state may time out.
  const isBackoff = (exits) => exits.every((exit) => isTimed(exit) || exit.to === queue || isFinal(outline, exit.to));
  const reached = new Set([way.to]);
  for (const state of reached) {
    if (state === queue) return [...reached];
    const exits = exitsOf(outline, state);
    if (isTimed(way) || isBackoff(exits)) exits.filter(isTimed).forEach(({ to }) => reached.add(to));
  }
  return null;
}

/* Returns the ways by which a job can fail and be retried. There are none if the transition is not a take. */
function retryWays(outline, { from: queue, to: working }) {
  const ways = outline && queue !== working ? exitsOf(outline, working).filter((way) => pathToQueue(outline, way, queue)) : [];
  return ways.some(isTimed) ? ways : [];
}

/* Returns the states of all retry loops, and those in which their failure events give up. */
export function retryStates(outline) {
  return new Set((outline?.ways ?? []).filter((way) => !isTimed(way)).flatMap((take) => retryWays(outline, take).flatMap((way) => [
    take.to, ...pathToQueue(outline, way, take.from),
    ...exitsOf(outline, take.to).filter(({ event }) => event === way.event).map(({ to }) => to)])));
}

/* Reports whether the event `exit` has ended, as a failure, the attempt that the event `take` began. */
function isFailure(outline, take, exit) {
  const way = !isTimeout(take) && !take.cause && !take.event.startsWith('@') && retryWays(outline, take).find(({ event }) => event === exit.event);
  if (!way) return false;
  // Workers send their error as the reason, which distinguishes a failure from the success of a cyclic job.
  if (exit.reason && !isTimeout(exit)) return true;
  // Clients give every transition a request id, but a take has none. This excludes the timeout events of ordinary flows.
  return isTimed(way) && take.request_id === null;
}

/* Returns the failure that has ended the latest finished attempt, or null. `events` are newest first. */
export async function findFailure(events) {
  const changes = stateChanges(events);
  for (const [place, change] of changes.slice(0, -1).entries()) {
    const outline = await readOutline(change.machine, change.machine_version);
    if (isFailure(outline, changes[place + 1], change)) return change;
    const isRunning = place === 0 && retryWays(outline, change).length > 0;
    if (!isRunning && !isTimeout(change)) break;
  }
  return null;
}

/* Returns the states of a machine that have orders, except those that are final in the latest version and were never live. */
export function liveStates(name) {
  const { counts, outline } = machines.get(name);
  return statesOf(name).filter((state) => counts.states[state] > 0 && (!isFinal(outline, state) || outline.old_live_states?.includes(state)));
}

/* Returns the live states that can have failing jobs. These include the states that only older versions have. */
export function suspectStates(name) {
  const { outline } = machines.get(name);
  const inLoops = retryStates(outline);
  const isOld = (state) => inLoops.size > 0 && !outline.states.some((one) => one.name === state);
  return liveStates(name).filter((state) => !isDeadLetter({ state }) && (inLoops.has(state) || isOld(state)));
}

/* Reads the `size` oldest and the `size` newest orders that pass `filters`. A failed job rejoins its queue at the end.
 * `isComplete` is set if there are no others. */
export async function readBothEnds(filters, size) {
  const read = (descending) => callGateway(`/orders?${new URLSearchParams({ ...filters, limit: size, descending })}`);
  const head = await read(false);
  if (head.cursor === null) return { orders: head.orders, isComplete: true };
  const tail = await read(true);
  const seqs = new Set(head.orders.map(({ seq }) => seq));
  return { orders: distinct([...head.orders, ...tail.orders.toReversed()]), isComplete: tail.orders.some(({ seq }) => seqs.has(seq)) };
}

/* An order that moves between two reads can be in both. This keeps the later copy. */
export const distinct = (orders) => [...new Map(orders.map((one) => [one.id, one])).values()];

export const mayHaveFailed = ({ version, final }) => !final && version >= 3; // The creation, a take and its failure.
