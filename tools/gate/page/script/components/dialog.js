// The page's only dialog, whose content each use replaces.

import { $, element } from './dom.js';

/* Shows the dialog, or replaces its content. Returns its form. */
export function showDialog(title, ...content) {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'whole' }, title), ...content);
  form.onsubmit = null;
  if (dialog.open) form.querySelector('button').focus(); else dialog.showModal();
  return form;
}

export const problemElement = () => element('p', { className: 'say bad whole', role: 'alert', hidden: true });

export function showProblem(problem, text) {
  Object.assign(problem, { hidden: false, textContent: text });
  problem.scrollIntoView({ block: 'nearest' });
}

/* Returns the last row of a dialog. */
export const closeButtons = (...others) => element('div', { className: 'buttons' },
  element('button', { type: 'button', onclick: () => $('#ask').close() }, 'Close'), ...others);
