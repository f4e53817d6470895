// Lists the operations and effects that the cluster has refused, with the reasons.

import { chosen, watchAddress } from '../base/address.js';
import { count } from '../base/format.js';
import { callGateway } from '../base/gateway.js';
import { describeRefusal } from '../base/rejections.js';
import { $, dateElement, element } from '../components/dom.js';
import { replaceContent } from '../components/focus.js';
import { linkTo } from '../components/links.js';
import { showNote, tableCell } from '../components/tables.js';

const REFUSAL_ROWS = 50;

function refusalRow(one) {
  return element('tr', {}, tableCell('', linkTo(one.id)),
    tableCell('', element('b', {}, one.event), one.details.effect && ` happened, but not its effect ${one.details.effect}`, `: ${describeRefusal(one)}`,
      one.details.order && ' (order ', one.details.order && linkTo(one.details.order), one.details.order && ')'),
    tableCell('soft', one.actor && `by ${one.actor}`), tableCell('soft number corner', dateElement(one.at)));
}

/* With a filter, a page can be empty although older refusals match. */
async function readRefusals(query, isWanted) {
  const refusals = [];
  let cursor = null;
  do {
    const page = await callGateway(`/refusals?${new URLSearchParams([...query, ...(cursor ? [['cursor', cursor]] : [])])}`);
    refusals.push(...page.refusals);
    ({ cursor } = page);
  } while (cursor && refusals.length < REFUSAL_ROWS && isWanted());
  return { refusals, cursor };
}

let refusalsQuery = null; // The query of the rows in the table.

export async function drawRefusals() {
  const isWanted = watchAddress();
  const scope = chosen.of === 'order' && chosen.order ? 'order' : chosen.of === 'all' || !chosen.machine ? 'all' : 'machine';
  Object.assign($('#refusals [value=machine]'), { hidden: !chosen.machine, text: `Machine “${chosen.machine}”` });
  Object.assign($('#refusals [value=order]'), { hidden: !chosen.order, text: 'This order' });
  $('#refusals select').value = scope;
  const query = new URLSearchParams({ limit: REFUSAL_ROWS, ...{ order: { id: chosen.order }, machine: { machine: chosen.machine } }[scope] });
  if (String(query) !== refusalsQuery) {
    refusalsQuery = String(query);
    replaceContent($('#refusals tbody'));
    showNote('refusals', 'Loading…', 'loading');
  }
  const { refusals, cursor } = await readRefusals(query, isWanted);
  if (!isWanted()) return;
  replaceContent($('#refusals tbody'), ...refusals.map(refusalRow));
  showNote('refusals', cursor ? `Only the latest ${count(refusals.length, 'refusal')} are shown.` : refusals.length === 0 ? 'There are no recent refusals.' : '');
}
