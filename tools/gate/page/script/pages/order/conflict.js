// Describes how an order has changed while the dialog for its correction was open.

import { attributeOf, describeAttribute } from '../../base/attributes.js';
import { number } from '../../base/format.js';
import { formatValue, isMap, ownValue } from '../../base/json.js';
import { currencyOf } from '../../base/money.js';

const CONFLICTS_MAX = 10;        // Further changes are only counted.
const CONFLICT_LENGTH_MAX = 80;  // A longer name or value is cut.

/* Returns the places at which two values differ. A place is a list of keys: the attribute, and those within its map. */
function changedPlaces(before, after, keys = []) {
  if (![before, after].every((value) => value === null || isMap(value))) return formatValue(before) === formatValue(after) ? [] : [keys];
  return Object.keys({ ...before, ...after }).flatMap((key) => changedPlaces(ownValue(before ?? {}, key), ownValue(after ?? {}, key), [...keys, key]));
}

const valueAt = (values, keys) => keys.reduce((value, key) => (isMap(value) ? ownValue(value, key) : null), values);
const cutText = (text) => (text.length > CONFLICT_LENGTH_MAX ? `${text.slice(0, CONFLICT_LENGTH_MAX)}…` : text);
const placeName = (keys) => cutText(keys.join(' › '));

function describeAt({ outline, attributes }, keys) {
  const value = valueAt(attributes, keys);
  return value === null ? '(none)' : cutText(describeAttribute(attributeOf(outline, keys[0]), value, attributes));
}

function listPlaces(places, describe) {
  const omitted = places.length - CONFLICTS_MAX;
  return [...places.slice(0, CONFLICTS_MAX).map(describe), ...(omitted > 0 ? [`and ${number(omitted)} more`] : [])];
}

/* Warns of each entered amount that the form now reads in another currency. */
function currencyWarnings(old, current, entered) {
  return Object.keys(entered).filter((name) => entered[name] !== null).map((name) => {
    const [before, after] = [old, current].map((one) => currencyOf(attributeOf(one.outline, name), { ...one.attributes, ...entered }) ?? 'minor units');
    return before !== after && `Your input for ${name} now means ${after}, not ${before}.`;
  });
}

/* `old` and `current` have their `outline`. `entered` has the attributes that the user has changed in `old`. */
export function describeConflict(old, current, entered) {
  const places = changedPlaces(old.attributes, current.attributes);
  const changes = [...(old.state === current.state ? [] : [`state ${old.state} → ${current.state}`]),
    ...listPlaces(places, (keys) => `${placeName(keys)} ${describeAt(old, keys)} → ${describeAt(current, keys)}`)];
  const replaced = places.filter((keys) => Object.hasOwn(entered, keys[0]) && changedPlaces(valueAt(old.attributes, keys), valueAt(entered, keys)).length > 0);
  return [`Nothing was corrected, because the order has changed in the meantime: ${changes.join('; ') || 'an event has left its state and values as they were'}.`,
    replaced.length > 0 && `Your input would replace the new value of ${listPlaces(replaced, placeName).join(', ')}.`,
    ...currencyWarnings(old, current, entered), 'Check the form, and press the button again.'].filter(Boolean).join(' ');
}
