// Converts the list's filters to a query, and reads its pages.

import { chosen } from '../../base/address.js';
import { forEachInWindow } from '../../base/common.js';
import { distinct, mayHaveFailed, readBothEnds, suspectStates } from '../../base/failing.js';
import { callGateway } from '../../base/gateway.js';
import { countOrders, latestOutline, storedValue } from '../../base/machines.js';
import { rangeBounds } from '../../base/ranges.js';
import { diagnose, isFailing } from '../../base/reasons.js';

export const SELECTION_MAX = 1000;
export const INDEX_INCOMPLETE = 'The index is still being built, so orders may be missing. Try again later.';

/* Converts a time filter (`24h`, `older-15m` or `FROM/TO`) to the query's `entered_after` and `entered_before`. In the
 * result, an empty string means no bound. Both parameters are exclusive, so the lower one is a microsecond early:
 * adjacent periods then contain each order exactly once. */
export function timeRange(time) {
  const [, older, amount, unit] = /^(older-)?(\d+)([mhdw])$/.exec(time || '') || [];
  const bound = (Date.now() - amount * { m: 60000, h: 3600000, d: 86400000, w: 604800000 }[unit]) * 1000;
  if (amount) return older ? ['', bound] : [bound - 1, ''];
  const [from, before] = (time || '/').split('/');
  return [Date.parse(from) > 0 ? BigInt(Date.parse(from)) * 1000n - 1n : from, before];
}

/* Returns the name of the attribute by which the list is sorted, or null. */
export const sortedName = () => chosen.by?.replace(/^-/, '') || null;
export const isDescending = () => (chosen.by ? chosen.by.startsWith('-') : chosen.sort !== 'oldest');

export const listKey = () => JSON.stringify(chosen, ['machine', 'state', 'match', 'sort', 'by', 'range', 'time', 'failing']);

export function listQuery() {
  const { machine, state, match, by, range, time } = chosen;
  const [after, before] = timeRange(time);
  const [low, below] = rangeBounds(by && range);
  const given = { machine, state, match, by: sortedName(), at_least: low, below, entered_after: after, entered_before: before, descending: isDescending() };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value));
}

/* Reports whether the list has a filter by which the cluster cannot count. Sorting by an attribute hides orders too. */
export const isCountedByListing = () => Boolean(chosen.by) || timeRange(chosen.time).some(Boolean);
export const isFiltered = () => Boolean(chosen.match) || isCountedByListing();
export const filterKey = () => JSON.stringify([chosen.machine, chosen.match, chosen.time, sortedName(), chosen.range]);

/* Reads a page of the list. With `match` or `by`, the cluster may return a short or empty page although more orders
 * follow. This function then sends further requests while `isWanted()`, until it has at least half of `limit`. An order
 * that changes in between can be in two responses, but is returned once. */
export async function readOrders(query, from, limit, isWanted = () => true) {
  let orders = [];
  let next = from;
  let lacksIndex = false;
  do {
    const page = await callGateway(`/orders?${new URLSearchParams([...query, ['limit', limit - orders.length], ...(next ? [['cursor', next]] : [])])}`);
    orders = distinct([...orders, ...page.orders]);
    next = page.cursor;
    lacksIndex ||= page.complete === false;
  } while (next !== null && orders.length < limit / 2 && isWanted());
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
  const keyOf = (one) => (filters.by ? storedValue(one, filters.by) : one.entered_at);
  const orders = suspects.filter(isFailing).sort((a, b) => ((keyOf(a) > keyOf(b)) - (keyOf(a) < keyOf(b))) * (filters.descending ? -1 : 1));
  return { orders, cursor: null, isPartial: samples.some(({ isComplete }) => !isComplete) };
}
