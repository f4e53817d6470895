// Shows the values of an order's attributes. Lists of items become tables.

import { attributeOf, findable, fitsType, typeOf, withCurrency } from '../base/attributes.js';
import { describeValue } from '../base/format.js';
import { isMap, isNumber, ownValue } from '../base/json.js';
import { latestName, machines } from '../base/machines.js';
import { currencyOf } from '../base/money.js';
import { element } from './dom.js';
import { itemFilter } from './filter.js';
import { linkTo, linkToMatches, stateOf } from './links.js';

const COLUMNS_MAX = 32; // A list whose items have more different fields than this is shown as text.

/* Returns the content that shows a value. If it is the id of an order, or a list of them, links to the orders.
 * `mentioned` maps ids to orders. For other values, `linkOf(value, text)` may return a link. */
function valueContent(value, type, mentioned, linkOf = () => null) {
  const parts = Array.isArray(value) && value.some((one) => mentioned.has(one) || linkOf(one)) ? value : [value];
  return parts.flatMap((part, place) => {
    const other = mentioned.get(part);
    const text = describeValue(part, type);
    return [place > 0 && ', ', ...(other ? [linkTo(other.id, other.machine), stateOf(other)] : [linkOf(part, text) ?? text])];
  });
}

/* Returns the `linkOf` for an indexed attribute, whose values link to the orders that have them. An index covers all
 * versions of its machine. */
function matchLinker(order, name) {
  const { machine, attributes } = order;
  const attribute = findable(machines.get(machine)?.outline).find((one) => one.name === latestName(order, name));
  return (part, text) => {
    const value = Array.isArray(attributes[name]) ? part : attributes[name]; // `part` can be formatted money.
    const isFindable = attribute?.indexed && value !== '' && typeof value !== 'object' && fitsType(attribute, String(value));
    return isFindable ? linkToMatches({ machine, name: attribute.name, value }, text) : null;
  };
}

/* Returns the titles, rows and column classes of the table that shows a value, or null if the value has no items. */
export function tabulate(value, type) {
  if ((type === 'counts' || type === 'amounts') && Object.keys(value).length > 0) {
    return { titles: ['item', type === 'counts' ? 'quantity' : 'amount'], rows: Object.entries(value), looks: ['', 'number'] };
  }
  if (!Array.isArray(value) || !value.every(isMap)) return null;
  const titles = [...new Set(value.flatMap(Object.keys))];
  if (titles.length === 0 || titles.length > COLUMNS_MAX) return null;
  const rows = value.map((item) => titles.map((title) => ownValue(item, title)));
  return { titles, rows, looks: titles.map((_, column) => (rows.every((row) => row[column] === null || isNumber(row[column])) ? 'number' : '')) };
}

/* Returns the `dd` with the table of an attribute. A redraw finds the earlier one, and keeps its filter. */
function tableElement(name, { titles, rows, looks }, mentioned) {
  const cell = (value, column) => element('td', { className: looks[column] }, ...(value === null ? [] : valueContent(value, 'map', mentioned)));
  const lines = rows.map((row) => element('tr', {}, ...row.map(cell)));
  const items = lines.map((line) => ({ text: [...line.cells].map(({ textContent }) => textContent).join(' '), nodes: [line] }));
  const id = `items-${name}`;
  return element('dd', { id, className: 'items scrolls', tabIndex: 0, 'data-key': id },
    itemFilter(name, items, document.getElementById(id)?.querySelector('input')?.value),
    element('table', { 'aria-label': name },
      element('thead', {}, element('tr', {}, ...titles.map((title, column) => element('th', { scope: 'col', className: looks[column] }, title)))),
      element('tbody', {}, ...lines)));
}

/* Returns the `dt` and the `dd` of an attribute. */
export function attributeElements(order, name, mentioned) {
  const { attributes: values, outline } = order;
  const type = typeOf(outline, name);
  const currency = currencyOf(attributeOf(outline, name), values);
  const value = currency ? withCurrency(values[name], currency) : values[name];
  const table = tabulate(value, type);
  if (table) return [element('dt', { className: 'items' }, name), tableElement(name, table, mentioned)];
  const lines = isMap(value) ? Object.entries(value).map(([key, part]) =>
    element('div', {}, element('span', { className: 'soft' }, `${key}: `), ...valueContent(part, 'map', mentioned))) : [];
  return [element('dt', {}, name), element('dd', { className: 'whole' }, ...(lines.length > 0 ? lines : valueContent(value, type, mentioned, matchLinker(order, name))))];
}
