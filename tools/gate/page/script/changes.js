// Dialogs in which the user confirms a change: sending an event, correcting an order, or creating one. An `outline` is
// the JSON description of a machine's rules, and its `ways` are the transitions.

/* Creates a form field for an attribute. `text` is the initial value of the field, if it has one. */
function formField({ attribute, needed, text }) {
  const common = { name: attribute.name, required: needed };
  const isChoice = attribute.type === 'enum' || attribute.type === 'boolean';
  const control = isChoice
    ? element('select', common, element('option', { value: '' }, needed ? 'Select' : '–'),
      ...(attribute.type === 'enum' ? attribute.values : ['true', 'false']).map((value) => element('option', { value }, value)))
    : element(text?.includes('\n') ? 'textarea' : 'input', { ...common, autocomplete: 'off', ...(attribute.type === 'timestamp' && { type: 'datetime-local', step: text ? '0.001' : '60' }),
      inputMode: attribute.type === 'integer' ? 'numeric' : attribute.type === 'number' ? 'decimal' : 'text',
      placeholder: { list: '[…]', map: '{…}', counts: '{"mug": 2}', amounts: '{"mug": 950}' }[attribute.type] || '' });
  if (text !== undefined) control.value = text;
  return element('label', {}, element('span', {}, `${attribute.name}${needed || text !== undefined ? '' : ' (optional)'}`), control);
}

/* Converts the value of an attribute to the text of its field. */
function valueToField({ type }, value) {
  if (value === undefined || value === null) return '';
  return type === 'timestamp' ? toLocal(Number(value) / 1000, 23) : formatValue(value);
}

/* Converts the text of a field to JSON of the attribute's type. A number keeps all its digits. */
function fieldToJson(attribute, text) {
  switch (attribute.type) {
    case 'integer': case 'number': case 'boolean': case 'list': case 'map': case 'counts': case 'amounts':
      try { JSON.parse(text); return text; } catch { return JSON.stringify(text); }
    case 'timestamp': return String(new Date(text).getTime() * 1000);
    default: return JSON.stringify(text);
  }
}

const TYPES = { string: 'text', integer: 'a whole number', number: 'a number', boolean: 'true or false',
  timestamp: 'a time', list: 'a list such as [1, "two"]', map: 'a map such as {"key": "value"}',
  counts: 'a map of names to numbers such as {"mug": 2}',
  amounts: 'a map of names to whole numbers of 0 or more such as {"mug": 950}' };

/* Describes an error. If a value has the wrong type, the error does not name the expected type, so this function looks
 * it up in `fields`. */
function describeProblem({ body, message }, fields) {
  const type = fields.find(({ attribute }) => attribute.name === body.attribute)?.attribute.type;
  return body.why === 'type' && TYPES[type] ? `\`${body.attribute}\` must be ${TYPES[type]}.` : message;
}

/* Every dialog has its own request id, so that repeats of a request are executed once. */
function newRequestId() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

const changeHeaders = () => ({ 'Content-Type': 'application/json', ...(!loggedIn() && { 'Quorder-Actor': 'web page' }) });

/* Returns the editor (see maps.js) for a field of a dialog. A field with `map` is edited value by value. */
function fieldEditor(field) {
  if (field.map) return mapEditor(field.attribute, field.map);
  const label = formField(field);
  return { nodes: [label], read: () => (label.lastChild.value === '' ? null : fieldToJson(field.attribute, label.lastChild.value)) };
}

/* Shows a dialog and calls `send(attributes, headers, form)` after the confirmation. `attributes` is a JSON object with
 * the values of all fields that are not empty. If `corrects` is set (a manual correction), `attributes` contains only
 * the changed fields, and null for a field that was emptied. A field marked `own` is not an attribute of the order, so
 * it is omitted, and `send` reads it from the form. */
function confirmChange({ title, text, fields, verb, send, corrects }) {
  const key = newRequestId();
  const problem = element('p', { className: 'say bad', role: 'alert', hidden: true });
  const button = element('button', { className: 'main', value: 'send' }, verb);
  const editors = fields.map(fieldEditor);
  const before = editors.map(({ read }) => (corrects ? read() : null));
  const form = showDialog(title, element('p', { className: 'soft' }, text), ...editors.flatMap(({ nodes }) => nodes), problem, closeButtons(button));
  form.onsubmit = async (event) => {
    event.preventDefault();
    const given = fields.flatMap(({ attribute }, place) => {
      const json = editors[place].read();
      return attribute.own || json === before[place] ? [] : [`${JSON.stringify(attribute.name)}:${json}`];
    });
    button.disabled = true;
    try {
      await send(`{${given.join(',')}}`, { 'Idempotency-Key': key, ...changeHeaders() }, form);
      $('#ask').close();
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      problem.hidden = false;
      problem.textContent = error.body.applied === false ? describeProblem(error, fields)
        : 'The outcome is unknown. Press the button again to find out. The change is made at most once.';
      form.elements[error.body.attribute]?.focus?.();
      problem.scrollIntoView({ block: 'nearest' });
    }
    button.disabled = false;
  };
}

/* Describes the states that an event can lead to, with their conditions. */
function describeWays(ways, state) {
  const places = new Map();
  for (const { to, when: condition } of ways) places.set(to, places.has(to) || !condition ? '' : ` ${condition}`);
  const there = [...places].filter(([to]) => to !== state).map(([to, condition]) => `to ${to}${condition}`);
  return [there.length && `goes from ${state} ${there.join(', or ')}`, places.has(state) && `stays in ${state}${places.get(state)}`]
    .filter(Boolean).join(', or ');
}

function confirmEvent(event, outline) {
  const { id, version, state } = order;
  const ways = outline ? outline.ways.filter((one) => one.from === state && one.event === event) : [];
  const isNeeded = ({ name }) => ways.every((way) => way.requires.includes(name));
  const isTaken = ({ name }) => ways.some((way) => way.requires.includes(name) || way.accepts.includes(name));
  const fields = outline ? outline.attributes.filter(isTaken).map((attribute) => ({ attribute, needed: isNeeded(attribute) })) : [];
  confirmChange({
    title: `Send “${event}” to ${id}?`,
    text: ways.length ? `The order ${describeWays(ways, state)}.` : '',
    fields: fields.sort((a, b) => b.needed - a.needed),
    verb: `Send ${event}`,
    send: async (attributes, headers) => {
      await callGateway(`/orders/${path(id)}/events/${path(event)}`, { method: 'POST',
        headers: { ...headers, 'If-Match': `"${version}"` }, body: `{"attributes":${attributes}}` });
      redraw();
    },
  });
}

/* Shows the dialog for a manual correction of the selected order. */
function confirmCorrection(outline) {
  const { id, version, state, attributes } = order;
  const reason = { name: 'reason for the correction', type: 'string', own: true };
  const place = { name: 'state of the order', type: 'enum', own: true, values: outline.states.map(({ name }) => name) };
  const field = (attribute) => {
    const value = Object.hasOwn(attributes, attribute.name) ? attributes[attribute.name] : null;
    return ['map', 'counts', 'amounts'].includes(attribute.type) ? { attribute, map: value || {} }
      : { attribute, needed: false, text: valueToField(attribute, value) };
  };
  confirmChange({
    title: `Correct ${id}?`,
    text: 'This sets the state and the values directly, whatever the machine allows. Effects of earlier events are not reverted. To remove a value, empty its field.',
    fields: [{ attribute: reason, needed: true }, { attribute: place, needed: true, text: state },
      ...outline.attributes.map(field)],
    verb: 'Correct order',
    corrects: true,
    send: async (changes, headers, form) => {
      const next = form.elements[place.name].value;
      await callGateway(`/orders/${path(id)}/amend`, { method: 'POST', headers: { ...headers, 'If-Match': `"${version}"` },
        body: `{"reason":${JSON.stringify(form.elements[reason.name].value)},${next === state ? '' : `"state":${JSON.stringify(next)},`}"attributes":${changes}}` });
      redraw();
    },
  });
}

async function confirmNewOrder() {
  const machine = chosen.machine;
  const { outline } = await callGateway(`/machines/${path(machine)}`); // The machine may have a new version since the page was opened.
  if (!outline) return;
  const needed = outline.attributes.filter((attribute) => attribute.required);
  const own = { name: 'order id', type: 'string', own: true };
  confirmChange({
    title: `Create an order of “${machine}”?`,
    text: `Its first state is ${outline.initial}.`,
    fields: [{ attribute: own, needed: false }, ...needed.map((attribute) => ({ attribute, needed: true }))],
    verb: 'Create order',
    send: async (attributes, headers, form) => {
      const id = form.elements[own.name].value;
      const receipt = await callGateway('/orders', { method: 'POST', headers,
        body: `{"machine":${JSON.stringify(machine)},${id && `"id":${JSON.stringify(id)},`}"attributes":${attributes}}` });
      choose({ order: receipt.id });
    },
  });
}
