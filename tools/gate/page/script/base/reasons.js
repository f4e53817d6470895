// Finds out why an order is in its state, from the end of its history. The result is a diagnosis:
//   last        { event, reason } of the last event, or null if retention has removed it
//   failure     the same for the last failure, if the order is a failing job (failing.js)
//   bulkEvents  the names of the recent events that a bulk send has caused

import { ATTEMPT_CHANGES, findFailure, isTimeout, retryStates, stateChanges } from './failing.js';
import { callGateway, path } from './gateway.js';
import { eventLabel, isBulkEvent } from './history.js';
import { outlineOf } from './machines.js';
import { isDeadLetter } from './states.js';

const RECENT_EVENTS = 12;
const EVENTS_MAX = 250; // Read only if heartbeats or undone events fill the recent ones.
const DIAGNOSES_MAX = 20000;

export const diagnoses = new Map(); // By the order's `seq`, which every event and every erasure changes.

// The order keeps its diagnosis, so that a list that stays open survives evictions from the cache.
export const diagnosisOf = (one) => (one.diagnosis ??= diagnoses.get(one.seq));

export async function readRecentEvents({ id, version }, limit) {
  const query = new URLSearchParams({ from_version: version, descending: true, limit });
  try {
    return (await callGateway(`/orders/${path(id)}/history?${query}`)).events;
  } catch (error) {
    if (error.status !== 404) throw error;
    return []; // Retention has removed the order since it was listed.
  }
}

/* Omits migrations, undos and undone events, which would give all orders the same reason. */
function effectiveEvents(events) {
  let undoneFrom = Infinity;
  return events.filter(({ seq, undoes = Infinity, migration }) => {
    undoneFrom = Math.min(undoneFrom, undoes);
    return seq < undoneFrom && !migration;
  });
}

async function readEffectiveEvents(one) {
  const recent = await readRecentEvents(one, RECENT_EVENTS);
  const events = effectiveEvents(recent);
  if (recent.length < RECENT_EVENTS) return events;
  const mayHideFailure = !one.final && !isDeadLetter(one) && stateChanges(events).length < ATTEMPT_CHANGES &&
    retryStates(await outlineOf(one)).has(one.state);
  return events.length === 0 || mayHideFailure ? effectiveEvents(await readRecentEvents(one, EVENTS_MAX)) : events;
}

export async function diagnose(one) {
  if (diagnosisOf(one)) return one.diagnosis;
  const events = await readEffectiveEvents(one);
  const summarize = (event) => (event ? { event: eventLabel(event), reason: event.reason || (isTimeout(event) ? 'timeout' : null) } : null);
  const failure = summarize(one.final || isDeadLetter(one) ? null : await findFailure(events));
  const last = summarize(events[0]);
  // The end of a backoff and the next take have no reason of their own.
  if (failure && !events[0].reason) last.reason = failure.reason;
  if (diagnoses.size >= DIAGNOSES_MAX) diagnoses.delete(diagnoses.keys().next().value);
  diagnoses.set(one.seq, { last, failure, bulkEvents: events.slice(0, RECENT_EVENTS).filter(isBulkEvent).map(({ event }) => event) });
  return diagnosisOf(one);
}

/* Returns the title of an order's group, or null until its diagnosis has arrived. */
export function reasonOf(one) {
  if (!diagnosisOf(one)) return null;
  const { last } = one.diagnosis;
  return !last ? 'History not available' : last.reason ? `“${last.reason}”` : `${last.event}, without a reason`;
}

export function describeLastEvent(one) {
  const last = diagnosisOf(one)?.last;
  if (!last) return reasonOf(one) ?? '…';
  return last.reason ? `${last.event} · “${last.reason}”` : last.event;
}

export const isFailing = (one) => Boolean(diagnosisOf(one)?.failure);
