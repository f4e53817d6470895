// Lists the records of the audit log, newest first.

const AUDIT_ROWS = 50;
let auditFrom = null; // The number of the first record that is shown, or null for the newest.

function auditItem({ number: place, at, principal, method, target, capacity_before: before, capacity }) {
  return element('li', {},
    element('div', { className: 'pair' }, element('span', { className: 'whole' }, element('b', {}, method), target && ` ${target}`,
      capacity !== undefined && `: ${before} → ${capacity}`),
      element('span', { className: 'soft small' }, timeElement(at))),
    element('div', { className: 'soft small whole' }, `${principal ? `by ${principal}` : 'without a token'} · record ${place}`));
}

async function drawAudit() {
  const from = auditFrom;
  const { records, next } = await callGateway(`/audit?${new URLSearchParams({ descending: true, limit: AUDIT_ROWS, ...(from && { from }) })}`);
  if (from !== auditFrom) return;
  const turn = (text, to) => element('button', { type: 'button', className: 'quiet', onclick: () => {
    auditFrom = to;
    $('#audit ol').scrollTop = 0;
    drawView();
  } }, text);
  replaceContent($('#audit ol'), ...records.map(auditItem));
  replaceContent($('#audit .buttons'), from && turn('Newest', null), next > 0 && turn('Older', next));
  $('#audit p').textContent = records.length === 0 ? 'There are no records.' : 'Administrative changes, newest first.';
}
