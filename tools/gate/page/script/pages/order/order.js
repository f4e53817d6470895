// Shows the selected order: its state, attributes, related orders and history.

import { choose, chosen, shown } from '../../base/address.js';
import { attributeOf, describeAttribute, describeOwn, totalAttribute, typeOf } from '../../base/attributes.js';
import { count, number, signed } from '../../base/format.js';
import { callGateway, path } from '../../base/gateway.js';
import { byResource, describeMove, eventLabel, isImported } from '../../base/history.js';
import { outlineOf } from '../../base/machines.js';
import { currencyOf } from '../../base/money.js';
import { can, eventsToSend } from '../../base/rights.js';
import { isFinal, mayEnd, toneOf } from '../../base/states.js';
import { showError, throttle } from '../../components/alerts.js';
import { showDefinition } from '../../components/definition.js';
import { $, dateElement, element, timeElement } from '../../components/dom.js';
import { replaceContent } from '../../components/focus.js';
import { EventDialog } from '../../components/forms/send.js';
import { ENDING_BUTTON, linkTo, stateBadge } from '../../components/links.js';
import { showNote } from '../../components/tables.js';
import { attributeElements, tabulate } from '../../components/values.js';
import { confirmCorrection } from './correction.js';
import { drawFailures, refreshFailures } from './failures.js';
import { confirmForgetting } from './forget.js';
import { opened } from './opened.js';
import { findRelated, noneRelated, relatedElements } from './related.js';
import { discardList, updateRow } from '../orders/orders.js';

const HISTORY_ROWS = 100;      // "Show older" doubles the number of events, so that a long history needs few clicks.
const HISTORY_PAGE_MAX = 1000; // Events per request.
const VALUES_LENGTH_MAX = 160; // If the values of an event need more characters, they are folded.
const RESERVATIONS_MAX = 12;   // If an event changes more resources, they are folded.

function eventValues(seq, facts, outline, values) {
  const id = `values-${seq}`; // A redraw finds the earlier element, and keeps it unfolded.
  const lines = facts.map(([name, value]) => `${name}: ${value === null ? 'removed' : describeAttribute(attributeOf(outline, name), value, values)}`);
  const text = lines.join(' · ');
  return text.length <= VALUES_LENGTH_MAX ? element('div', { className: 'soft small whole' }, text)
    : element('details', { id, className: 'soft small whole', open: Boolean($(`#${id}`)?.open) },
      element('summary', {}, facts.map(([name]) => name).join(', ')),
      ...lines.map((line) => element('div', {}, line)));
}

/* Describes the changes of reservations and capacities. Only resources with counts have `levels`. */
function describeReservations({ resources, levels }) {
  const counted = byResource(levels ?? {});
  const held = (change) => change !== 0 && (change > 0 ? `${number(change)} reserved` : `${number(-change)} released`);
  const level = ({ held_change: reserved, capacity_change: capacity }) => (capacity < 0 && capacity === reserved ? `${number(-capacity)} spent`
    : [held(reserved), capacity !== 0 && `capacity ${signed(capacity)}`].filter(Boolean).join(', '));
  return [...[...counted].map(([name, one]) => [name, level(one)]),
    ...[...byResource(resources ?? {})].filter(([name]) => !counted.has(name)).map(([name, more]) => [name, held(-more)])]
    .filter(([, change]) => change).map(([name, change]) => `${name}: ${change}`);
}

function eventReservations(event) {
  const id = `reservations-${event.seq}`; // Stays unfolded, as in eventValues().
  const chips = describeReservations(event).map((text) => element('span', { className: 'reservation small whole' }, text));
  return chips.length <= RESERVATIONS_MAX ? chips
    : [element('details', { id, open: Boolean($(`#${id}`)?.open) },
      element('summary', { className: 'soft small' }, `${count(chips.length, 'resource')} changed`), ...chips)];
}

function historyItem(event, outline, values) {
  const facts = Object.entries(event.attributes);
  return element('li', { 'data-tone': toneOf({ state: event.to, final: isFinal(outline, event.to) }) },
    element('div', { className: 'pair' },
      element('span', { className: 'whole' }, element('b', {}, eventLabel(event)), event.actor && element('span', { className: 'soft' }, ` by ${event.actor}`)),
      element('span', { className: 'soft small' }, isImported(event) && event.event !== '@import' && 'imported ', dateElement(event.at))),
    element('div', { className: 'small whole' }, describeMove(event)),
    event.cause && element('div', { className: 'soft small' }, 'caused by ', linkTo(event.cause.id)),
    event.reason && element('div', { className: 'whole' }, `“${event.reason}”`),
    facts.length > 0 && eventValues(event.seq, facts, outline, values),
    ...eventReservations(event),
    ...(event.not_done || []).map((effect) => element('div', { className: 'small whole' }, `${effect.event} was refused for `, linkTo(effect.order), `: ${effect.code}`)));
}

/* Returns the items for events, newest first. Money has the currency that the order had at the time of each event. */
function historyItems(events, outline) {
  let values = opened.order.attributes;
  return events.toReversed().map((event) => {
    values = { ...values, ...event.attributes };
    return historyItem(event, outline, values);
  }).reverse();
}

function historyNote({ events, more }) {
  const onclick = () => {
    opened.historySize = 2 * events.length;
    drawOrder().catch(showError);
  };
  if (more) return element('button', { type: 'button', className: 'more', onclick }, 'Show older');
  return events.at(-1)?.version === 1 ? null : element('p', { className: 'soft small' }, 'Earlier events are no longer stored.');
}

/* Reads the latest `size` events. Each redraw reads all of them again, because an erasure changes earlier events too. */
async function readHistory(id, size) {
  const events = [];
  let page;
  do {
    const from = events.length > 0 && { from_version: events.at(-1).version - 1 };
    const limit = Math.min(size - events.length, HISTORY_PAGE_MAX);
    page = await callGateway(`/orders/${path(id)}/history?${new URLSearchParams({ limit, descending: true, ...from })}`);
    events.push(...page.events);
  } while (page.more && page.events.length > 0 && events.length < size);
  return { ...page, events };
}

// -- The order ----------------------------------------------------------------------------------

let related = noneRelated(null);

/* Shows the order's state. The element is changed only if its text differs, because screen readers announce every
 * change. */
function drawPlace(isErasurePending) {
  const { order } = opened;
  const { deadline } = order;
  const sentence = element('p', {}, 'In ', stateBadge(order), ' for ', timeElement(order.entered_at, true), ', since ', dateElement(order.entered_at),
    order.final ? ' (final state).' : '.', deadline && ' ',
    deadline && element('span', { className: 'soft' }, `“${deadline.event}” follows automatically `, timeElement(deadline.at), ', at ', dateElement(deadline.at), '.'),
    element('span', { className: 'soft' }, ' Created ', dateElement(order.created_at), '.'),
    isErasurePending && element('b', { className: 'warn' }, ' This order waits for its erasure: it keeps its personal data until it has ended.'));
  if (sentence.textContent !== $('#place').textContent) $('#place').replaceChildren(...sentence.childNodes);
}

function showMessage(text, look) {
  opened.order = null;
  $('#correct').hidden = true;
  for (const part of ['#amount', '#events', '#place', '#failures', '#facts']) $(part).replaceChildren();
  showNote('order', text, look);
}

const panel = (title, ...content) => element('section', { className: 'card' }, element('h2', {}, title), ...content);

function drawActions(outline) {
  $('#correct').hidden = !can('amend') || !outline;
  $('#correct').onclick = () => confirmCorrection(opened.order, redraw);
  replaceContent($('#events'), ...eventsToSend(opened.order, outline).map((event) => element('button',
    { type: 'button', 'data-key': event, ...(mayEnd(outline, opened.order.state, event) && ENDING_BUTTON),
      onclick: () => new EventDialog(opened.order, event, outline, redraw).show() }, event)));
}

function otherActions(outline) {
  const onErased = () => {
    redraw();
    discardList();
  };
  return element('div', { id: 'rest', className: 'buttons' },
    element('button', { type: 'button', onclick: () => showDefinition(opened.order.machine, opened.order.machine_version).catch(showError) },
      `Definition, version ${opened.order.machine_version}`),
    element('button', { type: 'button', onclick: () => choose({ show: 'refusals', of: 'order' }) }, 'Refusals'),
    can('amend') && element('button', { id: 'forget', type: 'button', onclick: () => confirmForgetting(opened.order, outline, onErased) }, 'Forget person…'));
}

function drawDetail(history, outline) {
  const { order } = opened;
  const others = related.id === order.id ? related : noneRelated(order.id);
  const links = relatedElements(others);
  const isTable = ([name, value]) => tabulate(value, typeOf(outline, name)) !== null;
  const attributes = Object.entries(order.attributes).sort((a, b) => isTable(a) - isTable(b));
  const sum = totalAttribute(order, outline);
  $('#amount').replaceChildren(...(currencyOf(sum, order.attributes) ? [element('span', { className: 'small' }, `${sum.name} `), describeOwn(order, sum.name)] : []));
  drawActions(outline);
  drawPlace(Boolean(history.erasure_pending));
  replaceContent($('#facts'),
    element('div', {},
      panel('Attributes', attributes.length === 0 ? element('p', { className: 'soft' }, 'This order has no attributes.')
        : element('dl', {}, ...attributes.flatMap(([name]) => attributeElements(order, name, others.mentioned)))),
      links.length > 0 && panel('Linked orders', ...links),
      otherActions(outline)),
    panel('History', element('ol', { id: 'line' }, ...historyItems(history.events, outline)), historyNote(history)));
  showNote('order', '');
}

export async function drawOrder() {
  const [id, size] = [chosen.order, opened.historySize];
  const isWanted = () => shown === 'order' && id === chosen.order && size === opened.historySize;
  if (!isWanted()) return;
  let found;
  let history;
  try {
    [found, history] = await Promise.all([callGateway(`/orders/${path(id)}`), readHistory(id, size)]);
  } catch (error) {
    if (![400, 403, 404].includes(error.status)) throw error;
    if (isWanted()) showMessage(error.status === 404 ? 'No order has this id.' : error.message);
    return;
  }
  found.outline = await outlineOf(found);
  if (!isWanted()) return;
  opened.order = found;
  opened.eventNames = new Map(history.events.map((event) => [event.seq, eventLabel(event)]));
  if (opened.order.machine !== chosen.machine) choose({ machine: opened.order.machine }, { replaces: true });
  refreshFailures();
  drawDetail(history, found.outline);
  updateRow(found);
  const others = await findRelated(found);
  if (opened.order !== found) return; // Another order was selected, or this one was drawn again.
  related = others;
  drawDetail(history, found.outline);
}
export const redraw = throttle(drawOrder, 200);

export async function openOrder(isArrival) {
  if (!isArrival) return;
  [opened.id, opened.historySize] = [chosen.order, HISTORY_ROWS];
  $('#order-title').textContent = opened.id;
  showMessage('Loading…', 'loading');
  await drawOrder();
}

export function pollOrder() {
  const isCurrent = opened.order && !opened.mayBeOutdated;
  opened.mayBeOutdated = false;
  return isCurrent ? drawFailures() : drawOrder();
}
