// Converts the list's filters to a query, and reads its pages.

import { chosen } from '../../base/address.js';
import { attributeOf } from '../../base/attributes.js';
import { forEachInWindow } from '../../base/common.js';
import { distinct, mayHaveFailed, readBothEnds, suspectStates } from '../../base/failing.js';
import { callGateway } from '../../base/gateway.js';
import { countOrders, latestOutline, outlineOf, storedName, storedValue } from '../../base/machines.js';
import { currencyOf } from '../../base/money.js';
import { rangeBounds } from '../../base/ranges.js';
import { diagnose, isFailing } from '../../base/reasons.js';

export const SELECTION_MAX = 1000;
const CURRENCY_REQUESTS_MAX = 10; // For one page of a list. Otherwise, a rare currency would have the page read all orders.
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

export const listKey = () => JSON.stringify(chosen, ['machine', 'state', 'match', 'sort', 'by', 'range', 'currency', 'time', 'failing']);

/* Returns the currency to which the list is limited, or null. */
export const listCurrency = () => (chosen.by && chosen.range && chosen.currency?.toUpperCase()) || null;

/* The query has the parameters of GET /orders, and `currency`, by which the page filters, because no index need have it. */
export function listQuery() {
  const { machine, state, match, by, range, time } = chosen;
  const [after, before] = timeRange(time);
  const [low, below] = rangeBounds(by && range);
  const given = { machine, state, match, by: sortedName(), at_least: low, below, entered_after: after, entered_before: before, descending: isDescending(),
    currency: listCurrency() };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value));
}

/* Reports whether the list has a filter by which the cluster cannot count. Sorting by an attribute hides orders too. */
export const isCountedByListing = () => Boolean(chosen.by) || timeRange(chosen.time).some(Boolean);
export const isFiltered = () => Boolean(chosen.match) || isCountedByListing();
export const filterKey = () => JSON.stringify([chosen.machine, chosen.match, chosen.time, sortedName(), chosen.range, listCurrency()]);

/* Returns the currency of the attribute `name` in an order, which has its `outline`. */
export const currencyIn = (one, name) => currencyOf(attributeOf(one.outline, storedName(one, name)), one.attributes);

/* Returns the orders whose attribute `name` is in the currency, if one is given. Adds the other currencies to `skipped`. */
async function inCurrency(orders, name, currency, skipped = new Set()) {
  if (!currency) return orders;
  const codes = await Promise.all(orders.map(async (one) => currencyIn({ ...one, outline: await outlineOf(one) }, name)));
  for (const code of codes) if (code !== currency) skipped.add(code);
  return orders.filter((_, place) => codes[place] === currency);
}

/* Reads a page of the list. With `match` or `by`, the cluster may return a short or empty page although more orders
 * follow. This function then sends further requests while `isWanted()`, until it has at least half of `limit`. With a
 * currency, it tries to fill the page, but can return an empty one. An order that changes in between can be in two
 * responses, but is returned once. */
export async function readOrders(query, from, limit, isWanted = () => true) {
  const { currency, ...filters } = Object.fromEntries(query);
  const otherCurrencies = new Set();
  let [orders, next, lacksIndex, requests] = [[], from, false, 0];
  const needsMore = () => (currency ? orders.length < limit && requests < CURRENCY_REQUESTS_MAX : orders.length < limit / 2);
  do {
    const page = await callGateway(`/orders?${new URLSearchParams({ ...filters, limit: limit - orders.length, ...(next && { cursor: next }) })}`);
    orders = distinct([...orders, ...await inCurrency(page.orders, filters.by, currency, otherCurrencies)]);
    next = page.cursor;
    lacksIndex ||= page.complete === false;
    requests += 1;
  } while (next !== null && needsMore() && isWanted());
  return { orders, cursor: next, isPartial: lacksIndex, otherCurrencies };
}

/* Returns the list's only page of failing jobs. Stops early when `isWanted()` becomes false. */
export async function readFailing(query, isWanted) {
  const { currency, ...filters } = Object.fromEntries(query);
  await Promise.all([latestOutline(filters.machine), countOrders(filters.machine)]);
  const states = suspectStates(filters.machine).filter((state) => !filters.state || state === filters.state);
  const samples = await Promise.all(states.map((state) => readBothEnds({ ...filters, state }, SELECTION_MAX / 2)));
  const suspects = await inCurrency(distinct(samples.flatMap(({ orders }) => orders)).filter(mayHaveFailed), filters.by, currency);
  await forEachInWindow(suspects, diagnose, isWanted);
  const keyOf = (one) => (filters.by ? storedValue(one, filters.by) : one.entered_at);
  const orders = suspects.filter(isFailing).sort((a, b) => ((keyOf(a) > keyOf(b)) - (keyOf(a) < keyOf(b))) * (filters.descending ? -1 : 1));
  return { orders, cursor: null, isPartial: samples.some(({ isComplete }) => !isComplete) };
}
