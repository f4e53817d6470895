// Saves the whole list as a table, in the form that `quorderctl order import` reads.

import { chosen } from '../../base/address.js';
import { typeOf } from '../../base/attributes.js';
import { csvName, forCsv, forSheet } from '../../base/csv.js';
import { count, formatIso, number } from '../../base/format.js';
import { Problem } from '../../base/gateway.js';
import { formatValue, ownValue } from '../../base/json.js';
import { machines, outlineOf } from '../../base/machines.js';
import { $, saveFile } from '../../components/dom.js';
import { clearNotices, showNotice } from '../../components/notices.js';
import { isNarrowed, isReading, listing, shownOrders } from './listing.js';
import { INDEX_INCOMPLETE, readOrders } from './query.js';

const EXPORT_PAGE = 1000; // Orders per request of an export.
const EXPORT_ROWS_MAX = 100000;

/* Each order has the `outline` of its own version, which knows the types of attributes that `latest` no longer has. */
function makeTable(orders, latest) {
  const columns = [...new Set([...(latest?.attributes ?? []).map(({ name }) => name), ...orders.flatMap((one) => Object.keys(one.attributes))])];
  const times = ['created_at', 'entered_at'].filter((name) => !columns.includes(name));
  const title = (name) => (['id', 'machine', 'state', 'refused_because'].includes(name.toLowerCase()) ? `attributes.${name}` : name);
  const cell = (value, type) => (value === null ? '' : typeof value === 'string' ? forSheet(value)
    : type === 'timestamp' ? formatIso(value) : formatValue(value));
  const rows = orders.map((one) => [forSheet(one.id), forSheet(one.machine), forSheet(one.state),
    ...columns.map((name) => cell(ownValue(one.attributes, name), typeOf(one.outline, name))), ...times.map((name) => formatIso(one[name]))]);
  return [['id', 'machine', 'state', ...columns.map((name) => forSheet(title(name))), ...times], ...rows]
    .map((row) => `${row.map(forCsv).join(',')}\n`).join('');
}

/* Adds the orders that match `query` to the map `found`, by id. Returns false if it stopped at EXPORT_ROWS_MAX. */
async function collectOrders(query, found) {
  let next = null;
  do {
    const page = await readOrders(query, next, EXPORT_PAGE);
    if (page.isPartial) throw new Problem(503, { detail: `Nothing was exported. ${INDEX_INCOMPLETE}` });
    for (const one of page.orders) found.set(one.id, { ...one, outline: await outlineOf(one) });
    next = page.cursor;
    $('#export').textContent = count(found.size, 'order');
  } while (next !== null && found.size < EXPORT_ROWS_MAX);
  return next === null;
}

/* Adds the orders that changed their state during the export. The list is sorted by the time of entering the state, so
 * such an order becomes the newest. If the export began with the newest orders, it has already passed that place and
 * would miss the order. So this function reads the newest orders again. With `match`, the list is sorted by creation,
 * so no order moves. With `by`, an order can move to any place, so no second pass helps. Returns false
 * if it stopped at EXPORT_ROWS_MAX. */
async function collectMoved(query, found) {
  const [first] = found.values();
  if (!first || !query.has('descending') || query.has('match') || query.has('by')) return true;
  const again = new URLSearchParams(query);
  again.delete('descending');
  again.set('entered_after', first.entered_at - 1);
  return collectOrders(again, found);
}

export async function exportOrders() {
  const { machine, state } = chosen;
  const button = $('#export');
  const query = listing.listed;
  const found = new Map();
  button.disabled = true;
  clearNotices();
  try {
    const isLoadedOnly = Boolean(chosen.failing) || isNarrowed(); // The cluster has neither filter.
    const isComplete = isLoadedOnly || (await collectOrders(query, found) && await collectMoved(query, found));
    const orders = isLoadedOnly ? shownOrders() : [...found.values()];
    saveFile(csvName(machine, state, query.get('by'), query.get('currency')), 'text/csv', `\ufeff${makeTable(orders, machines.get(machine)?.outline)}`);
    const warning = !isComplete ? `The file has the first ${number(orders.length)} orders of this list. \`quorderctl order export\` exports all of them.`
      : isLoadedOnly && (listing.cursor !== null || listing.isPartial || isReading()) && 'The file has only the listed orders. Orders that are not loaded may match too.';
    if (warning) showNotice(warning);
    if (query.has('by') && !isLoadedOnly) {
      showNotice(`The file has only orders with ${query.get('by')}. An order whose ${query.get('by')} changed during the export may be missing.`);
    }
  } finally {
    button.disabled = false;
    button.textContent = 'Export';
  }
}
