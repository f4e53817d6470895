// The table of orders, with one line for each.

import { chosen } from '../../base/address.js';
import { amountAttribute, describeOwn, searchable, totalAttribute } from '../../base/attributes.js';
import { formatTime } from '../../base/format.js';
import { machines, statesOf } from '../../base/machines.js';
import { currencyOf } from '../../base/money.js';
import { describeLastEvent } from '../../base/reasons.js';
import { can } from '../../base/rights.js';
import { $, dateElement, element, timeElement } from '../../components/dom.js';
import { replaceContent, setTabStop } from '../../components/focus.js';
import { linkTo, stateBadge } from '../../components/links.js';
import { clickableRow, tableCell } from '../../components/tables.js';
import { opened } from '../order/opened.js';
import { isNarrowed, listing, shownOrders } from './listing.js';
import { isFiltered } from './query.js';
import { selectionBox } from './selection.js';

const INDEXED_COLUMNS_MAX = 4;

/* Returns the names of the attributes that have columns. */
function listColumns() {
  const outline = machines.get(chosen.machine)?.outline;
  const amount = amountAttribute(outline)?.name;
  return { amount, indexed: searchable(outline).map(({ name }) => name).filter((name) => name !== amount).slice(0, INDEXED_COLUMNS_MAX) };
}

/* A value shows its attribute's name if it has no currency, or if an older version has another attribute. Otherwise
 * the header does, or the label on a phone. */
function amountCell(one, column) {
  const sum = totalAttribute(one, one.outline);
  const isPlain = !sum || (sum.name === column && currencyOf(sum, one.attributes));
  const text = sum ? describeOwn(one, sum.name) : '';
  return element('td', { className: 'amount number', title: sum ? `${sum.name} ${text}` : '', ...(sum && isPlain && { 'data-label': sum.name }) },
    !isPlain && element('span', { className: 'soft small' }, `${sum.name} `), text);
}

function orderRow(one, { amount, indexed }, why, box) {
  const link = Object.assign(linkTo(one.id, one.machine), { className: '', title: one.id });
  const textCell = (className, text) => element('td', { className, title: text }, text || null);
  link.dataset.key = one.id;
  return clickableRow(can('write') && tableCell('tick', box && element('label', {}, box)), tableCell('id', link),
    element('td', { className: 'status', title: one.state }, stateBadge(one)), tableCell('since', dateElement(one.entered_at)),
    tableCell('age number', timeElement(one.entered_at, true)),
    amount && amountCell(one, amount), ...indexed.map((name) => textCell('value', describeOwn(one, name))), textCell('why', why));
}

const drawnRows = new WeakMap(); // By order. Creating 1,000 rows for each key press in the filter would be slow.

function cachedRow(one, columns) {
  const why = describeLastEvent(one);
  const key = JSON.stringify([columns, why]);
  if (drawnRows.get(one)?.key !== key) drawnRows.set(one, { key, row: orderRow(one, columns, why, selectionBox([one], `Select ${one.id}`)) });
  return drawnRows.get(one).row;
}

function drawHeader({ amount, indexed }, orders) {
  const title = (className, content) => element('th', { scope: 'col', className }, content);
  replaceContent($('#orders thead tr'), can('write') && title('tick', element('label', {}, selectionBox(orders, 'Select all listed orders'))),
    title('id', 'Order'), title('status', 'State'), title('since', 'In this state since'), title('age number', 'Age'),
    amount && title('amount number', amount), ...indexed.map((name) => title('value', name)), title('why', 'Last event and reason'));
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
  size('amount', [amount ?? '']);
  $('#listing').style.setProperty('--values', indexed.length);
  size('value', indexed.flatMap((name) => [name, ...listing.loaded.map((one) => describeOwn(one, name))]));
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
