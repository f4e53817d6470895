// Groups the loaded orders by reason, and lets the user select orders for a bulk send.

const SELECTION_MAX = 1000;

// The selected orders by id, in the version that the user saw. The list does not refresh while there are any.
const selection = new Map();
const boxOrders = new WeakMap(); // The orders that each checkbox selects.
let shownReason = null;          // If set, the list shows only this group.

const shownOrders = () => loaded.filter((one) => shownReason === null || reasonOf(one) === shownReason);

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
  return element('li', {}, selectionBox(orders, `Select the group ${reason}`),
    element('button', { type: 'button', title: 'Show only these orders', 'data-key': reason, 'aria-pressed': String(reason === shownReason), onclick },
      element('span', { className: 'pair' }, element('span', { className: 'whole' }, reason), element('b', { className: 'number' }, number(orders.length)))));
}

function drawGroups() {
  const groups = groupBy(loaded.filter(reasonOf), reasonOf);
  const isReading = !loaded.every(reasonOf);
  const rows = shownOrders();
  $('#reasons').hidden = shownReason === null && !loaded.some((one) => diagnosisOf(one)?.last?.reason);
  $('#reasons').inert = isReading; // An incomplete group must not be selected as if it were whole.
  replaceItems($('#reasons'), ...groups.map(groupItem));
  $('#loaded label').hidden = loaded.length === 0;
  replaceContent($('#loaded label'), selectionBox(rows, 'Select all listed orders'),
    `${shownReason === null ? '' : `${number(rows.length)} of `}${number(loaded.length)} loaded${isReading ? ', reading reasons…' : ''}`);
  $('#load-all').hidden = cursor === null || loaded.length >= SELECTION_MAX;
}

function drawSelection() {
  for (const box of document.querySelectorAll('#orders [type=checkbox]')) {
    const marks = boxOrders.get(box).map(({ id }) => selection.has(id));
    box.checked = marks.every(Boolean);
    box.indeterminate = !box.checked && marks.some(Boolean);
  }
  const orders = [...selection.values()];
  const events = [...new Set(orders.flatMap((one) => eventsToSend(one, one.outline)))];
  $('#selection').hidden = orders.length === 0;
  $('#selection b').textContent = `${number(orders.length)} selected`;
  $('#selection .soft').textContent = `(at most ${number(SELECTION_MAX)})`;
  replaceContent($('#selection .buttons'), events.length === 0 && 'You cannot send any event to these orders.',
    ...events.map((event) => element('button', { type: 'button', onclick: () => new BulkDialog(orders, event).show() }, `${event}…`)));
  if (orders.length === 0 && outdated) relist();
}

function clearSelection() {
  selection.clear();
  drawSelection();
}
