// Loads the list of orders, and keeps it while the user visits other pages.

const ROWS = 50;              // Orders per page.
const HISTORY_PAUSE_MS = 100; // Each history that a refresh of the list has read delays the next refresh this long.
const INDEX_INCOMPLETE = 'The index is still being built, so orders may be missing. Try again later.';

let listed = null;     // The query of the list.
let listedKey = null;  // Its filters in the URL, or null if the list must be read again.
let cursor = null;
let loaded = [];       // The orders of the list, each with its `outline`.
let isLoading = false;
let hasFailed = false; // A request for the list has failed.
let isPartial = false; // The list may omit orders: failing jobs are sampled, or an index is being built.
let listScroll = 0;    // The scroll position at which the user left the list.

/* Reads a page of the list. If the query has a `match` filter, the cluster may return a short page although more orders
 * follow. This function then sends further requests, until it has at least half of `limit`. */
async function readOrders(query, from, limit) {
  const orders = [];
  let next = from;
  let lacksIndex = false;
  do {
    const page = await callGateway(`/orders?${new URLSearchParams([...query, ['limit', limit - orders.length], ...(next ? [['cursor', next]] : [])])}`);
    orders.push(...page.orders);
    next = page.cursor;
    lacksIndex ||= page.complete === false;
  } while (next !== null && orders.length < limit / 2);
  return { orders, cursor: next, isPartial: lacksIndex };
}

function describeList(isEmpty) {
  const { machine, state, match, time } = chosen;
  if (!machines.has(machine)) return `Unknown machine “${machine}”. Select one above.`;
  if (isPartial && !chosen.failing) return INDEX_INCOMPLETE;
  if (isPartial) return `Only the oldest and the newest ${SELECTION_MAX / 2} orders of each state were examined. Filter by time to examine others.`;
  if (isEmpty) return match || time || chosen.failing ? 'No orders match these filters.' : state ? 'There are no orders in this state.' : 'This machine has no orders yet.';
  if (chosen.reason && cursor !== null) return `Only the ${number(loaded.length)} loaded orders were searched for this reason. Load more to search the others.`;
  if (shownOrders().length === 0) return 'No order in this list has such a reason.';
  if (cursor === null) return '';
  return match ? 'Sorted by the time of creation.' : 'Sorted by the time of entering the state. Imported orders count from their import.';
}

// A long list and the search for failing jobs are too expensive to repeat after each event.
const isLive = () => loaded.length <= ROWS && !chosen.failing;

function drawList() {
  if (shown !== 'orders') return;
  if (!matchingOrders().some((one) => reasonOf(one) === shownReason)) shownReason = null;
  deselectHidden();
  drawRows();
  $('#orders-title').textContent = `${chosen.failing ? 'Failing jobs' : 'Orders'}${chosen.state ? ` in ${chosen.state}` : ''}`;
  if (hasFailed) showNote('orders', 'The list is incomplete, because a request has failed. Press “Refresh”.', 'bad');
  else if (isReading()) showNote('orders', 'Loading…', loaded.length === 0 ? 'loading' : '');
  else showNote('orders', describeList(loaded.length === 0));
  $('#more').hidden = cursor === null;
  $('#export').hidden = loaded.length === 0;
  $('#reload').hidden = isLive() && !hasFailed;
  drawGroups();
  drawSelection();
  drawCounts();
}

async function readPage(query, from, limit, isWanted) {
  if (!await machineExists(query.get('machine'))) return { orders: [], cursor: null };
  const page = await (chosen.failing ? readFailing(query, isWanted) : readOrders(query, from, limit));
  return { ...page, orders: await Promise.all(page.orders.map(async (one) => ({ ...one, outline: await outlineOf(one) }))) };
}

/* Shows `page` after the orders in `before`, and then adds the missing reasons. */
async function showPage(before, page) {
  const ids = new Set(before.map(({ id }) => id));
  const orders = [...before, ...page.orders.filter(({ id }) => !ids.has(id))];
  [loaded, cursor, isPartial, isLoading, hasFailed] = [orders, page.cursor, Boolean(page.isPartial), false, false];
  drawList();
  await readReasons();
}

async function readReasons() {
  const orders = loaded;
  if (orders.every(reasonOf)) return;
  await forEachInWindow(orders, diagnose, () => loaded === orders && shown === 'orders');
  if (loaded === orders) drawList();
}

/* Runs `load`, and shows a button if it fails. */
async function offerReload(load) {
  const query = listed;
  await load().catch((error) => {
    if (query === listed) [hasFailed, isLoading] = [true, false];
    drawList();
    throw error;
  });
}

/* Starts the list again. The old rows go first, so that they cannot be selected under the new filters. */
async function listOrders() {
  listedKey = shown === 'orders' ? listKey() : null;
  if (!listedKey) return;
  const query = listQuery();
  [listed, loaded, cursor, isLoading, hasFailed, outdated] = [query, [], null, true, false, false];
  selection.clear();
  drawList();
  await offerReload(async () => {
    const page = await readPage(query, null, ROWS, () => query === listed);
    if (query === listed) await showPage([], page);
  });
}

async function loadMore(limit) {
  if (isLoading) return;
  const [query, before] = [listed, loaded];
  [isLoading, hasFailed] = [true, false];
  drawList();
  await offerReload(async () => {
    const page = await readPage(listQuery(), cursor, limit); // The bound of “older than” has moved since `query`.
    if (query === listed) await showPage(before, page);
  });
}

let outdated = false; // A refresh was postponed because the user is working with the list, or is on another page.
let isRefreshing = false;

/* Reads the first page again. */
async function refreshList() {
  const query = listed;
  // A row that moves is hard to click.
  const isInUse = () => shown !== 'orders' || isLoading || selection.size > 0 ||
    $('#listing').matches(matchMedia('(hover: hover)').matches ? ':hover' : ':active');
  outdated = isInUse() || isRefreshing;
  if (outdated || !isLive()) return;
  isRefreshing = true;
  try {
    const page = await readPage(listQuery(), null, ROWS);
    const unread = page.orders.filter((one) => !reasonOf(one));
    await forEachInWindow(unread, diagnose, () => query === listed && shown === 'orders');
    if (isInUse()) outdated = true;
    else if (query === listed && isLive()) await showPage([], page);
    refreshPause = sleep(unread.length * HISTORY_PAUSE_MS);
  } finally {
    isRefreshing = false;
  }
  if (outdated) relist();
}

let refreshPause = Promise.resolve();
const relist = throttle(() => refreshPause.then(refreshList), 1000);

// -- Arriving and leaving -----------------------------------------------------------------------

async function resumeList(isArrival) {
  drawList();
  if (!isArrival) return;
  window.scrollTo(0, listScroll);
  $('#listing [aria-current=true]')?.focus({ preventScroll: true });
  await offerReload(readReasons);
}

async function openList(isArrival) {
  const isKept = listedKey === listKey();
  drawFilters();
  drawTabs();
  revealTab();
  await Promise.all([isKept ? resumeList(isArrival) : listOrders(), drawMachine(), (isArrival || !isKept) && countFiltered(), isArrival && pollList()]);
}

/* Retries failed reads, and updates the counts, which retention changes without an event. */
async function pollList() {
  await Promise.all([drawMachine(), hasFailed && loaded.length === 0 && listOrders(), ...[...machines.keys()].map(countOrders)]);
  drawCounts();
}

function leaveList() {
  listScroll = window.scrollY;
  if (loaded.length === 0) [listed, listedKey] = [null, null]; // Also stops a search for failing jobs.
}

/* Drops the kept list, even while it is hidden, because its rows may contain erased or lost values. */
function discardList() {
  [listed, loaded] = [null, []];
  selection.clear();
  for (const part of ['#rows', '#apart', '#reasons']) $(part).replaceChildren();
  listOrders().catch(showError);
}

/* Updates the row of an order that has changed on its own page, because a long list does not refresh. The order is
 * deselected, and leaves a list whose filters may no longer apply to it. */
function updateRow(current) {
  const old = loaded.find(({ id, seq }) => id === current.id && seq < current.seq);
  if (!old || !listedKey) return;
  const { state, match, time, failing } = JSON.parse(listedKey);
  const matched = ({ attributes }) => match && formatValue(ownValue(attributes, match.split('=')[0]));
  const leaves = matched(old) !== matched(current) || (state && state !== current.state) || ((time || failing) && old.entered_at !== current.entered_at);
  selection.delete(old.id);
  loaded = loaded.flatMap((one) => (one !== old ? [one] : leaves ? [] : [current]));
}
