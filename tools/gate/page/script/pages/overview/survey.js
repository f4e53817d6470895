// Reads the figures of the overview: the count and the oldest age of each live state, failing jobs and dead letters.
//
// The work of a survey does not depend on the number of orders: one count for each machine, at most two pages for each
// live state, and SURVEY_HISTORIES_MAX histories. A tab sends these requests one at a time.

import { shown } from '../../base/address.js';
import { liveStates, mayHaveFailed, readBothEnds, suspectStates } from '../../base/failing.js';
import { Problem, callGateway } from '../../base/gateway.js';
import { countOrders, latestOutline, machines, total } from '../../base/machines.js';
import { diagnose, diagnosisOf } from '../../base/reasons.js';
import { can } from '../../base/rights.js';
import { $ } from '../../components/dom.js';
import { listConsumers, needsOperator } from '../consumers.js';

export const SURVEY_PAUSE_MS = 10000;
const SURVEY_HISTORIES_MAX = 100; // Diagnoses are cached, so the next survey continues with other orders.
const FAILING_SAMPLE = 150;       // Orders from each end of a state that can have failing jobs.
const AGE_SAMPLE = 10;            // Orders from the head of any other state.

export const surveys = new Map(); // Maps each machine to a map from state to the result of sampleState().
export let troubledConsumers = []; // Or null if the user may not list consumers.
export let hasSurveyed = false;

const isSurveyWanted = () => shown === 'overview' && can('read');

async function sampleState(machine, state, isSuspect) {
  const declared = machines.get(machine).outline?.states.find(({ name }) => name === state);
  // If only earlier versions are live in this state, their orders are mixed with ended ones.
  const page = await (isSuspect || declared?.final ? readBothEnds({ machine, state }, FAILING_SAMPLE)
    : callGateway(`/orders?${new URLSearchParams({ machine, state, limit: AGE_SAMPLE })}`));
  const isComplete = page.isComplete ?? page.cursor === null;
  const live = page.orders.filter(({ final }) => !final);
  return {
    isSuspect,
    isComplete,
    // The state is final in some versions. If it is live in the latest, newer orders than the sample may be live.
    hasEnded: live.length === 0 && page.orders.length > 0 && (isComplete || declared?.final !== false),
    isMixed: live.length < page.orders.length,
    oldest: Math.min(...live.map((one) => Number(one.entered_at))),
    // Imported orders are listed in the sequence of their import, so an older one may be outside the sample.
    mayBeOlder: !isComplete && live.some((one, place) => one.entered_at < live[place - 1]?.entered_at),
    suspects: isSuspect ? live.filter(mayHaveFailed) : [],
  };
}

async function surveyMachine(name) {
  await countOrders(name);
  if (total(name) > 0) await latestOutline(name);
  const suspects = suspectStates(name);
  const samples = new Map();
  for (const state of liveStates(name)) {
    if (!isSurveyWanted()) return;
    samples.set(state, await sampleState(name, state, suspects.includes(state)));
  }
  surveys.set(name, samples);
}

/* Returns the next orders to diagnose. Both ends of all states take turns, so that a busy queue cannot hide another. */
function nextSuspects() {
  const queues = [...surveys.values()].flatMap((samples) => [...samples.values()])
    .map(({ suspects }) => suspects.filter((one) => !diagnosisOf(one)));
  const turns = queues.flatMap((queue) => queue.map((one, place) => ({ one, turn: Math.min(place, queue.length - 1 - place) })));
  return turns.sort((a, b) => a.turn - b.turn).slice(0, SURVEY_HISTORIES_MAX).map(({ one }) => one);
}

export async function runSurvey(onProgress) {
  let isOutdated = false;
  const noteError = (error) => {
    if (!(error instanceof Problem)) throw error;
    isOutdated = true;
  };
  for (const name of machines.keys()) if (isSurveyWanted()) await surveyMachine(name).then(onProgress, noteError);
  try {
    if (isSurveyWanted()) troubledConsumers = (await listConsumers())?.filter(needsOperator) ?? null;
    for (const one of nextSuspects()) if (isSurveyWanted()) await diagnose(one).then(onProgress);
  } catch (error) {
    noteError(error);
  }
  hasSurveyed ||= isSurveyWanted();
  $('#unsurveyed').hidden = !isOutdated;
}
