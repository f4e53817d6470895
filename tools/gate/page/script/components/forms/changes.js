// The dialog in which the user confirms a change, such as correcting an order or creating one.

import { Problem, changeHeaders, newRequestId } from '../../base/gateway.js';
import { WHY } from '../../base/rejections.js';
import { closeButtons, closeDialogOf, isInOpenDialog, problemElement, showDialog, showProblem } from '../dialog.js';
import { element } from '../dom.js';
import { fieldsEditor } from './fields.js';
import { InputError, TYPES, controlName } from './inputs.js';

/* Describes why an input or a change was rejected. `attributes` are those of the dialog. The cluster's own message does
 * not name the expected type, and has money in minor units. */
export function describeProblem({ body = {}, message }, attributes) {
  // Only this dialog has used its request id. A `reason` means that the first request was undone.
  if (body.code === 'request_id_reused' && !body.reason) return 'An earlier input was stored, but your later edits were not. Close this form, and check the result.';
  const { type, money } = (!body.order && attributes.find(({ name }) => name === body.attribute)) || {};
  if (body.why === 'type' && TYPES[type]) return `\`${body.attribute}\` must be ${TYPES[type]}.`;
  return money && ['min', 'max'].includes(body.why) ? `${body.attribute} ${WHY[body.why]}.` : message;
}

/* `button` has sent a change whose response is missing. */
export const describeUnknownOutcome = (button) => `The outcome is unknown. ${isInOpenDialog(button)
  ? 'Press the button again to find out. The change is made at most once.' : 'Check whether the change was made before you repeat it.'}`;

/* Reports whether an attempt has certainly changed nothing. Throws an error of the script again. */
export function isRejected(error) {
  if (!(error instanceof Problem || error instanceof InputError)) throw error;
  return error instanceof InputError || error.body.applied === false;
}

/* Returns the error with which `send` of confirmChange() explains why nothing has changed. */
export const refusal = (detail) => new Problem(409, { detail, applied: false });

export function focusRejected(form, error) {
  (error.control ?? form.elements.namedItem(controlName(error.body.attribute)))?.focus?.();
}

/* Shows a dialog and calls `send(attributes, headers, form)` after the confirmation. See fieldsEditor() for `fields`,
 * `values` and `attributes`. `form` has the fields even if another dialog has opened since. `warn` gets the same arguments
 * first. If it returns a warning, that needs another confirmation. Returns the editor of the fields. */
export function confirmChange({ title, text, fields, values, verb, warn, send }) {
  const key = newRequestId();
  const problem = problemElement();
  const button = element('button', { className: 'main', value: 'send' }, verb);
  const editor = fieldsEditor(fields, values);
  const form = showDialog(title, element('p', { className: 'soft' }, text), editor.node, problem, closeButtons(button));
  let warned = '';
  form.onsubmit = async (event) => {
    event.preventDefault();
    button.disabled = true;
    try {
      const warning = await warn?.(editor.read(), changeHeaders(), editor.node);
      if (warning && warning !== warned) {
        warned = warning;
        showProblem(problem, `${warning} ${isInOpenDialog(button) ? `Press “${verb}” again to confirm.` : 'Nothing was changed.'}`);
      } else {
        await send(editor.read(), { 'Idempotency-Key': key, ...changeHeaders() }, editor.node);
        closeDialogOf(button);
      }
    } catch (error) {
      const message = isRejected(error) ? describeProblem(error, fields.map(({ attribute }) => attribute)) : describeUnknownOutcome(button);
      if (isInOpenDialog(button)) focusRejected(form, error);
      showProblem(problem, message);
    }
    button.disabled = false;
  };
  return editor;
}
