// Describes the preview and the result of a bulk send (bulk.js).

import { groupBy } from '../../base/common.js';
import { csvName, forCsv, forSheet } from '../../base/csv.js';
import { count, number } from '../../base/format.js';
import { path } from '../../base/gateway.js';
import { element, saveFile } from '../../components/dom.js';
import { describePreview } from '../../components/forms/preview.js';
import { describeChangedSums, describePresentSums } from './bulk_sums.js';

const OUTCOMES = { sent: 'Sent', ready: 'Not sent', unknown: 'Outcome unknown', skipped: 'Skipped' };

/* Returns a line for each distinct result of `describe(item)`, with its count. The line unfolds to the orders. */
export function tally(items, describe) {
  const link = ({ target: { machine, id } }) => element('a', { className: 'link', target: '_blank', href: `#${path(machine, '', id)}` }, id);
  return groupBy(items, describe).map(([text, group]) => element('details', {},
    element('summary', {}, element('b', { className: 'number' }, number(group.length)), ' × ', text),
    element('div', { className: 'ids small' }, ...group.map(link))));
}

function describeDryRun({ preview }) {
  const parts = preview.events.flatMap(({ cause, event, machine, from, to, not_done: lost = [] }) => [
    !cause ? (from === to ? `Stays in ${to}` : `${from} → ${to}`) : from ? `sends “${event}” to an order of ${machine}` : `creates an order of ${machine}`,
    ...lost.map((effect) => `“${effect.event}” will not happen`)]);
  return [...new Set(parts), ...(preview.omitted > 0 ? ['changes orders that cannot be shown to you'] : [])].join('; ');
}

function describeSkipped(bulk, title) {
  const items = bulk.having('skipped');
  return items.length > 0 ? [element('h3', { className: 'warn' }, title), ...tally(items, ({ why }) => why)] : [];
}

export async function describeBulkPreview(bulk) {
  const ready = bulk.having('ready');
  const [example] = ready;
  const mayCompete = ready.some(({ preview }) => preview.events.some(({ cause, from, resources, levels }) => (cause && from) || resources || levels));
  const ending = bulk.countEnding();
  return [
    ending > 0 && element('p', { className: 'say bad' }, element('b', {}, `This ends ${count(ending, 'order')}.`), ' An ended order accepts no further events.'),
    element('h3', {}, ready.length > 0 ? 'This will change' : 'Nothing will change'),
    ...tally(ready, describeDryRun),
    ...await describeChangedSums(ready, bulk.attributes),
    example && element('details', { className: 'example', open: bulk.attributes !== '{}' }, element('summary', { className: 'soft small' }, `Details for ${example.target.id}`),
      ...await describePreview(example.preview.events, example.target)),
    ...describePresentSums(ready.map(({ target }) => target)),
    ...describeSkipped(bulk, 'Will be skipped'),
    mayCompete && element('p', { className: 'soft small' }, 'Each order was checked alone. If they compete for a resource or another order, more may be skipped.'),
  ];
}

function saveBulkReport({ event, items }) {
  const rows = [['id', 'outcome', 'why'], ...items.map(({ target, status, why }) => [forSheet(target.id), OUTCOMES[status], why ? forSheet(why) : ''])];
  saveFile(csvName(event, 'report'), 'text/csv', `\ufeff${rows.map((row) => `${row.map(forCsv).join(',')}\n`).join('')}`);
}

export function describeBulkResult(bulk) {
  return [
    element('h3', {}, `Sent to ${number(bulk.having('sent').length)} of ${count(bulk.items.length, 'order')}`),
    ...tally(bulk.having('sent', 'ready', 'unknown'), ({ status }) => OUTCOMES[status]),
    ...describeSkipped(bulk, 'Skipped'),
    element('p', {}, element('button', { type: 'button', onclick: () => saveBulkReport(bulk) }, 'Save report')),
  ];
}
