// The controls that filter the list of orders.

import { choose, chosen } from '../../base/address.js';
import { $, element } from '../../components/dom.js';
import { focusList } from './listing.js';
import { PeriodFields } from './period.js';
import { drawRange, useRange } from './range.js';
import { drawSorting, useSorting } from './sorting.js';

const enteredPeriod = new PeriodFields('#range', '#range-problem');

export function drawFilters() {
  $('#filters [name=time]').value = chosen.time?.includes('/') ? '/' : chosen.time || '';
  enteredPeriod.draw(chosen.time);
  drawSorting();
  drawRange();
  $('#only-failing').hidden = !chosen.failing;
  $('#matched').hidden = !chosen.match;
  $('#matched').replaceChildren(...(chosen.match ? [element('span', { className: 'cut' }, chosen.match.replace('=', ': ')), '×'] : []));
  $('#matched').setAttribute('aria-label', `Remove the filter ${chosen.match}`);
  $('#filters [name=reason]').value = chosen.reason ?? '';
  $('#map').hidden = !chosen.diagram;
  $('#unfold').setAttribute('aria-expanded', String(Boolean(chosen.diagram)));
}

export function useFilters() {
  enteredPeriod.use((time) => choose({ time }));
  useSorting();
  useRange();
  $('#filters [name=state]').onchange = ({ target }) => choose({ state: target.value });
  $('#filters [name=time]').onchange = ({ target }) => choose({ time: target.value });
  $('#filters [name=reason]').oninput = ({ target }) => choose({ reason: target.value }, { replaces: true });
  $('#unfold').onclick = () => choose({ diagram: chosen.diagram ? null : 'true' }, { replaces: true });
  for (const [chip, filter] of [['#only-failing', 'failing'], ['#matched', 'match']]) {
    $(chip).onclick = () => {
      choose({ [filter]: null });
      focusList();
    };
  }
}
