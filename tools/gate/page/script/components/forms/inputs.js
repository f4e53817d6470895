// Parts that the editors of fields, maps and items share.

import { formatAmount, parseMoney } from '../../base/money.js';
import { element } from '../dom.js';

/* An editor's `read()` throws this error if the user must correct `control`. */
export class InputError extends Error {
  constructor(control, message) {
    super(message);
    this.control = control;
  }
}

/* Reports whether the user has changed an editor whose initial value was `json`. */
export function isEditedFrom(editor, json) {
  try {
    return editor.read() !== json;
  } catch (error) {
    if (error instanceof InputError) return true;
    throw error;
  }
}

/* Returns the name of an attribute's control. A control hides its form's property of the same name, such as `elements`
 * or `contains`, so such a name gets a space. */
export const controlName = (name) => (name in window.HTMLFormElement.prototype ? `${name} ` : name);

export const TYPES = { string: 'text', integer: 'a whole number', number: 'a number', boolean: 'true or false',
  timestamp: 'a time', list: 'a list such as [1, "two"]', map: 'a map such as {"key": "value"}',
  counts: 'a map of names to numbers such as {"mug": 2}',
  amounts: 'a map of names to whole numbers of 0 or more such as {"mug": 950}' };

/* Returns an editor for the amount in `control`. `units` is the JSON of the initial value, or null. The same dialog may
 * change the currency, so `currency.code()` returns the present one, and `currency.watch()` registers a callback. An
 * amount that the user has not edited keeps its minor units. */
export function moneyEditor(control, units, currency) {
  const unit = element('span', { className: 'soft' });
  let unedited = control.value;
  currency.watch(() => {
    unit.textContent = currency.code() ?? 'minor units';
    if (control.name) control.placeholder = formatAmount(0, currency.code());
    if (units === null || control.value !== unedited) return;
    unedited = formatAmount(units, currency.code());
    control.value = unedited;
  });
  const read = () => {
    if (control.value === unedited) return units;
    if (control.value === '') return null;
    const parsed = parseMoney(control.value, currency.code());
    if (parsed.problem) throw new InputError(control, `${control.name.trim() || 'New item'}: ${parsed.problem}`);
    return parsed.units;
  };
  Object.assign(control, { inputMode: 'decimal', autocomplete: 'off' });
  return { nodes: [element('span', { className: 'money' }, control, unit)], read };
}

export function labelled(title, { nodes, read }) {
  return { nodes: [element('label', {}, element('span', { className: 'whole' }, title), ...nodes)], read };
}
