// The dialog that sends an event. Its button first requests a preview, and then sends exactly the previewed event. Each
// dry run is an entry in the cluster's log, so typing does not start one.

import { describeAttribute, totalAttribute } from '../../base/attributes.js';
import { count } from '../../base/format.js';
import { callGateway, changeHeaders, newRequestId, path } from '../../base/gateway.js';
import { ownValue } from '../../base/json.js';
import { closeButtons, closeDialogOf, isInOpenDialog, problemElement, showDialog, showProblem } from '../dialog.js';
import { element } from '../dom.js';
import { describeProblem, describeUnknownOutcome, focusRejected, isRejected } from './changes.js';
import { fieldsEditor } from './fields.js';
import { orderItems } from './items.js';
import { describePreview } from './preview.js';

/* Returns the fields of an event, needed ones first. `ways` are its transitions from the order's state. */
export function eventFields(target, outline, ways) {
  const isTaken = ({ name }) => ways.some((way) => way.requires.includes(name) || way.accepts.includes(name));
  const field = (attribute) => ({
    attribute,
    needed: ways.every((way) => way.requires.includes(attribute.name)),
    ...(attribute.type === 'counts' && { items: orderItems(target, outline, attribute) }),
    ...(['map', 'amounts'].includes(attribute.type) && { map: ownValue(target.attributes, attribute.name) ?? {} }),
  });
  return (outline?.attributes ?? []).filter(isTaken).map(field).sort((a, b) => b.needed - a.needed);
}

/* Names the order's state and its total, which the dialog hides on a small screen. */
function describeTarget(target, outline) {
  const sum = totalAttribute(target, outline);
  return `In ${target.state}${sum ? ` · ${sum.name} ${describeAttribute(sum, target.attributes[sum.name], target.attributes)}` : ''}`;
}

/* Sends an event, or its dry run, unless the order has changed since it was read. */
export function postEvent({ id, version }, event, body, headers) {
  return callGateway(`/orders/${path(id)}/events/${path(event)}`,
    { method: 'POST', headers: { ...changeHeaders(), 'If-Match': `"${version}"`, ...headers }, body });
}

export class EventDialog {
  previewed = null;  // { attributes, key } of the event that the button will send.
  isUnknown = false; // An attempt to send the event may have succeeded, so it can only be repeated.
  isStale = false;   // The order has changed since `target` was read.
  summary = element('p', { className: 'soft' });
  reason = element('input', { name: 'reason for the event', autocomplete: 'off', maxLength: 256 });
  preview = element('div', { id: 'preview', className: 'whole', role: 'status' });
  problem = problemElement();
  button = element('button', { className: 'main' }, 'Preview');

  constructor(target, event, outline, onSent) {
    Object.assign(this, { target, event, outline, onSent });
    const ways = (outline?.ways ?? []).filter((way) => way.from === target.state && way.event === event);
    this.fields = eventFields(target, outline, ways);
    this.editor = fieldsEditor(this.fields, target.attributes);
  }

  show() {
    this.summary.textContent = describeTarget(this.target, this.outline);
    this.editor.node.addEventListener('input', () => this.dropPreview());
    this.inputs = element('fieldset', { className: 'plain' }, this.editor.node,
      element('label', {}, element('span', {}, 'Reason for the history (optional)'), this.reason));
    this.form = showDialog(`Send “${this.event}” to ${this.target.id}?`, this.summary, this.inputs, this.preview, this.problem, closeButtons(this.button));
    this.form.onsubmit = (event) => {
      event.preventDefault();
      this.advance();
    };
    if (this.fields.length === 0) this.advance();
  }

  dropPreview() {
    this.previewed = null;
    this.preview.replaceChildren();
    this.problem.hidden = true;
    this.button.textContent = 'Preview';
  }

  async advance() {
    const focused = document.activeElement;
    const isSending = this.previewed !== null;
    this.problem.hidden = true;
    this.button.disabled = true;
    const error = await (isSending ? this.send() : this.showPreview()).then(() => null, (thrown) => thrown);
    if (!isInOpenDialog(this.button)) {
      if (error && isSending) this.showFailure(error);
      return;
    }
    this.button.disabled = false;
    this.inputs.disabled = false;
    if (!this.form.contains(document.activeElement)) focused.focus({ preventScroll: true });
    if (error) this.showFailure(error);
  }

  async describeDryRun(attributes) {
    const { preview } = await postEvent(this.target, this.event, `{"dry_run":true,"attributes":${attributes}}`);
    const omitted = element('p', { className: 'warn' }, `Also changes ${count(preview.omitted, 'order')} that cannot be shown to you.`);
    return [...await describePreview(preview.events, this.target), ...(preview.omitted > 0 ? [omitted] : [])];
  }

  async showPreview() {
    if (this.isStale) {
      this.target = await callGateway(`/orders/${path(this.target.id)}`);
      this.summary.textContent = describeTarget(this.target, this.outline);
      this.isStale = false;
    }
    const attributes = this.editor.read();
    const content = await this.describeDryRun(attributes);
    if (attributes !== this.editor.read()) return; // The user has continued to type.
    this.previewed = { attributes, key: newRequestId() };
    this.preview.replaceChildren(...content);
    this.preview.scrollIntoView({ block: 'nearest' });
    this.button.textContent = `Send ${this.event}`;
  }

  async send() {
    const { attributes, key } = this.previewed;
    const reason = this.reason.value.trim();
    this.inputs.disabled = true;
    await postEvent(this.target, this.event, `{${reason && `"reason":${JSON.stringify(reason)},`}"attributes":${attributes}}`, { 'Idempotency-Key': key });
    closeDialogOf(this.button);
    this.onSent();
  }

  showFailure(error) {
    // Only the machine's refusal shows that an earlier attempt had no effect either.
    const isSettled = isRejected(error) && (!this.isUnknown || [409, 412, 422].includes(error.status));
    this.isUnknown = this.previewed !== null && !isSettled;
    this.inputs.disabled = this.isUnknown;
    if (this.isUnknown) {
      showProblem(this.problem, describeUnknownOutcome(this.button));
      return;
    }
    this.isStale ||= error.body?.code === 'version_conflict';
    this.dropPreview();
    if (isInOpenDialog(this.button)) focusRejected(this.form, error);
    showProblem(this.problem, isSettled ? this.describeRejection(error) : 'The preview has not arrived, and nothing was changed. Try again.');
  }

  describeRejection(error) {
    const { code, when, order: other } = error.body ?? {};
    if (code === 'version_conflict') return 'The order has changed in the meantime, so the event was not sent. Check a new preview.';
    if (when && !other) return `Not possible: the rules allow “${this.event}” only if ${when}.`;
    return `${code ? 'Not possible: ' : ''}${describeProblem(error, this.outline?.attributes ?? [])}`;
  }
}
