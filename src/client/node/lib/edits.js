// Decides whether another client's event has edited the order of a running job.
'use strict';

const { isDeepStrictEqual } = require('./system.js');
const { fromWire } = require('./values.js');

/** The last known attributes of an order. */
class KnownValues {
  /** @type {Map<string, unknown>} */
  #values;

  /** @param {object} attributes are copied, because the handler may modify its order */
  constructor(attributes) {
    this.#values = new Map(Object.entries(fromWire(attributes, Infinity)));
  }

  /** @param {object} changes the attributes of an event */
  update(changes) {
    for (const [name, value] of Object.entries(changes)) {
      if (value === null) this.#values.delete(name);
      else this.#values.set(name, value);
    }
  }

  /**
   * A migration is an edit only if it replaces or drops a value. Its event shows a rename as a removal, and
   * the same value under a new name.
   * @param {{ attributes: object, migration?: boolean }} event
   */
  isEdit({ attributes, migration }) {
    const changes = Object.entries(attributes);
    if (!migration) return changes.length > 0;
    const added = changes.filter(([name]) => !this.#values.has(name));
    for (const [name, value] of changes) {
      if (!this.#values.has(name)) continue;
      const renamed = added.findIndex(([, one]) => isDeepStrictEqual(one, this.#values.get(name)));
      if (value !== null || renamed < 0) return true;
      added.splice(renamed, 1);
    }
    return false;
  }
}

module.exports = { KnownValues };
