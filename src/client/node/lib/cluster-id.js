// Makes sure that all requests of a client reach one cluster.
//
// A client never changes its cluster, because another one would not recognise a repeated request by its id.
// If the program names no cluster, the first answer to hello selects it. With endpoints of two clusters, each
// run of a program could then select another one. So the first request waits for the first hello of the other
// endpoints, and if two ids differ, the client sends no request at all.
'use strict';

const { CLUSTER_ID_WAIT } = require('./limits.js');
const { monotonic } = require('./system.js');

/** @typedef {import('./node.js').Node} Node */

class ClusterId {
  #value;
  #isExpected;
  #isSettled;
  #log;
  #source = ''; // The node that has reported #value.
  /** @type {Node[]} The first request waits for these endpoints until #waitUntil. */
  #awaited = [];
  #waitUntil = 0;
  #conflict = ''; // Names the two clusters of the endpoints.
  #hasWarned = false;

  /** @param {import('./options.js').Settings} options */
  constructor({ cluster, log }) {
    this.#value = cluster;
    this.#isExpected = this.#isSettled = cluster !== '';
    this.#log = log;
  }

  /**
   * Handles the answer to hello. If the node belongs to another cluster, returns the reason to close its
   * connection.
   * @param {Node} node
   * @param {any} hello
   * @param {Node[]} nodes
   */
  check(node, { cluster_id: reported, members }, nodes) {
    if (!this.#isExpected && !this.#source) {
      this.#value = reported;
      this.#source = node.address;
      this.#waitUntil = monotonic() + CLUSTER_ID_WAIT;
      this.#awaited = nodes.filter((one) => !one.learned && !members?.includes(one.address));
    }
    if (reported === this.#value) return '';
    const why = `the node belongs to cluster '${reported}', not to '${this.#value}'`;
    if (node.learned || this.#conflict) return why;
    if (!this.#isSettled && node.failures === 0) {
      this.#conflict =
        `The endpoints belong to two clusters: ${this.#source} to '${this.#value}', ` +
        `${node.address} to '${reported}'. Correct the list, or set QUORDER_CLUSTER.`;
    } else if (!this.#hasWarned) {
      this.#hasWarned = true;
      this.#log(`${node.address}: ${why}. The client skips it.`, 'warn');
    }
    return why;
  }

  /** Returns whether requests may be sent. Once it has returned true, it always does. */
  settle() {
    this.#isSettled ||=
      !this.#conflict &&
      (monotonic() >= this.#waitUntil || this.#awaited.every((one) => one.ready || one.failures > 0));
    return this.#isSettled;
  }

  /**
   * Returns why a call must fail at once, or ''.
   * @param {Map<string, Node>} nodes
   * @param {string} address the only node that may get the call, or ''
   */
  rejection(nodes, address) {
    if (!this.#isExpected) return this.#conflict;
    const candidates = [...nodes.values()].filter((one) => !address || one.address === address);
    const [first] = candidates;
    if (!first || !candidates.every((one) => one.otherCluster)) return '';
    return `${first.address}: ${first.otherCluster}.`;
  }
}

module.exports = { ClusterId };
