// Filters and groups the loaded orders by reason, and lets the user select orders for a bulk send.

import { groupBy } from '../../base/common.js';
import { count, number } from '../../base/format.js';
import { diagnosisOf, reasonOf } from '../../base/reasons.js';
import { can, eventsToSend } from '../../base/rights.js';
import { mayEnd } from '../../base/states.js';
import { $, element } from '../../components/dom.js';
import { replaceContent, replaceItems } from '../../components/focus.js';
import { ENDING_BUTTON } from '../../components/links.js';
import { BulkDialog } from './bulk_dialog.js';
import { GROUPS_MAX, isNarrowed, isReading, listing, matchingOrders, selection, shownOrders } from './listing.js';
import { SELECTION_MAX } from './query.js';

const boxOrders = new WeakMap(); // The orders that each checkbox selects.

/* A bulk send must not include orders that a filter hides. */
export function deselectHidden() {
  const visible = new Set(shownOrders().map(({ id }) => id));
  for (const id of selection.keys()) if (!visible.has(id)) selection.delete(id);
}

/* The box only changes `selection`. Its event then reaches updateSelection(). */
export function selectionBox(orders, label) {
  if (!can('write')) return null;
  const box = element('input', { type: 'checkbox', 'aria-label': label });
  boxOrders.set(box, orders);
  box.onchange = () => {
    // At the limit, a partly selected group can only be cleared.
    const adds = box.checked && selection.size < SELECTION_MAX;
    for (const one of orders) {
      if (!adds) selection.delete(one.id);
      else if (selection.size < SELECTION_MAX) selection.set(one.id, one);
    }
  };
  return box;
}

function groupItem([reason, orders], onChoice) {
  const onclick = () => {
    listing.shownReason = listing.shownReason === reason ? null : reason;
    onChoice();
  };
  return element('li', {}, selectionBox([null, reason].includes(listing.shownReason) ? orders : [], `Select the group ${reason}`),
    element('button', { type: 'button', title: `Show only ${reason}`, 'data-key': reason, 'aria-pressed': String(reason === listing.shownReason), onclick },
      element('span', { className: 'cut' }, reason), element('b', { className: 'number' }, number(orders.length))));
}

function describeLoaded() {
  if (listing.hasFailed) return 'Incomplete';
  if (listing.isLoading) return 'Loading…';
  return `${isNarrowed() ? `${number(shownOrders().length)} of ` : ''}${number(listing.loaded.length)} loaded${isReading() ? ', reading reasons…' : ''}`;
}

export function drawGroups(onChoice) {
  const hasReason = ([, [one]]) => Boolean(diagnosisOf(one).last?.reason);
  const groups = groupBy(matchingOrders().filter(reasonOf), reasonOf).sort((a, b) => hasReason(b) - hasReason(a));
  const largest = groups.filter(([reason], place) => place < GROUPS_MAX || reason === listing.shownReason);
  $('#reasons').hidden = listing.shownReason === null && !groups.some(hasReason);
  $('#reasons').inert = isReading();
  replaceItems($('#reasons'), ...largest.map((group) => groupItem(group, onChoice)),
    groups.length > largest.length && element('li', { className: 'soft' }, `and ${count(groups.length - largest.length, 'other reason')}`),
    listing.cursor !== null && element('li', { className: 'soft' }, `among the ${number(listing.loaded.length)} loaded`));
  // Screen readers announce every change.
  if ($('#loaded p').textContent !== describeLoaded()) $('#loaded p').textContent = describeLoaded();
  $('#load-all').hidden = listing.cursor === null || listing.loaded.length >= SELECTION_MAX;
}

function bulkButton(orders, event, onChanged) {
  const ends = orders.some(({ outline, state }) => mayEnd(outline, state, event));
  return element('button', { type: 'button', ...(ends && ENDING_BUTTON), onclick: () => new BulkDialog(orders, event, onChanged).show() }, `${event}…`);
}

/* `onChanged` is called when a bulk send has made the list outdated. */
export function drawSelection(onChanged) {
  const mustWait = isReading();
  for (const box of document.querySelectorAll('#orders [type=checkbox]')) {
    const marks = boxOrders.get(box).map(({ id }) => selection.has(id));
    box.disabled = mustWait || marks.length === 0;
    box.checked = marks.length > 0 && marks.every(Boolean);
    box.indeterminate = !box.checked && marks.some(Boolean);
  }
  const orders = [...selection.values()];
  const events = [...new Set(orders.flatMap((one) => eventsToSend(one, one.outline)))];
  $('#selection').hidden = orders.length === 0;
  $('#selection b').textContent = `${number(orders.length)} selected`;
  $('#selection .soft').textContent = `(at most ${number(SELECTION_MAX)}${listing.cursor === null ? '' : '; the list has more orders than are loaded'})`;
  replaceContent($('#selection .buttons'), events.length === 0 && 'You cannot send any event to these orders.',
    ...events.map((event) => bulkButton(orders, event, onChanged)));
}
