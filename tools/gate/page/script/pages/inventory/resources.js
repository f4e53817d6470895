// Resources, such as the stock of goods, and the orders that hold them.

import { choose, chosen, pollView, watchAddress } from '../../base/address.js';
import { forEachInWindow } from '../../base/common.js';
import { distinct, liveStates } from '../../base/failing.js';
import { number } from '../../base/format.js';
import { callGateway, path } from '../../base/gateway.js';
import { ownValue } from '../../base/json.js';
import { countOrders, findOutlines, machines, outlineOf, readOutline } from '../../base/machines.js';
import { can, rights } from '../../base/rights.js';
import { showError } from '../../components/alerts.js';
import { closeButtons, showDialog } from '../../components/dialog.js';
import { $, element } from '../../components/dom.js';
import { replaceContent, replaceItems } from '../../components/focus.js';
import { confirmChange, refusal } from '../../components/forms/changes.js';
import { fieldToJson } from '../../components/forms/fields.js';
import { linkTo, stateOf } from '../../components/links.js';
import { expandableRows, labelledCell, showNote, tableCell } from '../../components/tables.js';
import { bookButton, isArticle, showArticleHistory } from './stock.js';

const HOLDERS_SEARCHED = 1000; // The page searches this many orders of each machine for holders of a resource.
const RESOURCES_PAGE = 100;    // Each step of the list shows this many more resources,
const NAMES_SEARCHED = 10000;  // and searches at most this many more names.
const NAMES_PAGE = 1000;       // Resources per request of a search.
const RESCAN_MS = 60000;       // Until then, polls and further steps skip the pages that had no match.
let resourcePages = 1;   // The number of steps that the user has asked for.
let resourcesKey = null; // The kind and the searched text of the rows in the table.
const pagesWithoutMatch = new Map();

/* Returns the kinds of resources that any version of a machine uses, each as in the latest such version. */
async function readUses(machine, latest) {
  const earlier = machines.get(machine).versions?.slice(0, -1) ?? [];
  await forEachInWindow(earlier, (version) => readOutline(machine, version), () => true);
  const all = [...await Promise.all(earlier.map((version) => readOutline(machine, version))), latest];
  return new Map(all.flatMap((outline) => outline?.resources ?? []).map((one) => [one.kind, one])).values();
}

/* Returns a Map from each kind of resource to the machines that use it. For each machine, `attributes` lists the
 * attributes that name such resources, and `held_in` lists the states in which an order holds them. */
async function findKinds() {
  const kinds = new Map();
  for (const [machine, outline] of await findOutlines()) {
    for (const one of await readUses(machine, outline)) kinds.set(one.kind, [...(kinds.get(one.kind) || []), { machine, ...one }]);
  }
  return kinds;
}

/* Returns how many units of the resource `name` the value of an attribute stands for. The value is a name, a list of
 * names, or counts such as {"mug": 2}. */
const amountIn = (value, name) => (typeof value === 'string' ? Number(value === name)
  : Array.isArray(value) ? Number(value.includes(name)) : Number(ownValue(value ?? {}, name)));

/* Returns the holders among the latest orders in these states. The version of each order decides what it holds. */
async function readHolders(kind, name, machine, states) {
  if (states.length === 0) return [];
  const { orders } = await callGateway(`/orders?${new URLSearchParams({ machine, states, descending: true, limit: HOLDERS_SEARCHED })}`);
  const amounts = await Promise.all(orders.map(async (one) => {
    const use = (await outlineOf(one))?.resources.find((used) => used.kind === kind && used.held_in.includes(one.state));
    return (use?.attributes ?? []).reduce((sum, attribute) => sum + amountIn(ownValue(one.attributes, attribute), name), 0);
  }));
  return orders.map((one, place) => ({ ...one, amount: amounts[place] })).filter((one) => one.amount > 0);
}

const heldBy = (holders) => holders.reduce((sum, { amount }) => sum + amount, 0);

async function findHolders(kind, { name, held }) {
  const places = held > 0 ? (await findKinds()).get(kind) : [];
  const holders = (await Promise.all(places.map(({ machine, held_in: states }) => readHolders(kind, name, machine, states)))).flat();
  if (heldBy(holders) >= held) return holders;
  // Orders of earlier versions can hold it in other states.
  const older = await Promise.all(places.filter(({ machine }) => machines.get(machine).versions?.length > 1).map(async ({ machine, held_in: states }) => {
    await countOrders(machine);
    return readHolders(kind, name, machine, liveStates(machine).filter((state) => !states.includes(state)));
  }));
  return distinct([...holders, ...older.flat()]);
}

/* The cluster's count `held` reveals whether the list is complete. */
function holdersList(holders, held, buttons) {
  const found = heldBy(holders);
  return element('div', { className: 'inner' },
    holders.length > 0 && element('h2', {}, 'Reserved by'),
    holders.length > 0 && element('ul', { id: 'holders', className: 'holders scrolls' }, ...holders.map((one) => element('li', { className: 'pair' },
      element('span', {}, linkTo(one.id, one.machine), stateOf(one)), element('span', { className: 'number' }, number(one.amount))))),
    held === 0 && element('p', { className: 'soft small' }, 'No order holds it.'),
    found < held && element('p', { className: 'soft small' }, `The orders for ${number(BigInt(held) - BigInt(found))} of the ${number(held)} reserved are not listed. `,
      `Only the latest ${number(HOLDERS_SEARCHED)} orders of each machine that you may read were searched.`),
    element('div', { className: 'buttons' }, ...buttons));
}

function confirmCapacity(kind, one) {
  const field = { name: 'capacity', type: 'integer', own: true };
  let expected = one.capacity;
  confirmChange({
    title: `Set the capacity of ${one.name}?`,
    text: `The number that exists, including the ${number(one.held)} in use. It was ${number(one.capacity)} when you opened this form.`,
    fields: [{ attribute: field, needed: true, text: String(one.capacity) }],
    verb: 'Set capacity',
    send: async (_, headers, form) => {
      const capacity = fieldToJson(field, form.elements.capacity.value);
      await callGateway(`/resources/${path(kind, one.name)}`, { method: 'PUT', headers: { 'Content-Type': 'application/json' },
        body: `{"capacity":${capacity},"expect_capacity":${expected}}` }).catch((error) => {
        if (error.body?.code !== 'version_conflict') throw error;
        expected = error.body.capacity;
        // An earlier attempt, whose response was lost, may have set this number.
        if (String(expected) !== capacity) throw refusal(`Nothing was set: the capacity has changed to ${number(expected)} in the meantime. Check your number, and set it again.`);
      });
      await drawResources();
    },
  });
}

const capacityButton = (kind, one) => can('amend') && element('button', { type: 'button', onclick: () => confirmCapacity(kind, one) }, 'Set capacity…');

/* An item exists from its first booking or capacity on. Any name would accept those, so the user must first ask for it. */
function drawCreation(kind, one) {
  const buttons = one ? [isArticle(one) && bookButton(kind, one.name, 'Book a count or delivery…'), capacityButton(kind, one)].filter(Boolean) : [];
  const onclick = () => showDialog(`Create the item “${one.name}”?`,
    element('p', {}, 'No item has this name. Check its spelling: orders must use exactly this name, and an item cannot be deleted.',
      one.capacity > 0 && ` Until you create it, it has the default capacity of ${number(one.capacity)}.`), closeButtons(...buttons));
  Object.assign($('#new-item'), { hidden: buttons.length === 0, textContent: one ? `New item “${one.name}”…` : 'New item…', onclick });
}

async function resourceRows(kind, one) {
  const free = one.capacity === 1 && one.held <= 1 ? (one.held ? `taken${one.held_by ? ` by ${one.held_by}` : ''}` : 'free') : `${number(one.available)} of ${number(one.capacity)} free`;
  const articleButtons = isArticle(one) ? [element('button', { type: 'button',
    onclick: () => showArticleHistory(kind, one.name).catch(showError) }, 'History'), bookButton(kind, one.name, 'Book a count, loss or delivery…')] : [];
  const bar = element('progress', { max: Number(one.capacity) || 1, value: Number(one.available), 'aria-hidden': 'true' });
  const cells = [labelledCell('capacity', 'number', number(one.capacity)), labelledCell('reserved', 'number', number(one.held)),
    tableCell(`corner ${one.available === 0 ? 'bad' : 'soft'}`, bar, free)];
  return expandableRows(one.name, cells,
    chosen.open === one.name && holdersList(await findHolders(kind, one), one.held, [...articleButtons, capacityButton(kind, one)]));
}

async function readResources(kind, text, after) {
  const key = path(kind, text, after ?? '');
  if (Date.now() < pagesWithoutMatch.get(key)?.until) return pagesWithoutMatch.get(key);
  const query = new URLSearchParams({ limit: text ? NAMES_PAGE : RESOURCES_PAGE, ...(after && { cursor: after }) });
  const { resources, cursor } = await callGateway(`/resources/${path(kind)}?${query}`);
  const common = resources.find(({ name }) => name === '*');
  const matches = resources.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));
  const page = { matches, cursor, common, size: resources.length - Boolean(common), until: Date.now() + RESCAN_MS };
  if (matches.length === 0 && after && cursor) pagesWithoutMatch.set(key, page);
  return page;
}

/* Reads the resources whose names contain `text`, ignoring case. The cluster cannot search names, so this pages through
 * them. `isComplete` is set if there are no others, and `common` is the resource `*`, which has the default capacity. */
async function listResources(kind, text, isWanted) {
  const [rowsMax, namesMax] = [resourcePages * RESOURCES_PAGE, resourcePages * NAMES_SEARCHED];
  const found = [];
  let [next, searched, common] = [null, 0, null];
  do {
    const page = await readResources(kind, text, next);
    found.push(...page.matches);
    common ??= page.common;
    searched += page.size;
    next = page.cursor;
  } while (next !== null && found.length < rowsMax && searched < namesMax && isWanted());
  const resources = text ? found.slice(0, rowsMax) : found;
  return { resources, searched, common, isFull: found.length >= rowsMax, isComplete: next === null && resources.length === found.length };
}

/* Like listResources(), but puts the resource with exactly this name first, even if the search has not reached it.
 * If it does not exist, `unlisted` is the resource that the user may create. */
async function findResources(kind, name, isWanted) {
  const [exact, page] = await Promise.all([callGateway(`/resources/${path(kind, name)}`), listResources(kind, name, isWanted)]);
  const similar = page.resources.filter((one) => one.name !== name);
  // The cluster returns the default capacity for any name.
  const exists = similar.length < page.resources.length || exact.held > 0 || exact.capacity !== (page.common?.capacity ?? (isArticle(exact) ? 0 : 1));
  // Another spelling of an existing item must not become a second one.
  const isNew = !exists && page.isComplete && !similar.some((one) => one.name.toLowerCase() === name.toLowerCase());
  return { ...page, resources: [...(exists ? [exact] : []), ...similar], unlisted: isNew ? exact : null };
}

function describeResources({ resources, searched, isFull, isComplete }, name) {
  if (isComplete) return resources.length > 0 ? '' : name ? `No name contains “${name}”.` : 'There are no resources of this kind.';
  return isFull ? `Only the first ${number(resources.length)} ${name ? 'matches' : 'names'} are shown.` : `Only the first ${number(searched)} names were searched.`;
}

export async function drawResources() {
  const [isSameAddress, { name }] = [watchAddress(), chosen];
  const kinds = [...(await findKinds()).keys()].sort();
  if (!isSameAddress()) return;
  const select = $('#resources select');
  const kind = [chosen.kind, machines.get(chosen.machine)?.outline?.resources[0]?.kind, kinds[0]].find((one) => kinds.includes(one));
  $('#resources form').hidden = !kind;
  if (!kind) {
    showNote('resources', `No machine ${rights.machines?.length ? 'that you may read ' : ''}reserves inventory or other resources.`);
    return;
  }
  if (select.options.length !== kinds.length) select.replaceChildren(...kinds.map((value) => element('option', { value }, value)));
  select.value = kind;
  if (resourcesKey !== path(kind, name ?? '')) {
    [resourcesKey, resourcePages] = [path(kind, name ?? ''), 1];
    replaceContent($('#resources tbody'));
    showNote('resources', name ? 'Searching…' : 'Loading…', 'loading');
    $('#resources .more').hidden = true;
    drawCreation(kind, null);
  }
  const steps = resourcePages;
  const isWanted = () => isSameAddress() && steps === resourcePages;
  const page = await (name ? findResources(kind, name, isWanted) : listResources(kind, '', isWanted));
  const rows = await Promise.all(page.resources.map((one) => resourceRows(kind, one)));
  if (!isWanted()) return;
  replaceItems($('#resources tbody'), ...rows.flat());
  showNote('resources', describeResources(page, name));
  drawCreation(kind, page.unlisted);
  Object.assign($('#resources .more'), { hidden: page.isComplete, textContent: page.isFull ? 'Show more' : 'Search more' });
}

export function openResources() {
  pagesWithoutMatch.clear();
  $('#resources input').value = chosen.name ?? '';
  return drawResources();
}

export function useResourceControls() {
  const search = (event) => {
    event.preventDefault();
    choose({ kind: $('#resources select').value, name: $('#resources input').value.trim(), open: null });
  };
  $('#resources select').onchange = search;
  $('#resources form').onsubmit = search;
  $('#resources .more').onclick = () => {
    resourcePages += 1;
    showNote('resources', 'Loading…', 'loading');
    pollView();
  };
}
