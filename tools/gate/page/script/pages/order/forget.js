// The dialog that forgets a person. It shows the result of a dry run, and after the confirmation erases exactly those
// orders, by id.

import { chosen } from '../../base/address.js';
import { attributeOf, findable, looseForm, searchable } from '../../base/attributes.js';
import { forEachInWindow } from '../../base/common.js';
import { count, describeValue, number } from '../../base/format.js';
import { Problem, callGateway, changeHeaders, path } from '../../base/gateway.js';
import { formatValue } from '../../base/json.js';
import { machines, storedName, storedValue } from '../../base/machines.js';
import { closeButtons, isInOpenDialog, problemElement, showDialog, showProblem } from '../../components/dialog.js';
import { element } from '../../components/dom.js';
import { isRejected } from '../../components/forms/changes.js';
import { showNotice } from '../../components/notices.js';

const FORGET_ORDERS_MAX = 1000; // A value that more orders have is unlikely to identify one person.
const NAMED_ORDERS_MAX = 10;    // The maximum number of orders that the dialog names in one list.

/* Reports whether the list is filtered by this value of the attribute. */
function isSearched({ name, loose }, value) {
  const plain = (text) => (loose ? looseForm(text) : text);
  return Boolean(chosen.match?.startsWith(`${name}=`)) && plain(chosen.match.slice(name.length + 1)) === plain(String(value));
}

/* Returns the choices of the dialog: the order alone, or all orders that share a personal or searched value with it.
 * Other values, such as a seller, may be shared by the orders of many persons, and an amount never identifies one. */
function forgetScopes(order, outline) {
  const { id, machine } = order;
  const latest = findable(machines.get(machine)?.outline);
  const own = searchable(outline).filter(({ name }) => !latest.some((one) => storedName(order, one.name) === name));
  const isMarked = (one, mark) => one[mark] || attributeOf(outline, storedName(order, one.name))?.[mark];
  const shared = [...latest, ...own].map((attribute) => ({ ...attribute, value: storedValue(order, attribute.name) }))
    .filter(({ type, value }) => (type === 'string' || type === 'integer') && value !== null)
    .filter((one) => !isMarked(one, 'money') && (isMarked(one, 'personal') || isSearched(one, one.value)));
  return [{ label: 'Only this order', selects: { id } }, ...shared.map(({ name, indexed, value }) => (
    { label: `All ${indexed ? '' : 'live orders '}with ${name} ${value}`, selects: { machine, match: { [name]: value } }, indexed }))];
}

/* Returns a warning for each value of `scopes` that other orders have too. The opened order must still have its values. */
async function describeOthers(scopes) {
  const warnings = await Promise.all(scopes.filter(({ indexed }) => indexed).map(async ({ selects: { machine, match } }) => {
    const [[name, value]] = Object.entries(match);
    const { total, complete } = await callGateway(`/machines/${path(machine)}/counts?${new URLSearchParams({ match: `${name}=${value}` })}`)
      .catch((error) => (error.status === 400 ? { complete: false } : Promise.reject(error))); // The index may have another type by now.
    const others = total > 1 ? `${complete === false ? 'at least ' : ''}${count(total - 1, 'other order')}` : complete === false && 'any other orders';
    return others && `This does not erase ${others} with ${name} ${value}.`;
  }));
  return warnings.filter(Boolean);
}

const noneForgotten = () => ({ forgotten: 0, waiting: 0, erased: [], personal: [], waiting_orders: [], selected: [], spellings: [], others: [], ids: [] });

/* Calls order.forget page by page, and adds the results to `sum`, which stays valid if a call fails. Returns false if a
 * dry run has found too many orders. */
async function forgetOrders(parameters, sum) {
  let next = null;
  do {
    const page = await callGateway('/forget', { method: 'POST', headers: changeHeaders(), body: formatValue({ ...parameters, ...(next && { cursor: next }) }) });
    for (const key of ['forgotten', 'waiting']) sum[key] += page[key];
    for (const key of ['erased', 'personal', 'waiting_orders', 'selected', 'spellings']) sum[key] = [...new Set([...sum[key], ...(page[key] ?? [])])];
    if (parameters.dry_run && Math.max(sum.forgotten + sum.waiting, sum.selected.length) > FORGET_ORDERS_MAX) return false;
    next = page.cursor;
  } while (next !== null);
  return true;
}

/* Names the orders that a dry run has selected, with their values. */
function describeSelected(selected) {
  const named = selected.slice(0, NAMED_ORDERS_MAX).map(({ id, attributes }) => `${id} (${Object.values(attributes).map((value) => describeValue(value)).join(', ')})`);
  return element('p', { className: 'small' }, `Orders: ${named.join(', ')}${selected.length > NAMED_ORDERS_MAX ? ' and others' : ''}.`);
}

/* Returns a checkbox for each spelling that a loose index has found. */
function spellingChoices(spellings, onchange) {
  return [element('p', { className: 'warn' }, 'These spellings may belong to different persons. Choose the ones to erase.'),
    ...spellings.map((value) => element('label', {}, element('input', { type: 'checkbox', name: 'spelling', value, onchange }), ` ${value}`))];
}

/* Describes the result of a dry run, or of the real call if `isDone`. */
function describeForgetting({ forgotten, waiting, erased, personal, waiting_orders: live, selected, spellings, others }, isDone) {
  if (spellings.length > 0) return [describeSelected(selected)];
  if (forgotten + waiting === 0) return [element('p', {}, 'No order matches, so nothing is erased.')];
  const named = live.slice(0, NAMED_ORDERS_MAX).map(({ id, state }) => `${id} (${state})`).join(', ');
  return [
    selected.length > 0 && describeSelected(selected),
    personal.length === 0 && element('p', { className: 'warn' }, 'The definition marks no attribute as personal, so all attributes remain.'),
    forgotten > 0 && element('p', {}, element('b', {}, `${isDone ? 'Erased' : 'Will be erased now'} in ${count(forgotten, 'ended order')}: `),
      erased.length > 0 ? `${erased.join(', ')}. This includes the history, with its actors and reasons.`
        : `only the actors and reasons in the history.${personal.length > 0 ? ' The personal attributes were erased before, or never set.' : ''}`),
    waiting > 0 && element('p', {}, element('b', { className: 'warn' }, `${isDone ? 'Not erased yet' : 'Will wait'}: ${count(waiting, 'live order')}. `),
      `${named}${waiting > NAMED_ORDERS_MAX ? ' and others' : ''}. A live order keeps all its data until it ends in a final state.`,
      personal.length > 0 && ` Then these attributes are erased: ${personal.join(', ')}.`),
    ...others.map((text) => element('p', { className: 'say warn' }, text)),
    element('p', { className: 'soft small' }, 'Other attributes, ids, orders of other machines, and copies outside Quorder remain. Repeat this for each machine that has the person’s data.'),
  ].filter(Boolean);
}

function forgetSelection({ scopes, scope, choices }) {
  const spellings = [...choices.querySelectorAll('input:checked')].map(({ value }) => value);
  return { ...scopes[scope.value].selects, ...(spellings.length > 0 && { spellings }) };
}

/* Asks the user to type the number of orders. With 0, nothing can be confirmed. */
function expectOrders(dialog, expected) {
  const { typed, button } = dialog;
  typed.value = '';
  typed.parentNode.hidden = expected === 0;
  typed.previousSibling.textContent = `To confirm, type the number of orders (${expected})`;
  typed.oninput = () => { button.disabled = expected === 0 || typed.value.trim() !== String(expected); };
  typed.oninput();
}

/* Adds the result of a dry run to `sum`, with the sorted `ids` of its orders. Returns false if they are too many. */
async function predictForgetting(selects, sum) {
  const isComplete = await forgetOrders({ ...selects, reason: 'dry run', dry_run: true }, sum);
  sum.ids = selects.id ? [selects.id] : sum.selected.map(({ id }) => id).sort();
  return isComplete;
}

async function previewForgetting(dialog) {
  const { choices, preview, problem } = dialog;
  const sum = noneForgotten();
  dialog.latest = sum; // The results of earlier dry runs are ignored.
  expectOrders(dialog, 0);
  problem.hidden = true;
  preview.replaceChildren(element('p', { className: 'soft' }, 'Checking what would be erased…'));
  try {
    const selects = forgetSelection(dialog);
    const isComplete = await predictForgetting(selects, sum);
    if (selects.id) sum.others = await describeOthers(dialog.scopes);
    if (sum !== dialog.latest) return;
    if (sum.spellings.length > 0) choices.replaceChildren(...spellingChoices(sum.spellings, () => previewForgetting(dialog)));
    preview.replaceChildren(...(isComplete ? describeForgetting(sum, false)
      : [element('p', {}, `More than ${count(FORGET_ORDERS_MAX, 'order')} match. To forget them, use \`quorderctl order forget\`.`)]));
    if (isComplete) expectOrders(dialog, sum.forgotten + sum.waiting);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    if (sum !== dialog.latest || !isInOpenDialog(problem)) return;
    preview.replaceChildren();
    showProblem(problem, error.message);
  }
}

/* Reports whether the preview still has the orders that match. If not, the user must confirm a new one. */
async function checkPreview(dialog) {
  const current = noneForgotten();
  await predictForgetting(forgetSelection(dialog), current);
  if (formatValue(current.ids) === formatValue(dialog.latest.ids)) return true;
  await previewForgetting(dialog);
  showProblem(dialog.problem, 'Nothing was erased, because the matching orders have changed in the meantime. Check them, and confirm again.');
  return false;
}

/* Erases the previewed orders that no response has confirmed yet, and adds the results to `dialog.done`. */
async function erasePreviewed({ latest: previewed, done, reason, mayHaveErased }) {
  await forEachInWindow(previewed.ids.filter((id) => !done.ids.includes(id)), (id) => forgetOrders({ id, reason: reason.value }, done)
    .then(() => done.ids.push(id), (error) => error.status === 404 || Promise.reject(error)), () => true); // Retention may have removed it.
  done.others = previewed.others;
  // A retry does not name the attributes that an earlier attempt has erased in these orders.
  if (mayHaveErased) done.erased = [...new Set([...previewed.erased, ...done.erased])];
}

/* A retry skips checkPreview(), so this reports the orders that have begun to match since the preview. */
async function noteLateOrders(dialog) {
  const current = noneForgotten();
  await predictForgetting(forgetSelection(dialog), current);
  const late = current.ids.filter((id) => !dialog.latest.ids.includes(id)).length;
  if (late > 0) Object.assign(dialog.done, { hasLate: true, others: [`This has not erased ${count(late, 'newer order')} with the same value. Forget the person again.`] });
}

/* `id` is the opened order, which may no longer have the value that has selected the others. */
function describeOutcome({ ids, waiting, erased, hasLate }, id) {
  if (ids.length === 0) return 'Nothing was erased';
  const subject = ids.length === 1 ? `order ${ids[0]}` : ids.includes(id) ? `the person of order ${id}` : `${count(ids.length, 'order')}, but not order ${id}`;
  if (waiting > 0 || hasLate) return `Not completely forgotten yet: ${subject}`;
  if (erased.length === 0) return `No attribute was erased: ${subject}`;
  return ids.length === 1 ? `Only ${subject} was forgotten` : `Forgotten: ${subject}`;
}

async function sendForgetting(dialog) {
  const { problem, button, done } = dialog;
  try {
    await erasePreviewed(dialog);
    if (dialog.mayHaveErased && forgetSelection(dialog).match) await noteLateOrders(dialog);
    const title = describeOutcome(done, dialog.id);
    if (isInOpenDialog(button)) showDialog(title, element('div', { className: 'whole', role: 'status' }, ...describeForgetting(done, true)), closeButtons());
    else showNotice(element('b', {}, title), ...describeForgetting(done, true));
  } catch (error) {
    const progress = done.ids.length > 0 ? ` Confirmed so far: ${count(done.forgotten, 'order')} forgotten, ${number(done.waiting)} waiting.` : '';
    showProblem(problem, `${isRejected(error) ? error.message : 'The outcome is unknown. Try again; a retry is safe.'}${progress}`);
    dialog.mayHaveErased ||= !isRejected(error) || done.ids.length > 0;
  }
  dialog.onErased();
}

/* Another dry run would not find erased orders, so the selection stays fixed once any may have been erased. */
async function submitForgetting(dialog) {
  const { scope, choices, typed, problem, button } = dialog;
  const selectors = [scope, ...choices.querySelectorAll('input')];
  for (const control of [button, typed, ...selectors]) control.disabled = true;
  try {
    if (dialog.mayHaveErased || await checkPreview(dialog)) await sendForgetting(dialog);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    showProblem(problem, `Nothing was erased. ${error.message}`);
  }
  for (const control of [typed, ...(dialog.mayHaveErased ? [] : selectors)]) control.disabled = false;
  typed.oninput();
}

/* Calls `onErased` after each attempt, because a failed one may have erased some orders. */
export function confirmForgetting(order, outline, onErased) {
  const scopes = forgetScopes(order, outline);
  const scope = element('select', { name: 'scope', required: true }, element('option', { value: '', disabled: true, selected: true }, 'Select'),
    ...scopes.map(({ label }, place) => element('option', { value: String(place) }, label)));
  const reason = element('input', { name: 'reason', required: true, autocomplete: 'off' });
  const typed = element('input', { name: 'orders', inputMode: 'numeric', autocomplete: 'off' });
  const choices = element('div', { className: 'whole' });
  const preview = element('div', { className: 'whole', role: 'status' });
  const problem = problemElement();
  const button = element('button', { className: 'main danger' }, 'Forget');
  const dialog = { id: order.id, scopes, scope, reason, typed, choices, preview, problem, button, onErased, done: noneForgotten(), mayHaveErased: false };
  const form = showDialog(`Forget the person of order ${order.id}?`, element('p', { className: 'soft' }, 'This erases personal data, and cannot be undone.'),
    element('label', {}, element('span', {}, `Orders of “${order.machine}”`), scope),
    element('p', { className: 'soft small', hidden: scopes.length > 1 || searchable(outline).length === 0 },
      'To forget all orders of a person, first search for the person, and open one of the orders found.'),
    choices, preview, element('label', {}, element('span', {}, 'Reason (stays in the history, so do not name the person)'), reason),
    element('label', {}, element('span'), typed), problem, closeButtons(button));
  scope.onchange = () => {
    choices.replaceChildren();
    previewForgetting(dialog);
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    submitForgetting(dialog);
  };
  expectOrders(dialog, 0);
}
