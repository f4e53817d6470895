// The list of orders, with its filters and its export.

const ROWS = 50;              // Orders per page.
const HISTORY_PAUSE_MS = 100; // Each history that a refresh of the list has read delays the next refresh this long.
const EXPORT_PAGE = 1000;     // Orders per request of an export.
const EXPORT_ROWS_MAX = 100000;

// -- Filters ------------------------------------------------------------------------------------

/* Converts a time filter (`24h`, `older-15m` or `FROM/TO`) to the query's `entered_after` and `entered_before`. In the
 * result, an empty string means no bound. */
function timeRange(time) {
  const [, older, amount, unit] = /^(older-)?(\d+)([mhd])$/.exec(time || '') || [];
  const bound = (Date.now() - amount * { m: 60000, h: 3600000, d: 86400000 }[unit]) * 1000;
  if (amount) return older ? ['', bound] : [bound, ''];
  return (time || '/').split('/');
}

function listQuery() {
  const { machine, state, match, sort, time } = chosen;
  const [after, before] = timeRange(time);
  const given = { machine, state, match, entered_after: after, entered_before: before, descending: sort !== 'oldest' };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value));
}

/* Times are in UTC in the page's URL, and in local time in input fields. These two functions convert them. */
const toLocal = (time, size = 16) => (time ? new Date(new Date(time) - new Date(time).getTimezoneOffset() * 60000).toISOString().slice(0, size) : '');
const toUtc = (text) => (text ? new Date(text).toISOString().replace('.000', '') : '');

function drawFilters() {
  const [sort, time] = [$('#filters [name=sort]'), $('#filters [name=time]')];
  const isRange = (chosen.time || '').includes('/');
  sort.value = chosen.sort || '';
  time.value = isRange ? '/' : chosen.time || '';
  $('#range').hidden = !isRange;
  if (isRange) [$('#range [name=after]').value, $('#range [name=before]').value] = chosen.time.split('/').map((end) => toLocal(end));
  $('#only-failing').hidden = !chosen.failing;
  $('#matched').hidden = !chosen.match;
  $('#matched').replaceChildren(...(chosen.match ? [element('span', { className: 'cut' }, chosen.match.replace('=', ': ')), '×'] : []));
  $('#matched').setAttribute('aria-label', `Remove the filter ${chosen.match}`);
  const names = searchable(machines.get(chosen.machine)?.outline).map(({ name }) => name);
  $('#find input').placeholder = ['Order id', ...names].join(', ').replace(/, ([^,]*)$/, ' or $1');
}

function useFilters() {
  const [after, before] = [$('#range [name=after]'), $('#range [name=before]')];
  $('#filters [name=state]').onchange = ({ target }) => choose({ state: target.value });
  $('#filters [name=sort]').onchange = ({ target }) => choose({ sort: target.value });
  $('#filters [name=time]').onchange = ({ target }) => choose({ time: target.value });
  for (const field of [after, before]) field.onchange = () => choose({ time: `${toUtc(after.value)}/${toUtc(before.value)}` });
  $('#only-failing').onclick = () => choose({ failing: null });
  $('#matched').onclick = () => {
    choose({ match: null });
    $('#find input').focus();
  };
}

// -- Search: by id, or by the value of any indexed attribute ------------------------------------

const searchable = (outline) => (outline?.attributes || []).filter(({ indexed, unique }) => indexed || unique);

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
 * in at least one order. */
async function findMatches(machine, outline, text) {
  const fitting = searchable(outline).filter((attribute) => fitsType(attribute, text));
  const pages = await Promise.all(fitting.map(({ name }) =>
    callGateway(`/orders?${new URLSearchParams({ machine, match: `${name}=${text}`, limit: 1 })}`)));
  return fitting.filter((_, place) => pages[place].orders.length > 0).map(({ name }) => ({ machine, match: `${name}=${text}` }));
}

async function findOrders(text) {
  const missed = $('#missed');
  missed.hidden = true;
  const isId = new TextEncoder().encode(text).length <= ID_BYTES_MAX;
  const { orders: [found] } = isId ? await callGateway(`/lookup?${new URLSearchParams({ ids: text })}`) : { orders: [] };
  if (found) {
    choose({ machine: found.machine, order: found.id, ...(found.machine !== chosen.machine && { state: null }) });
    $('#order-title').focus();
    return;
  }
  const outlines = await findOutlines();
  const names = [...outlines.keys()].filter(total).sort((a, b) => (b === chosen.machine) - (a === chosen.machine));
  const matches = (await Promise.all(names.map((name) => findMatches(name, outlines.get(name), text)))).flat();
  if (matches.length > 0) choose({ ...matches[0], failing: null, state: null, order: null });
  if (matches.length === 1) return;
  const others = matches.slice(1).map((match) => element('a', { className: 'link', href: addressOf({ ...match, failing: null, state: null, order: null }) },
    `${match.match.split('=')[0]} of ${match.machine}`));
  missed.hidden = false;
  missed.replaceChildren(...(matches.length === 0
    ? [`No order has the id “${text}”, or this value in an indexed attribute.`]
    : ['Also found as ', ...others.flatMap((link, place) => (place > 0 ? [', ', link] : [link])), '.']));
}

// -- The list -----------------------------------------------------------------------------------

let listed = null; // The query of the list.
let cursor = null;
let loaded = [];         // The orders of the list, each with its `outline`.
let isLoading = false;
let isPartial = false;   // There may be more failing jobs than the list has.
let revealsList = false; // The page scrolls to the list when it has loaded.

/* Sorts attributes for the one-line summary of an order. Searchable attributes come first, and lists and maps last. */
function sortAttributes({ machine, attributes }) {
  const names = new Set(searchable(machines.get(machine)?.outline).map(({ name }) => name));
  const rank = ([name, value]) => (names.has(name) ? 0 : typeof value === 'object' ? 2 : 1);
  return Object.entries(attributes).sort((a, b) => rank(a) - rank(b));
}

const TOTAL_NAME = /(?<!sub_?)total/i;

/* Returns the attribute with an order's total. Definitions do not mark it, so this is the integer with "total" in its
 * name, or else the first that is money. */
function totalAttribute({ attributes }, outline) {
  const integers = (outline?.attributes ?? []).filter(({ type }) => type === 'integer');
  const amounts = integers.filter(({ money }) => money);
  const found = (amounts.length > 0 ? amounts : integers).find(({ name }) => TOTAL_NAME.test(name)) ?? amounts[0];
  return found && Object.hasOwn(attributes, found.name) ? found : null;
}

function orderButton(one, outline, why) {
  const sum = totalAttribute(one, outline);
  const describe = (name) => describeAttribute(attributeOf(outline, name), one.attributes[name], one.attributes);
  const others = sortAttributes(one).filter(([name]) => name !== sum?.name && name !== sum?.money?.attribute)
    .map(([name]) => element('span', { className: 'cut' }, `${name} ${describe(name)}`));
  return element('button', { type: 'button', 'data-key': one.id,
    onclick: () => choose({ order: one.id }) },
  element('span', { className: 'pair' }, element('b', { className: 'cut' }, one.id),
    sum && element('span', { className: 'number', title: sum.name },
      !(currencyOf(sum, one.attributes) && TOTAL_NAME.test(sum.name)) && element('span', { className: 'soft small' }, `${sum.name} `), describe(sum.name))),
  element('span', { className: 'pair small' }, element('span', { className: 'why cut', title: why }, why), stateBadge(one)),
  element('span', { className: 'pair small soft' }, element('span', { className: 'some' }, ...others), timeElement(one.entered_at)));
}

/* Highlights the selected order. If the order belongs in the list but is not among the loaded rows, it is shown above
 * the list. This is not done if the list is filtered by an attribute or a time. */
function markRows() {
  let found = false;
  for (const row of document.querySelectorAll('#orders ul button')) {
    const here = row.dataset.key === chosen.order;
    row.setAttribute('aria-current', String(here));
    found ||= here;
  }
  const fits = order?.id === chosen.order && order?.machine === chosen.machine && !chosen.match && !chosen.time && !chosen.failing &&
    (!chosen.state || order?.state === chosen.state);
  $('#apart').replaceChildren(...(order && fits && !found ? [orderButton(order, orderOutline, eventNames.get(order.seq) ?? '')] : []));
  $('#apart button')?.setAttribute('aria-current', 'true');
  setTabStop($('#orders ul'));
}

/* Reads a page of the list. If the query has a `match` filter, the cluster may return a short page although more orders
 * follow. This function then sends further requests, until it has at least half of `limit`. */
async function readOrders(query, from, limit) {
  const orders = [];
  let next = from;
  do {
    const page = await callGateway(`/orders?${new URLSearchParams([...query, ['limit', limit - orders.length], ...(next ? [['cursor', next]] : [])])}`);
    orders.push(...page.orders);
    next = page.cursor;
  } while (next !== null && orders.length < limit / 2);
  return { orders, cursor: next };
}

function describeList(isEmpty) {
  const { machine, state, match, time } = chosen;
  if (!machines.has(machine)) return '';
  if (isPartial) return `Only the oldest and the newest ${SELECTION_MAX / 2} orders of each state were examined. Filter by time to examine others.`;
  if (isEmpty) return match || time || chosen.failing ? 'No orders match these filters.' : state ? 'There are no orders in this state.' : 'This machine has no orders yet.';
  if (cursor === null) return '';
  return match ? 'Sorted by the time of creation.' : 'Sorted by the time of entering the state. Imported orders count from their import.';
}

// A long list and the search for failing jobs are too expensive to repeat after each event.
const isLive = () => loaded.length <= ROWS && !chosen.failing;

function drawList() {
  if (!loaded.some((one) => reasonOf(one) === shownReason)) shownReason = null;
  replaceItems($('#orders ul'), ...shownOrders().map((one) =>
    element('li', {}, selectionBox([one], `Select ${one.id}`), orderButton(one, one.outline, describeLastEvent(one)))));
  $('#orders-title').textContent = `${chosen.failing ? 'Failing jobs' : 'Orders'}${chosen.state ? ` in ${chosen.state}` : ''}`;
  $('#orders > p.soft').textContent = isLoading ? 'Loading…' : describeList(loaded.length === 0);
  $('#more').hidden = cursor === null;
  $('#export').hidden = loaded.length === 0;
  $('#reload').hidden = isLive();
  drawGroups();
  drawSelection();
  drawCounts();
  markRows();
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
  [loaded, cursor, isPartial, isLoading] = [orders, page.cursor, Boolean(page.isPartial), false];
  drawList();
  if (revealsList) $('#orders').scrollIntoView();
  revealsList = false;
  if (orders.every(reasonOf)) return;
  await forEachInWindow(orders, diagnose, () => loaded === orders);
  if (loaded === orders) drawList();
}

/* Runs `load`, and shows a button if it fails. */
async function offerReload(load) {
  await load().catch((error) => {
    $('#reload').hidden = false;
    $('#orders > p.soft').textContent = 'The list is incomplete, because a request has failed. Press “Refresh”.';
    throw error;
  });
}

/* Starts the list again. The old rows go first, so that they cannot be selected under the new filters. */
async function listOrders() {
  if (!chosen.machine) return;
  const query = listQuery();
  [listed, loaded, cursor, isLoading, outdated] = [query, [], null, true, false];
  selection.clear();
  drawList();
  await offerReload(async () => {
    const page = await readPage(query, null, ROWS, () => query === listed);
    if (query === listed) await showPage([], page);
  });
}

async function loadMore(limit) {
  const [query, before] = [listed, loaded];
  await offerReload(async () => {
    const page = await readPage(listQuery(), cursor, limit); // The bound of “older than” has moved since `query`.
    if (query === listed && (before === loaded || isLive())) await showPage(before, page);
  });
}

let outdated = false; // A refresh was postponed because the user is working with the list.
let isRefreshing = false;

/* Reads the first page again. */
async function refreshList() {
  const query = listed;
  // A row that moves is hard to click.
  const isInUse = () => selection.size > 0 || (matchMedia('(hover: hover)').matches && $('#listing').matches(':hover'));
  outdated = isInUse() || isRefreshing;
  if (outdated || !isLive()) return;
  isRefreshing = true;
  try {
    const page = await readPage(listQuery(), null, ROWS);
    const unread = page.orders.filter((one) => !reasonOf(one));
    await forEachInWindow(unread, diagnose, () => query === listed);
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

// -- Export: the whole list as a table, in the form that `quorderctl order import` reads --------

/* Puts an apostrophe before text that a spreadsheet would run as a formula, and before empty text. `quorderctl order
 * import` removes one apostrophe, so text that already looks escaped in this way gets a second one. */
const forSheet = (text) => (/^'*([=+\-@\t\r\n＝＋－＠]|$)/.test(text) ? `'${text}` : text);
const forCsv = (text) => (/^ | $|[",;\t|\r\n\u00a0]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
const isoTime = (us) => {
  const text = new Date(Math.floor(us / 1000)).toISOString();
  return us % 1000000 === 0 ? text.replace('.000Z', 'Z') : text.replace('Z', `${String(us % 1000).padStart(3, '0')}Z`);
};

function makeTable(orders, outline) {
  const types = new Map((outline?.attributes || []).map(({ name, type }) => [name, type]));
  const columns = [...new Set([...types.keys(), ...orders.flatMap((one) => Object.keys(one.attributes))])];
  const times = ['created_at', 'entered_at'].filter((name) => !columns.includes(name));
  const title = (name) => (['id', 'machine', 'state', 'refused_because'].includes(name.toLowerCase()) ? `attributes.${name}` : name);
  const cell = (name, value) => (value === undefined || value === null ? '' : typeof value === 'string' ? forSheet(value)
    : types.get(name) === 'timestamp' ? isoTime(Number(value)) : formatValue(value));
  const rows = orders.map((one) => [forSheet(one.id), forSheet(one.machine), forSheet(one.state),
    ...columns.map((name) => cell(name, one.attributes[name])), ...times.map((name) => isoTime(one[name]))]);
  return [['id', 'machine', 'state', ...columns.map((name) => forSheet(title(name))), ...times], ...rows]
    .map((row) => `${row.map(forCsv).join(',')}\n`).join('');
}

/* Adds the orders that match `query` to the map `found`, by id. Returns false if it stopped at EXPORT_ROWS_MAX. */
async function collectOrders(query, found) {
  let next = null;
  do {
    const page = await readOrders(query, next, EXPORT_PAGE);
    for (const one of page.orders) found.set(one.id, one);
    next = page.cursor;
    $('#export').textContent = count(found.size, 'order');
  } while (next !== null && found.size < EXPORT_ROWS_MAX);
  return next === null;
}

/* Adds the orders that changed their state during the export. The list is sorted by the time of entering the state, so
 * such an order becomes the newest. If the export began with the newest orders, it has already passed that place and
 * would miss the order. So this function reads the newest orders again. With `match`, the list is sorted by creation,
 * so no order moves. */
async function collectMoved(query, found) {
  const [first] = found.values();
  if (!first || !query.has('descending') || query.has('match')) return;
  const again = new URLSearchParams(query);
  again.delete('descending');
  again.set('entered_after', first.entered_at - 1);
  await collectOrders(again, found);
}

async function exportOrders() {
  const { machine, state } = chosen;
  const button = $('#export');
  const query = listQuery();
  const found = new Map();
  button.disabled = true;
  try {
    const isLoadedOnly = Boolean(chosen.failing) || shownReason !== null; // The cluster has neither filter.
    const isComplete = isLoadedOnly || await collectOrders(query, found);
    if (isComplete) await collectMoved(query, found);
    const orders = isLoadedOnly ? shownOrders() : [...found.values()];
    const name = [machine, state, new Date().toISOString().slice(0, 10)].filter(Boolean).join('-').replace(/[^\w.-]/g, '_');
    saveFile(`${name}.csv`, 'text/csv', `\ufeff${makeTable(orders, machines.get(machine)?.outline)}`);
    if (!isComplete) $('#orders > p.soft').textContent = `The file has the first ${number(orders.length)} orders of this list. \`quorderctl order export\` writes all.`;
  } finally {
    button.disabled = false;
    button.textContent = 'Export';
  }
}
