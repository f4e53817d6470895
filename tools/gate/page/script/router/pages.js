// Shows the view that the URL names. Only that view sends requests; all views share the stream of events.

// Each view is the element with its name. `draw` follows each change of the URL, and learns whether the user has just
// arrived. `poll` reads changes that are not in the stream, every `pauseMs`. `needs` is a permission.
const VIEWS = {
  overview: { draw: openOverview, poll: survey, pauseMs: SURVEY_PAUSE_MS },
  orders: { needs: 'read', draw: openList, poll: pollList, pauseMs: 10000 },
  order: { needs: 'read', draw: openOrder, poll: pollOrder, pauseMs: 10000 },
  resources: { needs: 'read', draw: openResources, poll: drawResources, pauseMs: 5000 },
  consumers: { needs: 'read', draw: drawConsumers, poll: drawConsumers, pauseMs: 5000 },
  feed: { needs: 'read' },
  refusals: { needs: 'read', draw: drawRefusals, poll: drawRefusals, pauseMs: 5000 },
  audit: { needs: 'admin', draw: drawAudit, poll: drawAudit, pauseMs: 5000 },
};

let shown = null; // The name of the visible view.
let pollTimer = null;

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
async function updateView(step, isArrival) {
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
  shown = [chosen.show, 'order', 'orders', 'overview'].find(mayOpen);
  const isArrival = shown !== before || (shown === 'order' && chosen.order !== openedId);
  if (isArrival && before === 'orders') leaveList();
  for (const view of Object.keys(VIEWS)) {
    $(`#${view}`).hidden = view !== shown;
    pageOf(view).hidden = pageOf(view) !== pageOf(shown);
  }
  $('#starting').hidden = true;
  $('#missed').hidden = true;
  drawNavigation();
  if (isArrival && before) {
    window.scrollTo(0, 0);
    if (!$('#views').contains(document.activeElement) || $('#activity').hidden) pageTitle().focus({ preventScroll: true });
  }
  updateView('draw', isArrival);
}
