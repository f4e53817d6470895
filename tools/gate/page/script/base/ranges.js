// Converts ranges of an attribute's values to the bounds of a query, and reads the dates that users search for.
//
// A range is `past`, `today`, `next-7d` or `FROM/TO`. It includes FROM and excludes TO, and either can be empty. They are
// times in UTC, or integers.

import { formatTime, toUtc } from './format.js';

/* Adds days in the browser's zone, where a day can have 23 or 25 hours. */
const addDays = (date, days) => new Date(new Date(date).setDate(date.getDate() + days));
const midnightOf = (date) => new Date(new Date(date).setHours(0, 0, 0, 0));
const wholeDay = (date) => [midnightOf(date), midnightOf(addDays(date, 1))];

/* Returns `at_least` and `below`. An empty string means no bound. The gateway rejects the bounds of an invalid range. */
export function rangeBounds(range) {
  const now = new Date();
  switch (range) {
    case 'past': return ['', toUtc(now)];
    case 'today': return wholeDay(now).map(toUtc);
    case 'next-7d': return [now, addDays(now, 7)].map(toUtc);
    default: return [...(range ?? '').split('/'), ''].slice(0, 2);
  }
}

const TYPED_TIME = /^(?<day>\d{4}-\d\d-\d\d)([T ](?<time>\d\d:\d\d(?<seconds>:\d\d)?)(\.\d+)? ?(?<zone>\S+)?)?$/;

/* Returns the offset of ISO 8601 for a zone such as `Z`, `+01:00` or `GMT+1`, or null. */
function offsetOf(zone) {
  const [, sign, hours, minutes = '00'] = /^(?:GMT|UTC)?([+-])(\d\d?)(?::(\d\d))?$/.exec(zone) ?? [];
  return sign ? `${sign}${hours.padStart(2, '0')}:${minutes}` : ['Z', 'UTC', 'GMT'].includes(zone) ? 'Z' : null;
}

/* Returns the day, minute or second that `text` names as a range, or null. Without a zone, the browser's applies. */
export function rangeOfDate(text) {
  const { day, time, seconds, zone } = TYPED_TIME.exec(text)?.groups ?? {};
  if (!day || !new Date(day).toJSON()?.startsWith(day)) return null; // A browser reads 30 February as a day in March.
  const offset = zone && offsetOf(zone);
  const start = new Date(`${day}T${time ?? '00:00'}${offset ?? ''}`);
  if (Number.isNaN(start.getTime()) || (offset === null && !formatTime(start * 1000).endsWith(` ${zone}`))) return null;
  const bounds = time ? [start, new Date(start.getTime() + (seconds ? 1000 : 60000))] : wholeDay(start);
  return bounds.map(toUtc).map((bound) => (/^\d{4}/.test(bound) ? bound : '')).join('/'); // The year 10000 is no bound.
}
