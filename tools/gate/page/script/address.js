// Keeps track of the machine, state, order and filters that the user has selected. The selection is stored in the URL,
// so that links and the back button work:
// #MACHINE/STATE/ORDER?match=ATTRIBUTE=VALUE&sort=oldest&time=24h&failing=true&show=consumers

const FILTERS = ['match', 'sort', 'time', 'failing', 'show'];
const chosen = { machine: null, state: null, order: null, match: null, sort: null, time: null, failing: null, show: null };

/* Returns the URL fragment for the current selection with the fields of `change` replaced. */
function addressOf(change) {
  const next = { ...chosen, ...change };
  if (next.machine !== chosen.machine && !('match' in change)) next.match = null; // The filter names an attribute of the old machine.
  if (next.machine !== chosen.machine && !('failing' in change)) next.failing = null;
  const parts = [next.machine, next.state, next.order].map((part) => encodeURIComponent(part || ''));
  const filters = new URLSearchParams(FILTERS.filter((name) => next[name]).map((name) => [name, next[name]]));
  return `#${parts.join('/').replace(/\/+$/, '')}${filters.size ? `?${filters}` : ''}`;
}

function choose(change) {
  location.hash = addressOf(change);
}

/* Creates a link to an order. A click changes the selected order, and keeps the filters that are active at the time of
 * the click. */
function linkTo(id, machine = chosen.machine) {
  const change = { machine, order: id, ...(machine !== chosen.machine && { state: null }) };
  const onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return; // Opens another tab or window.
    event.preventDefault();
    choose(change);
  };
  return element('a', { className: 'link whole', href: addressOf(change), onclick }, id);
}

function readAddress() {
  const [place, filters] = location.hash.slice(1).split('?');
  const [machine, state, order] = place.split('/').map((part) => {
    try { return decodeURIComponent(part) || null; } catch { return null; }
  });
  const before = { ...chosen };
  const first = location.hash ? null : newest?.id;
  Object.assign(chosen, { machine: machine || defaultMachine(), state: state || null, order: order || first || null });
  for (const name of FILTERS) chosen[name] = new URLSearchParams(filters).get(name);
  const differs = (...names) => names.some((name) => chosen[name] !== before[name]);
  if (differs('machine')) drawMachine().catch(showError);
  if (differs('machine', 'state', 'match', 'sort', 'time', 'failing') || revealsList) listOrders().catch(showError);
  if (differs('machine', 'match', 'time')) countFiltered().catch(showError);
  if (differs('order')) {
    drawOrder().then(() => {
      // An order that the page has selected by itself must not move the search field off the screen.
      if (order && !first && matchMedia('(max-width: 680px)').matches) $('#order').scrollIntoView();
    }).catch(showError);
  }
  drawCounts();
  markRows();
  drawFilters();
  showView();
}
