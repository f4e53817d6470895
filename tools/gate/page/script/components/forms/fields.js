// The fields of a dialog, with an editor (see maps.js) for each. A field has these keys:
//   attribute  an attribute of the outline. One marked `own` belongs only to the dialog, and is not sent.
//   needed     the user must give a value
//   text       the initial text, or `map` for a value that is edited entry by entry, or `items` to choose counts from

import { fitsType } from '../../base/attributes.js';
import { TIME_ZONE, toDate, toLocal } from '../../base/format.js';
import { formatValue } from '../../base/json.js';
import { currencyOf } from '../../base/money.js';
import { element } from '../dom.js';
import { InputError, TYPES, controlName, isEditedFrom, labelled, moneyEditor } from './inputs.js';
import { itemsEditor } from './items.js';
import { mapEditor } from './maps.js';

/* A date field cannot hold every timestamp, so the others are edited as microseconds. */
const isMicroseconds = (text) => /^-?\d+$/.test(text);
const timeUnit = (text) => (isMicroseconds(text) ? 'microseconds since 1970' : TIME_ZONE);

const fieldTitle = ({ attribute, needed, text }) =>
  `${attribute.name}${attribute.type === 'timestamp' ? `, in ${timeUnit(text)}` : ''}${needed || text !== undefined ? '' : ' (optional)'}`;

/* Creates a form field for an attribute. `text` is the initial value of the field, if it has one. */
function formField({ attribute, needed, text }) {
  const common = { name: controlName(attribute.name), required: needed };
  const timeField = isMicroseconds(text) ? { pattern: '-?\\d+' } : { type: 'datetime-local', step: text ? '0.001' : '60', max: '9999-12-31T23:59:59.999' };
  const isChoice = attribute.type === 'enum' || attribute.type === 'boolean';
  const control = isChoice
    ? element('select', common, element('option', { value: '' }, needed ? 'Select' : '–'),
      ...(attribute.type === 'enum' ? attribute.values : ['true', 'false']).map((value) => element('option', { value }, value)))
    : element(text?.includes('\n') ? 'textarea' : 'input', { ...common, autocomplete: 'off', ...(attribute.type === 'timestamp' && timeField),
      inputMode: attribute.type === 'integer' ? 'numeric' : attribute.type === 'number' ? 'decimal' : 'text',
      placeholder: { list: '[…]', map: '{…}' }[attribute.type] || '' });
  if (text !== undefined) control.value = text;
  return element('label', {}, element('span', {}, fieldTitle({ attribute, needed, text })), control);
}

/* Converts the value of an attribute to the text of its field. */
export function valueToField({ type }, value) {
  if (value === undefined || value === null) return '';
  const year = type === 'timestamp' ? toDate(value).getFullYear() : NaN;
  return year >= 1 && year <= 9999 ? toLocal(toDate(value), 23) : formatValue(value);
}

/* Converts the text of a field to JSON of the attribute's type. A number keeps all its digits. */
export function fieldToJson(attribute, text) {
  switch (attribute.type) {
    case 'integer': case 'number': case 'boolean': case 'list': case 'map': case 'counts': case 'amounts':
      try { JSON.parse(text); return text; } catch { return JSON.stringify(text); }
    case 'timestamp': return String(isMicroseconds(text) ? BigInt(text) : BigInt(new Date(text).getTime()) * 1000n);
    default: return JSON.stringify(text);
  }
}

function fieldEditor(field, currency) {
  const { attribute, needed, text } = field;
  if (field.items) return itemsEditor(field);
  if (field.map) return mapEditor(field, currency);
  if (currency) {
    const title = fieldTitle(field).replace(/_cents\b/, ''); // The unit is next to the field, and is not cents.
    return labelled(title, moneyEditor(element('input', { name: controlName(attribute.name), required: needed }), text || null, currency));
  }
  const label = formField(field);
  const control = label.lastChild;
  const read = () => {
    // The cluster would take 5.00 as 5, but a user who types it into a field for cents means 500.
    if (attribute.type === 'integer' && /[.,]/.test(control.value)) throw new InputError(control, `\`${attribute.name}\` must be ${TYPES.integer}.`);
    if (attribute.type === 'integer' && /^-?\d+$/.test(control.value) && !fitsType(attribute, control.value)) throw new InputError(control, `\`${attribute.name}\` is too large.`);
    return control.value === '' ? null : fieldToJson(attribute, control.value);
  };
  return { nodes: [label], read };
}

/* Returns { node, read, update } for all fields. `values` are the order's attributes. `read()` returns a JSON object with
 * the needed and the changed fields, and null for a field that was emptied. `update(fields, values)` takes the same fields
 * with newer values, and shows them in the optional fields and map entries that the user has not changed. */
export function fieldsEditor(fields, values = {}) {
  const watchers = [];
  const refresh = () => watchers.forEach((watcher) => watcher());
  const node = element('fieldset', { className: 'plain', oninput: refresh });
  const currencyFor = (attribute) => attribute.money && {
    code: () => {
      const name = attribute.money.attribute;
      const entered = name && node.elements.namedItem(controlName(name))?.value;
      return currencyOf(attribute, entered ? { [name]: entered } : values);
    },
    watch: (watcher) => {
      watchers.push(watcher);
      watcher();
    },
  };
  const editors = fields.map((field) => fieldEditor(field, currencyFor(field.attribute)));
  const before = editors.map((editor, place) => (fields[place].needed ? null : editor.read()));
  node.append(...editors.flatMap(({ nodes }) => nodes));
  const read = () => `{${fields.flatMap(({ attribute }, place) => {
    const json = editors[place].read();
    return attribute.own || json === before[place] ? [] : [`${JSON.stringify(attribute.name)}:${json}`];
  }).join(',')}}`;
  const update = (newFields, newValues) => {
    const isEdited = editors.map((editor, place) => isEditedFrom(editor, before[place]));
    values = newValues;
    for (const [place, field] of [...newFields.entries()].filter(([, { needed }]) => !needed)) {
      const fresh = fieldEditor(field, currencyFor(field.attribute));
      before[place] = fresh.read();
      if (field.map) {
        editors[place].update(field.map);
      } else if (!isEdited[place]) {
        editors[place].nodes[0].replaceWith(...fresh.nodes);
        editors[place] = fresh;
      }
    }
    refresh();
  };
  return { node, read, update };
}
