// Checks the user's permissions, roles and machines.

export let rights = { may: null, roles: null, machines: null }; // All three fields are null while access control is off.

export function setRights(current) {
  rights = current;
}

export const can = (right) => rights.may === null || rights.may.includes(right);
export const covers = (machine) => !rights.machines?.length || rights.machines.includes(machine);

/* Reports whether the user has one of the roles that an event or a creation requires. */
const hasRole = ({ roles }) => !roles || rights.roles === null || roles.some((role) => rights.roles.includes(role));

export const mayCreate = (outline) => can('write') && (!outline?.creations?.length || outline.creations.some(hasRole));

/* Returns the events that the order's state accepts and that the user may send. */
export function eventsToSend({ state, allowed }, outline) {
  const ways = (event) => (outline?.ways || []).filter((way) => way.from === state && way.event === event);
  return can('write') ? allowed.filter((event) => ways(event).length === 0 || ways(event).some(hasRole)) : [];
}
