// Describes why the cluster has refused an operation.

export const WHY = { missing: 'is missing', type: 'has the wrong type', enum: 'is not one of the allowed values', immutable: 'cannot be changed',
  not_accepted: 'is not accepted by this event', undeclared: 'is unknown', has: 'is needed by the next state', min: 'is too low', max: 'is too high' };

/* Describes in a few words why an operation was refused. */
export function describeRefusal({ code, details }) {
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
