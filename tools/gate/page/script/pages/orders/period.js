// The fields of a custom period. Each of its two bounds has a date, and an optional time of day.

import { TIME_ZONE, toLocal, toUtc } from '../../base/format.js';
import { $ } from '../../components/dom.js';

const BOUNDS = { after: 'From', before: 'Before' };

export class PeriodFields {
  /* `group` selects the element that contains the fields, and `problem` the one for their message. */
  constructor(group, problem) {
    Object.assign(this, { group: $(group), problem: $(problem) });
  }

  fieldsOf(name) {
    return [name, `${name}_time`].map((field) => this.group.querySelector(`[name=${field}]`));
  }

  /* Returns a bound in UTC, an empty string if it has none, or null if it is incomplete. */
  readBound(name) {
    const [date, time] = this.fieldsOf(name);
    if (!date.validity.valid || time.validity.badInput || (time.value && !date.value)) return null;
    return date.value && toUtc(`${date.value}T${time.value || '00:00'}`);
  }

  describeProblem() {
    const incomplete = Object.keys(BOUNDS).find((name) => this.readBound(name) === null);
    if (incomplete) return `“${BOUNDS[incomplete]}” is incomplete, so the list does not use this period yet. Enter a whole date, and a whole time or none.`;
    const [after, before] = Object.keys(BOUNDS).map((name) => this.readBound(name));
    return after && before && after >= before ? 'The period is empty, because it excludes “Before”. For a single day, enter the next day there.' : '';
  }

  /* Shows a period of the form FROM/TO, and hides the fields for any other value. Fields that already have their bound
   * stay untouched, because the user may be typing. */
  draw(period) {
    const isCustom = (period || '').includes('/');
    const bounds = isCustom ? period.split('/') : ['', ''];
    this.group.hidden = !isCustom;
    Object.keys(BOUNDS).forEach((name, place) => {
      if (this.readBound(name) === bounds[place]) return;
      const [day = '', time = ''] = Number.isNaN(Date.parse(bounds[place])) ? [] : toLocal(bounds[place], 19).split('T');
      const fields = this.fieldsOf(name);
      [fields[0].value, fields[1].value] = [day, time === '00:00:00' ? '' : time.replace(/:00$/, '')];
    });
    this.problem.textContent = this.describeProblem();
  }

  /* Calls `onChange` with each complete period that the user enters. */
  use(onChange) {
    this.group.querySelector('.zone').textContent = TIME_ZONE;
    this.group.onchange = () => {
      const bounds = Object.keys(BOUNDS).map((name) => this.readBound(name));
      if (!bounds.includes(null)) onChange(bounds.join('/'));
    };
    // A half-typed date has no value, and so causes no `change` event.
    this.group.addEventListener('focusout', () => { this.problem.textContent = this.describeProblem(); });
  }
}
