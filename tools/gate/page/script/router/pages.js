// Shows the view that the URL names. Only that view sends requests; all views share the stream of events.

import { OPTIONS, addressOf, chosen, setShown, shown } from '../base/address.js';
import { defaultMachine } from '../base/machines.js';
import { can } from '../base/rights.js';
import { showError } from '../components/alerts.js';
import { leaveDialog } from '../components/dialog.js';
import { $ } from '../components/dom.js';
import { pageTitle } from '../components/focus.js';
import { clearNotices } from '../components/notices.js';
import { showNote } from '../components/tables.js';
import { drawAudit } from '../pages/audit.js';
import { drawConsumers } from '../pages/consumers.js';
import { addEarlierRows } from '../pages/feed.js';
import { drawResources, openResources } from '../pages/inventory/resources.js';
import { opened } from '../pages/order/opened.js';
import { openOrder, pollOrder } from '../pages/order/order.js';
import { leaveList, openList, pollList } from '../pages/orders/orders.js';
import { openOverview, survey } from '../pages/overview/overview.js';
import { SURVEY_PAUSE_MS } from '../pages/overview/survey.js';
import { drawRefusals } from '../pages/refusals.js';

// Each view is the element with its name. `draw` follows each change of the URL, and learns whether the user has just
// arrived. `poll` reads changes that are not in the stream, every `pauseMs`. `needs` is a permission.
const VIEWS = {
  overview: { draw: openOverview, poll: survey, pauseMs: SURVEY_PAUSE_MS },
  orders: { needs: 'read', draw: openList, poll: pollList, pauseMs: 10000 },
  order: { needs: 'read', draw: openOrder, poll: pollOrder, pauseMs: 10000 },
  resources: { needs: 'read', draw: openResources, poll: drawResources, pauseMs: 5000 },
  consumers: { needs: 'read', draw: drawConsumers, poll: drawConsumers, pauseMs: 5000 },
  feed: { needs: 'read', draw: addEarlierRows },
  refusals: { needs: 'read', draw: drawRefusals, poll: drawRefusals, pauseMs: 5000 },
  audit: { needs: 'admin', draw: drawAudit, poll: drawAudit, pauseMs: 5000 },
};

let pollTimer = null;
let shownAddress = location.hash;

function mayOpen(view) {
  if (!Object.hasOwn(VIEWS, view) || (view === 'order' && !chosen.order) || (view === 'orders' && !chosen.machine)) return false;
  return !VIEWS[view].needs || can(VIEWS[view].needs);
}

const pageOf = (view) => $(`#${view}`).closest('.page');

function drawNavigation() {
  for (const link of document.querySelectorAll('nav a')) {
    const isTab = link.parentNode.id === 'views';
    const view = !isTab && link.dataset.view === 'feed' && !mayOpen('feed') ? 'audit' : link.dataset.view;
    const isCurrent = isTab ? view === shown : pageOf(view) === pageOf(shown === 'order' ? 'orders' : shown);
    link.hidden = !mayOpen(view);
    link.href = addressOf({ order: null, show: view === 'orders' ? null : view, ...(view === 'refusals' && { of: 'all' }) });
    link.setAttribute('aria-current', isCurrent ? 'page' : 'false');
  }
  $('#find').hidden = !can('read');
  Object.assign($('#back'), { hidden: !mayOpen('order') }, shown === 'order'
    ? { href: addressOf({ order: null, show: null }), textContent: `Orders of “${chosen.machine}”` }
    : { href: addressOf({ show: null }), textContent: chosen.order });
  document.title = `${shown === 'order' ? chosen.order : $('#pages [aria-current=page]').textContent} · Quorder`;
}

/* Runs a step of the visible view, and schedules its next poll. */
export async function updateView(step, isArrival) {
  const view = shown;
  clearTimeout(pollTimer);
  await VIEWS[view][step]?.(isArrival).catch((error) => {
    if ($(`#${view} > .loading`)) showNote(view, 'This page could not be loaded. It retries automatically.', 'bad');
    showError(error);
  });
  if (view !== shown || !VIEWS[view].poll) return;
  clearTimeout(pollTimer);
  pollTimer = setTimeout(() => document.hidden || updateView('poll'), VIEWS[view].pauseMs);
}

function showView() {
  const before = shown;
  setShown([chosen.show, 'order', 'orders', 'overview'].find(mayOpen));
  const isArrival = shown !== before || (shown === 'order' && chosen.order !== opened.id);
  if (isArrival && before === 'orders') leaveList();
  for (const view of Object.keys(VIEWS)) {
    $(`#${view}`).hidden = view !== shown;
    pageOf(view).hidden = pageOf(view) !== pageOf(shown);
  }
  $('#starting').hidden = true;
  drawNavigation();
  if (isArrival && before) {
    window.scrollTo(0, 0);
    if (!$('#views').contains(document.activeElement) || $('#activity').hidden) pageTitle().focus({ preventScroll: true });
  }
  updateView('draw', isArrival);
}

export function readAddress() {
  if (location.hash !== shownAddress) {
    shownAddress = location.hash;
    leaveDialog();
    clearNotices();
    $('#broken').hidden = true;
  }
  const [place, options] = location.hash.slice(1).split('?');
  const [machine, state, id] = place.split('/').map((part) => {
    try { return decodeURIComponent(part) || null; } catch { return null; }
  });
  Object.assign(chosen, { machine: machine || defaultMachine(), state: state || null, order: id || null });
  for (const name of OPTIONS) chosen[name] = new URLSearchParams(options).get(name);
  if (!location.hash) chosen.show = 'overview';
  showView();
}
