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
    case 'forbidden': return `the client needs ${details.roles ? `the role ${details.roles.join(' or ')}` : `the right ${details.needs}`}`;
    default: return code.replaceAll('_', ' ');
  }
}

function refusalItem(one) {
  return element('li', {},
    element('div', { className: 'pair' }, linkTo(one.id), element('span', { className: 'soft small' }, timeElement(one.at))),
    element('div', { className: 'small whole' }, element('b', {}, one.event),
      one.details.effect && ` happened, but not its effect ${one.details.effect}`, `: ${describeRefusal(one)}`,
      one.details.order && ' (order ', one.details.order && linkTo(one.details.order), one.details.order && ')'),
    one.actor && element('div', { className: 'soft small whole' }, `by ${one.actor}`));
}

async function drawRefusals() {
  const scope = $('#refusals select').value;
  const query = new URLSearchParams({ limit: 50, ...(scope === 'order' ? { id: chosen.order || '-' } : scope === 'machine' && { machine: chosen.machine }) });
  const { refusals } = await callGateway(`/refusals?${query}`);
  replaceContent($('#refusals ol'), ...refusals.map(refusalItem));
  $('#refusals p').textContent = refusals.length === 0 ? 'Nothing was refused lately.' : refusals.length === 50 ? 'The latest 50 refusals.' : '';
}
