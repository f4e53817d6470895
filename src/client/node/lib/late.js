// A copy is one transmission of a request. It is live while a node may still execute it (judge.js). This
// class remembers the request ids of calls that ended while a copy was live. If a program repeats such a call
// and the cluster refuses it, an old copy may still succeed afterwards. So the refusal is not final until the
// old copies have ceased to be live.
'use strict';

const { LATE_IDS } = require('./limits.js');

/** @typedef {[scope: string, id: string]} ScopedId A request id, with its order or consumer. */

/** No string of the protocol contains U+0000. @param {ScopedId} pair */
const keyOf = ([scope, id]) => `${scope}\0${id}`;

class LateCopies {
  /** @type {Map<string, number>} For each request id, the time when its copies cease to be live. */
  #until = new Map();
  // When the map is full, its oldest ids are dropped. This is the latest of their times. It applies to every
  // id, because the class no longer knows which ids were dropped.
  #dropped = 0;

  /**
   * @param {ScopedId[]} ids
   * @param {number} until
   */
  remember(ids, until) {
    for (const id of ids.map(keyOf)) {
      const known = this.#until.get(id) ?? 0; // A concurrent call may have had the same id.
      this.#until.delete(id); // Makes it the newest entry.
      this.#until.set(id, Math.max(known, until));
    }
    for (const [id, end] of this.#until) {
      if (this.#until.size <= LATE_IDS) break;
      this.#until.delete(id);
      this.#dropped = Math.max(this.#dropped, end);
    }
  }

  /**
   * Returns the time until which a copy with one of these ids may be live. If that time has passed, none is
   * live.
   * @param {ScopedId[]} ids
   */
  until(ids) {
    if (ids.length === 0) return 0; // A call without a request id is never a repeat.
    return Math.max(this.#dropped, ...ids.map((id) => this.#until.get(keyOf(id)) ?? 0));
  }
}

module.exports = { LateCopies };
