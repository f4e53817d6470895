// Edits a map, such as an address, with one form field for each of its values. A map is sent as a whole, so values that
// the user has not changed must be sent exactly as they were received.
//
// An editor is { nodes, read }. `read()` returns the JSON of the edited value, or null if the user has removed it.
// `currency` is given only for money: see moneyEditor().

import { isMap, isNumber, jsonOf, ownValue } from '../../base/json.js';
import { element } from '../dom.js';
import { itemFilter, markEdited } from '../filter.js';
import { InputError, TYPES, controlName, isEditedFrom, labelled, moneyEditor } from './inputs.js';

const NUMBER_FIELD = { inputMode: 'decimal', pattern: '-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+\\-]?\\d+)?', title: 'A number, such as 12 or 0.5' };

/* Makes the form reject the text of a control unless it is empty or a JSON list or map, like `original`. */
function requireSameKind(control, original) {
  const fits = () => {
    try {
      const value = JSON.parse(control.value);
      return Array.isArray(original) ? Array.isArray(value) : isMap(value);
    } catch {
      return control.value === '';
    }
  };
  control.oninput = () => control.setCustomValidity(fits() ? '' : `Enter ${TYPES[Array.isArray(original) ? 'list' : 'map']}.`);
}

function valueControl(name, value, json) {
  const text = value === null ? '' : typeof value === 'string' ? value : json;
  const control = typeof value === 'boolean'
    ? element('select', { name }, ...['', 'true', 'false'].map((one) => element('option', { value: one }, one || '–')))
    : element(text.includes('\n') ? 'textarea' : 'input', { name, autocomplete: 'off', ...(isNumber(value) && NUMBER_FIELD) });
  control.value = text;
  if (value !== null && typeof value === 'object') requireSameKind(control, value);
  return control;
}

/* Returns an editor for `map[key]` that keeps the type of the value. `names` is the path from the attribute to `map`. */
function valueEditor(map, key, names, currency) {
  const value = map[key];
  const place = [...names, key];
  if (isMap(value) && Object.keys(value).length > 0) return nestedEditor(entryEditors(value, place));
  const json = jsonOf(map, key);
  if (currency) return labelled(key, moneyEditor(element('input', { name: place.join('.') }), json, currency));
  const control = valueControl(place.join('.'), value, json);
  const before = control.value;
  const isInteger = (text) => /^-?\d+$/.test(text);
  const read = () => {
    const text = control.value;
    if (text === before) return json;
    if (text === '') return null;
    if (value === null || typeof value === 'string') return JSON.stringify(text);
    return isNumber(value) && !isInteger(json) && isInteger(text) ? `${text}.0` : text;
  };
  return labelled(place.slice(1).join(' › '), { nodes: [control], read });
}

/* Returns the JSON of a map, or null if it is empty. Each of the editors also has a function `key()`. */
function readEntries(editors) {
  const entries = editors.map((one) => [one.key(), one.read()]).filter(([, json]) => json !== null);
  return entries.length > 0 ? `{${entries.map(([key, json]) => `${JSON.stringify(key)}:${json}`).join(',')}}` : null;
}

const entryEditors = (map, names, currency) => Object.keys(map)
  .map((key) => ({ key: () => key, initial: jsonOf(map, key), ...valueEditor(map, key, names, currency) }));

const nestedEditor = (entries) => ({ entries, nodes: entries.flatMap(({ nodes }) => nodes), read: () => readEntries(entries) });

const isEntryEdited = (one) => (one.entries ? one.entries.some(isEntryEdited) : isEditedFrom(one, one.initial ?? null));

/* Returns the editors for a newer `map`. Keeps those of `earlier` that the user has edited, at any depth. */
function mergeEntries(earlier, map, names, currency) {
  const merged = new Map(entryEditors(map, names, currency).map((one) => [one.key(), one]));
  for (const one of earlier.filter(isEntryEdited)) {
    const value = ownValue(map, one.key());
    if (!one.entries) one.nodes[0].dataset.edited = ''; // The filter must not hide it.
    merged.set(one.key(), one.entries ? { ...one, ...nestedEditor(mergeEntries(one.entries, isMap(value) ? value : {}, [...names, one.key()])) }
      : { ...one, initial: merged.get(one.key())?.initial });
  }
  return [...merged.values()];
}

/* Returns an editor for a new entry. Its value is a string, or a number in counts and amounts. */
function newEntryEditor(type, isTaken, currency) {
  const key = element('input', { 'aria-label': 'Name of the new field', placeholder: 'name', autocomplete: 'off' });
  const value = element('input', { 'aria-label': 'Value of the new field', placeholder: { counts: 'quantity', amounts: 'amount' }[type] ?? 'value',
    autocomplete: 'off', ...(type !== 'map' && !currency && NUMBER_FIELD) });
  const oninput = () => {
    key.required = value.value !== '';
    value.required = key.value !== '';
    key.setCustomValidity(key.value !== '' && isTaken(key.value) ? 'Another field has this name.' : '');
  };
  const { nodes, read } = currency ? moneyEditor(value, null, currency)
    : { nodes: [value], read: () => (value.value === '' ? null : type === 'map' ? JSON.stringify(value.value) : value.value) };
  return { nodes: [element('div', { className: 'entry', oninput }, key, ...nodes)], key: () => key.value, read };
}

/* Many entries scroll below a filter, so that the other fields of the form stay in sight. */
function entryElements(name, editors, filterText) {
  const rows = editors.flatMap(({ nodes }) => nodes);
  const filter = itemFilter(name, editors.map(({ key, nodes }) => ({ text: key(), nodes })), filterText);
  return filter ? [filter, element('div', { className: 'entries', oninput: markEdited }, ...rows)] : rows;
}

/* Returns an editor that groups the editors of a field's entries, and lets the user add entries. Its
 * `update(map)` shows a newer value in the entries that the user has not edited. */
export function groupEditor({ attribute: { name, type }, needed }, editors, currency) {
  const isTaken = (key) => editors.filter((one) => one.key() === key).length > 1;
  const add = () => editors.push(newEntryEditor(type, isTaken, currency));
  const onclick = ({ target }) => {
    add();
    target.before(...editors.at(-1).nodes);
    target.previousSibling.firstChild.focus();
  };
  if (needed && editors.length === 0) add();
  const group = element('fieldset', { name: controlName(name) });
  const draw = () => group.replaceChildren(element('legend', {}, name), ...entryElements(name, editors, group.querySelector('.search')?.value),
    element('button', { type: 'button', className: 'quiet', onclick }, type === 'map' ? 'Add a field' : 'Add an item'));
  const update = (map) => {
    editors = mergeEntries(editors, map, [name], currency);
    draw();
  };
  const read = () => {
    const json = readEntries(editors);
    if (needed && json === null) throw new InputError(group.querySelector('input, select, textarea'), `${name}: enter at least one ${type === 'map' ? 'value' : 'item'}.`);
    return json;
  };
  draw();
  return { nodes: [group], read, update };
}

/* Returns an editor for an attribute of the type map, counts or amounts. */
export const mapEditor = (field, currency) => groupEditor(field, entryEditors(field.map, [field.attribute.name], currency), currency);
