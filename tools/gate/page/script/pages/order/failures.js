// The failed deliveries of the selected order.

import { shown } from '../../base/address.js';
import { throttle } from '../../components/alerts.js';
import { $, element } from '../../components/dom.js';
import { replaceContent } from '../../components/focus.js';
import { failedItem, listConsumers, mayReadFailures, readParked } from '../consumers.js';
import { opened } from './opened.js';

export async function drawFailures() {
  const id = opened.order?.id;
  if (!id || shown !== 'order') return;
  const consumers = await listConsumers() ?? [];
  const failing = consumers.filter((one) => one.parked + one.dead > 0 && mayReadFailures(one));
  const found = await Promise.all(failing.map(async ({ name }) => ({ name, ...await readParked(name, id) })));
  if (id !== opened.order?.id) return;
  const items = found.flatMap(({ name, parked }) => parked.map((one) => failedItem(name, one,
    element('span', { className: 'whole' }, element('b', {}, opened.eventNames.get(one.seq) || 'an earlier event'), ` to ${name}`))));
  replaceContent($('#failures'), ...(items.length === 0 ? [] : [element('h2', { className: 'warn' }, 'Failed deliveries'),
    element('ol', { className: 'lines' }, ...items), ...found.map(({ more }) => more)]));
}

export const refreshFailures = throttle(drawFailures, 200);
