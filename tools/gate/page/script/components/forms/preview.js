// Describes the dry run of an event: the changes of the state, the values, the resources and other orders.

import { attributeOf, describeAttribute } from '../../base/attributes.js';
import { IDS_MAX } from '../../base/common.js';
import { number } from '../../base/format.js';
import { callGateway } from '../../base/gateway.js';
import { byResource } from '../../base/history.js';
import { isNumber, ownValue } from '../../base/json.js';
import { outlineOf } from '../../base/machines.js';
import { currencyOf, formatMoney } from '../../base/money.js';
import { element } from '../dom.js';

const changeElements = (title, before, after, note) => [element('dt', {}, title),
  element('dd', {}, before !== null && `${before} → `, element('b', {}, after), note && element('span', { className: 'soft' }, ` (${note})`))];

const numberChange = (label, before, after) => before !== after && element('div', {}, `${label} ${number(before)} → `, element('b', {}, number(after)));

const itemChanges = (before, after) => Object.keys({ ...before, ...after })
  .map((item) => numberChange(item, ownValue(before, item) ?? 0, ownValue(after, item) ?? 0));

/* Returns the rows for the values that an event sets. `before` has the order's attributes. A value that stays the same
 * is listed too, because the user may have entered it. */
function valueChanges(event, before, outline) {
  const after = { ...before, ...event.attributes };
  return Object.entries(event.attributes).flatMap(([name, value]) => {
    const attribute = attributeOf(outline, name);
    const old = ownValue(before, name);
    if (old === null && value === null) return [];
    const from = old === null ? null : describeAttribute(attribute, old, before);
    const to = value === null ? 'removed' : describeAttribute(attribute, value, after);
    if (attribute?.type === 'counts' && old && value && from !== to) return [element('dt', {}, name), element('dd', {}, ...itemChanges(old, value))];
    const currency = currencyOf(attribute, after);
    const step = currency && currency === currencyOf(attribute, before) && isNumber(old) && isNumber(value) && BigInt(value) - BigInt(old);
    return changeElements(name, from === to ? null : from, to, step ? `${step > 0 ? '+' : ''}${formatMoney(step, currency)}` : null);
  });
}

function resourceChanges({ levels = {}, resources = {} }) {
  const counted = byResource(levels);
  const line = (label, level, change) => numberChange(label, BigInt(level) - BigInt(change), BigInt(level));
  return [
    ...[...counted].flatMap(([name, level]) => [element('dt', {}, name),
      element('dd', {}, line('capacity', level.capacity, level.capacity_change), line('held', level.held, level.held_change))]),
    ...[...byResource(resources)].filter(([name]) => !counted.has(name)).flatMap(([name, more]) =>
      changeElements(name, null, `${number(more < 0 ? -more : more)} ${more < 0 ? 'held' : 'released'}`)),
  ];
}

function eventChanges(event, before, outline) {
  const stays = event.from === event.to;
  return [
    element('h3', {}, !event.cause ? 'This will change' : event.from ? `Also sends “${event.event}” to ${event.id}` : `Also creates the ${event.machine} ${event.id}`),
    element('dl', {}, ...changeElements('State', stays ? null : event.from, event.to, stays && 'unchanged'),
      ...valueChanges(event, before, outline), ...resourceChanges(event)),
    ...(event.not_done ?? []).map((effect) => element('p', { className: 'warn' },
      `“${effect.event}” will not happen for ${effect.order}: ${effect.code.replaceAll('_', ' ')}.`)),
  ];
}

/* Returns the content that describes the events of a dry run. `target` is the order before its event. */
export async function describePreview(events, target) {
  const ids = [...new Set(events.filter(({ id, from }) => from && id !== target.id).map(({ id }) => id))].slice(0, IDS_MAX);
  const { orders } = ids.length > 0 ? await callGateway(`/lookup?${new URLSearchParams(ids.map((id) => ['ids', id]))}`) : { orders: [] };
  const values = new Map([target, ...orders.filter(Boolean)].map(({ id, attributes }) => [id, attributes]));
  const rules = await Promise.all(events.map(outlineOf));
  return events.flatMap((event, place) => {
    const before = values.get(event.id) ?? {};
    values.set(event.id, { ...before, ...event.attributes });
    return eventChanges(event, before, rules[place]);
  });
}
