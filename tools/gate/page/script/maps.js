// Edits a map, such as an address, with one form field for each of its values. A map is sent as a whole, so values that
// the user has not changed must be sent exactly as they were received.
//
// An editor is { nodes, read }. `read()` returns the JSON of the edited value, or null if the user has removed it.

const NUMBER_FIELD = { inputMode: 'decimal', pattern: '-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+\\-]?\\d+)?', title: 'A number, such as 12 or 0.5' };

/* Makes the form reject the text of a control unless it is empty or a JSON list or map, like `original`. */
function requireSameKind(control, original) {
  const fits = () => {
    try {
      const value = JSON.parse(control.value);
      return Array.isArray(original) ? Array.isArray(value) : isMap(value);
    } catch {
      return control.value === '';
    }
  };
  control.oninput = () => control.setCustomValidity(fits() ? '' : `Enter ${TYPES[Array.isArray(original) ? 'list' : 'map']}.`);
}

function valueControl(name, value, json) {
  const text = value === null ? '' : typeof value === 'string' ? value : json;
  const control = typeof value === 'boolean'
    ? element('select', { name }, ...['', 'true', 'false'].map((one) => element('option', { value: one }, one || '–')))
    : element(text.includes('\n') ? 'textarea' : 'input', { name, autocomplete: 'off', ...(isNumber(value) && NUMBER_FIELD) });
  control.value = text;
  if (value !== null && typeof value === 'object') requireSameKind(control, value);
  return control;
}

/* Returns an editor for `map[key]` that keeps the type of the value. `names` is the path from the attribute to `map`. */
function valueEditor(map, key, names) {
  const value = map[key];
  const place = [...names, key];
  if (isMap(value) && Object.keys(value).length > 0) return entriesEditor(value, place, []);
  const json = jsonOf(map, key);
  const control = valueControl(place.join('.'), value, json);
  const before = control.value;
  const isInteger = (text) => /^-?\d+$/.test(text);
  const read = () => {
    const text = control.value;
    if (text === before) return json;
    if (text === '') return null;
    if (value === null || typeof value === 'string') return JSON.stringify(text);
    return isNumber(value) && !isInteger(json) && isInteger(text) ? `${text}.0` : text;
  };
  return { nodes: [element('label', {}, element('span', { className: 'whole' }, place.slice(1).join(' › ')), control)], read };
}

/* Returns an editor for all values of a map. `added` has the editors of new entries, each with a function `key()`. */
function entriesEditor(map, names, added) {
  const editors = Object.keys(map).map((key) => ({ key: () => key, ...valueEditor(map, key, names) }));
  const read = () => {
    const entries = [...editors, ...added].map((one) => [one.key(), one.read()]).filter(([, json]) => json !== null);
    return entries.length > 0 ? `{${entries.map(([key, json]) => `${JSON.stringify(key)}:${json}`).join(',')}}` : null;
  };
  return { nodes: editors.flatMap(({ nodes }) => nodes), read };
}

/* Returns an editor for a new entry. Its value is a string, or a number in counts and amounts. */
function newEntryEditor(type, isTaken) {
  const key = element('input', { 'aria-label': 'Name of the new field', placeholder: 'name', autocomplete: 'off' });
  const value = element('input', { 'aria-label': 'Value of the new field', placeholder: 'value', autocomplete: 'off', ...(type !== 'map' && NUMBER_FIELD) });
  const oninput = () => {
    key.required = value.value !== '';
    value.required = key.value !== '';
    key.setCustomValidity(key.value !== '' && isTaken(key.value) ? 'Another field has this name.' : '');
  };
  return { nodes: [element('div', { className: 'entry', oninput }, key, value)], key: () => key.value,
    read: () => (value.value === '' ? null : type === 'map' ? JSON.stringify(value.value) : value.value) };
}

/* Returns an editor for an attribute of the type map, counts or amounts. */
function mapEditor({ name, type }, map) {
  const added = [];
  const { nodes, read } = entriesEditor(map, [name], added);
  const isTaken = (key) => Object.hasOwn(map, key) || added.filter((one) => one.key() === key).length > 1;
  const onclick = ({ target }) => {
    const editor = newEntryEditor(type, isTaken);
    added.push(editor);
    target.before(...editor.nodes);
    editor.nodes[0].firstChild.focus();
  };
  return { read, nodes: [element('fieldset', { name }, element('legend', {}, name), ...nodes,
    element('button', { type: 'button', className: 'quiet', onclick }, type === 'map' ? 'Add a field' : 'Add an item'))] };
}
