// Starts the page, and then updates it regularly. The script consists of this file and all that it imports.

import { choose, chosen, connectRouter, shown } from '../base/address.js';
import { findMachines, findNewest, machines, watchMachines } from '../base/machines.js';
import { can } from '../base/rights.js';
import { showError, showScriptError } from '../components/alerts.js';
import { showDefinition } from '../components/definition.js';
import { ignoreRepeatedInput } from '../components/dialog.js';
import { $, refreshAges } from '../components/dom.js';
import { pageTitle, useArrowKeys } from '../components/focus.js';
import { goToProvider, logOut, readLogin, readRights } from '../components/session.js';
import { EARLIER_ROWS, togglePause } from '../pages/feed.js';
import { useResourceControls } from '../pages/inventory/resources.js';
import { drawOrder } from '../pages/order/order.js';
import { confirmNewOrder } from '../pages/orders/create.js';
import { redrawMachine } from '../pages/orders/diagram.js';
import { exportOrders } from '../pages/orders/export.js';
import { useFilters } from '../pages/orders/filters.js';
import { focusList, listing } from '../pages/orders/listing.js';
import {
  ROWS, clearSelection, listOrders, loadMore, refreshList, relist, updateSelection,
} from '../pages/orders/orders.js';
import { SELECTION_MAX } from '../pages/orders/query.js';
import { countFiltered } from '../pages/orders/totals.js';
import { drawCluster } from '../pages/overview/cluster.js';
import { describeSearch, findOrders } from '../pages/search.js';
import { closeFeed, drawAllCounts, drawFeed, startFeed, watchRate } from './events.js';
import { readAddress, updateView } from './pages.js';

const lastSeq = () => Math.max(0, ...[...machines.values()].map(({ counts }) => counts.applied_seq));

/* Draws the whole page, and opens the stream that delivers the latest events of the feed. */
async function start() {
  try {
    await readLogin();
    await readRights();
    document.body.classList.toggle('operator', can('operate'));
    if (can('read')) await findMachines();
    // During a rolling update, the cluster may not support the search for the newest order yet.
    if (!chosen.machine && !location.hash) await findNewest().catch(() => null);
    addEventListener('hashchange', readAddress);
    if (shown) await Promise.all([refreshList(), drawOrder(), countFiltered()]);
    readAddress();
  } catch (error) {
    Object.assign($('#starting'), { className: 'note', textContent: error.status === 401 ? 'Log in to see orders.' : 'This page could not be loaded. It retries automatically.' });
    showError(error);
    setTimeout(start, 2000);
    return;
  }
  if (document.hidden || !can('read')) return;
  describeSearch().catch(showError);
  if (machines.size === 0) setTimeout(start, 3000);
  startFeed(Math.max(1, lastSeq() - EARLIER_ROWS));
}

// -- Controls -----------------------------------------------------------------------------------

/* A hidden page needs no events, and server-sent ones would occupy one of the six connections of a browser. */
addEventListener('visibilitychange', () => {
  if (document.hidden) closeFeed();
  else start();
});

addEventListener('error', ({ error, message }) => showScriptError(error ?? message));
addEventListener('unhandledrejection', ({ reason }) => showScriptError(reason));
connectRouter({ readAddress, updateView });
watchMachines(drawAllCounts);
window.history.scrollRestoration = 'manual'; // The browser would scroll before the list is visible again.
matchMedia('(max-width: 680px)').addEventListener('change', redrawMachine);
$('#enter').onclick = goToProvider;
$('#leave').onclick = () => logOut().catch(showError);
$('#skip').onclick = (event) => {
  event.preventDefault(); // The link must not change the fragment of the URL, which stores the selection.
  pageTitle()?.focus();
};
// A redraw may have replaced the button that opened the dialog.
$('#ask').addEventListener('close', () => document.activeElement.closest('header, main') || pageTitle()?.focus({ preventScroll: true }));
$('#new').onclick = () => confirmNewOrder().catch(showError);
$('#definition').onclick = () => showDefinition(chosen.machine).catch(showError);
$('#more').onclick = () => {
  $('#rows tr:last-child a')?.focus({ preventScroll: true });
  loadMore(ROWS).catch(showError);
};
$('#load-all').onclick = () => {
  focusList();
  loadMore(SELECTION_MAX - listing.loaded.length).catch(showError);
};
$('#reload').onclick = () => {
  focusList();
  listOrders().catch(showError);
};
$('#selection .quiet').onclick = clearSelection;
$('#export').onclick = () => exportOrders().catch(showError);
$('#listing').onchange = updateSelection;
$('#listing').onmouseleave = () => listing.outdated && relist();
$('#find').onsubmit = (event) => {
  event.preventDefault();
  const text = event.target.elements.text.value.trim();
  if (text) findOrders(text).catch(showError);
};
$('#pause').onclick = togglePause;
$('#refusals select').onchange = ({ target }) => choose({ of: target.value });
for (const list of ['#problems', '#live', '#machines', '#picture', '#reasons', '#rows', '#resources tbody', '#consumers tbody']) useArrowKeys($(list));
ignoreRepeatedInput();
useResourceControls();
useFilters();

/* Repeats an action while the page is visible. */
function repeat(action, pauseMs) {
  const next = () => setTimeout(() => repeat(action, pauseMs), pauseMs);
  (document.hidden ? Promise.resolve() : action().catch(showError)).then(next);
}

readLogin().catch(showError).then(() => repeat(drawCluster, 2000)); // A 401 needs to know how to log in.
setInterval(drawFeed, 300);
setInterval(watchRate, 1000);
setInterval(refreshAges, 1000);
start();
