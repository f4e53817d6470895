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

/* Formats microseconds as `2026-03-04 14:05:09 GMT+1`, in the browser's zone. Readers in all countries can tell the day
 * from the month in this form. */
export function formatTime(us) {
  const date = new Date(Number(us) / 1000);
  if (Number.isNaN(date.getTime())) return String(us); // An attribute can be beyond the range of dates.
  const { year, month, day, hour, minute, second, timeZoneName } = Object.fromEntries(TIME_FORMAT.formatToParts(date).map(({ type, value }) => [type, value]));
  return `${year}-${month}-${day} ${hour}:${minute}:${second} ${timeZoneName}`;
}

function formatDuration(seconds) {
  const [unit, name] = seconds < 60 ? [1, 's'] : seconds < 3600 ? [60, 'min'] : seconds < 86400 ? [3600, 'h'] : [86400, 'd'];
  return `${Math.floor(seconds / unit)} ${name}`;
}

/* Formats the time since or until a date. With `plain`, returns only the duration, without "in" or "ago". */
export function formatAge(date, plain) {
  const ago = (Date.now() - date) / 1000;
  const text = formatDuration(Math.abs(ago));
  return plain ? text : ago < -1 ? `in ${text}` : ago < 1 ? 'now' : `${text} ago`;
}

/* Times are in UTC in the page's URL, and in local time in input fields. These two functions convert them. */
export const toLocal = (time, size = 16) => (time ? new Date(new Date(time) - new Date(time).getTimezoneOffset() * 60000).toISOString().slice(0, size) : '');

export const toUtc = (text) => (text ? new Date(text).toISOString().replace('.000', '') : '');
