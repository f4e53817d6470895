// Consumers of events: how far behind they are, and the events that failed.

const PARKED_ROWS = 50; // The maximum number of failed events that are shown for a consumer.
let openConsumer = null; // The name of the consumer whose failed events are shown.

function describeConsumer(one) {
  if (one.stopped !== null) return ['bad', `stopped: ${one.stopped}`];
  if (one.blocked) return ['bad', 'blocked by failures'];
  if (one.lag === 0) return ['soft', 'up to date'];
  return ['soft', `${one.lag >= 10000 ? 'over ' : ''}${count(one.lag, 'event')} behind`];
}

async function changeConsumer(name, verb, body) {
  await callGateway(`/consumers/${path(name)}/${verb}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
  await drawConsumers();
}

const consumerButton = (name, text, verb, body) => element('button', { type: 'button', className: 'quiet',
  onclick: () => changeConsumer(name, verb, body).catch(showError) }, text);

function confirmSkip(name, { seq, id }) {
  confirmChange({
    title: `Skip this event of ${id}?`,
    text: `“${name}” will never process event ${seq}. Later events of the order continue.`,
    fields: [],
    verb: 'Skip event',
    send: () => changeConsumer(name, 'skip', { seqs: [seq] }),
  });
}

function failedItem(name, one) {
  return element('li', {},
    element('div', { className: 'pair' }, linkTo(one.id), element('span', { className: 'soft small' },
      ...(one.retry_at === null ? ['gave up'] : one.retry_at / 1000 < Date.now() ? ['retry due'] : ['retry ', timeElement(one.retry_at)]))),
    element('div', { className: 'small whole' }, one.error || 'failed'),
    element('div', { className: 'soft small' }, `event ${one.seq}, ${count(one.attempts, 'attempt')}`),
    can('operate') && element('div', { className: 'buttons' }, consumerButton(name, 'Retry now', 'retry', { seqs: [one.seq] }),
      element('button', { type: 'button', className: 'quiet', onclick: () => confirmSkip(name, one) }, 'Skip…')));
}

async function consumerDetail(one) {
  const { parked, cursor: next } = rights.machines?.length ? { parked: [], cursor: null }
    : await callGateway(`/consumers/${path(one.name)}/parked?limit=${PARKED_ROWS}`);
  const workers = one.leases.map(({ actor }) => actor || 'unnamed');
  return element('div', { className: 'inner' },
    element('p', { className: 'soft small whole' }, one.url ? `Sends events to ${one.url}.` : workers.length > 0 ? `Workers: ${[...new Set(workers)].join(', ')}.` : 'No worker is processing events.',
      one.oldest_at !== null && ' The oldest open event is from ', one.oldest_at !== null && timeElement(one.oldest_at), one.oldest_at !== null && '.'),
    element('ol', { className: 'lines' }, ...parked.map((event) => failedItem(one.name, event))),
    next !== null && element('p', { className: 'soft small' }, `The first ${PARKED_ROWS} failed events.`),
    can('operate') && element('div', { className: 'buttons' },
      parked.length > 1 && consumerButton(one.name, 'Retry all now', 'retry', {}),
      one.stopped === null ? consumerButton(one.name, 'Stop', 'stop', {}) : consumerButton(one.name, 'Start', 'start', {})));
}

async function consumerItem(one) {
  const isOpen = openConsumer === one.name;
  const [look, state] = describeConsumer(one);
  const failed = [one.parked > 0 && `${count(one.parked, 'order')} waiting for a retry`, one.dead > 0 && `${count(one.dead, 'event')} given up`].filter(Boolean);
  const toggle = () => {
    openConsumer = isOpen ? null : one.name;
    drawConsumers().catch(showError);
  };
  return element('li', {}, element('button', { type: 'button', 'data-key': one.name, 'aria-expanded': String(isOpen), onclick: toggle },
    element('span', { className: 'pair' }, element('b', { className: 'cut' }, one.name), element('span', { className: `small ${look}` }, state)),
    failed.length > 0 && element('span', { className: 'small warn' }, failed.join(' · '))),
  isOpen && await consumerDetail(one));
}

async function drawConsumers() {
  const { consumers } = await callGateway('/consumers');
  const items = await Promise.all(consumers.map(consumerItem));
  replaceItems($('#consumers ul'), ...items);
  markConsumers(consumers);
}

/* Shows the tab if there are consumers, with a red dot if one of them needs an operator's attention. */
function markConsumers(consumers) {
  $('#view-consumers').hidden = consumers.length === 0;
  $('#view-consumers').classList.toggle('alert', consumers.some((one) => one.stopped !== null || one.blocked || one.dead > 0));
}
