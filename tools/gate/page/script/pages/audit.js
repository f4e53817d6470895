// Lists the records of the audit log, newest first.

import { choose, chosen } from '../base/address.js';
import { callGateway } from '../base/gateway.js';
import { $, dateElement, element } from '../components/dom.js';
import { replaceContent } from '../components/focus.js';
import { labelledCell, showNote, tableCell } from '../components/tables.js';

const AUDIT_ROWS = 50;

function auditRow({ number: place, at, principal, method, target, capacity_before: before, capacity }) {
  return element('tr', {}, tableCell('', element('b', {}, method)), tableCell('', target, capacity !== undefined && `: ${before} → ${capacity}`),
    tableCell('soft', principal ? `by ${principal}` : 'without a token'), labelledCell('record', 'soft number', String(place)),
    tableCell('soft number corner', dateElement(at)));
}

export async function drawAudit() {
  const { from } = chosen; // The number of the first record that is shown, or null for the newest.
  const { records, next } = await callGateway(`/audit?${new URLSearchParams({ descending: true, limit: AUDIT_ROWS, ...(from && { from }) })}`);
  if (from !== chosen.from) return;
  const turn = (text, to) => element('button', { type: 'button', onclick: () => choose({ from: to }) }, text);
  replaceContent($('#audit tbody'), ...records.map(auditRow));
  replaceContent($('#audit .buttons'), from && turn('Newest', null), next > 0 && turn('Older', next));
  showNote('audit', records.length === 0 ? 'There are no records.' : '');
}
