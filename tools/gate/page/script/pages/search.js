// Finds orders by id, or by the value of any indexed attribute. It also offers values that begin with the text.

import { WHOLE_LIST, choose, watchAddress } from '../base/address.js';
import { findable, fitsType, looseForm } from '../base/attributes.js';
import { ID_BYTES_MAX, isNumericId } from '../base/common.js';
import { callGateway } from '../base/gateway.js';
import { findMachines, findOutlines, machines, mayHaveOrders, storedValue } from '../base/machines.js';
import { rangeBounds, rangeOfDate } from '../base/ranges.js';
import { rights } from '../base/rights.js';
import { $, element } from '../components/dom.js';
import { describeMatches, linkToMatches, linkToView, stateOf } from '../components/links.js';
import { clearNotices, showNotice } from '../components/notices.js';
import { INDEX_INCOMPLETE, readOrders } from './orders/query.js';

const PREFIX_ORDERS = 100; // Orders that a search by prefix reads from each attribute,
const PREFIX_VALUES = 10;  // and the values that it offers.
const MICROSECONDS = /^-?\d{15,}$/; // A shorter number is hardly meant as a time.
const LIKE_DATE = /^\d{1,4}[./-] ?\d\d?([./-]|$)|^\d\d?\W+\p{L}{3}|^\p{L}{3,9}\.? \d\d?\b/u;
const LIKE_AMOUNT = /^\D{0,4}\d[\d.,' ]*[.,]\d{1,4}\D{0,4}$|^\p{Sc}|\d ?(\p{Sc}|[A-Z]{3})$/u;

/* Returns the searchable attributes of all machines that may have orders, each with its `machine`. */
async function findPlaces() {
  await findMachines(); // Most pages do not keep the counts up to date.
  return [...await findOutlines()].filter(([machine]) => mayHaveOrders(machine))
    .flatMap(([machine, outline]) => findable(outline).map((attribute) => ({ ...attribute, machine })));
}

/* Returns the filters of the list that has the text in an attribute, or null if the text cannot be such a value. */
function filtersFor(place, text) {
  const { machine, name, type, indexed, money } = place;
  if (money && /^0\d/.test(text)) return null; // This is how a phone number begins.
  const range = type === 'timestamp' && rangeOfDate(text);
  if (range) return indexed ? { by: name, range } : { match: `${name}=${rangeBounds(range)[0] || text}` };
  const mayBeOld = type === 'enum' && machines.get(machine).versions?.length > 1; // Orders keep values that a later version drops.
  const fits = type === 'timestamp' ? MICROSECONDS.test(text) && fitsType({ type: 'integer' }, text) : mayBeOld || fitsType(place, text);
  return fits ? { match: `${name}=${text}` } : null;
}

/* Records that an attribute could not be searched, for example because the user may not read its machine. Throws other errors. */
function noteGap({ gaps }, { machine, name }, error) {
  if (![400, 403, 404].includes(error.status)) throw error;
  gaps.add(`${name} of “${machine}” was not searched: ${error.message}`);
}

async function hasOrders(search, place) {
  const { range, ...filters } = place.filters;
  const [low, below] = rangeBounds(range);
  const query = Object.entries({ machine: place.machine, ...filters, at_least: low, below }).filter(([, value]) => value);
  const page = await readOrders(new URLSearchParams(query), null, 1).catch((error) => noteGap(search, place, error));
  if (page?.isPartial) search.gaps.add(INDEX_INCOMPLETE);
  if (place.type === 'timestamp' && !place.indexed) search.gaps.add(`${place.name} is not indexed, so only this exact time was searched.`);
  return page?.orders.length > 0;
}

/* Returns as `matches` each indexed or unique attribute that has the text in at least one order. */
async function findMatches(search) {
  const all = (await findPlaces()).map((place) => ({ ...place, value: search.text, filters: filtersFor(place, search.text) }));
  const places = all.filter(({ filters }) => filters);
  const found = await Promise.all(places.map((place) => hasOrders(search, place)));
  const namesOf = (list) => [...new Set(list.map(({ name }) => name))];
  return {
    matches: places.filter((_, place) => found[place]),
    searched: namesOf(places.filter(({ indexed }) => indexed)),
    liveOnly: namesOf(places.filter(({ indexed }) => !indexed)),
    skippedDates: namesOf(all.filter(({ type, filters }) => type === 'timestamp' && !filters)),
    skippedAmounts: namesOf(all.filter(({ money, filters }) => money && !filters)),
    loose: all.filter(({ loose }) => loose),
  };
}

/* Returns the longer values of a loose attribute that begin with the text. Sends one request, however short its page is. */
async function findBeginnings(search, { machine, name }) {
  const { text, prefixGaps: gaps } = search;
  try {
    const page = await callGateway(`/orders?${new URLSearchParams({ machine, by: name, prefix: text, limit: PREFIX_ORDERS })}`);
    if (page.complete === false) gaps.add(INDEX_INCOMPLETE);
    const values = [...new Set(page.orders.map((one) => storedValue(one, name)))].filter((value) => value !== null && looseForm(String(value)) !== looseForm(text));
    // A page that the whole value has filled shows no other candidate, so it does not keep that value's list from opening.
    const notes = page.orders.length > 0 && values.length === 0 ? search.gaps : gaps;
    if (page.cursor !== null || values.length > PREFIX_VALUES) notes.add(`More values of ${name} in “${machine}” may begin like this. Enter more characters.`);
    return values.slice(0, PREFIX_VALUES).map((value) => ({ machine, name, value }));
  } catch (error) {
    if (![400, 403, 404].includes(error.status)) throw error;
    // The text cannot be a prefix if it is too long, or has only characters that a loose index ignores.
    if (error.body.field !== 'prefix') gaps.add(`Only whole values were searched. ${error.message}`);
    return [];
  }
}

/* Returns the order with this id, or null. */
async function findById(search) {
  const { text, gaps } = search;
  if (new TextEncoder().encode(text).length > ID_BYTES_MAX) return null;
  try {
    return (await callGateway(`/lookup?${new URLSearchParams({ ids: text })}`)).orders[0];
  } catch (error) {
    if (error.status !== 403) throw error;
    search.isForbidden = true;
    gaps.add(`You may not read an order with this id: ${error.message}`);
    return null;
  }
}

const describeLiveOnly = (names) => names.length > 0 && ` Ended orders cannot be found by ${names.join(', ')}.`;

const describeNoResult = ({ text, isForbidden }) =>
  (isForbidden ? `No order has “${text}” in an indexed attribute.` : `No order has the id “${text}”, or this value in an indexed attribute.`);

/* A date or an amount in another form was not searched, so the user must not conclude that no order has it. */
function describeUnsearched({ text }, { skippedDates: dates, skippedAmounts: amounts }) {
  return [LIKE_DATE.test(text) && dates.length > 0 && ` To search ${dates.join(', ')}, enter a date such as 2026-12-24.`,
    LIKE_AMOUNT.test(text) && amounts.length > 0 && ` To search ${amounts.join(', ')}, enter minor units, such as 5790 for 57.90.`];
}

const matchView = ({ machine, filters }) => ({ ...WHOLE_LIST, machine, ...filters });

/* Opens the only result. If the text can mean several things, such as an order and a customer, or an amount and the start
 * of a phone number, the user must choose. */
function showResults(search, order, found, beginnings) {
  const { matches, searched, liveOnly } = found;
  const { text, gaps, prefixGaps } = search;
  const isOnlyOrder = order && matches.length === 0 && gaps.size === 0;
  if (isOnlyOrder) {
    choose({ machine: order.machine, order: order.id, show: null });
    $('#order-title').focus();
  } else if (!order && matches.length === 1 && beginnings.length === 0 && prefixGaps.size === 0) {
    choose(matchView(matches[0]));
  } else if (order || matches.length > 0) {
    showNotice(element('b', {}, `“${text}” was found. Select a match:`), element('ul', { id: 'results' },
      order && element('li', {}, linkToView({ machine: order.machine, order: order.id, show: null }, `The order with the id ${order.id}`), stateOf(order)),
      ...matches.map((match) => element('li', {}, linkToView(matchView(match), describeMatches(match))))));
  } else {
    showNotice(describeNoResult(search), describeLiveOnly(liveOnly), ...describeUnsearched(search, found));
  }
  // A value that only begins alike may be a stranger's, so the user must choose even a single one.
  if (beginnings.length > 0) {
    showNotice(element('b', {}, `These values begin with “${text}”:`),
      element('ul', { id: 'results' }, ...beginnings.map((match) => element('li', {}, linkToMatches(match)))));
  }
  // After an erasure, a customer's number finds only the order that happens to have the same one.
  if (isOnlyOrder && isNumericId(text) && searched.length + liveOnly.length > 0) {
    showNotice(element('b', {}, `This is the order with the id ${text}.`),
      searched.length > 0 && ` No order has ${text} as its ${searched.join(' or ')}.`, describeLiveOnly(liveOnly));
  }
  if (rights.machines?.length > 0 && (!isOnlyOrder || isNumericId(text))) showNotice('Only the machines that you may read were searched.');
  for (const gap of new Set([...gaps, ...prefixGaps])) showNotice(gap);
}

/* Names the searched attributes in the field, and below it, where a long list is not cut off. */
export async function describeSearch() {
  const outlines = await findOutlines();
  const attributes = [...outlines.values()].flatMap(findable);
  const [names, loose] = [attributes, attributes.filter((one) => one.loose)].map((list) => [...new Set(list.map(({ name }) => name))]);
  const beginnings = loose.length > 0 ? ` For ${loose.join(', ')}, the beginning is enough.` : '';
  $('#find input').placeholder = ['Order id', ...names].join(', ');
  $('#searched').textContent = names.length > 0 ? `Enter an order’s id, or the whole value of: ${names.join(', ')}.${beginnings}`
    : 'Enter an order’s id. No machine has an indexed attribute.';
}

let latestSearch = null;

export async function findOrders(text) {
  const search = { text, gaps: new Set(), prefixGaps: new Set(), isForbidden: false }; // The gaps are the reasons why results may be missing.
  const isWanted = watchAddress();
  latestSearch = search;
  clearNotices();
  $('#searching').textContent = 'Searching…';
  try {
    const [order, found] = await Promise.all([findById(search), findMatches(search)]);
    const beginnings = (await Promise.all(found.loose.map((place) => findBeginnings(search, place)))).flat();
    await describeSearch();
    if (search === latestSearch && isWanted()) showResults(search, order, found, beginnings);
  } finally {
    if (search === latestSearch) $('#searching').textContent = '';
  }
}
