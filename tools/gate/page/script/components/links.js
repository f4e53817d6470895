// Links to orders, and the badges of their states.

import { addressOf, choose, chosen } from '../base/address.js';
import { isFailing } from '../base/reasons.js';
import { toneOf } from '../base/states.js';
import { element } from './dom.js';

/* Creates a link to an order. A click keeps the filters that are active at the time of the click. */
export function linkTo(id, machine = chosen.machine) {
  const change = { machine, order: id, show: null };
  const onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return; // Opens another tab or window.
    event.preventDefault();
    choose(change);
  };
  return element('a', { className: 'link whole', href: addressOf(change), onclick }, id);
}

export const stateOf = (one) => element('span', { className: 'soft' }, ` ${one.machine} · ${one.state}`);
export const stateBadge = (one, tone = isFailing(one) ? 'warn' : toneOf(one)) => element('span', { className: 'badge', 'data-tone': tone }, one.state);

export const ENDING_BUTTON = { className: 'ends', title: 'This event can end an order' };
