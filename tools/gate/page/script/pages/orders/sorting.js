// The controls that sort the list of orders: a menu, and the headers of indexed dates and integers.

import { choose, chosen } from '../../base/address.js';
import { attributeOf, sortable } from '../../base/attributes.js';
import { machines } from '../../base/machines.js';
import { $, element } from '../../components/dom.js';
import { isDescending, sortedName } from './query.js';

const BY_PREFIX = 'by:'; // Marks the menu's options for attributes.

const sortableAttributes = () => sortable(machines.get(chosen.machine)?.outline);
export const sortedAttribute = () => sortableAttributes().find(({ name }) => name === sortedName());

/* `by` is a name, with a minus sign for descending. A range belongs to its attribute. */
function sortBy(by, more = {}) {
  choose({ by, ...(by?.replace(/^-/, '') !== sortedName() && { range: null, currency: null }), ...more });
}

/* Replaces the former name of an attribute in the URL, as in an old bookmark. */
export function followRename() {
  const outline = machines.get(chosen.machine)?.outline;
  if (sortedAttribute() || attributeOf(outline, sortedName())) return;
  const row = outline?.old_names?.find(({ old, name }) => old === sortedName() && sortableAttributes().some((one) => one.name === name));
  if (row) choose({ by: `${isDescending() ? '-' : ''}${row.name}` }, { replaces: true });
}

/* Returns the header cell of an attribute's column. A first click shows the earliest dates or the highest numbers. */
export function attributeHeader(className, name) {
  const attribute = sortableAttributes().find((one) => one.name === name);
  const isSorted = name === sortedName();
  const onclick = () => sortBy(`${(isSorted ? !isDescending() : attribute.type === 'integer') ? '-' : ''}${name}`);
  return element('th', { scope: 'col', className, ...(isSorted && { 'aria-sort': isDescending() ? 'descending' : 'ascending' }) },
    attribute ? element('button', { type: 'button', title: `Sort and filter by ${name}`, 'data-key': name, onclick }, name) : name);
}

function sortOptions({ name, type }) {
  const [low, high] = type === 'timestamp' ? ['earliest', 'latest'] : ['lowest', 'highest'];
  return [[`${BY_PREFIX}${name}`, `${name}, ${low} first`], [`${BY_PREFIX}-${name}`, `${name}, ${high} first`]];
}

/* Keeps the options if it can, because replacing them would disturb a user who has opened the menu. */
export function drawSorting() {
  const select = $('#filters [name=sort]');
  const unknown = chosen.by && !sortedAttribute() ? [{ name: sortedName() }] : [];
  const options = [['', 'Newest first'], ['oldest', 'Oldest first'], ...[...sortableAttributes(), ...unknown].flatMap(sortOptions)];
  select.length = options.length;
  options.forEach(([value, text], place) => select[place].text !== text && Object.assign(select[place], { value, text }));
  const value = chosen.by ? `${BY_PREFIX}${chosen.by}` : chosen.sort || '';
  if (select.value !== value) select.value = value;
}

export function useSorting() {
  $('#filters [name=sort]').onchange = ({ target: { value } }) =>
    (value.startsWith(BY_PREFIX) ? sortBy(value.slice(BY_PREFIX.length)) : sortBy(null, { sort: value }));
}
