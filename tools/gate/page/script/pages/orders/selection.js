// Filters and groups the loaded orders by reason, and lets the user select orders for a bulk send.

const SELECTION_MAX = 1000;
const GROUPS_MAX = 6; // Reasons that contain request ids give one group for each order.

// The selected orders by id, in the version that the user saw. The list does not refresh while there are any.
const selection = new Map();
const boxOrders = new WeakMap(); // The orders that each checkbox selects.
let shownReason = null;          // If set, the list shows only this group.

const matchesReason = (one) => !chosen.reason || Boolean(diagnosisOf(one)?.last?.reason?.toLowerCase().includes(chosen.reason.toLowerCase()));
const matchingOrders = () => loaded.filter(matchesReason);
const shownOrders = () => matchingOrders().filter((one) => shownReason === null || reasonOf(one) === shownReason);
const isNarrowed = () => Boolean(chosen.reason) || shownReason !== null;

// An incomplete group or search result must not be selected as if it were whole.
const isReading = () => isLoading || !loaded.every(reasonOf);

/* Moves the focus to the start of the list, from a control that is about to disappear. */
const focusList = () => $('#loaded p').focus({ preventScroll: true });

/* A bulk send must not include orders that a filter hides. */
function deselectHidden() {
  const visible = new Set(shownOrders().map(({ id }) => id));
  for (const id of selection.keys()) if (!visible.has(id)) selection.delete(id);
}

function selectionBox(orders, label) {
  if (!can('write')) return null;
  const box = element('input', { type: 'checkbox', 'aria-label': label });
  boxOrders.set(box, orders);
  box.onchange = () => {
    // At the limit, a partly selected group can only be cleared.
    const adds = box.checked && selection.size < SELECTION_MAX;
    for (const one of orders) {
      if (!adds) selection.delete(one.id);
      else if (selection.size < SELECTION_MAX) selection.set(one.id, one);
    }
    drawSelection();
  };
  return box;
}

function groupItem([reason, orders]) {
  const onclick = () => {
    shownReason = shownReason === reason ? null : reason;
    drawList();
  };
  return element('li', {}, selectionBox([null, reason].includes(shownReason) ? orders : [], `Select the group ${reason}`),
    element('button', { type: 'button', title: `Show only ${reason}`, 'data-key': reason, 'aria-pressed': String(reason === shownReason), onclick },
      element('span', { className: 'cut' }, reason), element('b', { className: 'number' }, number(orders.length))));
}

function describeLoaded() {
  if (hasFailed) return 'Incomplete';
  if (isLoading) return 'Loading…';
  return `${isNarrowed() ? `${number(shownOrders().length)} of ` : ''}${number(loaded.length)} loaded${isReading() ? ', reading reasons…' : ''}`;
}

function drawGroups() {
  const hasReason = ([, [one]]) => Boolean(diagnosisOf(one).last?.reason);
  const groups = groupBy(matchingOrders().filter(reasonOf), reasonOf).sort((a, b) => hasReason(b) - hasReason(a));
  const largest = groups.filter(([reason], place) => place < GROUPS_MAX || reason === shownReason);
  $('#reasons').hidden = shownReason === null && !groups.some(hasReason);
  $('#reasons').inert = isReading();
  replaceItems($('#reasons'), ...largest.map(groupItem),
    groups.length > largest.length && element('li', { className: 'soft' }, `and ${count(groups.length - largest.length, 'other reason')}`));
  // Screen readers announce every change.
  if ($('#loaded p').textContent !== describeLoaded()) $('#loaded p').textContent = describeLoaded();
  $('#load-all').hidden = cursor === null || loaded.length >= SELECTION_MAX;
}

function bulkButton(orders, event) {
  const ends = orders.some(({ outline, state }) => mayEnd(outline, state, event));
  return element('button', { type: 'button', ...(ends && ENDING_BUTTON), onclick: () => new BulkDialog(orders, event).show() }, `${event}…`);
}

function drawSelection() {
  const mustWait = isReading();
  for (const box of document.querySelectorAll('#orders [type=checkbox]')) {
    const marks = boxOrders.get(box).map(({ id }) => selection.has(id));
    box.disabled = mustWait || marks.length === 0;
    box.checked = marks.length > 0 && marks.every(Boolean);
    box.indeterminate = !box.checked && marks.some(Boolean);
  }
  const orders = [...selection.values()];
  const events = [...new Set(orders.flatMap((one) => eventsToSend(one, one.outline)))];
  $('#selection').hidden = orders.length === 0;
  $('#selection b').textContent = `${number(orders.length)} selected`;
  $('#selection .soft').textContent = `(at most ${number(SELECTION_MAX)})`;
  replaceContent($('#selection .buttons'), events.length === 0 && 'You cannot send any event to these orders.',
    ...events.map((event) => bulkButton(orders, event)));
  if (orders.length === 0 && outdated) relist();
}

function clearSelection() {
  focusList();
  selection.clear();
  drawSelection();
}
