// Converts the list's filters to a query, and reads its pages.

import { chosen } from '../../base/address.js';
import { forEachInWindow } from '../../base/common.js';
import { distinct, mayHaveFailed, readBothEnds, suspectStates } from '../../base/failing.js';
import { callGateway } from '../../base/gateway.js';
import { countOrders, latestOutline } from '../../base/machines.js';
import { diagnose, isFailing } from '../../base/reasons.js';

export const SELECTION_MAX = 1000;
export const INDEX_INCOMPLETE = 'The index is still being built, so orders may be missing. Try again later.';

/* Converts a time filter (`24h`, `older-15m` or `FROM/TO`) to the query's `entered_after` and `entered_before`. In the
 * result, an empty string means no bound. Both parameters are exclusive, so the lower one is a microsecond early:
 * adjacent periods then contain each order exactly once. */
export function timeRange(time) {
  const [, older, amount, unit] = /^(older-)?(\d+)([mhd])$/.exec(time || '') || [];
  const bound = (Date.now() - amount * { m: 60000, h: 3600000, d: 86400000 }[unit]) * 1000;
  if (amount) return older ? ['', bound] : [bound - 1, ''];
  const [from, before] = (time || '/').split('/');
  return [Date.parse(from) > 0 ? BigInt(Date.parse(from)) * 1000n - 1n : from, before];
}

export const listKey = () => JSON.stringify(chosen, ['machine', 'state', 'match', 'sort', 'time', 'failing']);

export function listQuery() {
  const { machine, state, match, sort, time } = chosen;
  const [after, before] = timeRange(time);
  const given = { machine, state, match, entered_after: after, entered_before: before, descending: sort !== 'oldest' };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value));
}

export const isFiltered = () => Boolean(chosen.match) || timeRange(chosen.time).some(Boolean);
export const filterKey = () => JSON.stringify([chosen.machine, chosen.match, chosen.time]);

/* Reads a page of the list. If the query has a `match` filter, the cluster may return a short page although more orders
 * follow. This function then sends further requests, until it has at least half of `limit`. */
export async function readOrders(query, from, limit) {
  const orders = [];
  let next = from;
  let lacksIndex = false;
  do {
    const page = await callGateway(`/orders?${new URLSearchParams([...query, ['limit', limit - orders.length], ...(next ? [['cursor', next]] : [])])}`);
    orders.push(...page.orders);
    next = page.cursor;
    lacksIndex ||= page.complete === false;
  } while (next !== null && orders.length < limit / 2);
  return { orders, cursor: next, isPartial: lacksIndex };
}

/* Returns the list's only page of failing jobs. Stops early when `isWanted()` becomes false. */
export async function readFailing(query, isWanted) {
  const filters = Object.fromEntries(query);
  await Promise.all([latestOutline(filters.machine), countOrders(filters.machine)]);
  const states = suspectStates(filters.machine).filter((state) => !filters.state || state === filters.state);
  const samples = await Promise.all(states.map((state) => readBothEnds({ ...filters, state }, SELECTION_MAX / 2)));
  const suspects = distinct(samples.flatMap(({ orders }) => orders)).filter(mayHaveFailed);
  await forEachInWindow(suspects, diagnose, isWanted);
  const orders = suspects.filter(isFailing).sort((a, b) => (a.entered_at - b.entered_at) * (filters.descending ? -1 : 1));
  return { orders, cursor: null, isPartial: samples.some(({ isComplete }) => !isComplete) };
}
