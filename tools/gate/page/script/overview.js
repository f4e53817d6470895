// The overview of all machines: the count and the oldest age of each live state, failing jobs and dead letters.
//
// The work of a survey does not depend on the number of orders: one count for each machine, at most two pages for each
// live state, and SURVEY_HISTORIES_MAX histories. A tab sends these requests one at a time.

const SURVEY_PAUSE_MS = 10000;
const SURVEY_HISTORIES_MAX = 100; // Diagnoses are cached, so the next survey continues with other orders.
const FAILING_SAMPLE = 150;       // Orders from each end of a state that can have failing jobs.
const AGE_SAMPLE = 10;            // Orders from the head of any other state.

const surveys = new Map(); // Maps each machine to a map from state to the result of sampleState().

// -- Reading ------------------------------------------------------------------------------------

async function sampleState(machine, state, isSuspect) {
  const page = await (isSuspect ? readBothEnds({ machine, state }, FAILING_SAMPLE)
    : callGateway(`/orders?${new URLSearchParams({ machine, state, limit: AGE_SAMPLE })}`));
  const isComplete = page.isComplete ?? page.cursor === null;
  const live = page.orders.filter(({ final }) => !final);
  return {
    isSuspect,
    isComplete,
    hasEnded: live.length === 0 && page.orders.length > 0, // The state is final in an older version.
    oldest: Math.min(...live.map((one) => one.entered_at)),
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
  for (const state of liveStates(name)) samples.set(state, await sampleState(name, state, suspects.includes(state)));
  surveys.set(name, samples);
}

/* Returns the next orders to diagnose. Both ends of all states take turns, so that a busy queue cannot hide another. */
function nextSuspects() {
  const queues = [...surveys.values()].flatMap((samples) => [...samples.values()])
    .map(({ suspects }) => suspects.filter((one) => !diagnosisOf(one)));
  const turns = queues.flatMap((queue) => queue.map((one, place) => ({ one, turn: Math.min(place, queue.length - 1 - place) })));
  return turns.sort((a, b) => a.turn - b.turn).slice(0, SURVEY_HISTORIES_MAX).map(({ one }) => one);
}

async function runSurvey() {
  let isOutdated = false;
  const noteError = (error) => {
    if (!(error instanceof Problem)) throw error;
    isOutdated = true;
  };
  for (const name of machines.keys()) await surveyMachine(name).catch(noteError);
  drawCounts();
  try {
    for (const one of nextSuspects()) await diagnose(one).then(redrawOverview);
  } catch (error) {
    noteError(error);
  }
  $('#unsurveyed').hidden = !isOutdated;
  drawOverview();
}

let surveying = null;
const survey = () => (surveying ??= runSurvey().finally(() => { surveying = null; }));

// -- Drawing ------------------------------------------------------------------------------------

/* Creates a link to the orders behind a figure, oldest first. */
function figureLink(view, className, ...content) {
  const href = addressOf({ state: null, order: null, match: null, time: null, failing: null, sort: 'oldest', ...view });
  const onclick = ({ ctrlKey, metaKey, shiftKey }) => {
    if (ctrlKey || metaKey || shiftKey) return;
    revealsList = true;
    if (href === location.hash) listOrders().catch(showError);
  };
  return element('a', { className: `figure ${className}`, href, 'data-key': href, onclick }, ...content);
}

function stateFigure(machine, state, sample) {
  const orders = machines.get(machine).counts.states[state];
  const isDead = isDeadLetter({ state });
  const tone = isDead ? 'bad' : sample?.suspects.some(isFailing) ? 'warn' : undefined;
  return figureLink({ machine, state }, tone ? `trouble ${tone}` : '', stateBadge({ state }, tone), ' ',
    element('b', { className: 'number' }, isDead ? count(orders, 'dead letter') : number(orders)), ' ',
    Number.isFinite(sample?.oldest) && element('span', { className: 'soft small' }, 'oldest ', timeElement(sample.oldest, true), sample.mayBeOlder && '+'));
}

function failingFigure(machine, samples) {
  const suspects = distinct(samples.flatMap((sample) => sample.suspects));
  const failing = suspects.filter(isFailing).length;
  const isExact = samples.every(({ isComplete }) => isComplete) && suspects.every(diagnosisOf);
  const view = { machine, failing: 'true' };
  if (failing > 0) return figureLink(view, 'trouble warn', element('b', { className: 'number' }, `${number(failing)}${isExact ? '' : '+'} failing`));
  return !isExact && figureLink(view, 'soft small', 'no failing job in a sample');
}

function overviewRow(machine) {
  const sampleOf = (state) => surveys.get(machine)?.get(state);
  const states = liveStates(machine).filter((state) => !sampleOf(state)?.hasEnded);
  return states.length > 0 && element('li', {}, element('b', { className: 'whole' }, machine), element('div', {},
    ...states.map((state) => stateFigure(machine, state, sampleOf(state))),
    failingFigure(machine, states.map(sampleOf).filter((sample) => sample?.isSuspect))));
}

function drawOverview() {
  // Without its outline, the page cannot tell which states of a machine are final.
  const known = [...machines].filter(([name, { counts, outline }]) => counts && !counts.isUnknown && (total(name) === 0 || outline !== undefined));
  const rows = known.map(([name]) => overviewRow(name));
  const idle = known.filter((_, place) => !rows[place]).map(([name]) => name);
  const hasTrouble = (row) => row.querySelector('.trouble') !== null;
  const list = $('#overview ul');
  $('#overview').hidden = known.length === 0;
  $('#idle').textContent = idle.length > 0 ? `No live orders: ${idle.join(', ')}.` : '';
  // Replacing a link while the mouse button is down would lose the click.
  if (!list.matches(':active')) replaceItems(list, ...rows.filter(Boolean).sort((a, b) => hasTrouble(b) - hasTrouble(a)));
}

const redrawOverview = throttle(async () => drawOverview(), PROGRESS_MS);

/* The folded overview shows only failing jobs and dead letters. */
function foldOverview(isFolded) {
  $('#overview').classList.toggle('folded', isFolded);
  $('#all-states').setAttribute('aria-expanded', String(!isFolded));
  drawOverview();
}
