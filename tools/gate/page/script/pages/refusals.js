// Lists the operations and effects that the cluster has refused, with the reasons.

const WHY = { missing: 'is missing', type: 'has the wrong type', enum: 'is not one of the allowed values', immutable: 'cannot be changed',
  not_accepted: 'is not accepted by this event', undeclared: 'is unknown', has: 'is needed by the next state', min: 'is too low', max: 'is too high' };

/* Describes in a few words why an operation was refused. */
function describeRefusal({ code, details }) {
  const { attribute, resource, held_by: holder } = details;
  switch (code) {
    case 'invalid_transition': return details.when ? `possible in ${details.from} only if ${details.when}` : details.from ? `not possible in ${details.from}` : 'not possible';
    case 'invalid_attribute': return `${attribute} ${WHY[details.why] || 'is invalid'}`;
    case 'version_conflict': return 'the order had changed before';
    case 'already_exists': return 'the order exists already';
    case 'not_found': return `unknown ${details.what}`;
    case 'not_unique': return `${holder ? `${holder} has` : 'another order has'} the same ${attribute}`;
    case 'resource_taken': return `${resource} is taken${holder ? ` by ${holder}` : ''}`;
    case 'insufficient': return `${details.available ? `only ${details.available}` : 'none'} of ${resource} available`;
    case 'forbidden': return `the client needs ${details.roles ? `the role ${details.roles.join(' or ')}`
      : details.needs === 'machine' ? 'access to this machine' : `the permission ${details.needs}`}`;
    default: return code.replaceAll('_', ' ');
  }
}

function refusalRow(one) {
  return element('tr', {}, tableCell('', linkTo(one.id)),
    tableCell('', element('b', {}, one.event), one.details.effect && ` happened, but not its effect ${one.details.effect}`, `: ${describeRefusal(one)}`,
      one.details.order && ' (order ', one.details.order && linkTo(one.details.order), one.details.order && ')'),
    tableCell('soft', one.actor && `by ${one.actor}`), tableCell('soft number corner', timeElement(one.at)));
}

let refusalsQuery = null; // The query of the rows in the table.

async function drawRefusals() {
  const address = location.hash;
  const scope = chosen.of === 'order' && chosen.order ? 'order' : chosen.of === 'all' || !chosen.machine ? 'all' : 'machine';
  Object.assign($('#refusals [value=machine]'), { hidden: !chosen.machine, text: `Machine “${chosen.machine}”` });
  Object.assign($('#refusals [value=order]'), { hidden: !chosen.order, text: 'This order' });
  $('#refusals select').value = scope;
  const query = new URLSearchParams({ limit: 50, ...{ order: { id: chosen.order }, machine: { machine: chosen.machine } }[scope] });
  if (String(query) !== refusalsQuery) {
    refusalsQuery = String(query);
    replaceContent($('#refusals tbody'));
    showNote('refusals', 'Loading…', 'loading');
  }
  const { refusals } = await callGateway(`/refusals?${query}`);
  if (address !== location.hash) return;
  replaceContent($('#refusals tbody'), ...refusals.map(refusalRow));
  showNote('refusals', refusals.length === 0 ? 'There are no recent refusals.' : refusals.length === 50 ? 'The latest 50 refusals.' : '');
}
