// Finds orders by id, or by the value of any indexed attribute.

import { WHOLE_LIST, choose, watchAddress } from '../base/address.js';
import { fitsType, searchable } from '../base/attributes.js';
import { ID_BYTES_MAX, isNumericId } from '../base/common.js';
import { callGateway } from '../base/gateway.js';
import { findMachines, findOutlines, mayHaveOrders } from '../base/machines.js';
import { rights } from '../base/rights.js';
import { $, element } from '../components/dom.js';
import { linkToMatches, linkToView, stateOf } from '../components/links.js';
import { clearNotices, showNotice } from '../components/notices.js';
import { INDEX_INCOMPLETE, readOrders } from './orders/query.js';

/* Returns { machine, name, value } for each indexed or unique attribute that has the text in at least one order. */
async function findMatches({ text, gaps }) {
  await findMachines(); // Most pages do not keep the counts up to date.
  const outlines = await findOutlines();
  const places = [...outlines].filter(([machine]) => mayHaveOrders(machine)).flatMap(([machine, outline]) =>
    searchable(outline).filter((attribute) => fitsType(attribute, text)).map(({ name, indexed }) => ({ machine, name, indexed, value: text })));
  const found = await Promise.all(places.map(async ({ machine, name }) => {
    try {
      const page = await readOrders(new URLSearchParams({ machine, match: `${name}=${text}` }), null, 1);
      if (page.isPartial) gaps.add(INDEX_INCOMPLETE);
      return page.orders.length > 0;
    } catch (error) {
      if (![400, 403, 404].includes(error.status)) throw error;
      gaps.add(`${name} of “${machine}” was not searched: ${error.message}`);
      return false;
    }
  }));
  const namesOf = (list) => [...new Set(list.map(({ name }) => name))];
  return { matches: places.filter((_, place) => found[place]), searched: namesOf(places.filter(({ indexed }) => indexed)), liveOnly: namesOf(places.filter(({ indexed }) => !indexed)) };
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

/* Opens the only result. If the text can mean several things, such as an order and a customer, the user must choose. */
function showResults(search, order, { matches, searched, liveOnly }) {
  const { text, gaps } = search;
  const isOnlyOrder = order && matches.length === 0 && gaps.size === 0;
  if (isOnlyOrder) {
    choose({ machine: order.machine, order: order.id, show: null });
    $('#order-title').focus();
  } else if (!order && matches.length === 1) {
    choose({ ...WHOLE_LIST, machine: matches[0].machine, match: `${matches[0].name}=${text}` });
  } else if (order || matches.length > 0) {
    showNotice(element('b', {}, `“${text}” was found. Select a match:`), element('ul', { id: 'results' },
      order && element('li', {}, linkToView({ machine: order.machine, order: order.id, show: null }, `The order with the id ${order.id}`), stateOf(order)),
      ...matches.map((match) => element('li', {}, linkToMatches(match)))));
  } else {
    showNotice(describeNoResult(search), describeLiveOnly(liveOnly));
  }
  // After an erasure, a customer's number finds only the order that happens to have the same one.
  if (isOnlyOrder && isNumericId(text) && searched.length + liveOnly.length > 0) {
    showNotice(element('b', {}, `This is the order with the id ${text}.`),
      searched.length > 0 && ` No order has ${text} as its ${searched.join(' or ')}.`, describeLiveOnly(liveOnly));
  }
  if (rights.machines?.length > 0 && (!isOnlyOrder || isNumericId(text))) showNotice('Only the machines that you may read were searched.');
  for (const gap of gaps) showNotice(gap);
}

/* Names the searched attributes in the field, and below it, where a long list is not cut off. */
export async function describeSearch() {
  const outlines = await findOutlines();
  const names = [...new Set([...outlines.values()].flatMap(searchable).filter(({ type }) => type !== 'timestamp').map(({ name }) => name))];
  $('#find input').placeholder = ['Order id', ...names].join(', ');
  $('#searched').textContent = names.length > 0 ? `Enter an order’s id, or the whole value of: ${names.join(', ')}.`
    : 'Enter an order’s id. No machine has an indexed attribute.';
}

let latestSearch = null;

export async function findOrders(text) {
  const search = { text, gaps: new Set(), isForbidden: false }; // `gaps` has the reasons why results may be missing.
  const isWanted = watchAddress();
  latestSearch = search;
  clearNotices();
  $('#searching').textContent = 'Searching…';
  try {
    const [order, found] = await Promise.all([findById(search), findMatches(search)]);
    await describeSearch();
    if (search === latestSearch && isWanted()) showResults(search, order, found);
  } finally {
    if (search === latestSearch) $('#searching').textContent = '';
  }
}
