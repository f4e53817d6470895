// Keeps the page, machine, state, order and filters that the user has selected in the URL, so that links and the back
// button work:
//   no fragment                                                                        the overview
//   #MACHINE/STATE?match=ATTRIBUTE=VALUE&sort=oldest&time=24h&failing=true&reason=503  a list
//   #MACHINE/STATE?by=-total&range=50000/&currency=EUR                                 a list by an attribute (ranges.js)
//   #MACHINE/STATE/ORDER                                                               an order
//   #MACHINE?show=consumers&open=mail                                                  any other view (router/pages.js)
// Every URL keeps the list's filters, so that the user can return to the list.

const VIEW_OPTIONS = ['kind', 'name', 'open', 'of', 'from']; // These belong to the view in `show`.
export const OPTIONS = ['match', 'sort', 'by', 'range', 'currency', 'time', 'failing', 'reason', 'diagram', 'show', ...VIEW_OPTIONS];
export const WHOLE_LIST = { show: null, state: null, order: null, match: null, by: null, range: null, currency: null, time: null, failing: null, reason: null };
export const chosen = Object.fromEntries(['machine', 'state', 'order', ...OPTIONS].map((name) => [name, null]));

export let shown = null;  // The name of the visible view.
let router = null; // { readAddress, updateView } of router/pages.js, which the lower layers cannot import.

export function setShown(view) {
  shown = view;
}

export function connectRouter(functions) {
  router = functions;
}

/* Returns the URL fragment for the current selection with the fields of `change` replaced. */
export function addressOf(change) {
  const next = { ...chosen, ...change };
  const obsolete = [...(next.machine === chosen.machine ? [] : ['state', 'match', 'by', 'range', 'currency', 'failing', 'reason']), ...(next.show === chosen.show ? [] : VIEW_OPTIONS)];
  for (const name of obsolete) next[name] = change[name];
  const parts = [next.machine, next.state, next.order].map((part) => encodeURIComponent(part || ''));
  const options = new URLSearchParams(OPTIONS.filter((name) => next[name]).map((name) => [name, next[name]]));
  return `#${parts.join('/').replace(/\/+$/, '')}${options.size ? `?${options}` : ''}`;
}

/* Returns a function that reports whether the URL is still the present one. A slow response must not appear on a later page. */
export function watchAddress() {
  const address = location.hash;
  return () => address === location.hash;
}

/* Changes the selection. With `replaces`, the back button skips the previous one. */
export function choose(change, { replaces = false } = {}) {
  const address = addressOf(change);
  window.history[replaces || address === location.hash ? 'replaceState' : 'pushState'](null, '', address);
  router.readAddress();
}

/* Runs the poll of the visible view now, for example after the user has changed something. */
export const pollView = () => router.updateView('poll');
