// The history of an article (a resource with counts), and the form that books a delivery, a loss or a count.

import { choose, pollView, watchAddress } from '../../base/address.js';
import { typeOf } from '../../base/attributes.js';
import { formatTime, number, signed } from '../../base/format.js';
import { Problem, callGateway, changeHeaders, newRequestId, path } from '../../base/gateway.js';
import { printExact } from '../../base/json.js';
import { machines } from '../../base/machines.js';
import { can, covers, mayCreate, rights } from '../../base/rights.js';
import { showError } from '../../components/alerts.js';
import { closeButtons, closeDialogOf, isInOpenDialog, showDialog, showProblem } from '../../components/dialog.js';
import { element } from '../../components/dom.js';
import { linkTo } from '../../components/links.js';

const CHANGES_PAGE = 50;
export const STOCK_MACHINE = 'stock'; // Each booking is an order of this machine: cluster/definitions/stock.yaml.
const BOOKINGS = {
  counted: { title: 'Count', label: 'Units that exist, including those that orders hold', least: 0 },
  lost: { title: 'Loss', label: 'Units that are lost or broken', least: 1 },
  received: { title: 'Delivery', label: 'Units that have arrived', least: 1 },
};

export const isArticle = (one) => !('held_by' in one) && one.name !== '*';

// -- The history --------------------------------------------------------------------------------

function levelCell(level, change) {
  return element('td', { className: `number ${change === 0 ? 'soft' : ''}` }, number(level),
    change !== 0 && element('div', { className: 'soft small' }, signed(change)));
}

/* Returns the content that names the cause of a change. */
function changeCause({ id, machine, event }) {
  if (event === '@put') return ['Capacity set directly'];
  if (id === null) return ['An order that you may not see'];
  const link = linkTo(id, machine);
  return machine === STOCK_MACHINE && event === 'create' ? [link] : [element('b', {}, event), ' ', link];
}

function changeRow(change) {
  const when = change.at !== null && formatTime(change.at);
  return element('tr', {},
    element('td', { className: 'whole' }, element('div', {}, ...changeCause(change)), change.reason && element('div', {}, change.reason),
      element('div', { className: 'soft small' }, [when, change.actor && `by ${change.actor}`].filter(Boolean).join(' · '))),
    levelCell(change.capacity, change.capacity_change), levelCell(change.held, change.held_change));
}

function describeEnd({ cursor: next, complete }, isEmpty) {
  if (!complete) return 'This history is not complete. Earlier events were removed, or are older than the cluster’s stock history.';
  return next !== null ? '' : isEmpty ? 'Nothing has changed yet.' : 'This is the whole history.';
}

export async function showArticleHistory(kind, name, news = '') {
  const address = `/resources/${path(kind, name)}`;
  const readPage = (next) => callGateway(`${address}/history?${new URLSearchParams({ limit: CHANGES_PAGE, ...(next && { cursor: next }) })}`);
  const isWanted = watchAddress();
  const [one, first] = await Promise.all([callGateway(address), readPage()]);
  if (!isWanted()) return;
  const rows = element('tbody');
  const table = element('table', { id: 'changes', 'aria-label': 'Changes, newest first' },
    element('thead', {}, element('tr', {}, element('th', { scope: 'col' }, 'Change'),
      ...['Capacity', 'Held'].map((title) => element('th', { scope: 'col', className: 'number' }, title)))), rows);
  const note = element('p', { role: 'status' });
  const older = element('button', { type: 'button' }, 'Show older');
  const addPage = (page) => {
    rows.append(...page.changes.map(changeRow));
    table.hidden = rows.children.length === 0;
    note.className = page.complete ? 'soft small' : 'say';
    note.textContent = describeEnd(page, table.hidden);
    older.hidden = page.cursor === null;
    older.onclick = async () => {
      older.disabled = true;
      await readPage(page.cursor).then(addPage, (error) => Object.assign(note, { className: 'say bad', textContent: error.message }));
      older.disabled = false;
    };
  };
  addPage(first);
  const summary = element('p', { className: 'soft', tabIndex: -1 },
    `${news}Capacity ${number(one.capacity)}, held by orders ${number(one.held)}, free ${number(one.available)}.`);
  const shortage = element('p', { className: 'warn', hidden: one.held <= one.capacity },
    `Orders hold ${number(BigInt(one.held) - BigInt(one.capacity))} more than exist.`);
  showDialog(`History of ${name}`, summary, shortage, table, note, closeButtons(older, bookButton(kind, name, 'Book…')));
  summary.focus();
}

// -- Booking ------------------------------------------------------------------------------------

export function bookButton(kind, name, label) {
  const isBooked = kind === 'stock' || machines.get(STOCK_MACHINE)?.outline?.resources.some((one) => one.kind === kind);
  return Boolean(isBooked) && can('write')
    && element('button', { type: 'button', onclick: () => showBooking(kind, name).catch(showError) }, label);
}

export function showBookingHelp() {
  const onclick = () => choose({ order: null, show: 'resources' });
  showDialog('Book a count, loss or delivery', element('p', {}, 'Select the item under “Inventory”, and book it there.'),
    closeButtons(element('button', { type: 'button', className: 'main', onclick }, 'Show inventory')));
}

/* Returns the keys of BOOKINGS that the machine has for this kind. */
export function bookingsOf(outline, kind) {
  const hasKind = outline?.resources.some((one) => one.kind === kind);
  return Object.keys(BOOKINGS).filter((sort) => hasKind && ['counts', 'amounts'].includes(typeOf(outline, sort)));
}

/* Returns the machine's outline, or else the content that explains why the user cannot book. */
async function findStockMachine(kind) {
  const explain = (text, command) => ({ obstacle: [element('p', {}, text), ...(command ? [element('pre', {}, command)] : [])] });
  if (!covers(STOCK_MACHINE)) return explain(`Your access does not include the machine “${STOCK_MACHINE}”. Ask an administrator to add it.`);
  const machine = await callGateway(`/machines/${STOCK_MACHINE}`).catch((error) => {
    if (error.status !== 404) throw error;
  });
  if (!machine) {
    return explain(`Bookings are orders of the machine “${STOCK_MACHINE}”, which is not installed. An administrator installs it with:`,
      'quorderctl machine put cluster/definitions/stock.yaml');
  }
  const { outline } = machine;
  if (bookingsOf(outline, kind).length === 0) {
    return explain(`The machine “${STOCK_MACHINE}” of this cluster cannot book “${kind}”. It needs the attributes and rules of cluster/definitions/stock.yaml.`);
  }
  if (!mayCreate(outline)) {
    const roles = new Set(outline.creations.flatMap((creation) => creation.roles));
    return explain(`Booking needs the role “${[...roles].join('” or “')}”. Ask an administrator to give it to ${rights.principal}.`);
  }
  return { outline };
}

/* A booking stays in the storage of the browser's tab until its outcome is known. So even after a reload, the form
 * repeats that booking instead of making a second one. */
const pendingName = (kind, name) => `booking ${kind}/${name}`;
const readPending = (kind, name) => JSON.parse(sessionStorage.getItem(pendingName(kind, name)));

/* Sends a booking. If it throws and readPending() still returns the booking, the outcome is unknown. */
async function sendBooking(kind, name, booking) {
  const { id, sort, pieces, reason, capacity } = booking;
  // A count replaces the capacity, so it would undo a shipment that the user has not seen.
  const expected = sort === 'counted' && capacity && { expect_capacity: { [kind]: { [name]: BigInt(capacity) } } };
  const isRepeat = readPending(kind, name) !== null;
  sessionStorage.setItem(pendingName(kind, name), JSON.stringify(booking));
  try {
    await callGateway('/orders', { method: 'POST', headers: { 'Idempotency-Key': id, ...changeHeaders() },
      body: JSON.stringify({ id, machine: STOCK_MACHINE, reason, attributes: { [sort]: { [name]: BigInt(pieces) } }, ...expected }, printExact) });
  } catch (error) {
    // Only the machine's refusal shows that an earlier attempt had no effect either.
    const isRefused = error.body?.applied === false && (!isRepeat || [400, 409, 422].includes(error.status));
    if (isRefused) sessionStorage.removeItem(pendingName(kind, name));
    if (error.body?.code !== 'already_exists') throw error;
  }
  sessionStorage.removeItem(pendingName(kind, name));
}

function describeBookingError({ body, message }) {
  if (body.code === 'insufficient') return `Nothing was booked: the capacity is only ${number(body.available)}. If that is wrong, book a count.`;
  if (body.code === 'version_conflict') return `Nothing was booked: the capacity has changed to ${number(body.capacity)} in the meantime. Check your count, and book it again.`;
  if (body.needs === 'role') return `Nothing was booked: this needs the role “${body.roles.join('” or “')}”. Ask an administrator for it.`;
  return `Nothing was booked: ${message}`;
}

function bookingFields(sorts, pending) {
  const sort = element('select', { name: 'sort' }, ...sorts.map((value) => element('option', { value }, BOOKINGS[value].title)));
  const pieces = element('input', { name: 'pieces', required: true, inputMode: 'numeric', autocomplete: 'off' });
  const reason = element('input', { name: 'reason', required: true, autocomplete: 'off' });
  const meaning = element('span');
  sort.onchange = () => {
    const { label, least } = BOOKINGS[sort.value];
    meaning.textContent = label;
    Object.assign(pieces, { pattern: least === 0 ? '[0-9]+' : '0*[1-9][0-9]*', title: `A whole number from ${least}` });
  };
  if (pending) for (const control of [sort, pieces, reason]) control.value = pending[control.name];
  sort.onchange();
  return [element('label', {}, element('span', {}, 'Booking'), sort), element('label', {}, meaning, pieces),
    element('label', {}, element('span', {}, 'Reason'), reason)];
}

async function showBooking(kind, name) {
  const isWanted = watchAddress();
  const [one, { outline, obstacle }] = await Promise.all([callGateway(`/resources/${path(kind, name)}`), findStockMachine(kind)]);
  if (!isWanted()) return;
  if (obstacle) {
    showDialog(`Book ${name}`, ...obstacle, closeButtons());
    return;
  }
  const problem = element('p', { role: 'alert' });
  const button = element('button', { className: 'main' });
  const fields = bookingFields(bookingsOf(outline, kind), readPending(kind, name));
  const summary = element('p', { className: 'soft' }, `The capacity is ${number(one.capacity)}, and orders hold ${number(one.held)}.`);
  const form = showDialog(`Book ${name}`, summary, ...fields, problem, closeButtons(button));
  let { capacity } = one; // The last one that the form has shown.
  const showOutcome = (error) => {
    if (error?.body.code === 'version_conflict') {
      ({ capacity } = error.body);
      summary.textContent = `The capacity is ${number(capacity)}.`;
    }
    const isUnknown = readPending(kind, name) !== null;
    for (const field of fields) field.lastChild.disabled = isUnknown;
    Object.assign(button, { disabled: false, textContent: isUnknown ? 'Send again' : 'Book' });
    Object.assign(problem, { hidden: !isUnknown && !error, className: isUnknown ? 'say' : 'say bad',
      textContent: isUnknown ? `It is not known whether this booking has arrived. Send it again: it counts only once. ${error?.status ? error.message : ''}`
        : error && describeBookingError(error) });
  };
  showOutcome();
  form.onsubmit = async (event) => {
    event.preventDefault();
    const { sort, pieces, reason } = form.elements;
    button.disabled = true;
    try {
      await sendBooking(kind, name, readPending(kind, name)
        ?? { id: `${BOOKINGS[sort.value].title.toLowerCase()}-${newRequestId().slice(0, 16)}`,
          sort: sort.value, pieces: pieces.value, reason: reason.value, capacity: String(capacity) });
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      showOutcome(error);
      if (!isInOpenDialog(problem)) showProblem(problem, problem.textContent);
      return;
    }
    pollView();
    if (!isInOpenDialog(button)) return;
    closeDialogOf(button);
    showArticleHistory(kind, name, sort.value === 'counted' ? 'Booked. A count is listed only if it changes the number. ' : 'Booked. ').catch(showError);
  };
}
