// The dialog that corrects an order manually.

import { callGateway, path } from '../../base/gateway.js';
import { ownValue, parseExact } from '../../base/json.js';
import { statesInSequence } from '../../base/states.js';
import { confirmChange, refusal } from '../../components/forms/changes.js';
import { valueToField } from '../../components/forms/fields.js';
import { describeConflict } from './conflict.js';

const ACCEPT = '"accept":["stock"],';
const REASON_FIELD = 'reason for the correction';
const STATE_FIELD = 'state of the order';

function correctionFields({ state, attributes, outline }) {
  const field = (attribute) => {
    const value = ownValue(attributes, attribute.name);
    return ['map', 'counts', 'amounts'].includes(attribute.type) ? { attribute, map: value || {} }
      : { attribute, needed: false, text: valueToField(attribute, value) };
  };
  return [{ attribute: { name: REASON_FIELD, type: 'string', own: true }, needed: true },
    { attribute: { name: STATE_FIELD, type: 'enum', own: true, values: statesInSequence(outline) }, needed: true, text: state },
    ...outline.attributes.map(field)];
}

/* Reads the order again, updates the fields that the user has not changed, and returns the order. */
async function rereadOrder(old, editor) {
  const current = { ...await callGateway(`/orders/${path(old.id)}`), outline: old.outline };
  if (current.machine_version !== old.machine_version) {
    throw refusal('Nothing was corrected, because the order has moved to another version of its machine. Close this form, and open it again.');
  }
  const state = editor.node.elements[STATE_FIELD];
  if (state.value === old.state) state.value = current.state;
  editor.update(correctionFields(current), current.attributes);
  return current;
}

/* Shows the dialog for a manual correction of an order, which has its `outline`. Calls `onCorrected` after the change. */
export function confirmCorrection(target, onCorrected) {
  let order = target; // The last version that the form has shown.
  const amend = (changes, headers, { elements }, more) => {
    const next = elements[STATE_FIELD].value;
    return callGateway(`/orders/${path(order.id)}/amend`, { method: 'POST', headers: { ...headers, 'If-Match': `"${order.version}"` },
      body: `{${more}"reason":${JSON.stringify(elements[REASON_FIELD].value)},${next === order.state ? '' : `"state":${JSON.stringify(next)},`}"attributes":${changes}}` });
  };
  let changesStock = false; // The user then confirms a warning, which is the consent.
  const editor = confirmChange({
    title: `Correct ${order.id}?`,
    text: 'This sets the state and the values directly, whatever the machine allows. Effects of earlier events are not reverted. To remove a value, empty its field.',
    fields: correctionFields(order),
    verb: 'Correct order',
    values: order.attributes,
    warn: async (changes, headers, form) => {
      // The real request explains a refusal, or repeats a correction whose answer was lost.
      const { hazards = [] } = await amend(changes, headers, form, `${ACCEPT}"dry_run":true,"explain":true,`).catch((error) => {
        if (error.status >= 400 && error.status < 429) return {};
        throw error;
      });
      changesStock = hazards.some(({ kind }) => kind === 'stock');
      // The form itself shows the new values, so they alone need no second look.
      return hazards.some(({ kind }) => kind !== 'values')
        && `With this correction, ${hazards.flatMap(({ reasons }) => Object.keys(reasons)).join(', and ')}.`
          + (changesStock ? ' Released goods are for sale again. If they have left, send the event instead.' : '');
    },
    send: async (changes, headers, form) => {
      await amend(changes, headers, form, changesStock ? ACCEPT : '').catch(async (error) => {
        if (error.body?.code !== 'version_conflict') throw error;
        const old = order;
        order = await rereadOrder(old, editor);
        throw refusal(describeConflict(old, order, JSON.parse(changes, parseExact)));
      });
      onCorrected();
    },
  });
}
