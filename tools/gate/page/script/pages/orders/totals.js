// The numbers of orders that pass the list's filters: in total, and in each state.

import { chosen, shown } from '../../base/address.js';
import { number } from '../../base/format.js';
import { callGateway, path } from '../../base/gateway.js';
import { machines, statesOf } from '../../base/machines.js';
import { throttle } from '../../components/alerts.js';
import { $ } from '../../components/dom.js';
import { drawOldStates, drawTabs, markPicture } from './diagram.js';
import { describeCount, listing } from './listing.js';
import { SELECTION_MAX, filterKey, isCountedByListing, isFiltered, readOrders } from './query.js';

const COUNTED_MAX = 1000; // The cluster cannot count by time or range, so the page reads up to this many orders and counts them.

async function countListed(query, isWanted) {
  const { orders, cursor: next, isPartial } = await readOrders(query, null, COUNTED_MAX, isWanted);
  const states = Object.create(null);
  for (const { state } of orders) states[state] = (states[state] ?? 0) + 1;
  return { states, total: orders.length, complete: next === null && !isPartial };
}

/* A count of all states can end before it reaches the selected one, as with a few overdue orders among many ended ones.
 * That state is then counted alone, and becomes `exactState` if this succeeds. */
async function countByListing(isWanted) {
  const query = listing.listed;
  const state = query.get('state');
  const all = await countListed(new URLSearchParams([...query].filter(([name]) => name !== 'state')), isWanted);
  if (all.complete || !state || !isWanted()) return all;
  const own = await countListed(query, isWanted);
  const total = all.total - (all.states[state] ?? 0) + own.total;
  return { states: { ...all.states, [state]: own.total }, total, complete: false, exactState: own.complete ? state : null };
}

let countTurns = 0; // A slow count must not replace a later one, whose relative bounds have moved.
let hasCountFailed = false;

export async function countFiltered() {
  const { machine, match } = chosen;
  const key = filterKey();
  const turn = ++countTurns;
  hasCountFailed = false;
  if (shown !== 'orders' || !isFiltered() || !machines.has(machine)) return;
  const counts = await (isCountedByListing() ? countByListing(() => key === filterKey())
    : callGateway(`/machines/${path(machine)}/counts?${new URLSearchParams({ match })}`)).catch((error) => {
    if (turn === countTurns) hasCountFailed = true;
    throw error;
  });
  if (key !== filterKey() || turn < listing.filtered.turn) return;
  listing.filtered = { key, counts, turn };
  drawCounts();
}

export const retryCount = () => hasCountFailed && countFiltered();

// Counting with a filter reads orders, so it is repeated less often than recount().
export const recountFiltered = throttle(countFiltered, 3000);

/* Keeps the options if it can, because replacing them would disturb a user who has opened the menu. */
function drawStates() {
  const select = $('#filters [name=state]');
  const states = [...new Set(['', ...statesOf(chosen.machine), chosen.state ?? ''])];
  select.length = states.length;
  states.forEach((value, place) => {
    const text = `${value || 'All states'} (${describeCount(value)})`;
    if (select[place].text !== text) Object.assign(select[place], { value, text });
  });
  if (select.value !== (chosen.state ?? '')) select.value = chosen.state ?? '';
}

function describeTotal() {
  const { loaded, cursor, isLoading, hasFailed, isPartial } = listing;
  const counted = describeCount(chosen.state);
  if (chosen.failing) return isLoading || hasFailed ? '…' : `${number(loaded.length)}${isPartial ? '+' : ''} found`;
  // The user may have loaded more orders than the count has read.
  const isListBetter = !isLoading && !hasFailed && isCountedByListing() && counted.endsWith('+') && (cursor === null || loaded.length > parseInt(counted.replaceAll(',', ''), 10));
  return `${isListBetter ? `${number(loaded.length)}${cursor === null && !isPartial ? '' : '+'}` : counted} ${isFiltered() ? 'found' : 'in total'}`;
}

export function drawCounts() {
  if (shown !== 'orders') return;
  const fits = Number(describeCount(chosen.state).replaceAll(',', '')) <= SELECTION_MAX;
  $('#total').textContent = machines.has(chosen.machine) && !(listing.hasFailed && listing.rejection) ? describeTotal() : '';
  $('#load-all').textContent = fits ? `Load all ${describeCount(chosen.state)}` : `Load up to ${number(SELECTION_MAX)}`;
  drawStates();
  markPicture();
  drawOldStates();
  drawTabs();
}
