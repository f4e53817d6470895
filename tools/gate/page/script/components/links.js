// Links to orders and lists, and the badges of their states.

import { WHOLE_LIST, addressOf, choose, chosen } from '../base/address.js';
import { isFailing } from '../base/reasons.js';
import { toneOf } from '../base/states.js';
import { element } from './dom.js';
import { clearNotices } from './notices.js';

/* Creates a link that changes the selection. A click keeps the filters that are active at the time of the click. */
export function linkToView(change, text, title) {
  const onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return; // Opens another tab or window.
    event.preventDefault();
    clearNotices(); // A search result can be the present view.
    choose(change);
  };
  return element('a', { className: 'link whole', href: addressOf(change), onclick, ...(title && { title }) }, text);
}

export const linkTo = (id, machine = chosen.machine) => linkToView({ machine, order: id, show: null }, id);

export const describeMatches = ({ machine, name, value }) => `Orders of “${machine}” with ${name} ${value}`;

/* Creates a link to the orders of a machine that have a value in an indexed attribute. Without `text`, it describes them. */
export function linkToMatches({ machine, name, value }, text) {
  const description = describeMatches({ machine, name, value });
  return linkToView({ ...WHOLE_LIST, machine, match: `${name}=${value}` }, text ?? description, text && description);
}

export const stateOf = (one) => element('span', { className: 'soft' }, ` ${one.machine} · ${one.state}`);
export const stateBadge = (one, tone = isFailing(one) ? 'warn' : toneOf(one)) => element('span', { className: 'badge', 'data-tone': tone }, one.state);

export const ENDING_BUTTON = { className: 'ends', title: 'This event can end an order' };
