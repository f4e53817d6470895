// Finds the orders that an order's attributes mention, and those that mention it.
//
// Definitions do not mark references, so this file compares values with ids. Possible coincidences are shown apart.

import { findable } from '../../base/attributes.js';
import { IDS_MAX, ID_BYTES_MAX, isNumericId } from '../../base/common.js';
import { callGateway } from '../../base/gateway.js';
import { findOutlines, mayHaveOrders, storedValue } from '../../base/machines.js';
import { $, element } from '../../components/dom.js';
import { linkTo, linkToMatches, stateBadge } from '../../components/links.js';

const REFERRING_MAX = 24; // The maximum number of indexed attributes in which the page searches for the order's id.
const REFERRING_ROWS = 5; // The maximum number of orders that are listed for each of them.

/* Returns all strings in a value. */
const stringsIn = (value) => (typeof value === 'string' ? [value]
  : value !== null && typeof value === 'object' ? Object.values(value).flatMap(stringsIn) : []);

/* Looks up the strings in an order's attributes as order ids. Returns the orders that exist. */
async function findMentioned({ id, attributes }) {
  const isId = (text) => text !== '' && text !== id && new TextEncoder().encode(text).length <= ID_BYTES_MAX && !/[\n\t]/.test(text);
  const ids = [...new Set(stringsIn(attributes))].filter(isId);
  if (ids.length === 0) return { orders: [], isPartial: false };
  const query = new URLSearchParams([...ids.slice(0, IDS_MAX).map((one) => ['ids', one]), ['consistency', 'local']]);
  const { orders } = await callGateway(`/lookup?${query}`);
  return { orders: orders.filter(Boolean), isPartial: orders.length < ids.length };
}

/* Returns the orders that have the given order's id in an indexed attribute, each with that attribute's `name`.
 * `longer` has the attributes with further orders. */
async function findReferring({ id }) {
  const places = [...await findOutlines()].filter(([machine]) => mayHaveOrders(machine)).flatMap(([machine, outline]) =>
    findable(outline).filter(({ type }) => type === 'string' || type === 'list').map(({ name }) => ({ machine, name, value: id })));
  const pages = await Promise.all(places.slice(0, REFERRING_MAX).map(({ machine, name }) => callGateway(
    `/orders?${new URLSearchParams({ machine, match: `${name}=${id}`, descending: true, limit: REFERRING_ROWS, consistency: 'local' })}`)));
  const orders = pages.flatMap((page, place) => page.orders.map((one) => ({ ...one, name: places[place].name })));
  return {
    orders: orders.filter((one) => one.id !== id && stringsIn(storedValue(one, one.name)).includes(id)), // A loose index also finds similar ids.
    longer: places.filter((_, place) => pages[place]?.cursor),
    isPartial: places.length > REFERRING_MAX || pages.some(({ complete }) => complete === false),
  };
}

export const noneRelated = (id) => ({ id, mentioned: new Map(), linked: [], numbered: [], longer: [], isPartial: false });

/* Returns the related orders. `mentioned` maps ids to orders, and `numbered` has the possible coincidences. */
export async function findRelated(order) {
  const orNone = (error) => {
    if (error.status !== 403) throw error;
    return { orders: [], isPartial: true };
  };
  const [mentioned, referring] = await Promise.all([findMentioned(order).catch(orNone), findReferring(order).catch(orNone)]);
  const certain = new Map(mentioned.orders.filter(({ id }) => !isNumericId(id)).map((one) => [one.id, one]));
  const others = referring.orders.filter(({ id }) => !certain.has(id));
  const nameOf = ({ id }) => Object.keys(order.attributes).find((name) => stringsIn(order.attributes[name]).includes(id));
  return {
    id: order.id,
    mentioned: certain,
    linked: [...(isNumericId(order.id) ? [] : others), ...certain.values()],
    numbered: [...(isNumericId(order.id) ? others.map((one) => ({ ...one, name: `its ${one.name} is ${order.id}` })) : []),
      ...mentioned.orders.filter(({ id }) => isNumericId(id)).map((one) => ({ ...one, name: `its id equals ${nameOf(one)}` }))],
    longer: referring.longer ?? [],
    isPartial: mentioned.isPartial || referring.isPartial,
  };
}

function linkedItem(one) {
  return element('li', {}, linkTo(one.id, one.machine),
    element('span', { className: 'soft' }, ` ${one.machine} · `, stateBadge(one), one.name && ` · ${one.name}`));
}

/* Returns the content that lists the result of findRelated(), which is empty if there is nothing to report. */
export function relatedElements({ id, linked, numbered, longer, isPartial }) {
  const more = longer.map((match) => element('li', {}, linkToMatches(match), element('span', { className: 'soft' }, 'has more')));
  const [sure, unsure] = isNumericId(id) ? [linked.map(linkedItem), [...numbered.map(linkedItem), ...more]] : [[...linked.map(linkedItem), ...more], numbered.map(linkedItem)];
  return [
    sure.length > 0 && element('ul', { id: 'referring', className: 'lines whole' }, ...sure),
    unsure.length > 0 && element('details', { id: 'numbered', open: Boolean($('#numbered')?.open) },
      element('summary', { className: 'soft' }, 'Orders that only share a number with this one, and may be unrelated'),
      element('ul', { className: 'lines whole' }, ...unsure)),
    isPartial && element('p', { className: 'soft small' }, 'Not all attributes could be checked, so linked orders may be missing.'),
  ].filter(Boolean);
}
