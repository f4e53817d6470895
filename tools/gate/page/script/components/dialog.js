// The page's only dialog, whose content each use replaces.

import { $, element } from './dom.js';
import { showNotice } from './notices.js';

/* Shows the dialog, or replaces its content. Returns its form. */
export function showDialog(title, ...content) {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'whole' }, title), ...content);
  form.onsubmit = null;
  for (const problem of form.querySelectorAll('[role=alert]')) problem.dataset.title = title;
  if (dialog.open) form.querySelector('button').focus(); else dialog.showModal();
  return form;
}

/* Reports whether the dialog with this element is still open. A request can outlast its dialog. */
export const isInOpenDialog = (part) => part.closest('dialog[open]') !== null;

/* Closes the dialog with this element, but not one that has replaced it. */
export function closeDialogOf(part) {
  part.closest('dialog')?.close();
}

/* Closes the dialog when the user navigates, because it would act on something other than the page behind it. */
export function leaveDialog() {
  if (!$('#ask .login')) $('#ask').close();
}

/* Ensures that one gesture cannot both open and confirm something. This ignores the second half of a double click on
 * the last row of any dialog and on buttons of the class `once`, and the repeats of a held Enter key. */
export function ignoreRepeatedInput() {
  const ignore = (event) => {
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener('click', (event) => event.detail > 1 && event.target.closest('dialog .buttons button, .once') && ignore(event), true);
  addEventListener('keydown', (event) => event.key === 'Enter' && event.repeat && !event.target.matches('textarea') && ignore(event), true);
}

export const problemElement = () => element('p', { className: 'say bad whole', role: 'alert', hidden: true });

/* Shows a problem in its dialog, or above the page if the dialog has closed during the request. */
export function showProblem(problem, text) {
  if (!isInOpenDialog(problem)) {
    showNotice(element('b', {}, problem.dataset.title), ` ${text}`);
    return;
  }
  Object.assign(problem, { hidden: false, textContent: text });
  problem.scrollIntoView({ block: 'nearest' });
}

/* Returns the last row of a dialog. */
export const closeButtons = (...others) => element('div', { className: 'buttons' },
  element('button', { type: 'button', onclick: () => $('#ask').close() }, 'Close'), ...others);
