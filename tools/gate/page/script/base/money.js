// Converts amounts of money between minor units and text. Uses strings and BigInt, because floating point would round.

/* The currencies of ISO 4217, by their number of decimals. `Intl` has other numbers for some, such as IQD and RSD. */
const CURRENCIES = {
  0: 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF',
  2: `AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE CHF
      CHW CNY COP COU CRC CUC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HRK
      HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR
      MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP
      SLE SLL SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD USN UYU UZS VED VES WST XCD XCG YER
      ZAR ZMW ZWG ZWL`,
  3: 'BHD IQD JOD KWD LYD OMR TND',
  4: 'CLF UYW',
};
export const DECIMALS = new Map(Object.entries(CURRENCIES).flatMap(([decimals, codes]) => codes.split(/\s+/).map((code) => [code, Number(decimals)])));

/* Returns the currency of an attribute in an order with these `values`. Returns null if the attribute is not money, or
 * if the currency is absent or unknown. */
export function currencyOf(attribute, values) {
  const code = attribute?.money && (attribute.money.currency ?? values[attribute.money.attribute]);
  return typeof code === 'string' && DECIMALS.has(code.toUpperCase()) ? code.toUpperCase() : null;
}

/* Formats 5790 as `57.90`. Thousands are not separated, because many readers take a comma for the decimal mark. */
export function formatAmount(units, currency) {
  const decimals = DECIMALS.get(currency);
  if (!decimals) return String(units);
  const digits = String(units).replace('-', '').padStart(decimals + 1, '0');
  return `${units < 0 ? '-' : ''}${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}

export const formatMoney = (units, currency) => `${formatAmount(units, currency)} ${currency}`;

/* Removes the code or the symbol of the currency from either end of an amount. */
function withoutCurrency(text, currency) {
  const symbol = new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay: 'narrowSymbol' })
    .formatToParts(0).find(({ type }) => type === 'currency').value;
  const upper = text.trim().toUpperCase();
  const mark = [currency, symbol.toUpperCase()].find((one) => upper.startsWith(one) || upper.endsWith(one));
  return upper.replace(mark ?? '', '').trim();
}

const PLAIN_AMOUNT = /^(?<sign>-?)(?=[.,]?\d)(?<whole>\d*)([.,](?<fraction>\d+))?$/;
const GROUPED_AMOUNT = /^(?<sign>-?)(?<whole>[1-9]\d{0,2}(?<gap>[.,'’\s])\d{3}(\k<gap>\d{3})*)((?!\k<gap>)[.,](?<fraction>\d+))?$/;

/* Reads an amount as people type it. Returns { units }, the JSON of the minor units, or { problem }. */
export function parseMoney(text, currency) {
  if (!currency) {
    return /^\s*-?\d{1,18}\s*$/.test(text) ? { units: String(BigInt(text)) }
      : { problem: 'the currency is unknown. Enter a whole number of minor units, such as cents.' };
  }
  const decimals = DECIMALS.get(currency);
  const example = formatAmount(5790, currency);
  const amount = withoutCurrency(text, currency);
  const { sign, whole, fraction = '' } = (PLAIN_AMOUNT.exec(amount) ?? GROUPED_AMOUNT.exec(amount))?.groups ?? {};
  if (whole === undefined) return { problem: `enter an amount in ${currency}, such as ${example}.` };
  const isAsShown = decimals === 3 && amount.includes('.');
  if (/^-?[1-9]\d{0,2}[.,]\d{3}$/.test(amount) && !isAsShown) {
    return { problem: `“${amount}” is ambiguous. Enter ${sign}${whole}${fraction} if you mean thousands, or else an amount such as ${example}.` };
  }
  if (fraction.length > decimals) return { problem: `${currency} has ${decimals ? `only ${decimals}` : 'no'} decimals. Enter an amount such as ${example}.` };
  const units = BigInt(`${sign}${whole.replace(/\D/g, '')}${fraction.padEnd(decimals, '0')}`);
  return BigInt.asIntN(64, units) === units ? { units: String(units) } : { problem: 'the amount is too large.' };
}
