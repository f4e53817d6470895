// Reads and writes JSON without changing any number, and tells the types of its values apart.

/* JavaScript does not distinguish 2.0 from 2, but the cluster does. This maps each list or map that has such numbers
 * to their JSON, by key. */
const wholeFloats = new WeakMap();

/* A reviver for JSON.parse() that keeps integers beyond 2^53 exact, and fills `wholeFloats`. */
export function parseExact(key, value, context) {
  if (typeof value !== 'number' || !context) return value;
  if (/^-?\d+$/.test(context.source)) return Number.isSafeInteger(value) ? value : BigInt(context.source);
  if (Number.isInteger(value)) wholeFloats.set(this, (wholeFloats.get(this) || new Map()).set(key, context.source));
  return value;
}

/* A replacer for JSON.stringify() that reverses parseExact(). */
export function printExact(key, value) {
  const source = typeof value === 'bigint' ? String(value) : wholeFloats.get(this)?.get(key);
  return source ? JSON.rawJSON(source) : value;
}

/* Returns the JSON of `holder[key]`. */
export const jsonOf = (holder, key) => JSON.stringify(printExact.call(holder, key, holder[key]), printExact);

export const formatValue = (value) => (typeof value === 'string' ? value : JSON.stringify(value, printExact));
export const isNumber = (value) => typeof value === 'number' || typeof value === 'bigint';
export const isMap = (value) => value !== null && typeof value === 'object' && !Array.isArray(value);
export const ownValue = (map, key) => (Object.hasOwn(map, key) ? map[key] : null);
