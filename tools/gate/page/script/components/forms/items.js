// Lets the user choose counts from the items of an order, for example the goods of a partial refund.

import { describeAttribute } from '../../base/attributes.js';
import { ownValue } from '../../base/json.js';
import { element } from '../dom.js';
import { groupEditor } from './maps.js';

/* Returns the items in an order's counts, as { name, notes }. The notes have the item's quantities and prices. `wanted` is
 * the attribute for which the user chooses. */
export function orderItems({ attributes: values }, outline, wanted) {
  const present = (type) => outline.attributes.filter((one) => one.type === type && ownValue(values, one.name));
  const counts = present('counts');
  // An optional attribute still has the choice of an earlier event, which would be misleading here.
  const noted = counts.filter((one) => one !== wanted || one.required || counts.length === 1);
  const notes = (item) => [...noted, ...present('amounts')].flatMap((one) => {
    const value = ownValue(values[one.name], item) ?? (one.type === 'counts' ? 0 : null);
    return value === null ? [] : [`${one.name}: ${describeAttribute(one, value, values)}`];
  });
  return [...new Set(counts.flatMap(({ name }) => Object.keys(values[name])))].map((name) => ({ name, notes: notes(name) }));
}

function quantityEditor(attribute, { name, notes }) {
  const control = element('input', { name: `${attribute.name}.${name}`, 'aria-label': `Quantity of ${name}`, placeholder: '0',
    inputMode: 'numeric', pattern: '\\d{1,15}', title: 'A whole number', autocomplete: 'off' });
  const quantity = () => Number(control.value) || 0;
  const stepButton = (sign, label, step) => element('button', { type: 'button', 'aria-label': `${label} ${name}`, tabIndex: -1,
    onclick: () => {
      control.value = Math.max(0, quantity() + step) || '';
      control.dispatchEvent(new window.Event('input', { bubbles: true }));
    } }, sign);
  const row = element('div', { className: 'item' }, element('div', { className: 'whole' }, name, ...notes.map((note) => element('div', { className: 'soft small' }, note))),
    stepButton('−', 'One less', -1), control, stepButton('+', 'One more', 1));
  return { nodes: [row], key: () => name, read: () => (quantity() > 0 ? String(quantity()) : null) };
}

export const itemsEditor = (field) => groupEditor(field, field.items.map((item) => quantityEditor(field.attribute, item)));
