// Recognises and describes the events in an order's history.

import { ownValue } from './json.js';

/* Reports whether `quorderctl order import` has sent the event. Such an event has the time of the import, not the time
 * at which it originally happened. */
export const isImported = (event) => /^import-[0-9a-f]{32}$/.test(event.request_id);

/* Labels for the built-in events, which no machine defines. */
const OWN_EVENTS = { '@amend': 'corrected', '@import': 'imported', '@forget': 'personal attributes erased' };

/* `@forget` lists the machine's personal attributes. If there are none, all attributes have remained. */
export const eventLabel = (event) => (event.event === '@forget' && !Object.keys(event.attributes).length
  ? 'forgotten, but no attribute is marked as personal'
  : event.undoes ? 'undone'
  : event.migration ? `migrated to version ${event.machine_version}` : ownValue(OWN_EVENTS, event.event) ?? event.event);

export const describeMove = ({ from, to }) => (from && from !== to ? `${from} → ${to}` : to);

// Each order needs its own id, or `quorderctl order undo` would take simultaneous events for one atomic batch.
export const bulkRequestId = ({ version, seq }) => `bulk-v${version}-${seq}`;

export const isBulkEvent = (event) => event.request_id?.startsWith(`bulk-v${event.version - 1}-`);
export const byResource = (kinds) => new Map(Object.entries(kinds).flatMap(([kind, names]) => Object.entries(names).map(([name, one]) => [`${kind}/${name}`, one])));
