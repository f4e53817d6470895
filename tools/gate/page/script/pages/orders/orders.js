// Loads the list of orders, and keeps it while the user visits other pages.

import { chosen, shown } from '../../base/address.js';
import { attributeOf } from '../../base/attributes.js';
import { forEachInWindow, sleep } from '../../base/common.js';
import { number } from '../../base/format.js';
import { formatValue } from '../../base/json.js';
import { countOrders, machineExists, machines, outlineOf, storedValue } from '../../base/machines.js';
import { diagnose, reasonOf } from '../../base/reasons.js';
import { showError, throttle } from '../../components/alerts.js';
import { $ } from '../../components/dom.js';
import { showNote } from '../../components/tables.js';
import { drawMachine, drawTabs, revealTab } from './diagram.js';
import { drawFilters } from './filters.js';
import { focusList, isReading, listing, matchingOrders, selection, shownOrders } from './listing.js';
import { INDEX_INCOMPLETE, SELECTION_MAX, currencyIn, listCurrency, listKey, listQuery, readFailing, readOrders, sortedName } from './query.js';
import { drawRange } from './range.js';
import { drawRows } from './rows.js';
import { deselectHidden, drawGroups, drawSelection } from './selection.js';
import { drawSorting, followRename } from './sorting.js';
import { countFiltered, drawCounts, retryCount } from './totals.js';

export const ROWS = 50;              // Orders per page.
const HISTORY_PAUSE_MS = 100; // Each history that a refresh of the list has read delays the next refresh this long.

let listScroll = 0; // The scroll position at which the user left the list.

/* An attribute that is only `unique` finds no ended orders. */
const isLiveOnly = () => attributeOf(machines.get(chosen.machine).outline, chosen.match?.split('=')[0])?.indexed === false;

function describeList(isEmpty) {
  const { machine, state, match, time } = chosen;
  if (!machines.has(machine)) return `Unknown machine “${machine}”. Select one above.`;
  if (listing.isPartial && !chosen.failing) return INDEX_INCOMPLETE;
  if (listing.isPartial) return `Only the oldest and the newest ${SELECTION_MAX / 2} orders of each state were examined. Filter by time to examine others.`;
  if (isLiveOnly() && listing.cursor === null) return `Only live orders can be found by ${match.split('=')[0]}, because it is not indexed.`;
  if (isEmpty && listing.cursor !== null) return `The first orders of this range are not in ${listCurrency()}. Press “Show more” to search the others.`;
  if (isEmpty) return match || time || chosen.by || chosen.failing ? 'No orders match these filters.' : state ? 'There are no orders in this state.' : 'This machine has no orders yet.';
  if (chosen.reason && listing.cursor !== null) return `Only the ${number(listing.loaded.length)} loaded orders were searched for this reason. Load more to search the others.`;
  if (shownOrders().length === 0) return 'No order in this list has such a reason.';
  if (listing.cursor === null) return '';
  if (chosen.by) return `Sorted by ${sortedName()}. An order whose value changes while you load more can be missing.`;
  return match ? 'Sorted by the time of creation.' : 'Sorted by the time of entering the state. Imported orders count from their import.';
}

// An extended list and the search for failing jobs are too expensive to repeat after each event.
const isLive = () => !listing.isExtended && !chosen.failing;

export function updateSelection() {
  drawSelection(listOrders);
  if (selection.size === 0 && listing.outdated) relist();
}

function drawList() {
  if (shown !== 'orders') return;
  if (!matchingOrders().some((one) => reasonOf(one) === listing.shownReason)) listing.shownReason = null;
  deselectHidden();
  drawRows();
  drawSorting();
  drawRange();
  $('#orders-title').textContent = `${chosen.failing ? 'Failing jobs' : 'Orders'}${chosen.state ? ` in ${chosen.state}` : ''}`;
  if (listing.hasFailed) showNote('orders', listing.rejection ?? 'The list is incomplete, because a request has failed. Press “Refresh”.', 'bad');
  else if (isReading()) showNote('orders', 'Loading…', listing.loaded.length === 0 ? 'loading' : '');
  else showNote('orders', describeList(listing.loaded.length === 0));
  $('#more').hidden = listing.cursor === null;
  $('#export').hidden = listing.loaded.length === 0;
  $('#reload').hidden = isLive() && !listing.hasFailed;
  drawGroups(drawList);
  updateSelection();
  drawCounts();
}

async function readPage(query, from, limit, isWanted) {
  if (!await machineExists(query.get('machine'))) return { orders: [], cursor: null };
  const page = await (chosen.failing ? readFailing(query, isWanted) : readOrders(query, from, limit, isWanted));
  return { ...page, orders: await Promise.all(page.orders.map(async (one) => ({ ...one, outline: await outlineOf(one) }))) };
}

/* Shows `page` after the orders in `before`, and then adds the missing reasons. */
async function showPage(before, page) {
  const ids = new Set(before.map(({ id }) => id));
  const orders = [...before, ...page.orders.filter(({ id }) => !ids.has(id))];
  Object.assign(listing, { loaded: orders, cursor: page.cursor, isPartial: Boolean(page.isPartial), otherCurrencies: page.otherCurrencies ?? [],
    isLoading: false, hasFailed: false });
  drawList();
  await readReasons();
}

async function readReasons() {
  const orders = listing.loaded;
  if (orders.every(reasonOf)) return;
  await forEachInWindow(orders, diagnose, () => listing.loaded === orders && shown === 'orders');
  if (listing.loaded === orders) drawList();
}

/* Runs `load`, and shows a button if it fails. */
async function offerReload(load) {
  const query = listing.listed;
  await load().catch((error) => {
    const rejection = [400, 404].includes(error.status) ? error.message : null;
    if (query === listing.listed) Object.assign(listing, { hasFailed: true, isLoading: false, rejection });
    drawList();
    throw error;
  });
}

/* Starts the list again. The old rows go first, so that they cannot be selected under the new filters. */
export async function listOrders() {
  listing.listedKey = shown === 'orders' ? listKey() : null;
  if (!listing.listedKey) return;
  const query = listQuery();
  Object.assign(listing, { listed: query, loaded: [], otherCurrencies: [], cursor: null, isExtended: false, isLoading: true, hasFailed: false, outdated: false });
  selection.clear();
  drawList();
  await Promise.all([countFiltered(), offerReload(async () => {
    const page = await readPage(query, null, ROWS, () => query === listing.listed);
    if (query === listing.listed) await showPage([], page);
  })]);
}

export async function loadMore(limit) {
  if (listing.isLoading) return;
  const [query, before] = [listing.listed, listing.loaded];
  [listing.isLoading, listing.hasFailed] = [true, false];
  drawList();
  await offerReload(async () => {
    const page = await readPage(query, listing.cursor, limit, () => query === listing.listed);
    if (query !== listing.listed) return;
    listing.isExtended = true;
    await showPage(before, page);
  });
}

let isRefreshing = false;

/* Reads the first page again. A new query, whose relative bounds have moved, also needs new counts. */
export async function refreshList(next = listing.listed) {
  const query = listing.listed;
  // A row that moves is hard to click.
  const isInUse = () => shown !== 'orders' || listing.isLoading || selection.size > 0 ||
    $('#listing').matches(matchMedia('(hover: hover)').matches ? ':hover' : ':active');
  listing.outdated = isInUse() || isRefreshing;
  if (listing.outdated || !isLive()) return;
  isRefreshing = true;
  try {
    const page = await readPage(next, null, ROWS);
    const unread = page.orders.filter((one) => !reasonOf(one));
    await forEachInWindow(unread, diagnose, () => query === listing.listed && shown === 'orders');
    if (isInUse()) {
      listing.outdated = true;
    } else if (query === listing.listed && isLive()) {
      listing.listed = next;
      await Promise.all([showPage([], page), next !== query && countFiltered()]);
    }
    refreshPause = sleep(unread.length * HISTORY_PAUSE_MS);
  } finally {
    isRefreshing = false;
  }
  if (listing.outdated) relist();
}

let refreshPause = Promise.resolve();
export const relist = throttle(() => refreshPause.then(() => refreshList()), 1000);

// -- Arriving and leaving -----------------------------------------------------------------------

async function resumeList(isArrival) {
  drawList();
  if (!isArrival) return;
  window.scrollTo(0, listScroll);
  $('#listing [aria-current=true]')?.focus({ preventScroll: true });
  await offerReload(readReasons);
}

/* Redraws the controls that depend on the machine's outline. */
function drawOutlined() {
  followRename();
  drawSorting();
  drawRange();
  drawCounts();
}

export async function openList(isArrival) {
  const isKept = listing.listedKey === listKey();
  drawFilters();
  drawTabs();
  revealTab();
  await Promise.all([isKept ? resumeList(isArrival) : listOrders(), drawMachine().then(drawOutlined),
    isArrival && isKept && countFiltered(), isArrival && pollList()]);
}

/* Retries failed reads, and shows the changes that have no event: orders fall due, and retention changes the counts. */
export async function pollList() {
  const query = listQuery();
  const hasMoved = !listing.isLoading && String(query) !== String(listing.listed);
  await Promise.all([drawMachine(), listing.hasFailed && listing.loaded.length === 0 ? listOrders() : hasMoved && refreshList(query),
    retryCount(), ...[...machines.keys()].map(countOrders)]);
  drawCounts();
}

export function leaveList() {
  listScroll = window.scrollY;
  if (listing.loaded.length === 0) [listing.listed, listing.listedKey] = [null, null]; // Also stops a search for failing jobs.
}

/* Drops the kept list, even while it is hidden, because its rows may contain erased or lost values. */
export function discardList() {
  [listing.listed, listing.loaded] = [null, []];
  selection.clear();
  for (const part of ['#rows', '#apart', '#reasons']) $(part).replaceChildren();
  listOrders().catch(showError);
}

/* Updates the row of an order that has changed on its own page, because a long list does not refresh. The order is
 * deselected, and leaves a list whose filters may no longer apply to it. */
export function updateRow(current) {
  const old = listing.loaded.find(({ id, seq }) => id === current.id && seq < current.seq);
  if (!old || !listing.listedKey) return;
  const { state, match, by, time, failing } = JSON.parse(listing.listedKey);
  const names = [match?.split('=')[0], by && listing.listed.get('by')].filter(Boolean);
  const matched = (one) => formatValue([...names.map((name) => storedValue(one, name)), listing.listed.has('currency') && currencyIn(one, names.at(-1))]);
  const leaves = matched(old) !== matched(current) || (state && state !== current.state) || ((time || failing) && old.entered_at !== current.entered_at);
  selection.delete(old.id);
  listing.loaded = listing.loaded.flatMap((one) => (one !== old ? [one] : leaves ? [] : [current]));
}

export function clearSelection() {
  focusList();
  selection.clear();
  updateSelection();
}
