// Limits and helpers for all parts of the page.

export const ID_BYTES_MAX = 128; // The longest id of an order.
export const IDS_MAX = 64;       // The maximum number of attribute values that the page looks up as ids of orders.
const WINDOW = 4;         // Concurrent requests about many orders. A browser has only six connections.
export const PROGRESS_MS = 250;  // The pause between two displays of their progress.

export const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

/* Calls `action` for each item, WINDOW at a time, while `isWanted()`. After an error, it awaits the running calls and throws. */
export async function forEachInWindow(items, action, isWanted) {
  const errors = [];
  let next = 0;
  await Promise.all(Array.from({ length: WINDOW }, async () => {
    while (next < items.length && errors.length === 0 && isWanted()) await action(items[next++]).catch((error) => errors.push(error));
  }));
  if (errors.length > 0) throw errors[0];
}

/* Returns pairs of a key and its items, largest group first. */
export function groupBy(items, keyOf) {
  const groups = new Map(items.map((item) => [keyOf(item), []]));
  for (const item of items) groups.get(keyOf(item)).push(item);
  return [...groups].sort(([, a], [, b]) => b.length - a.length);
}

/* Customers, products and orders are often numbered alike, so an equal id of this kind can be a coincidence. */
export const isNumericId = (id) => /^\d+$/.test(id);
