// The dialog that sends one event to the selected orders. Its button previews, then sends, and resumes after a stop.

import { chosen } from '../../base/address.js';
import { PROGRESS_MS } from '../../base/common.js';
import { count, number } from '../../base/format.js';
import { formatValue, ownValue } from '../../base/json.js';
import { reasonOf } from '../../base/reasons.js';
import { showError, throttle } from '../../components/alerts.js';
import { isInOpenDialog, problemElement, showDialog, showProblem } from '../../components/dialog.js';
import { $, element } from '../../components/dom.js';
import { replaceContent } from '../../components/focus.js';
import { focusRejected, isRejected } from '../../components/forms/changes.js';
import { fieldsEditor } from '../../components/forms/fields.js';
import { InputError } from '../../components/forms/inputs.js';
import { eventFields } from '../../components/forms/send.js';
import { showNotice } from '../../components/notices.js';
import { offerLoginInNewTab } from '../../components/session.js';
import { BulkSend, CHANGED } from './bulk.js';
import { describeBulkPreview, describeBulkResult, tally } from './bulk_report.js';
import { GROUPS_MAX, focusList } from './listing.js';

const REASON_BYTES_MAX = 256;

/* Returns the attributes that have the same value in all orders, such as a currency. */
function sharedAttributes(orders) {
  return Object.fromEntries(Object.entries(orders[0].attributes)
    .filter(([name, value]) => orders.every(({ attributes }) => formatValue(ownValue(attributes, name)) === formatValue(value))));
}

export class BulkDialog {
  bulk = null;
  phase = 'editing'; // Then `previewed`, and `sending`, from which on the inputs are fixed.
  isBusy = false;
  redraw = throttle(async () => this.draw(), PROGRESS_MS);
  targets = element('div', { id: 'targets' });
  reason = element('input', { name: 'reason for the event', autocomplete: 'off', maxLength: REASON_BYTES_MAX });
  repeats = element('input', { type: 'checkbox', name: 'repeat the event' });
  repeatsLabel = element('label', { hidden: true }, this.repeats, ' Send it again to orders that have already received it');
  progress = element('progress', { 'aria-label': 'Progress' });
  report = element('div', { id: 'preview', className: 'whole', role: 'status' });
  problem = problemElement();
  button = element('button', { className: 'main' });
  closer = element('button', { type: 'button', onclick: () => (this.isBusy ? this.stop() : $('#ask').close()) });

  constructor(orders, event, onChanged) {
    Object.assign(this, { orders, event, onChanged });
    const able = orders.filter(({ allowed }) => allowed.includes(event));
    const { outline } = able.reduce((a, b) => (b.machine_version > a.machine_version ? b : a));
    const ways = able.flatMap((one) => (one.outline?.ways ?? []).filter((way) => way.from === one.state && way.event === event));
    const attributes = sharedAttributes(able);
    // The orders have different items, so the user types their names.
    this.fields = eventFields({ attributes }, outline, ways).map(({ items, ...field }) => (items ? { ...field, map: {} } : field));
    this.editor = fieldsEditor(this.fields, attributes);
  }

  show() {
    const oninput = () => this.dropPreview();
    this.values = element('fieldset', { className: 'plain', oninput }, this.editor.node, this.repeatsLabel);
    this.form = showDialog(`Send “${this.event}” to ${count(this.orders.length, 'order')} of “${this.orders[0].machine}”?`, element('div', { id: 'bulk' },
      this.targets, this.values, element('label', {}, element('span', {}, 'Reason for the history'), this.reason),
      this.progress, this.report, this.problem), element('div', { className: 'buttons' }, this.closer, this.button));
    this.form.onsubmit = (event) => {
      event.preventDefault();
      this.advance();
    };
    this.reason.oninput = () => { this.problem.hidden ||= this.phase === 'previewed'; };
    this.watchClosing();
    this.drawTargets();
    this.draw();
    this.reason.focus();
    if (!this.fields.some(({ needed }) => needed)) this.advance();
  }

  /* Escape first stops a send, so that the user sees how far it has got. */
  watchClosing() {
    const listeners = new AbortController();
    const { signal } = listeners;
    const isSending = () => this.isBusy && this.phase === 'sending';
    addEventListener('beforeunload', (event) => isSending() && event.preventDefault(), { signal });
    $('#ask').addEventListener('cancel', (event) => {
      if (isSending()) event.preventDefault();
      this.stop();
    }, { signal });
    $('#ask').addEventListener('close', () => {
      listeners.abort();
      this.stop();
      if (this.phase !== 'sending' && !this.bulk?.items.some(({ why }) => why === CHANGED)) return;
      focusList();
      this.onChanged().catch(showError);
    }, { signal });
  }

  stop() {
    if (this.bulk) this.bulk.isStopped = true;
  }

  dropPreview() {
    this.stop();
    this.bulk = null;
    this.phase = 'editing';
    this.report.replaceChildren();
    this.problem.hidden = true;
    this.draw();
  }

  drawTargets() {
    const isVaried = chosen.reason && new Set(this.orders.map(reasonOf)).size > GROUPS_MAX;
    const why = (one) => (isVaried ? `reason contains “${chosen.reason}”` : reasonOf(one));
    this.targets.replaceChildren(...tally(this.orders.map((target) => ({ target })), ({ target }) => `${target.state} · ${why(target)}`));
  }

  draw() {
    const { phase, isBusy, orders } = this;
    const left = this.bulk?.having(...(phase === 'editing' ? ['new'] : ['ready', 'unknown'])).length ?? orders.length;
    const labels = { editing: 'Preview', previewed: `Send to ${count(left, 'order')}`, sending: `Resume (${number(left)} left)` };
    this.button.textContent = isBusy ? `${phase === 'editing' ? 'Checking' : 'Sending'}: ${number(left)} left` : labels[phase];
    this.button.classList.toggle('danger', phase !== 'editing' && this.bulk.countEnding() > 0);
    this.button.hidden = !isBusy && phase !== 'editing' && left === 0;
    this.button.disabled = isBusy || this.button.hidden;
    this.closer.textContent = isBusy ? 'Stop' : 'Close';
    this.values.disabled = phase === 'sending';
    this.reason.disabled = phase === 'sending';
    Object.assign(this.progress, { hidden: !isBusy, max: orders.length, value: orders.length - left });
  }

  async advance() {
    this.problem.hidden = true;
    this.isBusy = true;
    const error = await (this.phase === 'editing' ? this.showPreview() : this.send()).then(() => null, (thrown) => thrown);
    this.isBusy = false;
    if (!isInOpenDialog(this.button)) {
      if (this.phase === 'sending') showNotice(element('b', {}, `The dialog closed while “${this.event}” was being sent.`), ...describeBulkResult(this.bulk));
      return;
    }
    this.draw();
    if (!this.form.contains(document.activeElement)) (this.button.hidden ? this.closer : this.button).focus();
    if (error) this.showFailure(error);
  }

  async showPreview() {
    this.bulk ??= new BulkSend(this.orders, { event: this.event, attributes: this.editor.read(), repeats: this.repeats.checked });
    const { bulk } = this;
    this.draw();
    await bulk.preview(this.redraw);
    const content = await describeBulkPreview(bulk);
    if (bulk.isStopped) return;
    this.phase = 'previewed';
    this.repeatsLabel.hidden = !bulk.items.some(({ isRepeat }) => isRepeat);
    replaceContent(this.report, ...content);
    this.report.scrollIntoView({ block: 'nearest' });
  }

  async send() {
    const reason = this.reason.value.trim();
    if (reason === '') throw new InputError(this.reason, 'Give a reason. It is stored in the history of each order.');
    if (new TextEncoder().encode(reason).length > REASON_BYTES_MAX) throw new InputError(this.reason, `Shorten the reason to ${REASON_BYTES_MAX} bytes.`);
    this.phase = 'sending';
    this.draw();
    await this.bulk.send(reason, this.redraw).finally(() => replaceContent(this.report, ...describeBulkResult(this.bulk)));
  }

  showFailure(error) {
    if (isRejected(error)) focusRejected(this.form, error);
    if (error.status === 401) offerLoginInNewTab();
    const advice = this.phase === 'sending' ? 'It is safe to resume: each order receives the event at most once.' : 'Nothing was changed.';
    showProblem(this.problem, error instanceof InputError ? error.message : `${error.message} ${advice}`);
  }
}
