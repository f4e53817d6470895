// Sums the money of a bulk send by attribute and currency. Omits `amounts`, because a sum of unit prices would mislead.

import { groupBy } from '../../base/common.js';
import { count } from '../../base/format.js';
import { isNumber, ownValue, parseExact } from '../../base/json.js';
import { outlineOf } from '../../base/machines.js';
import { DECIMALS, currencyOf, formatMoney } from '../../base/money.js';
import { element } from '../../components/dom.js';

/* Returns { name, code, units } for each integer in `values` that is money. `attributes` may name the currency. */
function moneyIn(outline, values, attributes) {
  return (outline?.attributes ?? []).filter(({ name, money }) => money && isNumber(ownValue(values, name)))
    .map((attribute) => ({ name: attribute.name, units: BigInt(values[attribute.name]),
      code: currencyOf(attribute, attributes) ?? attribute.money.currency ?? ownValue(attributes, attribute.money.attribute) }));
}

/* Creates the line for the values of one attribute in one currency. A value may have an earlier one in `before`. */
function sumLine([code, values]) {
  const format = (units) => (DECIMALS.has(code) ? formatMoney(units, code) : `${units} minor units${code ? ` of “${code}”` : ''}`);
  const [before, sum] = ['before', 'units'].map((key) => values.reduce((units, one) => units + (one[key] ?? 0n), 0n));
  const hasBefore = values.some((one) => one.before !== undefined);
  return element('div', {}, hasBefore && `${format(before)} → `, element('b', { className: 'number' }, format(sum)),
    hasBefore && ` (${sum >= before ? '+' : ''}${format(sum - before)})`, element('span', { className: 'soft' }, ` in ${count(values.length, 'order')}`));
}

function sumElements(id, title, values) {
  return values.length === 0 ? [] : [element('h3', {}, title),
    element('dl', { id }, ...groupBy(values, ({ name }) => name).flatMap(([name, group]) =>
      [element('dt', {}, name), element('dd', {}, ...groupBy(group, ({ code }) => code).map(sumLine))]))];
}

export function describePresentSums(orders) {
  return sumElements('sums', 'Amounts of these orders, before the event', orders.flatMap(({ outline, attributes }) => moneyIn(outline, attributes, attributes)));
}

/* Returns the money that the event sets in its own order. An entered value, such as the amount of this refund, replaces
 * that of an earlier event, so their difference means nothing. */
function moneySet({ target: { id, outline, attributes }, preview }, entered) {
  const values = preview.events.filter((event) => event.id === id).reduce((set, event) => ({ ...set, ...event.attributes }), entered);
  const earlier = moneyIn(outline, attributes, attributes).filter(({ name }) => !Object.hasOwn(entered, name));
  return moneyIn(outline, values, { ...attributes, ...values })
    .map((one) => ({ ...one, before: earlier.find(({ name, code }) => name === one.name && code === one.code)?.units }));
}

/* Sums the money that the event sets, and that of the orders which it creates. `entered` is the JSON of its attributes. */
export async function describeChangedSums(items, entered) {
  const effects = items.flatMap(({ target, preview }) => preview.events.filter(({ id }) => id !== target.id));
  const amounts = await Promise.all(effects.map(async (event) => moneyIn(await outlineOf(event), event.attributes, event.attributes)));
  const created = effects.flatMap(({ from, machine }, place) => (from ? [] : amounts[place].map((one) => ({ ...one, name: `${one.name} of new ${machine}` }))));
  const isPartial = effects.some(({ from }, place) => from && amounts[place].length > 0) || items.some(({ preview }) => preview.omitted > 0);
  const values = JSON.parse(entered, parseExact);
  return [...sumElements('changed-sums', 'Amounts that this event sets', [...items.flatMap((item) => moneySet(item, values)), ...created]),
    isPartial && element('p', { className: 'soft small' }, 'The event may also change amounts that are not summed here, such as those of other orders.')];
}
