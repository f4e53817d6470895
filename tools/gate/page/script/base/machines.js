// State machines: their tabs, the state diagram (the picture), and the number of orders in each state.

// Maps a machine's name to { counts, outline }. `counts` has the number of orders in each state. `outline` describes
// the rules of the machine's latest version as JSON.
const machines = new Map();

const total = (name) => machines.get(name)?.counts?.total || 0;
let newest = null; // The order that had the latest event when the page was opened. Its machine is the default.
const defaultMachine = () => (machines.has(newest?.machine) ? newest.machine : [...machines.keys()].reduce((a, b) => (total(b) > total(a) ? b : a), [...machines.keys()][0]));

async function findNewest() {
  const pages = await Promise.all([...machines.keys()].filter(total)
    .map((machine) => callGateway(`/orders?${new URLSearchParams({ machine, limit: 1, descending: true })}`)));
  return pages.flatMap(({ orders }) => orders).reduce((a, b) => (a?.seq > b.seq ? a : b), null);
}

/* Draws a tab for each machine. Machines that have orders come first. */
function drawTabs() {
  const names = [...machines.keys()].sort((a, b) => (total(b) > 0) - (total(a) > 0));
  // Replacing a tab while the mouse button is down would lose the click.
  if ($('#machines').matches(':active') && $('#machines [aria-pressed=true]')?.dataset.key === chosen.machine) return;
  replaceItems($('#machines'), ...names.map((name) => element('button', {
    type: 'button', 'aria-pressed': String(name === chosen.machine), 'data-key': name,
    onclick: () => choose({ machine: name, state: null }),
  }, name, element('span', { className: 'soft number' }, ` ${name === chosen.machine && isFiltered() ? `${describeCount(null)} of ` : ''}${number(total(name))}`))));
  $('#new').hidden = !machines.has(chosen.machine) || !mayCreate(machines.get(chosen.machine).outline);
}

function revealTab() {
  const tabs = $('#machines');
  const tab = tabs.querySelector('[aria-pressed=true]');
  if (tab) tabs.scrollLeft = tab.offsetLeft - tabs.offsetLeft - (tabs.clientWidth - tab.offsetWidth) / 2;
}

const mayCreate = (outline) => can('write') && (!outline?.creations?.length || outline.creations.some(hasRole));

async function countOrders(name) {
  machines.get(name).counts = await callGateway(`/machines/${path(name)}/counts`).catch((error) => {
    if (error.body.reason !== 'level') throw error;
    // The cluster's feature level is too low to count orders, as during a rolling update.
    return { states: {}, total: 0, applied_seq: 0, isUnknown: true };
  });
}

// A cache of requests, by machine and version. A stored version never changes.
const outlines = new Map();

function readOutline(machine, version) {
  const key = `${machine}@${version}`;
  if (!outlines.has(key)) {
    outlines.set(key, callGateway(`/machines/${path(machine)}?version=${version}`).then(({ outline }) => outline));
    outlines.get(key).catch(() => outlines.delete(key));
  }
  return outlines.get(key);
}

async function latestOutline(name) {
  const machine = machines.get(name) ?? {};
  if (machine.outline === undefined) {
    // The rows of a list share one request.
    machine.request ??= callGateway(`/machines/${path(name)}`).finally(() => { machine.request = null; });
    machine.outline = (await machine.request).outline;
  }
  return machine.outline;
}

/* Returns the outline of the machine version that an order or an event uses. Its attributes also get `money` and
 * `personal` from the latest version, because both apply to older orders too. */
async function outlineOf({ machine, machine_version: version }) {
  const [own, latest] = await Promise.all([readOutline(machine, version), latestOutline(machine)]);
  const complete = (attribute) => {
    const { type, money, personal } = attributeOf(latest, attribute.name) ?? {};
    return { personal, ...(type === attribute.type && { money }), ...attribute };
  };
  return own && { ...own, attributes: own.attributes.map(complete) };
}

/* Returns a map from each machine's name to the outline of its latest version. */
async function findOutlines() {
  await Promise.all([...machines.keys()].map(latestOutline));
  return new Map([...machines].filter(([, { outline }]) => outline).map(([name, { outline }]) => [name, outline]));
}

/* Reports whether a machine exists. Reads the list of machines again if the page does not know it. */
async function machineExists(name) {
  if (machines.size > 0 && !machines.has(name)) await findMachines();
  return machines.has(name);
}

let drawnMachine = null; // The machine of the picture, or null if the picture must be read again.

async function drawMachine() {
  const name = chosen.machine;
  if (shown !== 'orders' || name === drawnMachine) return;
  drawnMachine = name;
  $('#definition').hidden = true;
  $('#about').textContent = '';
  $('#picture').replaceChildren();
  try {
    if (await machineExists(name)) await drawPicture(name);
  } finally {
    if (drawnMachine === name && !$('#picture svg')) drawnMachine = null;
  }
}

function redrawMachine() {
  drawnMachine = null;
  drawMachine().catch(showError);
}

async function drawPicture(name) {
  const wanted = () => (matchMedia('(max-width: 680px)').matches ? 'down' : 'right');
  const direction = wanted();
  const [machine, picture] = await Promise.all([
    callGateway(`/machines/${path(name)}`),
    callGateway(`/machines/${path(name)}/graph.svg?direction=${direction}&conditions=false`),
  ]);
  machines.get(name).outline = machine.outline;
  // If the selection or the layout has changed during the requests, a later call of this function draws the picture.
  if (name !== chosen.machine || direction !== wanted()) return;
  drawTabs();
  $('#definition').hidden = false;
  $('#definition').textContent = `Version ${machine.version}`;
  const plain = picture.replace(/<style>[^]*?<\/style>/, ''); // The page has its own style.
  const svg = document.importNode(new DOMParser().parseFromString(plain, 'image/svg+xml').documentElement, true);
  for (const state of svg.querySelectorAll('.state')) {
    state.dataset.key = state.dataset.state;
    state.dataset.tone = toneOf({ state: state.dataset.state, final: state.classList.contains('final') });
    state.setAttribute('role', 'button');
    const pick = () => choose({ state: state.dataset.state === chosen.state ? null : state.dataset.state });
    state.addEventListener('click', pick);
    state.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' || event.key === ' ') { event.preventDefault(); pick(); }
    });
    state.querySelector('.name').setAttribute('dy', '-9');
  }
  svg.setAttribute('role', 'group');
  svg.style.minWidth = `${svg.viewBox.baseVal.width * 0.72}px`; // A smaller picture would not be readable, so it scrolls.
  replaceItems($('#picture'), svg);
  const about = machine.outline?.description;
  const kept = machine.outline?.keep;
  const forgets = machine.outline?.forget;
  $('#about').textContent = `${about ? `${about}. ` : ''}${kept ? `Ended orders are kept for ${kept}. ` : ''}${forgets ? `Personal data is erased ${forgets} after an order has ended. ` : ''}Boxes are states with their number of orders; arrows are events. Select a state to list its orders.`;
  markPicture();
}

/* Shows the source of a machine's definition. Without `version`, shows the latest one. */
async function showDefinition(name, version) {
  const { versions } = (await callGateway('/machines')).machines.find(({ machine }) => machine === name);
  const newestFirst = versions.toSorted((a, b) => (a.version < b.version ? 1 : -1));
  const choice = element('select', { name: 'version', 'aria-label': 'Version' }, ...newestFirst.map((one) =>
    element('option', { value: String(one.version) }, `Version ${one.version}, stored ${new Date(one.at / 1000).toLocaleString()}`)));
  const text = element('pre', { id: 'source', tabIndex: 0 });
  const read = async () => {
    const wanted = choice.value;
    const definition = await callGateway(`/machines/${path(name)}?version=${wanted}`);
    if (wanted === choice.value) text.textContent = definition.source;
  };
  choice.value = String(version ?? newestFirst[0].version);
  choice.onchange = () => {
    text.textContent = '';
    read().catch(showError);
  };
  await read();
  showDialog(`Definition of “${name}”`, element('p', {}, choice), text, closeButtons());
}

/* Updates the number of orders in each state of the picture. Highlights the selected state. */
function markPicture() {
  for (const state of document.querySelectorAll('#picture .state')) {
    const name = state.dataset.state;
    const orders = describeCount(name);
    state.querySelector('.count').textContent = orders;
    state.setAttribute('aria-label', [...state.querySelectorAll('text')].map((text) => text.textContent).join(' '));
    state.classList.toggle('none', orders === '0');
    state.classList.toggle('chosen', name === chosen.state);
    state.setAttribute('aria-pressed', String(name === chosen.state));
  }
}

const changed = new Set(); // Machines whose counts of orders are outdated.
const recount = throttle(async () => {
  if (shown !== 'orders' && shown !== 'overview') return;
  const names = [...changed].filter((name) => machines.has(name));
  changed.clear();
  await Promise.all(names.map(countOrders));
  if (names.includes(chosen.machine)) recountFiltered();
  drawCounts();
}, 400);
