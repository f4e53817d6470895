// The table with the latest events of all orders. router/events.js receives them.

import { forEachInWindow } from '../base/common.js';
import { describeMove } from '../base/history.js';
import { readNewest } from '../base/machines.js';
import { readRecentEvents } from '../base/reasons.js';
import { rights } from '../base/rights.js';
import { $, dateElement, element } from '../components/dom.js';
import { linkTo } from '../components/links.js';
import { tableCell } from '../components/tables.js';

export const FEED_ROWS = 60; // The maximum number of events on the page.
export const EARLIER_ROWS = 20; // Events from before the page was opened.

let paused = false;
let postponed = []; // The latest events of a pause. Without them, the table would have a gap.
let firstSeq = 0;   // The table has no event before this one.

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

/* The stream begins with the latest events of the cluster, which may all be hidden from a user with few machines. The
 * feed cannot be read backwards, so this adds earlier events from the histories of the user's newest orders. */
export async function addEarlierRows() {
  const list = $('#feed tbody');
  if (!rights.machines?.length || list.children.length >= EARLIER_ROWS) return;
  const events = [];
  await forEachInWindow(await readNewest(EARLIER_ROWS), async (one) => events.push(...await readRecentEvents(one, EARLIER_ROWS)), () => true);
  const earlier = events.sort((a, b) => b.seq - a.seq).slice(0, EARLIER_ROWS).filter(({ seq }) => seq < firstSeq);
  if (earlier.length === 0 || list.children.length + earlier.length > FEED_ROWS) return;
  firstSeq = earlier.at(-1).seq;
  list.append(...earlier.map(eventRow));
}

/* `fromSeq` is the start of the new stream. */
export function clearEventRows(fromSeq) {
  firstSeq = fromSeq;
  postponed = [];
  $('#feed tbody').replaceChildren();
}
