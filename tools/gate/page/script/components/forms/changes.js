// Dialogs in which the user confirms a change, such as correcting an order or creating one.

/* Describes why an input or a change was rejected. `attributes` are those of the dialog. The cluster's own message does
 * not name the expected type, and has money in minor units. */
function describeProblem({ body = {}, message }, attributes) {
  const { type, money } = (!body.order && attributes.find(({ name }) => name === body.attribute)) || {};
  if (body.why === 'type' && TYPES[type]) return `\`${body.attribute}\` must be ${TYPES[type]}.`;
  return money && ['min', 'max'].includes(body.why) ? `${body.attribute} ${WHY[body.why]}.` : message;
}

const UNKNOWN_OUTCOME = 'The outcome is unknown. Press the button again to find out. The change is made at most once.';

/* Reports whether an attempt has certainly changed nothing. Throws an error of the script again. */
function isRejected(error) {
  if (!(error instanceof Problem || error instanceof InputError)) throw error;
  return error instanceof InputError || error.body.applied === false;
}

function focusRejected(form, error) {
  (error.control ?? form.elements.namedItem(error.body.attribute))?.focus?.();
}

/* Every dialog has its own request id, so that repeats of a request are executed once. */
function newRequestId() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

const changeHeaders = () => ({ 'Content-Type': 'application/json', ...(!loggedIn() && { 'Quorder-Actor': 'web page' }) });

/* Shows a dialog and calls `send(attributes, headers, form)` after the confirmation. See fieldsEditor() for `fields`,
 * `values` and `attributes`. `warn` gets the same arguments first. If it returns a warning, that needs another confirmation. */
function confirmChange({ title, text, fields, values, verb, warn, send }) {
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
      const warning = await warn?.(editor.read(), changeHeaders(), form);
      if (warning && warning !== warned) {
        warned = warning;
        showProblem(problem, `${warning} Press “${verb}” again to confirm.`);
      } else {
        await send(editor.read(), { 'Idempotency-Key': key, ...changeHeaders() }, form);
        $('#ask').close();
      }
    } catch (error) {
      const message = isRejected(error) ? describeProblem(error, fields.map(({ attribute }) => attribute)) : UNKNOWN_OUTCOME;
      focusRejected(form, error);
      showProblem(problem, message);
    }
    button.disabled = false;
  };
}

/* Shows the dialog for a manual correction of the selected order. */
function confirmCorrection(outline) {
  const { id, version, state, attributes } = order;
  const reason = { name: 'reason for the correction', type: 'string', own: true };
  const place = { name: 'state of the order', type: 'enum', own: true, values: outline.states.map(({ name }) => name) };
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
  confirmChange({
    title: `Correct ${id}?`,
    text: 'This sets the state and the values directly, whatever the machine allows. Effects of earlier events are not reverted. To remove a value, empty its field.',
    fields: [{ attribute: reason, needed: true }, { attribute: place, needed: true, text: state },
      ...outline.attributes.map(field)],
    verb: 'Correct order',
    values: attributes,
    warn: async (changes, headers, form) => {
      // The real request explains a refusal, or repeats a correction whose answer was lost. Older nodes reject `explain`.
      const { hazards = [] } = await amend(changes, headers, form, '"dry_run":true,"explain":true,').catch((error) => {
        if (error.status >= 400 && error.status < 429) return {};
        throw error;
      });
      // The form itself shows the new values, so they alone need no second look.
      return hazards.some(({ kind }) => kind !== 'values')
        && `With this correction, ${hazards.flatMap(({ reasons }) => Object.keys(reasons)).join(', and ')}.`;
    },
    send: async (changes, headers, form) => {
      await amend(changes, headers, form, '');
      redraw();
    },
  });
}

async function confirmNewOrder() {
  const machine = chosen.machine;
  const { outline } = await callGateway(`/machines/${path(machine)}`); // The machine may have a new version since the page was opened.
  if (!outline) return;
  if (machine === STOCK_MACHINE && bookingsOf(outline, 'stock').length > 0) {
    showBookingHelp();
    return;
  }
  const needed = outline.attributes.filter((attribute) => attribute.required);
  const currencies = outline.attributes.filter(({ name, required }) => !required && needed.some(({ money }) => money?.attribute === name));
  const field = (attribute) => ({ attribute, needed: attribute.required, ...(['counts', 'amounts'].includes(attribute.type) && { map: {} }) });
  const own = { name: 'order id', type: 'string', own: true };
  confirmChange({
    title: `Create an order of “${machine}”?`,
    text: `Its first state is ${outline.initial}.`,
    fields: [{ attribute: own, needed: false }, ...[...currencies, ...needed].map(field)],
    verb: 'Create order',
    send: async (attributes, headers, form) => {
      const id = form.elements[own.name].value;
      const receipt = await callGateway('/orders', { method: 'POST', headers,
        body: `{"machine":${JSON.stringify(machine)},${id && `"id":${JSON.stringify(id)},`}"attributes":${attributes}}` });
      choose({ order: receipt.id, show: null });
    },
  });
}
