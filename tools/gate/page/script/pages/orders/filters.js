// The filters of the list of orders.

/* Converts a time filter (`24h`, `older-15m` or `FROM/TO`) to the query's `entered_after` and `entered_before`. In the
 * result, an empty string means no bound. Both parameters are exclusive, so the lower one is a microsecond early:
 * adjacent periods then contain each order exactly once. */
function timeRange(time) {
  const [, older, amount, unit] = /^(older-)?(\d+)([mhd])$/.exec(time || '') || [];
  const bound = (Date.now() - amount * { m: 60000, h: 3600000, d: 86400000 }[unit]) * 1000;
  if (amount) return older ? ['', bound] : [bound - 1, ''];
  const [from, before] = (time || '/').split('/');
  return [Date.parse(from) > 0 ? BigInt(Date.parse(from)) * 1000n - 1n : from, before];
}

const listKey = () => JSON.stringify(chosen, ['machine', 'state', 'match', 'sort', 'time', 'failing']);

function listQuery() {
  const { machine, state, match, sort, time } = chosen;
  const [after, before] = timeRange(time);
  const given = { machine, state, match, entered_after: after, entered_before: before, descending: sort !== 'oldest' };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value));
}

/* Times are in UTC in the page's URL, and in local time in input fields. These two functions convert them. */
const toLocal = (time, size = 16) => (time ? new Date(new Date(time) - new Date(time).getTimezoneOffset() * 60000).toISOString().slice(0, size) : '');
const toUtc = (text) => (text ? new Date(text).toISOString().replace('.000', '') : '');

function drawFilters() {
  const [sort, time] = [$('#filters [name=sort]'), $('#filters [name=time]')];
  const isRange = (chosen.time || '').includes('/');
  sort.value = chosen.sort || '';
  time.value = isRange ? '/' : chosen.time || '';
  $('#range').hidden = !isRange;
  if (isRange) [$('#range [name=after]').value, $('#range [name=before]').value] = chosen.time.split('/').map((end) => toLocal(end));
  $('#only-failing').hidden = !chosen.failing;
  $('#matched').hidden = !chosen.match;
  $('#matched').replaceChildren(...(chosen.match ? [element('span', { className: 'cut' }, chosen.match.replace('=', ': ')), '×'] : []));
  $('#matched').setAttribute('aria-label', `Remove the filter ${chosen.match}`);
  $('#filters [name=reason]').value = chosen.reason ?? '';
  $('#map').hidden = !chosen.diagram;
  $('#unfold').setAttribute('aria-expanded', String(Boolean(chosen.diagram)));
}

function useFilters() {
  const [after, before] = [$('#range [name=after]'), $('#range [name=before]')];
  $('#filters [name=state]').onchange = ({ target }) => choose({ state: target.value });
  $('#filters [name=sort]').onchange = ({ target }) => choose({ sort: target.value });
  $('#filters [name=time]').onchange = ({ target }) => choose({ time: target.value });
  for (const field of [after, before]) field.onchange = () => choose({ time: `${toUtc(after.value)}/${toUtc(before.value)}` });
  $('#filters [name=reason]').oninput = ({ target }) => choose({ reason: target.value }, { replaces: true });
  $('#unfold').onclick = () => choose({ diagram: chosen.diagram ? null : 'true' }, { replaces: true });
  for (const [chip, filter] of [['#only-failing', 'failing'], ['#matched', 'match']]) {
    $(chip).onclick = () => {
      choose({ [filter]: null });
      focusList();
    };
  }
}
