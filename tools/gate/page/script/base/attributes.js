// Finds attributes in the outline of a machine, and formats their values.

import { describeValue } from './format.js';
import { isMap, isNumber } from './json.js';
import { currencyOf, formatMoney } from './money.js';

export const attributeOf = (outline, name) => outline?.attributes.find((attribute) => attribute.name === name);
export const typeOf = (outline, name) => attributeOf(outline, name)?.type;
export const searchable = (outline) => (outline?.attributes || []).filter(({ indexed, unique }) => indexed || unique);

/* Like searchable(), but adds the indexes that only earlier versions declare, which still find orders. */
export function findable(outline) {
  const old = outline?.old_indexes ?? [];
  return [...searchable(outline).filter(({ name }) => !old.some((one) => one.name === name)), ...old];
}

/* Returns the characters of a string that a loose index compares. */
export const looseForm = (text) => text.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');

export const sortable = (outline) => findable(outline).filter(({ indexed, type }) => indexed && (type === 'timestamp' || type === 'integer'));

/* Reports whether the text can be a value of the attribute. The gateway rejects a search for a value of the wrong
 * type. */
export function fitsType({ type, values }, text) {
  switch (type) {
    case 'integer': return /^-?\d{1,19}$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
    case 'number': return text.trim() !== '' && Number.isFinite(Number(text));
    case 'boolean': return text === 'true' || text === 'false';
    case 'enum': return values.includes(text);
    default: return ['string', 'list', 'counts', 'amounts'].includes(type);
  }
}

/* Formats a value of an attribute as one line. `values` are the attributes of the order, which may name the currency. */
export function describeAttribute(attribute, value, values) {
  const currency = currencyOf(attribute, values);
  return describeValue(currency ? withCurrency(value, currency) : value, attribute?.type);
}

/* Replaces minor units by text, in an integer or in amounts. */
export const withCurrency = (value, currency) => (isNumber(value) ? formatMoney(value, currency)
  : isMap(value) ? Object.fromEntries(Object.entries(value).map(([name, units]) => [name, withCurrency(units, currency)])) : value);

export const describeOwn = ({ outline, attributes }, name) =>
  (Object.hasOwn(attributes, name) ? describeAttribute(attributeOf(outline, name), attributes[name], attributes) : '');

const PLAIN_TOTAL = /^((grand|order|amount)_?)?total(_?(price|amount|gross))?(_?cents)?$/i;
const PLAIN_AMOUNT_NAME = /^((amount|price)(_?cents)?|cents)$/i;
const ANY_TOTAL = /(?<!sub_?)total/i;

/* Returns the attribute that is most likely the total of a machine's orders. Definitions do not mark it, so its name
 * decides, and the page must show that name with the value. Considers only attributes that pass `isCandidate`. */
export function amountAttribute(outline, isCandidate = () => true) {
  const integers = (outline?.attributes ?? []).filter((attribute) => attribute.type === 'integer' && isCandidate(attribute));
  const amounts = integers.filter(({ money }) => money);
  const named = (attributes, pattern) => attributes.find(({ name }) => pattern.test(name));
  return named(amounts, /^grand_?total/i) ?? named(amounts, PLAIN_TOTAL) ?? named(amounts, PLAIN_AMOUNT_NAME) ?? named(integers, PLAIN_TOTAL)
    ?? named(amounts, ANY_TOTAL) ?? amounts[0] ?? named(integers, ANY_TOTAL);
}

/* Like amountAttribute(), but returns null if the order has no such value. */
export function totalAttribute({ attributes }, outline) {
  const found = amountAttribute(outline);
  return found && Object.hasOwn(attributes, found.name) ? found : null;
}
