// The overview of all machines: problems first, then live states. survey.js reads the figures.

import { WHOLE_LIST, addressOf, chosen, shown } from '../../base/address.js';
import { PROGRESS_MS, groupBy } from '../../base/common.js';
import { distinct, liveStates } from '../../base/failing.js';
import { count, number } from '../../base/format.js';
import { path } from '../../base/gateway.js';
import { machines, statesOf, total } from '../../base/machines.js';
import { diagnosisOf, isFailing, reasonOf } from '../../base/reasons.js';
import { can } from '../../base/rights.js';
import { isDeadLetter } from '../../base/states.js';
import { isClusterVerified, throttle } from '../../components/alerts.js';
import { $, element, timeElement } from '../../components/dom.js';
import { replaceItems } from '../../components/focus.js';
import { stateBadge } from '../../components/links.js';
import { describeConsumer } from '../consumers.js';
import { listing } from '../orders/listing.js';
import { hasSurveyed, runSurvey, surveys, troubledConsumers } from './survey.js';

/* Creates a link to the view behind a figure. Lists start with the oldest order. */
function figureLink(view, className, ...cells) {
  const href = addressOf({ ...WHOLE_LIST, sort: 'oldest', ...view });
  const onclick = () => { listing.listedKey = null; }; // An earlier copy of the list may not match the figure.
  return element('a', { className: `figure ${className}`, href, 'data-key': href, onclick }, ...cells.flatMap((cell) => [element('span', {}, cell), ' ']));
}

const sampleOf = (machine, state) => surveys.get(machine)?.get(state);
const shownStates = (machine) => liveStates(machine).filter((state) => !sampleOf(machine, state)?.hasEnded);
const failingIn = (machine, state) => sampleOf(machine, state)?.suspects.filter(isFailing) ?? [];
const troubleTone = (machine, state) => (isDeadLetter({ state }) ? 'bad' : failingIn(machine, state).length > 0 ? 'warn' : undefined);

function stateCells(machine, state, format = number) {
  const sample = sampleOf(machine, state);
  const orders = machines.get(machine).counts.states[state];
  if (orders === 0) return [stateBadge({ state }, 'over'), element('span', { className: 'soft number' }, '0'), null];
  return [stateBadge({ state }, troubleTone(machine, state)), element('b', { className: 'number' }, sample?.isMixed && 'up to ', format(orders)),
    Number.isFinite(sample?.oldest) && element('span', { className: 'soft' }, 'oldest ', timeElement(sample.oldest, true), sample.mayBeOlder && '+')];
}

function countFailing(machine) {
  const samples = shownStates(machine).map((state) => sampleOf(machine, state)).filter((sample) => sample?.isSuspect);
  const suspects = distinct(samples.flatMap((sample) => sample.suspects));
  return { failing: suspects.filter(isFailing).length, isExact: samples.every(({ isComplete }) => isComplete) && suspects.every(diagnosisOf) };
}

// -- Problems -----------------------------------------------------------------------------------

function stateProblem(machine, state) {
  if (isDeadLetter({ state })) {
    return figureLink({ machine, state }, 'trouble', ...stateCells(machine, state, (orders) => count(orders, 'dead letter')), 'No longer retried');
  }
  const [[reason]] = groupBy(failingIn(machine, state), reasonOf);
  return figureLink({ machine, state }, 'trouble', ...stateCells(machine, state, (orders) => count(orders, 'order')), `Has failures such as ${reason}`);
}

const problemGroup = (title, links) => links.length > 0 && element('li', {}, element('h3', { className: 'whole' }, title), element('div', {}, ...links));

function machineProblems(machine) {
  const { failing, isExact } = countFailing(machine);
  const links = shownStates(machine).filter((state) => troubleTone(machine, state)).map((state) => stateProblem(machine, state));
  if (failing > 0) {
    links.push(figureLink({ machine, failing: 'true' }, 'trouble', 'In any state',
      element('b', { className: 'number' }, `${number(failing)}${isExact ? '' : '+'} failing`), null, 'Jobs whose latest attempt has failed'));
  }
  return problemGroup(machine, links);
}

function consumerProblem(one) {
  const [tone, problem] = describeConsumer(one);
  return figureLink({ ...chosen, order: null, show: 'consumers', open: one.name }, 'trouble',
    element('span', { className: 'badge', 'data-tone': tone }, one.name), element('b', {}, problem), null, 'Some events are not being delivered');
}

// -- The page -----------------------------------------------------------------------------------

// A state that has become empty stays until the user leaves. Otherwise, the links of a busy machine would keep moving.
const seenStates = new Set();

function tileStates(machine) {
  const { states } = machines.get(machine).counts;
  const live = shownStates(machine);
  for (const state of live) seenStates.add(path(machine, state));
  return statesOf(machine).filter((state) => live.includes(state) || (states[state] === 0 && seenStates.has(path(machine, state))));
}

function machineTile(machine) {
  const states = tileStates(machine);
  const { failing, isExact } = countFailing(machine);
  const live = states.reduce((sum, state) => sum + machines.get(machine).counts.states[state], 0);
  const bound = states.some((state) => sampleOf(machine, state)?.isMixed) && 'up to '; // The counts include ended orders.
  return element('li', { className: 'card' },
    element('div', { className: 'pair' }, element('h3', { className: 'whole' }, machine), element('span', { className: 'soft number' }, bound, `${number(live)} live`)),
    ...states.map((state) => figureLink({ machine, state }, '', ...stateCells(machine, state))),
    hasSurveyed && failing === 0 && !isExact && figureLink({ machine, failing: 'true' }, 'soft small', 'No failures found, but not all jobs were checked. Check more'));
}

function drawWelcome() {
  const content = !can('read') ? ['You need the permission “read” to see orders. Ask an administrator for it.']
    : ['There are no machines yet. A machine is a small file with the rules of its orders. To store one, run this with the path of your file. With access control, add -H "Authorization: Bearer TOKEN".',
      element('pre', {}, `curl -T cluster/definitions/order.yaml ${location.origin}/machines`)];
  if (!$('#welcome').hasChildNodes()) $('#welcome').append(...content); // A redraw would deselect the command.
  $('#welcome').hidden = machines.size > 0;
  $('#figures').hidden = machines.size === 0;
}

/* Returns the class and the text that replace an empty list of problems. */
function describeCalm(isComplete, busy) {
  if (!isClusterVerified()) return ['', 'Problems cannot be checked until the cluster responds and has a leader.'];
  if (!hasSurveyed) return ['loading', 'Checking…'];
  if (!isComplete) return ['', 'Some machines have not been checked yet.'];
  const places = troubledConsumers ? 'queues and consumers' : 'queues';
  return busy.every((machine) => countFailing(machine).isExact) ? ['good', `No problems found in ${places}.`]
    : ['', `No problems found in ${places}, but only the oldest and the newest jobs of long queues are checked.`];
}

export function drawOverview() {
  // Replacing a link while the mouse button is down would lose the click.
  if (shown !== 'overview' || $('#figures').matches(':active')) return;
  // Without its outline, the page cannot tell which states of a machine are final.
  const known = [...machines].filter(([name, { counts, outline }]) => counts && (total(name) === 0 || outline !== undefined))
    .map(([name]) => name);
  const busy = known.filter((name) => tileStates(name).length > 0);
  const idle = known.filter((name) => !busy.includes(name));
  const isComplete = $('#unsurveyed').hidden && known.filter((name) => surveys.has(name)).length === machines.size;
  drawWelcome();
  replaceItems($('#problems'), ...busy.map(machineProblems), problemGroup('Consumers', troubledConsumers?.map(consumerProblem) ?? []));
  replaceItems($('#live'), ...busy.map(machineTile));
  $('#idle').textContent = idle.length > 0 ? `No live orders: ${idle.join(', ')}.` : '';
  [$('#calm').className, $('#calm').textContent] = describeCalm(isComplete, busy);
}

const redrawOverview = throttle(async () => drawOverview(), PROGRESS_MS);

export function openOverview() {
  seenStates.clear();
  drawOverview();
  return survey();
}

let surveying = null;

export const survey = () => (surveying ??= runSurvey(redrawOverview).then(drawOverview).finally(() => { surveying = null; }));
