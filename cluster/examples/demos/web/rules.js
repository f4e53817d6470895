// Shows a definition and its diagram, in which the state of the visitor's order is marked.
import { settings } from './owner.js';
import { $, actions, button, draw, note, words } from './view.js';

const isNarrow = matchMedia('(max-width: 800px)');
const marked = new Map(); // For each machine, the order that has changed last.
const definitions = new Map();
let chosen;

const latest = (orders) => orders.reduce((one, other) => (other.updated_at > one.updated_at ? other : one));

async function load(machine) {
  const url = `${settings.outside}/machines/${machine}?direction=${isNarrow.matches ? 'down' : 'right'}`;
  if (!definitions.has(url)) definitions.set(url, await (await fetch(url)).json());
  return definitions.get(url);
}

/* Until the visitor chooses a machine, shows that of the latest change. */
const shownOrder = () => marked.get(chosen) ?? latest([...marked.values()]);

async function drawRules() {
  if (marked.size === 0) return;
  const order = shownOrder();
  const definition = await load(order.machine).catch(() => null);
  if (!definition || order !== shownOrder()) return;
  draw('#machines', actions([...marked.keys()].sort().map((machine) => button(machine, () => {
    chosen = machine;
    return drawRules();
  }, machine === order.machine ? 'main' : 'plain'))),
  note(`Your ${order.machine} is in the state “${words(order.state)}”. Arrows are events.`));
  const picture = new DOMParser().parseFromString(definition.picture, 'image/svg+xml').documentElement;
  picture.querySelector('style').remove(); // It would apply to all drawings on the page.
  picture.querySelector(`[data-state="${order.state}"]`).classList.add('here');
  picture.style.minWidth = `${0.7 * picture.getAttribute('width')}px`; // Smaller text is not readable.
  draw('#diagram', picture);
  const [box, state] = [$('#diagram'), $('#diagram .here')].map((one) => one.getBoundingClientRect());
  $('#diagram').scrollLeft += state.x + state.width / 2 - box.x - box.width / 2;
  draw('#rules pre', definition.source);
  $('#rules details').hidden = false;
}

/* Marks the one of these orders that has changed last. They belong to one machine. */
export function markOrder(...orders) {
  if (!orders[0]) return;
  marked.set(orders[0].machine, latest(orders));
  drawRules();
}

isNarrow.onchange = drawRules;
