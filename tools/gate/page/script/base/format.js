// Formats numbers, values and times for people.

import { formatValue, isMap, isNumber } from './json.js';

export const number = (value) => value.toLocaleString('en');
export const count = (value, one) => `${number(value)} ${one}${value === 1 ? '' : 's'}`;
export const signed = (value) => (value < 0 ? `−${number(-value)}` : `+${number(value)}`);

/* Formats a value for people: the counts {"mug": 2} become `2 mug`, ["a", "b"] becomes `a, b`, and {"city": "Leeds"}
 * becomes `city: Leeds`. `type` is the type of the attribute, if it is known. */
export function describeValue(value, type) {
  if (type === 'timestamp' && isNumber(value)) return formatTime(value);
  const parts = value !== null && typeof value === 'object' ? Object.entries(value) : [];
  if (parts.length === 0) return value !== null && typeof value === 'object' ? '(empty)' : formatValue(value);
  if (Array.isArray(value) && value.every(isMap)) return value.map((item) => describeValue(item)).join('; ');
  if (parts.some(([, part]) => part !== null && typeof part === 'object')) return formatValue(value);
  if (Array.isArray(value)) return value.map(String).join(', ');
  return parts.map(([name, part]) => (type === 'counts' ? `${part} ${name}` : `${name}: ${part}`)).join(', ');
}

const TIME_FORMAT = new Intl.DateTimeFormat('en', { year: 'numeric', month: '2-digit', day: '2-digit',
  hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23', timeZoneName: 'short' });
export const TIME_ZONE = TIME_FORMAT.resolvedOptions().timeZone;

/* Splits microseconds, which can be a BigInt, into a date and the microseconds within its millisecond. The date is
 * invalid beyond the year 275760, which 64 bits exceed. */
function splitTime(us) {
  const whole = BigInt(typeof us === 'bigint' ? us : Math.floor(us));
  const rest = (whole % 1000n + 1000n) % 1000n;
  return [new Date(Number((whole - rest) / 1000n)), rest];
}

export const toDate = (us) => splitTime(us)[0];

/* Formats microseconds for files, in UTC and without loss. A time whose year does not have four digits stays a number. */
export function formatIso(us) {
  const [date, rest] = splitTime(us);
  const text = date.toJSON() ?? '';
  if (!/^\d{4}/.test(text)) return String(us);
  return text.replace('Z', `${String(rest).padStart(3, '0')}Z`).replace('.000000Z', 'Z');
}

/* Formats microseconds as `2026-03-04 14:05:09 GMT+1`, in the browser's zone. Readers in all countries can tell the day
 * from the month in this form. */
export function formatTime(us) {
  const date = toDate(us);
  if (!(date.getFullYear() >= 1)) return `${us} µs since 1970`;
  const { year, month, day, hour, minute, second, timeZoneName } = Object.fromEntries(TIME_FORMAT.formatToParts(date).map(({ type, value }) => [type, value]));
  return `${year.padStart(4, '0')}-${month}-${day} ${hour}:${minute}:${second} ${timeZoneName}`;
}

function formatDuration(seconds) {
  const [unit, name] = seconds < 60 ? [1, 's'] : seconds < 3600 ? [60, 'min'] : seconds < 86400 ? [3600, 'h'] : [86400, 'd'];
  return `${Math.floor(seconds / unit)} ${name}`;
}

/* Formats the time since or until `ms`. With `plain`, returns only the duration, without "in" or "ago". */
export function formatAge(ms, plain) {
  const ago = (Date.now() - ms) / 1000;
  const text = formatDuration(Math.abs(ago));
  return plain ? text : ago < -1 ? `in ${text}` : ago < 1 ? 'now' : `${text} ago`;
}

/* Times are in UTC in the page's URL, and in local time in input fields. These two functions convert them. */
export function toLocal(time, size) {
  const date = new Date(time);
  const pad = (part, digits = 2) => String(part).padStart(digits, '0');
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => pad(part)).join(':');
  return `${pad(date.getFullYear(), 4)}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}T${clock}.${pad(date.getMilliseconds(), 3)}`.slice(0, size);
}

export const toUtc = (text) => (text ? new Date(text).toISOString().replace('.000', '') : '');
