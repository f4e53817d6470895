// The machines' tabs, and the state diagram (the picture) with the number of orders in each state.

import { choose, chosen, shown } from '../../base/address.js';
import { number } from '../../base/format.js';
import { callGateway, path } from '../../base/gateway.js';
import { machineExists, machines, statesOf, total } from '../../base/machines.js';
import { mayCreate } from '../../base/rights.js';
import { toneOf } from '../../base/states.js';
import { showError } from '../../components/alerts.js';
import { $, element } from '../../components/dom.js';
import { replaceContent, replaceItems } from '../../components/focus.js';
import { linkToView } from '../../components/links.js';
import { describeCount } from './listing.js';
import { isFiltered } from './query.js';

/* Draws a tab for each machine. Machines that have orders come first. */
export function drawTabs() {
  const names = [...machines.keys()].sort((a, b) => (total(b) > 0) - (total(a) > 0));
  // Replacing a tab while the mouse button is down would lose the click.
  if ($('#machines').matches(':active') && $('#machines [aria-pressed=true]')?.dataset.key === chosen.machine) return;
  replaceItems($('#machines'), ...names.map((name) => element('button', {
    type: 'button', 'aria-pressed': String(name === chosen.machine), 'data-key': name,
    onclick: () => choose({ machine: name, state: null }),
  }, name, element('span', { className: 'soft number' }, ` ${name === chosen.machine && isFiltered() ? `${describeCount(null)} of ` : ''}${number(total(name))}`))));
  $('#new').hidden = !machines.has(chosen.machine) || !mayCreate(machines.get(chosen.machine).outline);
}

export function revealTab() {
  const tabs = $('#machines');
  const tab = tabs.querySelector('[aria-pressed=true]');
  if (tab) tabs.scrollLeft = tab.offsetLeft - tabs.offsetLeft - (tabs.clientWidth - tab.offsetWidth) / 2;
}

let drawnMachine = null; // The machine of the picture, or null if the picture must be read again.

export async function drawMachine() {
  const name = chosen.machine;
  if (shown !== 'orders' || name === drawnMachine) return;
  drawnMachine = name;
  $('#definition').hidden = true;
  $('#about').textContent = '';
  $('#picture').replaceChildren();
  try {
    if (await machineExists(name)) await drawPicture(name);
  } finally {
    if (drawnMachine === name && !$('#picture svg')) drawnMachine = null;
  }
}

export function redrawMachine() {
  drawnMachine = null;
  drawMachine().catch(showError);
}

async function drawPicture(name) {
  const wanted = () => (matchMedia('(max-width: 680px)').matches ? 'down' : 'right');
  const direction = wanted();
  const [machine, picture] = await Promise.all([
    callGateway(`/machines/${path(name)}`),
    callGateway(`/machines/${path(name)}/graph.svg?direction=${direction}&conditions=false`),
  ]);
  machines.get(name).outline = machine.outline;
  // If the selection or the layout has changed during the requests, a later call of this function draws the picture.
  if (name !== chosen.machine || direction !== wanted()) return;
  drawTabs();
  $('#definition').hidden = false;
  $('#definition').textContent = `Version ${machine.version}`;
  const plain = picture.replace(/<style>[^]*?<\/style>/, ''); // The page has its own style.
  const svg = document.importNode(new DOMParser().parseFromString(plain, 'image/svg+xml').documentElement, true);
  for (const state of svg.querySelectorAll('.state')) {
    state.dataset.key = state.dataset.state;
    state.dataset.tone = toneOf({ state: state.dataset.state, final: state.classList.contains('final') });
    state.setAttribute('role', 'button');
    const pick = () => choose({ state: state.dataset.state === chosen.state ? null : state.dataset.state });
    state.addEventListener('click', pick);
    state.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' || event.key === ' ') { event.preventDefault(); pick(); }
    });
    state.querySelector('.name').setAttribute('dy', '-9');
  }
  svg.setAttribute('role', 'group');
  svg.style.minWidth = `${svg.viewBox.baseVal.width * 0.72}px`; // A smaller picture would not be readable, so it scrolls.
  replaceItems($('#picture'), svg);
  const about = machine.outline?.description;
  const kept = machine.outline?.keep;
  const forgets = machine.outline?.forget;
  $('#about').textContent = `${about ? `${about}. ` : ''}${kept ? `Ended orders are kept for ${kept}. ` : ''}${forgets ? `Personal data is erased ${forgets} after an order has ended. ` : ''}Boxes are states with their number of orders; arrows are events. Select a state to list its orders.`;
  markPicture();
}

/* Names the renamed and removed states that still have orders, which the picture and a filter by state would hide. */
export function drawOldStates() {
  const { outline } = machines.get(chosen.machine) ?? {};
  const isOld = (state) => state !== chosen.state && !outline.states.some(({ name }) => name === state);
  const states = outline && (chosen.diagram || chosen.state) ? statesOf(chosen.machine).filter(isOld) : [];
  const describe = (state) => `${state} (${describeCount(state)})`.replace(/ \(0\+\)$/, ''); // The count may have stopped before this state.
  const links = states.flatMap((state, place) => [place > 0 && ', ', linkToView({ state }, describe(state))]);
  const line = element('p', {}, ...(states.length > 0 ? ['Orders of other versions are in states that this version does not have: ', ...links] : []));
  if (line.textContent !== $('#old-states').textContent) replaceContent($('#old-states'), ...line.childNodes);
}

/* Updates the number of orders in each state of the picture. Highlights the selected state. */
export function markPicture() {
  for (const state of document.querySelectorAll('#picture .state')) {
    const name = state.dataset.state;
    const orders = describeCount(name);
    state.querySelector('.count').textContent = orders;
    state.setAttribute('aria-label', [...state.querySelectorAll('text')].map((text) => text.textContent).join(' '));
    state.classList.toggle('none', orders === '0');
    state.classList.toggle('chosen', name === chosen.state);
    state.setAttribute('aria-pressed', String(name === chosen.state));
  }
}
