// The colours and the sequence of states. A definition does not declare which outcomes are good, so common names decide.

import { groupBy } from './common.js';

const TROUBLE_NAME = /CANCEL|FAIL|LOST|GIVEN_UP|ERROR|DECLINED|REJECTED|REFUSED|DISPUTED/i;
const ABANDONED_NAME = /EXPIRED|REPLACED|VOID|ABANDONED|WITHDRAWN|RETIRED|CLOSED/i;

export const isFinal = (outline, state) => outline?.states.find(({ name }) => name === state)?.final ?? false;
export const isDeadLetter = ({ state, final }) => !final && state.endsWith('DEAD');

export function toneOf({ state, final }) {
  if (state.endsWith('DEAD') || TROUBLE_NAME.test(state)) return 'bad';
  if (ABANDONED_NAME.test(state)) return 'over';
  return final ? 'good' : 'busy';
}

/* Reports whether an event can move an order from `state` to a final state. */
export const mayEnd = (outline, state, event) => (outline?.ways ?? []).some((way) => way.from === state && way.event === event && isFinal(outline, way.to));

/* Returns the states of an outline so that each precedes those that it leads to, except in loops. Live states come before
 * final ones, and among both, those for trouble come last. */
export function statesInSequence(outline) {
  const exits = new Map(groupBy(outline.ways, ({ from }) => from));
  const [seen, finished] = [new Set(), []];
  const visit = (state) => {
    if (seen.has(state)) return;
    seen.add(state);
    for (const { to } of exits.get(state)?.toReversed() ?? []) visit(to);
    finished.push(state);
  };
  for (const state of [outline.initial, ...(outline.creations ?? []).map(({ to }) => to)]) visit(state);
  const reached = finished.toReversed();
  const group = ({ name, final }) => 2 * final + !['busy', 'good'].includes(toneOf({ state: name, final }));
  const place = ({ name }) => (seen.has(name) ? reached.indexOf(name) : reached.length);
  return outline.states.toSorted((a, b) => group(a) - group(b) || place(a) - place(b)).map(({ name }) => name);
}
