// Keeps the page, machine, state, order and filters that the user has selected in the URL, so that links and the back
// button work:
//   no fragment                                                                        the overview
//   #MACHINE/STATE?match=ATTRIBUTE=VALUE&sort=oldest&time=24h&failing=true&reason=503  a list
//   #MACHINE/STATE/ORDER                                                               an order
//   #MACHINE?show=consumers&open=mail                                                  any other view (pages.js)
// Every URL keeps the list's filters, so that the user can return to the list.

const VIEW_OPTIONS = ['kind', 'name', 'open', 'of', 'from']; // These belong to the view in `show`.
const OPTIONS = ['match', 'sort', 'time', 'failing', 'reason', 'diagram', 'show', ...VIEW_OPTIONS];
const WHOLE_LIST = { show: null, state: null, order: null, match: null, time: null, failing: null, reason: null };
const chosen = Object.fromEntries(['machine', 'state', 'order', ...OPTIONS].map((name) => [name, null]));

/* Returns the URL fragment for the current selection with the fields of `change` replaced. */
function addressOf(change) {
  const next = { ...chosen, ...change };
  const obsolete = [...(next.machine === chosen.machine ? [] : ['state', 'match', 'failing', 'reason']), ...(next.show === chosen.show ? [] : VIEW_OPTIONS)];
  for (const name of obsolete) next[name] = change[name];
  const parts = [next.machine, next.state, next.order].map((part) => encodeURIComponent(part || ''));
  const options = new URLSearchParams(OPTIONS.filter((name) => next[name]).map((name) => [name, next[name]]));
  return `#${parts.join('/').replace(/\/+$/, '')}${options.size ? `?${options}` : ''}`;
}

/* Changes the selection. With `replaces`, the back button skips the previous one. */
function choose(change, { replaces = false } = {}) {
  const address = addressOf(change);
  window.history[replaces || address === location.hash ? 'replaceState' : 'pushState'](null, '', address);
  readAddress();
}

/* Creates a link to an order. A click keeps the filters that are active at the time of the click. */
function linkTo(id, machine = chosen.machine) {
  const change = { machine, order: id, show: null };
  const onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return; // Opens another tab or window.
    event.preventDefault();
    choose(change);
  };
  return element('a', { className: 'link whole', href: addressOf(change), onclick }, id);
}

function readAddress() {
  const [place, options] = location.hash.slice(1).split('?');
  const [machine, state, id] = place.split('/').map((part) => {
    try { return decodeURIComponent(part) || null; } catch { return null; }
  });
  Object.assign(chosen, { machine: machine || defaultMachine(), state: state || null, order: id || null });
  for (const name of OPTIONS) chosen[name] = new URLSearchParams(options).get(name);
  if (!location.hash) chosen.show = 'overview';
  // Links from releases up to 0.6.0 can name an order and a side panel. Only refusals can be about that order.
  if (chosen.order && ['resources', 'consumers', 'audit'].includes(chosen.show)) chosen.show = null;
  showView();
}
