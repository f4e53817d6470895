// Finds orders by id, or by the value of any indexed attribute.

import { WHOLE_LIST, addressOf, choose, chosen } from '../base/address.js';
import { searchable } from '../base/attributes.js';
import { ID_BYTES_MAX } from '../base/common.js';
import { callGateway } from '../base/gateway.js';
import { findMachines, findOutlines, total } from '../base/machines.js';
import { $, element } from '../components/dom.js';
import { INDEX_INCOMPLETE } from './orders/query.js';

/* Reports whether the text can be a value of the attribute. The gateway rejects a search for a value of the wrong
 * type. */
function fitsType({ type, values }, text) {
  switch (type) {
    case 'integer': return /^-?\d{1,18}$/.test(text);
    case 'number': return text.trim() !== '' && Number.isFinite(Number(text));
    case 'boolean': return text === 'true' || text === 'false';
    case 'enum': return values.includes(text);
    default: return type === 'string' || type === 'list';
  }
}

/* Searches the indexed and unique attributes of the machine. Returns a filter for each attribute that has this value
 * in at least one order. Sets `search.isPartial` if an index is incomplete. */
async function findMatches(machine, outline, search) {
  const { text } = search;
  const fitting = searchable(outline).filter((attribute) => fitsType(attribute, text));
  const pages = await Promise.all(fitting.map(({ name }) =>
    callGateway(`/orders?${new URLSearchParams({ machine, match: `${name}=${text}`, limit: 1 })}`)));
  search.isPartial ||= pages.some(({ complete }) => complete === false);
  return fitting.filter((_, place) => pages[place].orders.length > 0).map(({ name }) => ({ machine, match: `${name}=${text}` }));
}

let latestSearch = null;

export async function findOrders(text) {
  const search = { text, address: location.hash, isPartial: false };
  const isWanted = () => search === latestSearch && search.address === location.hash;
  latestSearch = search;
  const missed = $('#missed');
  missed.hidden = true;
  const isId = new TextEncoder().encode(text).length <= ID_BYTES_MAX;
  const { orders: [found] } = isId ? await callGateway(`/lookup?${new URLSearchParams({ ids: text })}`) : { orders: [] };
  if (!isWanted()) return;
  if (found) {
    choose({ machine: found.machine, order: found.id, show: null });
    $('#order-title').focus();
    return;
  }
  await findMachines(); // Most pages do not keep the counts up to date.
  const outlines = await findOutlines();
  const names = [...outlines.keys()].filter(total).sort((a, b) => (b === chosen.machine) - (a === chosen.machine));
  const matches = (await Promise.all(names.map((name) => findMatches(name, outlines.get(name), search)))).flat();
  if (!isWanted()) return;
  if (matches.length > 0) choose({ ...WHOLE_LIST, ...matches[0] });
  if (matches.length === 1) return;
  const others = matches.slice(1).map((match) => element('a', { className: 'link', href: addressOf({ ...WHOLE_LIST, ...match }) },
    `${match.match.split('=')[0]} of ${match.machine}`));
  missed.hidden = false;
  missed.replaceChildren(...(matches.length === 0
    ? [`No order has the id “${text}”, or this value in an indexed attribute.${search.isPartial ? ` ${INDEX_INCOMPLETE}` : ''}`]
    : ['Also found as ', ...others.flatMap((link, place) => (place > 0 ? [', ', link] : [link])), '.']));
}
