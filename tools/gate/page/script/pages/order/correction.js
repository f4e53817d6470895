// The dialog that corrects an order manually.

import { callGateway, path } from '../../base/gateway.js';
import { ownValue } from '../../base/json.js';
import { statesInSequence } from '../../base/states.js';
import { confirmChange } from '../../components/forms/changes.js';
import { valueToField } from '../../components/forms/fields.js';

/* Shows the dialog for a manual correction of an order. Calls `onCorrected` after the change. */
export function confirmCorrection({ id, version, state, attributes }, outline, onCorrected) {
  const reason = { name: 'reason for the correction', type: 'string', own: true };
  const place = { name: 'state of the order', type: 'enum', own: true, values: statesInSequence(outline) };
  const field = (attribute) => {
    const value = ownValue(attributes, attribute.name);
    return ['map', 'counts', 'amounts'].includes(attribute.type) ? { attribute, map: value || {} }
      : { attribute, needed: false, text: valueToField(attribute, value) };
  };
  const amend = (changes, headers, form, more) => {
    const next = form.elements[place.name].value;
    return callGateway(`/orders/${path(id)}/amend`, { method: 'POST', headers: { ...headers, 'If-Match': `"${version}"` },
      body: `{${more}"reason":${JSON.stringify(form.elements[reason.name].value)},${next === state ? '' : `"state":${JSON.stringify(next)},`}"attributes":${changes}}` });
  };
  let accept = ''; // The consent that the warning has asked for.
  const rehearse = (...sent) => amend(...sent, `${accept}"dry_run":true,"explain":true,`).catch(async (error) => {
    if (error.body?.code === 'needs_consent' && !accept) {
      accept = `"accept":${JSON.stringify([error.body.kind])},`;
      const order = await rehearse(...sent);
      return { ...order, needsConsent: Boolean(order.hazards) };
    }
    // The real request explains a refusal, or repeats a correction whose answer was lost.
    if (error.status >= 400 && error.status < 429) return {};
    throw error;
  });
  confirmChange({
    title: `Correct ${id}?`,
    text: 'This sets the state and the values directly, whatever the machine allows. Effects of earlier events are not reverted. To remove a value, empty its field.',
    fields: [{ attribute: reason, needed: true }, { attribute: place, needed: true, text: state },
      ...outline.attributes.map(field)],
    verb: 'Correct order',
    values: attributes,
    warn: async (changes, headers, form) => {
      accept = '';
      const { hazards = [], needsConsent } = await rehearse(changes, headers, form);
      accept = needsConsent ? accept : '';
      // The form itself shows the new values, so they alone need no second look.
      return hazards.some(({ kind }) => kind !== 'values')
        && `With this correction, ${hazards.flatMap(({ reasons }) => Object.keys(reasons)).join(', and ')}.`
          + (needsConsent ? ' These goods will be for sale again. If they have left, send the event instead.' : '');
    },
    send: async (changes, headers, form) => {
      await amend(changes, headers, form, accept);
      onCorrected();
    },
  });
}
