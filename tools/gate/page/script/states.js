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
