// The failed deliveries of the selected order.

import { shown } from '../../base/address.js';
import { callGateway, path } from '../../base/gateway.js';
import { throttle } from '../../components/alerts.js';
import { $, element } from '../../components/dom.js';
import { replaceContent } from '../../components/focus.js';
import { PARKED_ROWS, failedItem, listConsumers, mayReadFailures } from '../consumers.js';
import { opened } from './opened.js';

/* Returns a consumer's failed events for an order: all of them, or at least PARKED_ROWS with `more` set. */
async function findFailures(name, id) {
  const events = [];
  let next = null;
  do {
    const page = await callGateway(`/consumers/${path(name)}/parked?${new URLSearchParams({ id, limit: PARKED_ROWS, ...(next && { cursor: next }) })}`);
    events.push(...page.parked);
    next = page.cursor;
  } while (next !== null && events.length < PARKED_ROWS);
  return { name, events, more: next !== null };
}

export async function drawFailures() {
  const id = opened.order?.id;
  if (!id || shown !== 'order') return;
  const consumers = await listConsumers() ?? [];
  const failing = consumers.filter((one) => one.parked + one.dead > 0 && mayReadFailures(one));
  const found = await Promise.all(failing.map(({ name }) => findFailures(name, id)));
  if (id !== opened.order?.id) return;
  const items = found.flatMap(({ name, events }) => events.map((one) => failedItem(name, one,
    element('span', { className: 'whole' }, element('b', {}, opened.eventNames.get(one.seq) || 'an earlier event'), ` to ${name}`))));
  replaceContent($('#failures'), ...(items.length === 0 ? [] : [element('h2', { className: 'warn' }, 'Failed deliveries'),
    element('ol', { className: 'lines' }, ...items),
    found.some(({ more }) => more) && element('p', { className: 'soft small' }, 'Only the oldest failed events are shown.')]));
}

export const refreshFailures = throttle(drawFailures, 200);
