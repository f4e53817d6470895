// The table of orders, with one line for each.

import { chosen } from '../../base/address.js';
import { amountAttribute, attributeOf, describeOwn, searchable, sortable, totalAttribute } from '../../base/attributes.js';
import { formatTime } from '../../base/format.js';
import { machines, statesOf, storedName, storedValue } from '../../base/machines.js';
import { currencyOf } from '../../base/money.js';
import { describeLastEvent } from '../../base/reasons.js';
import { can } from '../../base/rights.js';
import { $, dateElement, element, timeElement } from '../../components/dom.js';
import { replaceContent, setTabStop } from '../../components/focus.js';
import { linkTo, stateBadge } from '../../components/links.js';
import { clickableRow, tableCell } from '../../components/tables.js';
import { opened } from '../order/opened.js';
import { isNarrowed, listing, shownOrders } from './listing.js';
import { isFiltered, sortedName } from './query.js';
import { selectionBox } from './selection.js';
import { attributeHeader } from './sorting.js';

const INDEXED_COLUMNS_MAX = 4;

const describeStored = (one, name) => describeOwn(one, storedName(one, name));

/* Prefers an amount that at least half of the loaded orders have, and then one that any of them has. */
function listAmount(outline) {
  const hasOrders = (least) => ({ name }) => listing.loaded.filter((one) => storedValue(one, name) !== null).length >= least;
  return amountAttribute(outline, hasOrders(listing.loaded.length / 2)) ?? amountAttribute(outline, hasOrders(1)) ?? amountAttribute(outline);
}

/* Returns the names of the attributes that have columns. The one that sorts the list always has one. */
function listColumns() {
  const outline = machines.get(chosen.machine)?.outline;
  const [amount, sorted] = [listAmount(outline)?.name, sortedName()];
  const indexed = searchable(outline).map(({ name }) => name).filter((name) => name !== amount).slice(0, INDEXED_COLUMNS_MAX);
  const isMissing = sorted && sorted !== amount && !indexed.includes(sorted);
  return { amount, sorted, indexed: isMissing ? [...indexed.slice(0, INDEXED_COLUMNS_MAX - 1), sorted] : indexed };
}

const valueClass = (name, sorted) => (name === sorted ? 'value sorted' : 'value');

/* A value shows its attribute's name if it has no currency, or if an older version has another attribute. Otherwise
 * the header does, or the label on a phone. */
function amountCell(one, column) {
  const own = attributeOf(one.outline, storedName(one, column));
  const sum = own ? storedValue(one, column) !== null && own : totalAttribute(one, one.outline);
  const isPlain = !sum || (sum === own && currencyOf(sum, one.attributes));
  const text = sum ? describeOwn(one, sum.name) : '';
  return element('td', { className: 'amount number', title: sum ? `${sum.name} ${text}` : '', ...(sum && isPlain && { 'data-label': sum.name }) },
    !isPlain && element('span', { className: 'soft small' }, `${sum.name} `), text);
}

function orderRow(one, { amount, indexed, sorted }, why, box) {
  const link = Object.assign(linkTo(one.id, one.machine), { className: '', title: one.id });
  const textCell = (className, text, label) => element('td', { className, title: text, ...(label && { 'data-label': label }) }, text || null);
  link.dataset.key = one.id;
  return clickableRow(can('write') && tableCell('tick', box && element('label', {}, box)), tableCell('id', link),
    element('td', { className: 'status', title: one.state }, stateBadge(one)), tableCell('since', dateElement(one.entered_at)),
    tableCell('age number', timeElement(one.entered_at, true)),
    amount && amountCell(one, amount), ...indexed.map((name) => textCell(valueClass(name, sorted), describeStored(one, name), name)), textCell('why', why));
}

const drawnRows = new WeakMap(); // By order. Creating 1,000 rows for each key press in the filter would be slow.

function cachedRow(one, columns) {
  const why = describeLastEvent(one);
  const key = JSON.stringify([columns, why]);
  if (drawnRows.get(one)?.key !== key) drawnRows.set(one, { key, row: orderRow(one, columns, why, selectionBox([one], `Select ${one.id}`)) });
  return drawnRows.get(one).row;
}

let drawnHeader = null;

/* Keeps the cells if it can, because replacing a sort button while the mouse button is down would lose the click. */
function drawHeader({ amount, indexed, sorted }, orders) {
  const title = (className, content) => element('th', { scope: 'col', className }, content);
  const tick = can('write') && element('label', {}, selectionBox(orders, 'Select all listed orders'));
  const key = JSON.stringify([Boolean(tick), amount, indexed, chosen.by, sortable(machines.get(chosen.machine)?.outline)]);
  if (key === drawnHeader) {
    if (tick) replaceContent($('#orders th.tick'), tick);
    return;
  }
  drawnHeader = key;
  replaceContent($('#orders thead tr'), tick && title('tick', tick),
    title('id', 'Order'), title('status', 'State'), title('since', 'In this state since'), title('age number', 'Age'),
    amount && attributeHeader('amount number', amount), ...indexed.map((name) => attributeHeader(valueClass(name, sorted), name)),
    title('why', 'Last event and reason'));
}

/* Reports whether the order that the user opened last belongs in the list, but is not loaded. It then gets the first row. */
function isOpenedApart() {
  const { order } = opened;
  if (!order || listing.cursor === null || isFiltered() || isNarrowed() || listing.loaded.some(({ id }) => id === order.id)) return false;
  return order.machine === chosen.machine && (!chosen.state || order.state === chosen.state);
}

/* Tells the style sheet how many characters the columns need. */
function sizeColumns({ amount, indexed }) {
  const size = (column, texts) => $('#listing').style.setProperty(`--${column}`, texts.reduce((most, { length }) => Math.max(most, length), 0));
  size('id', listing.loaded.map(({ id }) => id));
  size('status', statesOf(chosen.machine));
  size('since', listing.loaded.slice(0, 1).map((one) => formatTime(one.entered_at)));
  size('amount', amount ? [amount, ...listing.loaded.map((one) => describeStored(one, amount))] : []);
  $('#listing').style.setProperty('--values', indexed.length);
  size('value', indexed.flatMap((name) => [name, ...listing.loaded.map((one) => describeStored(one, name))]));
}

export function drawRows() {
  const [columns, orders] = [listColumns(), shownOrders()];
  sizeColumns(columns);
  drawHeader(columns, orders);
  replaceContent($('#apart'), isOpenedApart() && orderRow(opened.order, columns, opened.eventNames.get(opened.order.seq) ?? '', null));
  const [rows, before] = [orders.map((one) => cachedRow(one, columns)), $('#rows').rows];
  if (rows.length !== before.length || rows.some((row, place) => row !== before[place])) replaceContent($('#rows'), ...rows);
  for (const link of document.querySelectorAll('#listing td a')) link.setAttribute('aria-current', String(link.dataset.key === opened.id));
  setTabStop($('#rows'));
}
