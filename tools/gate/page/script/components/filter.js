// The field that filters a long list of items, in a table or in a form.

import { count, number } from '../base/format.js';
import { element } from './dom.js';

const UNFILTERED_MAX = 20; // A list with more items gets a filter.

/* Returns the filter for the items of the attribute `name`, or null if they are few. An item is { text, nodes }. One that
 * the user has edited stays visible, because the form will send it. `initial` is the text of the field. */
export function itemFilter(name, items, initial = '') {
  if (items.length <= UNFILTERED_MAX) return null;
  const input = element('input', { className: 'search', 'aria-label': `Filter ${name}`, placeholder: 'Filter…', autocomplete: 'off' });
  input.value = initial; // Unlike the attribute, this puts the caret at the end.
  const status = element('span', { className: 'soft small number', role: 'status' });
  const apply = () => {
    const wanted = input.value.trim().toLowerCase();
    const matches = items.filter(({ text, nodes }) => {
      const isShown = text.toLowerCase().includes(wanted) || nodes.some((node) => 'edited' in node.dataset);
      for (const node of nodes) node.hidden = !isShown;
      return isShown;
    });
    status.textContent = `${wanted && `${number(matches.length)} of `}${count(items.length, 'item')}`;
  };
  // The filter is not a value of its form, so it neither drops a preview nor submits.
  input.oninput = (event) => {
    event.stopPropagation();
    apply();
  };
  input.onkeydown = (event) => event.key !== 'Enter';
  apply();
  return element('div', { className: 'item-filter' }, input, status);
}

/* A handler of `input` events for the parent of a form's items. */
export function markEdited({ currentTarget: list, target }) {
  [...list.children].find((node) => node.contains(target)).dataset.edited = '';
}
