// Consumers of events: their filters and workers, why they wait, and the events that failed.

import { chosen, pollView, watchAddress } from '../base/address.js';
import { count, describeValue, formatTime } from '../base/format.js';
import { callGateway, path } from '../base/gateway.js';
import { can, covers, rights } from '../base/rights.js';
import { isClusterVerified, showError } from '../components/alerts.js';
import { $, dateElement, element, timeElement } from '../components/dom.js';
import { replaceItems } from '../components/focus.js';
import { confirmChange, isRejected } from '../components/forms/changes.js';
import { linkTo } from '../components/links.js';
import { clearNotices, showNotice } from '../components/notices.js';
import { expandableRows, labelledCell, showNote, tableCell } from '../components/tables.js';

const PARKED_ROWS = 50;       // "Show more" doubles the number of failed events, so that thousands need few clicks.
const PARKED_PAGE_MAX = 1000; // Failed events per request.

// -- Why a consumer makes no progress, in the words of tools/ctl/consumers/reasons.c ------------

const STOPS = new Map([
  ['position_lost', 'It is stopped, because retention has removed events that it needed. Pause retention with `keep hold`, run `consumer replay` with --since now, and follow its advice. Then run `consumer start`, and release the hold once the workers have caught up.'],
  ['restored', 'It is stopped, because the cluster was restored from a backup: run `consumer start` once the original cluster is off.']]);

const workingLeases = (one) => one.leases.filter(({ until }) => Number(until) / 1000 > Date.now());
const lacksWorker = (one) => one.waiting.length === 0 && workingLeases(one).length === 0;

/* A relay that waits for its broker has the actor "quorder-relay HOST:PID: PROBLEM". */
const relayProblems = (one) => one.waiting.map((actor) => /^quorder-relay (.*?): (.*)$/.exec(actor)).filter(Boolean);

function explainWaiting(one) {
  if (one.stopped !== null) return STOPS.get(one.stopped) || 'It is stopped: `consumer start` resumes it.';
  return [
    one.paused_until ? `The receiver asked for a pause until ${formatTime(one.paused_until)}: \`consumer start\` ends it earlier.`
      : lacksWorker(one) && (one.url === null ? 'It has no worker: start one, such as `consumer run`.'
        : 'It has no gateway that allows its URL: run quorder-gate with --webhook-key, --webhook-allow and the permission `operate`.'),
    ...relayProblems(one).map(([, relay, problem]) => `The relay ${relay} reports: ${problem}.`),
    one.blocked && 'It is blocked after too many failures, until an event succeeds.',
    one.dead > 0 && !one.skip_dead && 'Orders with a dead letter wait for `consumer retry` or `consumer skip`.',
  ].filter(Boolean).join(' ');
}

/* Returns the content that shows a sentence, with the parts between backticks as code. */
const withCode = (text) => text.split('`').map((part, place) => (place % 2 === 1 ? element('code', {}, part) : part));

// -- The list of consumers ----------------------------------------------------------------------

/* Returns the tone and the text of a consumer's status. */
export function describeConsumer(one) {
  if (one.stopped !== null) return ['bad', `stopped: ${one.stopped}`];
  if (one.blocked) return ['bad', 'blocked by failures'];
  const lag = one.lag > 0 ? `${one.lag >= 10000 ? 'over ' : one.lag_incomplete ? 'at least ' : ''}${count(one.lag, 'event')} behind`
    : one.lag_incomplete && (one.oldest_at ? `behind since ${formatTime(one.oldest_at)}` : 'lag unknown');
  const reason = one.paused_until ? 'paused' : relayProblems(one).length > 0 ? 'waits for its broker'
    : lacksWorker(one) && (one.url === null ? 'no worker' : 'no gateway');
  const failures = one.dead > 0 ? count(one.dead, 'dead letter') : one.parked > 0 && 'failing';
  return [one.dead > 0 ? 'bad' : failures || reason ? 'warn' : lag ? 'busy' : 'good', [failures, reason, lag].filter(Boolean).join(', ') || 'up to date'];
}

/* `isRetry` is set if the response to an earlier attempt was lost. */
async function changeConsumer(name, verb, body, isRetry = false) {
  clearNotices(); // That of an earlier action would seem to describe this one.
  const result = await callGateway(`/consumers/${path(name)}/${verb}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
  if (result.count === 0 && isRetry) {
    showNotice(element('b', {}, `Event ${body.seqs[0]} is no longer a failed event of “${name}”.`), ' Your first attempt has skipped it, unless it was delivered or skipped just before.');
  } else if (result.count === 0) {
    showNotice(element('b', {}, 'Nothing was done.'), body.seqs ? ` Event ${body.seqs[0]} is no longer a failed event of “${name}”: it was delivered or skipped in the meantime.`
      : ` “${name}” has no failed events any more: they were delivered or skipped in the meantime.`);
  }
  await pollView();
}

const consumerButton = (name, text, verb, body) => element('button', { type: 'button', className: 'once',
  onclick: () => changeConsumer(name, verb, body).catch(showError) }, text);

function confirmSkip(name, { seq, id }) {
  let isRetry = false;
  confirmChange({
    title: `Skip this event of ${id}?`,
    text: `“${name}” will never process event ${seq}. Later events of the order continue.`,
    fields: [],
    verb: 'Skip event',
    send: () => changeConsumer(name, 'skip', { seqs: [seq] }, isRetry).catch((error) => {
      isRetry ||= !isRejected(error);
      throw error;
    }),
  });
}

export function failedItem(name, one, title) {
  return element('li', {},
    element('div', { className: 'pair' }, title, element('span', { className: 'soft small' },
      ...(one.retry_at === null ? ['dead letter'] : Number(one.retry_at) / 1000 < Date.now() ? ['retry due'] : ['retry at ', dateElement(one.retry_at)]))),
    element('div', { className: 'small whole' }, one.error || 'failed'),
    element('div', { className: 'soft small' }, `event ${one.seq}, ${count(one.attempts, 'attempt')}`),
    can('operate') && element('div', { className: 'buttons' }, consumerButton(name, 'Retry now', 'retry', { seqs: [one.seq] }),
      element('button', { type: 'button', onclick: () => confirmSkip(name, one) }, 'Skip…')));
}

/* The cluster hides the values from a principal that may not see all machines of the consumer. */
const describeMatch = (match) => (Object.values(match).includes(null) ? `${Object.keys(match).join(', ')} (values hidden)` : describeValue(match));

/* Returns the filters, options and workers of a consumer, as pairs of a label and its content. */
function consumerFacts(one) {
  const names = (list) => list && (list.join(', ') || 'none');
  const workers = [...new Set([...workingLeases(one).map(({ actor }) => actor), ...one.waiting].map((actor) => actor || 'unnamed'))];
  const filters = [['machines', names(one.machines)], ['states', names(one.states)], ['enters', names(one.enters)], ['events', names(one.events)],
    ['match', one.match && describeMatch(one.match)], ['imports', one.skip_imported && 'skipped']].filter(([, content]) => content);
  return [['sends to', one.url], ...(filters.length > 0 ? filters : [['events', 'all']]),
    ['includes', one.include?.includes('*') ? 'all attributes' : names(one.include)],
    ['workers', workers.length > 0 && names(workers)], ['allowed workers', names(one.workers)],
    ['concurrency', one.concurrency > 1 && String(one.concurrency)],
    ['oldest open event', one.oldest_at !== null && dateElement(one.oldest_at)],
    ['lost', one.lost > 0 && `${count(one.lost, 'failed event')}, removed by retention or the limit of dead letters`]].filter(([, content]) => content);
}

export const mayReadFailures = (one) => !rights.machines?.length || !!one.machines?.every(covers);

const parkedSizes = new Map(); // The numbers of failed events that the user has asked for, by consumer and order.

/* Returns the failed events of a consumer, or with `id` those of one order. `more` is a button if there are others. */
export async function readParked(name, id = '') {
  const size = () => parkedSizes.get(path(name, id)) ?? PARKED_ROWS; // It can grow during a poll.
  const parked = [];
  let next = null;
  do {
    const query = new URLSearchParams({ limit: Math.min(size() - parked.length, PARKED_PAGE_MAX), ...(id && { id }), ...(next && { cursor: next }) });
    const page = await callGateway(`/consumers/${path(name)}/parked?${query}`);
    parked.push(...page.parked);
    next = page.cursor;
  } while (next !== null && parked.length < size());
  const onclick = () => {
    parkedSizes.set(path(name, id), 2 * parked.length);
    pollView();
  };
  return { parked, more: next !== null && element('button', { type: 'button', className: 'more', onclick }, `Show more failed events of ${name}`) };
}

async function consumerDetail(one) {
  const { parked, more } = mayReadFailures(one) ? await readParked(one.name) : { parked: [] };
  const reason = explainWaiting(one);
  return element('div', { className: 'inner' },
    reason && element('p', { className: 'say whole' }, ...withCode(reason)),
    element('dl', {}, ...consumerFacts(one).flatMap(([label, content]) =>
      [element('dt', {}, label), element('dd', { className: 'whole' }, content)])),
    element('ol', { className: 'lines' }, ...parked.map((event) => failedItem(one.name, event, linkTo(event.id)))),
    more,
    one.parked + one.dead > 0 && !mayReadFailures(one) && element('p', { className: 'soft small' }, 'Its failed events are hidden, because you may not read all its machines.'),
    can('operate') && element('div', { className: 'buttons' },
      parked.length > 1 && consumerButton(one.name, 'Retry all now', 'retry', {}),
      one.stopped === null && !!one.paused_until && consumerButton(one.name, 'End the pause', 'start', {}),
      one.stopped === null ? consumerButton(one.name, 'Stop', 'stop', {}) : consumerButton(one.name, 'Start', 'start', {})));
}

/* Shows the status that each consumer has reported, unless it cannot be verified. */
export function drawConsumerBadges() {
  for (const badge of document.querySelectorAll('#consumers [data-status]')) {
    [badge.dataset.tone, badge.textContent] = isClusterVerified() ? [badge.dataset.statusTone, badge.dataset.status] : ['over', 'unknown'];
  }
}

async function consumerRows(one) {
  const [tone, state] = describeConsumer(one);
  const failed = [one.parked > 0 && `${count(one.parked, 'order')} waiting for a retry`, one.dead > 0 && `${count(one.dead, 'dead letter')}`,
    one.lost > 0 && `${count(one.lost, 'event')} lost`].filter(Boolean);
  return expandableRows(one.name, [tableCell('corner', element('span', { className: 'badge', 'data-status-tone': tone, 'data-status': state })),
    tableCell('warn', failed.join(' · ') || null), labelledCell('machines', 'soft', one.machines?.join(', ') ?? 'all'),
    labelledCell('oldest open event', 'soft number', one.oldest_at !== null && timeElement(one.oldest_at))],
  chosen.open === one.name && await consumerDetail(one));
}

export async function drawConsumers() {
  const isWanted = watchAddress();
  const consumers = await listConsumers();
  const rows = await Promise.all((consumers ?? []).map(consumerRows));
  if (!isWanted()) return;
  replaceItems($('#consumers tbody'), ...rows.flat());
  drawConsumerBadges();
  showNote('consumers', !consumers ? 'You may not list the consumers.'
    : rows.length === 0 ? 'There are no consumers. A consumer delivers events to a worker or a webhook.' : '');
}

export function needsOperator(one) {
  const hasFailed = one.stopped !== null || one.blocked || one.parked + one.dead > 0;
  // A worker may run only now and then, so its absence matters only if events are waiting.
  const isUnserved = lacksWorker(one) && (one.url !== null || one.lag > 0);
  return hasFailed || isUnserved || Boolean(one.paused_until) || relayProblems(one).length > 0;
}

/* Returns all consumers, or null if the user has no right to list them. */
export async function listConsumers() {
  const consumers = [];
  let next = null;
  try {
    do {
      const page = await callGateway(`/consumers${next ? `?${new URLSearchParams({ cursor: next })}` : ''}`);
      consumers.push(...page.consumers);
      next = page.cursor;
    } while (next);
  } catch (error) {
    if (error.status === 403) return null;
    throw error;
  }
  return consumers;
}
