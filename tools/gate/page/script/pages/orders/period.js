// The fields of a custom period. Each of its two bounds has a date, and an optional time of day.

import { choose, chosen } from '../../base/address.js';
import { TIME_ZONE, toLocal, toUtc } from '../../base/format.js';
import { $ } from '../../components/dom.js';

const BOUNDS = { after: 'From', before: 'Before' };

const boundFields = (name) => [$(`#range [name=${name}]`), $(`#range [name=${name}_time]`)];

/* Returns a bound in UTC, an empty string if it has none, or null if it is incomplete. */
function readBound(name) {
  const [date, time] = boundFields(name);
  if (!date.validity.valid || time.validity.badInput || (time.value && !date.value)) return null;
  return date.value && toUtc(`${date.value}T${time.value || '00:00'}`);
}

function describePeriodProblem() {
  const incomplete = Object.keys(BOUNDS).find((name) => readBound(name) === null);
  if (incomplete) return `“${BOUNDS[incomplete]}” is incomplete, so the list does not use this period yet. Enter a whole date, and a whole time or none.`;
  const [after, before] = Object.keys(BOUNDS).map(readBound);
  return after && before && after >= before ? 'The period is empty, because it excludes “Before”. For a single day, enter the next day there.' : '';
}

/* Shows the period in the URL. Fields that already have it stay untouched, because the user may be typing. */
export function drawPeriod() {
  const isCustom = (chosen.time || '').includes('/');
  const bounds = isCustom ? chosen.time.split('/') : ['', ''];
  $('#range').hidden = !isCustom;
  Object.keys(BOUNDS).forEach((name, place) => {
    if (readBound(name) === bounds[place]) return;
    const [day = '', time = ''] = Number.isNaN(Date.parse(bounds[place])) ? [] : toLocal(bounds[place], 19).split('T');
    const fields = boundFields(name);
    [fields[0].value, fields[1].value] = [day, time === '00:00:00' ? '' : time.replace(/:00$/, '')];
  });
  $('#range-problem').textContent = describePeriodProblem();
}

export function usePeriod() {
  $('#zone').textContent = TIME_ZONE;
  $('#range').onchange = () => {
    const bounds = Object.keys(BOUNDS).map(readBound);
    if (!bounds.includes(null)) choose({ time: bounds.join('/') });
  };
  // A half-typed date has no value, and so causes no `change` event.
  $('#range').addEventListener('focusout', () => { $('#range-problem').textContent = describePeriodProblem(); });
}
