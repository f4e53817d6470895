// The colours of states. A definition does not declare which outcomes are good, so common names decide.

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
