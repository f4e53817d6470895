// Previews and sends one event to many orders. Each order gets the same requests as in send.js, so the same permissions
// apply. Both requests name the listed version, and the request id derives from it, so a retry from any tab is safe.

import { forEachInWindow, sleep } from '../../base/common.js';
import { callGateway, path } from '../../base/gateway.js';
import { bulkRequestId } from '../../base/history.js';
import { diagnose } from '../../base/reasons.js';
import { describeRefusal } from '../../base/rejections.js';
import { isFinal } from '../../base/states.js';
import { isRejected } from '../../components/forms/changes.js';
import { postEvent } from '../../components/forms/send.js';

const BULK_RETRY_MS = [250, 1000, 3000]; // The gateway retries too, so these mainly bridge a lost connection to it.
export const CHANGED = 'The order has changed since it was listed';

/* Reports whether the cluster has decided about this order, so that a retry would not help. */
const isRefusal = ({ status, body }) => body?.applied === false && [403, 404, 409, 412, 422].includes(status);

function describeSkip({ body, message }) {
  if (['version_conflict', 'request_id_reused'].includes(body.code)) return CHANGED;
  if (body.code === 'forbidden') return message;
  return `${body.order ? `Refused by ${body.order}` : 'Refused'}: ${describeRefusal({ code: body.code, details: body })}`;
}

export class BulkSend {
  isStopped = false;

  /* Each item's status goes from `new` to `ready` in the preview, and then to `sent`. It is `unknown` while a request
   * may have been executed. Both steps can also end in `skipped`, with the cause in `why`. */
  constructor(orders, { event, attributes, repeats }) {
    Object.assign(this, { event, attributes, repeats });
    this.items = orders.map((target) => ({ target, status: 'new' }));
  }

  having(...statuses) {
    return this.items.filter(({ status }) => statuses.includes(status));
  }

  /* Counts the orders that the event will end. */
  countEnding() {
    return this.having('ready', 'unknown').filter(({ target: { id, outline }, preview }) =>
      preview.events.some((one) => one.id === id && isFinal(outline, one.to))).length;
  }

  async previewItem(item) {
    // After a restore, or a removal by retention, the same id and version can have other values.
    const current = await callGateway(`/orders/${path(item.target.id)}`).catch((error) => (error.status === 404 ? null : Promise.reject(error)));
    if (current && (current.created_at !== item.target.created_at || current.updated_at !== item.target.updated_at)) {
      Object.assign(item, { status: 'skipped', why: CHANGED });
      return;
    }
    // If the event stays in its state, the orders of an interrupted send are listed again, with new versions.
    item.isRepeat = (await diagnose(item.target)).bulkEvents.includes(this.event);
    if (item.isRepeat && !this.repeats) {
      Object.assign(item, { status: 'skipped', why: `Already received “${this.event}” in an earlier bulk send` });
      return;
    }
    item.preview = (await postEvent(item.target, this.event, `{"dry_run":true,"attributes":${this.attributes}}`)).preview;
    item.status = 'ready';
  }

  async sendItem(item, reason) {
    const before = item.status;
    item.status = 'unknown';
    try {
      await postEvent(item.target, this.event, `{"reason":${JSON.stringify(reason)},"attributes":${this.attributes}}`,
        { 'Idempotency-Key': bulkRequestId(item.target) });
      item.status = 'sent';
    } catch (error) {
      if (isRejected(error)) item.status = before;
      throw error;
    }
  }

  async settle(item, step) {
    for (let retries = 0; !this.isStopped; retries += 1) {
      try {
        await step(item);
        return;
      } catch (error) {
        // Nodes check permissions before the request id, so status 403 does not reveal the outcome of an earlier attempt.
        if (isRefusal(error) && !(item.status === 'unknown' && error.status === 403)) {
          Object.assign(item, { status: 'skipped', why: describeSkip(error) });
          return;
        }
        if (retries === BULK_RETRY_MS.length || !(error.status === 0 || error.status >= 500)) throw error;
        await sleep(BULK_RETRY_MS[retries]);
      }
    }
  }

  /* Stops at the first error that is not a refusal, and throws it. */
  process(items, step, onProgress) {
    this.isStopped = false;
    return forEachInWindow(items, (item) => this.settle(item, step).then(onProgress), () => !this.isStopped);
  }

  preview(onProgress) {
    return this.process(this.having('new'), (item) => this.previewItem(item), onProgress);
  }

  send(reason, onProgress) {
    return this.process(this.having('ready', 'unknown'), (item) => this.sendItem(item, reason), onProgress);
  }
}
