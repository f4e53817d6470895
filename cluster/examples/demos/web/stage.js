// The panel with the nodes and the simulated people's orders. A real application has no such panel.
import { post, settings } from './owner.js';
import { $, badge, button, clock, draw, h, note, orderId, row } from './view.js';

const MESSAGES_SHOWN = 6;
const REFRESH_MS = 500;

export const visitor = localStorage.visitor ??= `visitor-${crypto.randomUUID().slice(0, 8)}`;

export function staffLink(label, view = '') {
  return Object.assign(h('a', label), { href: `${settings.outside}/staff#${view}`, target: '_blank' });
}

/* Keeps the panel and the inbox current. `showRecords` gets the companies' records about the visitor. */
export function watchStage(showRecords = () => {}) {
  const kill = button('Kill the leader', () => post(`${settings.outside}/kill-leader`), 'danger');
  $('aside').append(
    h('section', h('h2', 'Cluster'), h('div.nodes'), kill, note('The orders continue, and the node returns.')),
    h('section', h('h2', 'Latest events'), h('div.events'), staffLink('Open the web UI')),
    h('section', h('h2', 'All orders'), h('div.states')));
  (async function refresh() {
    const status = await fetch(`${settings.outside}/status?person=${visitor}`)
      .then((response) => response.json()).catch(() => null);
    setTimeout(refresh, REFRESH_MS);
    if (!status) return;
    kill.disabled = status.is_killing;
    draw('.nodes', status.nodes.map((role, index) => h(`div.${role}`, h('b', `Node ${index + 1}`), role)));
    draw('.states', Object.entries(status.states).map(([state, n]) => n && row(badge(state), h('b', `${n}`))));
    draw('.events', status.events.map(({ at, id, to }) => row(note(clock(at), ' ', orderId(id)), badge(to))));
    draw('#inbox', status.records.filter(({ service }) => service === 'mail').slice(0, MESSAGES_SHOWN)
      .map(({ about, text }) => h('p', text, orderId(about))));
    showRecords(status.records);
  })();
}
