// The table with the latest events of all orders. router/events.js receives them.

import { describeMove } from '../base/history.js';
import { $, dateElement, element } from '../components/dom.js';
import { linkTo } from '../components/links.js';
import { tableCell } from '../components/tables.js';

export const FEED_ROWS = 60; // The maximum number of events on the page.

let paused = false;
let postponed = []; // The latest events of a pause. Without them, the table would have a gap.

function eventRow(event) {
  return element('tr', {}, tableCell('', linkTo(event.id, event.machine)), tableCell('soft', event.machine), tableCell('', element('b', {}, event.event)),
    tableCell('small', describeMove(event)), tableCell('soft number corner', dateElement(event.at)));
}

export function addEventRows(events) {
  postponed = [...postponed, ...events].slice(-FEED_ROWS);
  if (paused) return;
  const list = $('#feed tbody');
  list.prepend(...postponed.splice(0).reverse().map(eventRow));
  while (list.children.length > FEED_ROWS) list.lastChild.remove();
}

export function togglePause() {
  paused = !paused;
  $('#pause').setAttribute('aria-pressed', String(paused));
  $('#pause').textContent = paused ? 'Resume' : 'Pause';
  addEventRows([]);
}

export function clearEventRows() {
  postponed = [];
  $('#feed tbody').replaceChildren();
}
