// The dialog that corrects an order manually.

import { callGateway, path } from '../../base/gateway.js';
import { ownValue } from '../../base/json.js';
import { statesInSequence } from '../../base/states.js';
import { confirmChange } from '../../components/forms/changes.js';
import { valueToField } from '../../components/forms/fields.js';

const ACCEPT = '"accept":["stock"],';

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
  let changesStock = false; // The user then confirms a warning, which is the consent.
  confirmChange({
    title: `Correct ${id}?`,
    text: 'This sets the state and the values directly, whatever the machine allows. Effects of earlier events are not reverted. To remove a value, empty its field.',
    fields: [{ attribute: reason, needed: true }, { attribute: place, needed: true, text: state },
      ...outline.attributes.map(field)],
    verb: 'Correct order',
    values: attributes,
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
      await amend(changes, headers, form, changesStock ? ACCEPT : '');
      onCorrected();
    },
  });
}
