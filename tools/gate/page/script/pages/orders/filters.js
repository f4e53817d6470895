// The controls that filter the list of orders.

import { choose, chosen } from '../../base/address.js';
import { $, element } from '../../components/dom.js';
import { focusList } from './listing.js';
import { drawPeriod, usePeriod } from './period.js';

export function drawFilters() {
  const [sort, time] = [$('#filters [name=sort]'), $('#filters [name=time]')];
  const isRange = (chosen.time || '').includes('/');
  sort.value = chosen.sort || '';
  time.value = isRange ? '/' : chosen.time || '';
  drawPeriod();
  $('#only-failing').hidden = !chosen.failing;
  $('#matched').hidden = !chosen.match;
  $('#matched').replaceChildren(...(chosen.match ? [element('span', { className: 'cut' }, chosen.match.replace('=', ': ')), '×'] : []));
  $('#matched').setAttribute('aria-label', `Remove the filter ${chosen.match}`);
  $('#filters [name=reason]').value = chosen.reason ?? '';
  $('#map').hidden = !chosen.diagram;
  $('#unfold').setAttribute('aria-expanded', String(Boolean(chosen.diagram)));
}

export function useFilters() {
  usePeriod();
  $('#filters [name=state]').onchange = ({ target }) => choose({ state: target.value });
  $('#filters [name=sort]').onchange = ({ target }) => choose({ sort: target.value });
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
