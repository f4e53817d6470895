// The colours of states. A definition does not declare which outcomes are good, so common names decide.

const TROUBLE_NAME = /CANCEL|FAIL|LOST|GIVEN_UP|ERROR|DECLINED|REJECTED|REFUSED|DISPUTED/i;
const ABANDONED_NAME = /EXPIRED|REPLACED|VOID|ABANDONED|WITHDRAWN|RETIRED|CLOSED/i;

const isFinal = (outline, state) => outline?.states.find(({ name }) => name === state)?.final ?? false;
const isDeadLetter = ({ state, final }) => !final && state.endsWith('DEAD');

function toneOf({ state, final }) {
  if (state.endsWith('DEAD') || TROUBLE_NAME.test(state)) return 'bad';
  if (ABANDONED_NAME.test(state)) return 'over';
  return final ? 'good' : 'busy';
}

const stateBadge = (one, tone = isFailing(one) ? 'warn' : toneOf(one)) => element('span', { className: 'badge', 'data-tone': tone }, one.state);

/* Reports whether an event can move an order from `state` to a final state. */
const mayEnd = (outline, state, event) => (outline?.ways ?? []).some((way) => way.from === state && way.event === event && isFinal(outline, way.to));

const ENDING_BUTTON = { className: 'ends', title: 'This event can end an order' };
