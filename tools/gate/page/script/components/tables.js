// Parts that the tables of all pages share.

import { choose, chosen } from '../base/address.js';
import { $, element } from './dom.js';

export const tableCell = (className, ...content) => element('td', { className }, ...content);

/* Creates a cell that shows its own label on a phone, where tables have no header. */
export const labelledCell = (label, className, content) => element('td', { className, 'data-label': label }, content);

/* Creates a row in which a click anywhere activates its item, unless the user is selecting text. */
export function clickableRow(...cells) {
  const onclick = ({ target, currentTarget: row }) => {
    if (!target.closest('a, button, label') && document.getSelection().isCollapsed) row.querySelector('[data-key]').click();
  };
  return element('tr', { className: 'clickable', onclick }, ...cells);
}

/* Returns a row that the user can expand, followed by a row with `detail` if that is given. */
export function expandableRows(name, cells, detail) {
  const button = element('button', { type: 'button', className: 'expander whole', 'data-key': name, 'aria-expanded': String(Boolean(detail)),
    onclick: () => choose({ open: chosen.open === name ? null : name }) }, name);
  return [clickableRow(tableCell('', button), ...cells),
    detail && element('tr', { className: 'expanded' }, element('td', { colSpan: cells.length + 1 }, detail))];
}

/* Sets the message below the content of a view. `look` is empty, `loading` or `bad`. */
export function showNote(view, text, look = '') {
  Object.assign($(`#${view} > .note`), { textContent: text, className: `note ${look}` });
}
