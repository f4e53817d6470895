// The controls that limit the list to a range of the attribute by which it is sorted.

import { choose, chosen } from '../../base/address.js';
import { fitsType } from '../../base/attributes.js';
import { groupBy } from '../../base/common.js';
import { TIME_ZONE } from '../../base/format.js';
import { DECIMALS, currencyOf, formatAmount, parseMoney } from '../../base/money.js';
import { rangeBounds } from '../../base/ranges.js';
import { $, element } from '../../components/dom.js';
import { focusList, listing } from './listing.js';
import { PeriodFields } from './period.js';
import { currencyIn, listCurrency, sortedName } from './query.js';
import { sortedAttribute } from './sorting.js';

const NUMBER_BOUNDS = { at_least: 'At least', below: 'Below' };
const INTEGER = { type: 'integer' };
const CURRENCY_CODE = /(?<![a-z])[a-z]{3}(?![a-z])/i;

const rangeDates = new PeriodFields('#dates', '#bounds-problem');
const numberField = (name) => $(`#numbers [name=${name}]`);
const rangeCurrency = () => $('#numbers select').value || null;

// -- Integers and money -------------------------------------------------------------------------

/* If each order names its currency, a code in a bound overrides the menu, which has only the currencies read so far. */
function enteredCurrency() {
  const typed = Object.keys(NUMBER_BOUNDS).map((name) => CURRENCY_CODE.exec(numberField(name).value)?.[0].toUpperCase());
  return (sortedAttribute()?.money?.attribute && typed.find((code) => DECIMALS.has(code))) || rangeCurrency();
}

/* Returns { units }, which is an empty string for no bound, or { problem }. */
function readNumber(name) {
  const text = numberField(name).value.trim();
  if (text === '') return { units: '' };
  if (enteredCurrency()) return parseMoney(text, enteredCurrency());
  return fitsType(INTEGER, text) ? { units: String(BigInt(text)) } : { problem: 'enter a whole number of at most 64 bits, without separators.' };
}

function describeNumbersProblem() {
  const invalid = Object.keys(NUMBER_BOUNDS).find((name) => readNumber(name).problem);
  if (invalid) return `The list does not use this range yet. “${NUMBER_BOUNDS[invalid]}”: ${readNumber(invalid).problem}`;
  const [low, high] = Object.keys(NUMBER_BOUNDS).map((name) => readNumber(name).units);
  return low && high && BigInt(low) >= BigInt(high) ? 'The range is empty, because it excludes “Below”. Enter a higher number there.' : '';
}

function drawNumbers() {
  Object.keys(NUMBER_BOUNDS).forEach((name, place) => {
    const units = rangeBounds(chosen.range)[place];
    if (readNumber(name).units !== units) numberField(name).value = fitsType(INTEGER, units) ? formatAmount(units, rangeCurrency()) : units;
  });
  $('#bounds-problem').textContent = describeNumbersProblem();
}

function applyNumbers() {
  const bounds = Object.keys(NUMBER_BOUNDS).map(readNumber);
  $('#bounds-problem').textContent = describeNumbersProblem();
  if (bounds.some(({ problem }) => problem)) return;
  const range = bounds.some(({ units }) => units) ? bounds.map(({ units }) => units).join('/') : null;
  const currency = sortedAttribute().money?.attribute ? enteredCurrency() : null;
  // The code moves to the menu. Otherwise, it would override the user's next choice there.
  for (const field of Object.keys(NUMBER_BOUNDS).map(numberField)) field.value = field.value.replace(CURRENCY_CODE, '').trim();
  choose({ range, currency });
}

let currenciesOf = null; // The machine and the attribute whose currencies are in the menu.

/* If each order names its currency, the menu offers those of the listed orders, most common first. It only grows, so
 * that a new list cannot change the meaning of an amount that the user is typing. */
function drawCurrencies(attribute) {
  const select = $('#numbers select');
  const key = JSON.stringify([chosen.machine, attribute?.name]);
  if (key !== currenciesOf) select.replaceChildren();
  currenciesOf = key;
  const varies = Boolean(attribute?.money?.attribute);
  const listed = varies && listing.listed?.get('machine') === chosen.machine
    ? [...groupBy(listing.loaded, (one) => currencyIn(one, attribute.name)).map(([code]) => code), ...listing.otherCurrencies] : [];
  const codes = varies ? [chosen.currency, ...listed] : [currencyOf(attribute, {})];
  for (const value of codes) {
    if (DECIMALS.has(value) && ![...select.options].some((option) => option.value === value)) select.append(element('option', { value }, value));
  }
  if (varies && DECIMALS.has(chosen.currency) && select.value !== chosen.currency) select.value = chosen.currency;
  select.hidden = select.length < 2;
  $('#numbers > span').textContent = select.hidden && attribute?.money ? rangeCurrency() ?? 'minor units' : '';
}

// -- The whole range ----------------------------------------------------------------------------

function describeRange(attribute) {
  return [`Orders without ${sortedName()} are hidden.`,
    chosen.range === 'today' && `“Today” is the day in ${TIME_ZONE}.`,
    listCurrency() ? `Only orders in ${listCurrency()} are listed.`
      : attribute?.money?.attribute && 'Currencies are not converted: the list compares minor units, such as cents.'].filter(Boolean).join(' ');
}

let drawnRange = null;

export function drawRange() {
  const attribute = sortedAttribute();
  const isDate = attribute?.type === 'timestamp';
  drawCurrencies(attribute);
  // The list also redraws after events, which must not reset a half-typed bound.
  const key = JSON.stringify([chosen.machine, sortedName(), chosen.range, attribute, rangeCurrency(), listCurrency()]);
  if (key === drawnRange) return;
  drawnRange = key;
  $('#bounds').hidden = !chosen.by;
  $('#bounds b').textContent = sortedName();
  $('#bounds p').textContent = describeRange(attribute);
  $('#bounds').setAttribute('aria-label', `Range of ${sortedName()}`);
  Object.assign($('#bounds [name=range]'), { hidden: !isDate, value: chosen.range?.includes('/') ? '/' : chosen.range ?? '' });
  $('#numbers').hidden = attribute?.type !== 'integer';
  rangeDates.draw(isDate ? chosen.range : null);
  if (!$('#numbers').hidden) drawNumbers();
}

export function useRange() {
  rangeDates.use((range) => choose({ range }));
  $('#bounds [name=range]').onchange = ({ target }) => choose({ range: target.value });
  $('#numbers').onchange = applyNumbers;
  $('#bounds .quiet').onclick = () => {
    choose({ by: null, range: null, currency: null });
    focusList();
  };
}
