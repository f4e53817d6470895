// Resources, such as the stock of goods, and the orders that hold them.

import { choose, chosen, pollView } from '../../base/address.js';
import { number } from '../../base/format.js';
import { callGateway, path } from '../../base/gateway.js';
import { findOutlines, machines } from '../../base/machines.js';
import { can } from '../../base/rights.js';
import { showError } from '../../components/alerts.js';
import { $, element } from '../../components/dom.js';
import { replaceItems } from '../../components/focus.js';
import { confirmChange } from '../../components/forms/changes.js';
import { fieldToJson } from '../../components/forms/fields.js';
import { linkTo, stateOf } from '../../components/links.js';
import { expandableRows, labelledCell, showNote, tableCell } from '../../components/tables.js';
import { bookButton, isArticle, showArticleHistory } from './stock.js';

const HOLDERS_SEARCHED = 1000; // The page searches this many orders of each machine for holders of a resource.
const NAMES_SEARCHED = 1000;   // The page searches this many resources for a part of a name.
const RESOURCES_PAGE = 100;
let resourcePages = 1; // The number of pages that the user has asked for.

/* Returns a Map from each kind of resource to the machines that use it. For each machine, `attributes` lists the
 * attributes that name such resources, and `held_in` lists the states in which an order holds them. */
async function findKinds() {
  const kinds = new Map();
  for (const [machine, { resources }] of await findOutlines()) {
    for (const one of resources) kinds.set(one.kind, [...(kinds.get(one.kind) || []), { machine, ...one }]);
  }
  return kinds;
}

/* Returns how many units of the resource `name` the value of an attribute stands for. The value is a name, a list of
 * names, or counts such as {"mug": 2}. */
const amountIn = (value, name) => (typeof value === 'string' ? Number(value === name)
  : Array.isArray(value) ? Number(value.includes(name)) : Number(value?.[name] || 0));

async function findHolders(kind, name) {
  const places = (await findKinds()).get(kind).filter((place) => place.held_in.length > 0);
  const pages = await Promise.all(places.map(async ({ machine, attributes, held_in: states }) => {
    const query = new URLSearchParams({ machine, states, descending: true, limit: HOLDERS_SEARCHED });
    const { orders, cursor: next } = await callGateway(`/orders?${query}`);
    const amount = (one) => attributes.reduce((sum, attribute) => sum + amountIn(one.attributes[attribute], name), 0);
    return { all: next === null, holders: orders.map((one) => ({ ...one, amount: amount(one) })).filter((one) => one.amount > 0) };
  }));
  return { holders: pages.flatMap(({ holders }) => holders), all: pages.every(({ all }) => all) };
}

function holdersList({ holders, all }, buttons) {
  return element('div', { className: 'inner' },
    holders.length > 0 && element('h2', {}, 'Reserved by'),
    holders.length > 0 && element('ul', { className: 'holders' }, ...holders.map((one) => element('li', { className: 'pair' },
      element('span', {}, linkTo(one.id, one.machine), stateOf(one)), element('span', { className: 'number' }, number(one.amount))))),
    holders.length === 0 && element('p', { className: 'soft small' }, 'No order holds it.'),
    !all && element('p', { className: 'soft small' }, `Among the latest ${number(HOLDERS_SEARCHED)} orders of each machine.`),
    element('div', { className: 'buttons' }, ...buttons));
}

function confirmCapacity(kind, one) {
  const field = { name: 'capacity', type: 'integer', own: true };
  confirmChange({
    title: `Set the capacity of ${one.name}?`,
    text: `The number that exists, including the ${number(one.held)} in use. It is ${number(one.capacity)} now.`,
    fields: [{ attribute: field, needed: true, text: String(one.capacity) }],
    verb: 'Set capacity',
    send: async (_, headers, form) => {
      await callGateway(`/resources/${path(kind, one.name)}`, { method: 'PUT', headers: { 'Content-Type': 'application/json' },
        body: `{"capacity":${fieldToJson(field, form.elements.capacity.value)},"expect_capacity":${one.capacity}}` });
      await drawResources();
    },
  });
}

async function resourceRows(kind, one) {
  const free = one.capacity === 1 && one.held <= 1 ? (one.held ? `taken${one.held_by ? ` by ${one.held_by}` : ''}` : 'free') : `${number(one.available)} of ${number(one.capacity)} free`;
  const capacityButton = can('amend') && element('button', { type: 'button', onclick: () => confirmCapacity(kind, one) }, 'Set capacity…');
  const articleButtons = isArticle(one) ? [element('button', { type: 'button',
    onclick: () => showArticleHistory(kind, one.name).catch(showError) }, 'History'), bookButton(kind, one.name, 'Book a count, loss or delivery…')] : [];
  const bar = element('progress', { max: Number(one.capacity) || 1, value: Number(one.available), 'aria-hidden': 'true' });
  return expandableRows(one.name, [labelledCell('capacity', 'number', number(one.capacity)), labelledCell('reserved', 'number', number(one.held)),
    tableCell(`corner ${one.available === 0 ? 'bad' : 'soft'}`, bar, free)],
  chosen.open === one.name && holdersList(await findHolders(kind, one.name), [...articleButtons, capacityButton]));
}

/* Returns the resource with this name, and those whose names contain it. */
async function findResources(kind, name) {
  const [exact, { resources }] = await Promise.all([callGateway(`/resources/${path(kind, name)}`), callGateway(`/resources/${path(kind)}?limit=${NAMES_SEARCHED}`)]);
  const similar = resources.filter((one) => one.name !== name && one.name.toLowerCase().includes(name.toLowerCase()));
  if (exact.capacity > 0 || exact.held > 0) return [exact, ...similar];
  // An article without stock may still have a history, or get its first delivery.
  return isArticle(exact) ? [...similar, exact] : similar;
}

async function listResources(kind) {
  const resources = [];
  let next = null;
  do {
    const page = await callGateway(`/resources/${path(kind)}?${new URLSearchParams({ limit: RESOURCES_PAGE, ...(next && { cursor: next }) })}`);
    resources.push(...page.resources);
    next = page.cursor;
  } while (next !== null && resources.length < resourcePages * RESOURCES_PAGE);
  return { resources, cursor: next };
}

export async function drawResources() {
  const [address, { name }] = [location.hash, chosen];
  const kinds = [...(await findKinds()).keys()].sort();
  const select = $('#resources select');
  const kind = [chosen.kind, machines.get(chosen.machine)?.outline?.resources[0]?.kind, kinds[0]].find((one) => kinds.includes(one));
  $('#resources form').hidden = !kind;
  if (!kind) {
    showNote('resources', 'No machine reserves inventory or other resources.');
    return;
  }
  if (select.options.length !== kinds.length) select.replaceChildren(...kinds.map((value) => element('option', { value }, value)));
  select.value = kind;
  const page = name ? { resources: await findResources(kind, name), cursor: null } : await listResources(kind);
  const rows = await Promise.all(page.resources.map((one) => resourceRows(kind, one)));
  if (address !== location.hash) return;
  replaceItems($('#resources tbody'), ...rows.flat());
  showNote('resources', rows.length === 0 ? `There ${name ? `is no “${name}”` : 'are no resources'} of this kind.` : '');
  $('#resources .more').hidden = page.cursor === null;
}

export function openResources() {
  $('#resources input').value = chosen.name ?? '';
  return drawResources();
}

export function useResourceControls() {
  const search = (event) => {
    event.preventDefault();
    resourcePages = 1;
    choose({ kind: $('#resources select').value, name: $('#resources input').value.trim(), open: null });
  };
  $('#resources select').onchange = search;
  $('#resources form').onsubmit = search;
  $('#resources .more').onclick = () => {
    resourcePages += 1;
    pollView();
  };
}
