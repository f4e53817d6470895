// Receives the events of all orders, which the gateway streams from /feed, and updates the pages that they affect.

import { chosen, shown } from '../base/address.js';
import { parseExact } from '../base/json.js';
import { changed, countOrders, findMachines, machines, outlines } from '../base/machines.js';
import { diagnoses } from '../base/reasons.js';
import { showError, throttle } from '../components/alerts.js';
import { $ } from '../components/dom.js';
import { showNotice } from '../components/notices.js';
import { FEED_ROWS, addEventRows, clearEventRows } from '../pages/feed.js';
import { opened } from '../pages/order/opened.js';
import { redraw } from '../pages/order/order.js';
import { redrawMachine } from '../pages/orders/diagram.js';
import { listing } from '../pages/orders/listing.js';
import { discardList, relist } from '../pages/orders/orders.js';
import { drawCounts, recountFiltered } from '../pages/orders/totals.js';
import { drawOverview } from '../pages/overview/overview.js';

const FEED_RATE_MAX = 400; // Above this many events per second, the page shows only samples.
const FEED_PAUSE_MS = 1500; // The pause between two samples.
const SILENCE_MS = 25000;  // An idle stream gets a message every 10 seconds while the cluster answers.

let source = null;
let feedQuery = '';    // Query string with the start of the next stream. If empty, it has only new events.
let arrived = [];      // Events since the last call of drawFeed().
let arrivedCount = 0;  // Number of events in this second.
let hasWebSocket = false; // A WebSocket has opened before.
let feedEpoch = null;
let silenceTimer = null; // Runs from the last message, also across reconnections.

function receiveEvent(event) {
  feedQuery = `?from_seq=${event.seq + 1}&epoch=${event.epoch}`;
  arrivedCount += 1;
  arrived.push(event);
  if (arrived.length > FEED_ROWS) arrived.shift();
  changed.add(event.machine);
  if (event.id === chosen.order) redraw();
  if (shown !== 'orders' && event.machine === listing.listed?.get('machine')) listing.outdated = true;
  if (shown !== 'order' && event.id === opened.order?.id && event.seq > opened.order.seq) opened.order = null; // The list must not show this copy.
}

/* After a restore, the version of a machine may have another definition, a seq another event, and the version of an
 * order other values. */
function discardCopies() {
  outlines.clear();
  diagnoses.clear();
  for (const [name, machine] of machines) if (name !== chosen.machine || shown !== 'orders') delete machine.outline;
  redrawMachine();
  opened.order = null;
  discardList();
  redraw();
}

/* Detects a restore even if the stream was closed during it. Any open dialog may then describe lost events. */
function noteEpoch(epoch) {
  const wasRestored = feedEpoch !== null && epoch > feedEpoch; // Earlier events can have an earlier epoch.
  feedEpoch = Math.max(epoch, feedEpoch);
  if (!wasRestored) return;
  $('#ask').close();
  discardCopies();
  showNotice('The cluster was restored, so recent changes may be lost. Check the orders again before you act.');
}

export function drawFeed() {
  if (arrived.length === 0 || document.hidden) return;
  const moved = new Set(arrived.filter((event) => event.machine === chosen.machine).map((event) => event.to));
  for (const state of document.querySelectorAll('#picture .state')) {
    if (moved.has(state.dataset.state)) {
      state.classList.add('moved');
      setTimeout(() => state.classList.remove('moved'), 250);
    }
  }
  if ([...changed].some((name) => !machines.has(name))) findMachines().catch(showError);
  if (moved.size > 0) relist();
  recount();
  addEventRows(arrived);
  arrived = [];
}

/* A network can fail without closing the stream. The page then shows a warning, and opens another stream. */
function watchSilence() {
  clearTimeout(silenceTimer);
  silenceTimer = setTimeout(() => {
    silenceTimer = null;
    if (document.hidden) return;
    $('#silent').hidden = false;
    if (source instanceof WebSocket) replaceWebSocket(0);
    else restartFeed(0);
  }, SILENCE_MS);
}

function receiveMessage(event, data, id) {
  $('#silent').hidden = true;
  watchSilence();
  if (id) noteEpoch(parseInt(id, 10)); // The id is EPOCH-SEQ.
  if (event === 'order') receiveEvent(data);
  if (event === 'position_lost') discardCopies();
}

/* Opens the stream of events at `fromSeq`, or else where the last stream ended. */
function openFeed(fromSeq) {
  if (fromSeq) feedQuery = `?from_seq=${fromSeq}`;
  if (fromSeq || silenceTimer === null) watchSilence();
  const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/feed${feedQuery}`);
  source = socket;
  socket.onopen = () => { hasWebSocket = true; };
  socket.onmessage = (message) => {
    const { event, data, id } = JSON.parse(message.data, parseExact);
    receiveMessage(event, data, id);
  };
  socket.onclose = () => {
    if (source === socket) replaceWebSocket(2000);
  };
}

/* Empties the table of events, and opens a new stream at `fromSeq`. */
export function startFeed(fromSeq) {
  clearEventRows(fromSeq);
  arrived = [];
  closeFeed();
  openFeed(fromSeq);
}

function replaceWebSocket(delay) {
  if (hasWebSocket) restartFeed(delay);
  else openEventSource();
}

/* Serves a page behind a proxy that does not forward WebSockets. */
function openEventSource() {
  closeFeed();
  if (silenceTimer === null) watchSilence();
  source = new EventSource(`/feed${feedQuery}${feedQuery ? '&' : '?'}notices=true`);
  for (const event of ['order', 'position', 'position_lost']) {
    source.addEventListener(event, ({ data, lastEventId }) => receiveMessage(event, JSON.parse(data, parseExact), lastEventId));
  }
  source.onerror = () => restartFeed(2000);
}

export function closeFeed() {
  source?.close();
  source = null;
}

function restartFeed(delay) {
  closeFeed();
  setTimeout(() => {
    if (!document.hidden && !source) openFeed();
  }, delay);
}

/* Closes the stream for a while if events arrive faster than a person can read them. */
export function watchRate() {
  const tooFast = arrivedCount > FEED_RATE_MAX;
  if (tooFast) {
    feedQuery = ''; // Skips the events that occur while the stream is closed.
    restartFeed(FEED_PAUSE_MS);
    setTimeout(() => { opened.mayBeOutdated = true; }, 2 * FEED_PAUSE_MS); // The new stream is open by then.
  }
  if (arrivedCount > 0) {
    $('#feed p').textContent = tooFast ? 'Too many events to show all of them. These are samples.' : 'The latest events of all machines that you may read.';
  }
  arrivedCount = 0;
}

export function drawAllCounts() {
  drawOverview();
  drawCounts();
}

const recount = throttle(async () => {
  if (shown !== 'orders' && shown !== 'overview') return;
  const names = [...changed].filter((name) => machines.has(name));
  changed.clear();
  await Promise.all(names.map(countOrders));
  if (names.includes(chosen.machine)) recountFiltered();
  drawAllCounts();
}, 400);
