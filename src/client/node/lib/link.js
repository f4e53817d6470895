// The calls of one work(). They are repeated during an outage, with the same parameters and request id.
'use strict';

const { pauseUnlessAborted } = require('./abort.js');
const { Unauthorized } = require('./errors.js');
const { isOutage } = require('./failures.js');
const { backoff, isScanning } = require('./judge.js');
const { RETRY } = require('./limits.js');

/**
 * @typedef {import('../index.js').CallOptions} CallOptions
 * @typedef {Partial<import('./call.js').Frame>} Own
 * @typedef {(method: string, params: object, options: CallOptions, own: Own) => Promise<any>} CallOnce
 */

class Link {
  #cluster;
  #callOnce;
  #name;
  /** @type {'untried' | 'accepted' | 'rejected'} */
  #token = 'untried';

  /**
   * @param {import('./cluster.js').Cluster} cluster
   * @param {CallOnce} callOnce
   * @param {string} name of the queue, for the log
   */
  constructor(cluster, callOnce, name) {
    this.#cluster = cluster;
    this.#callOnce = callOnce;
    this.#name = name;
  }

  /** The highest epoch that a node has reported. */
  get epoch() {
    return this.#cluster.epoch;
  }

  /** @param {string} message */
  warn(message) {
    this.#cluster.options.log(`${this.#name}: ${message}`, 'warn');
  }

  /**
   * A token that has worked may be replaced at any moment, so its rejection counts as an outage.
   * @param {unknown} error
   */
  isOutage(error) {
    return error instanceof Unauthorized ? this.#token !== 'untried' : isOutage(error);
  }

  /**
   * @param {string} method
   * @param {object} params
   * @param {CallOptions & Own} settings
   * @param {() => boolean} isOver whether to give up, and throw the last error
   */
  async call(method, params, { accept, epoch, ...options }, isOver) {
    const { signal = this.#cluster.closing.signal } = options;
    const own = { accept, epoch, isOwn: true, wantsLeader: true };
    /** @type {unknown} */
    let doubt; // An earlier error with an unknown outcome. Only an answer of the cluster replaces it.
    for (let attempts = 0; ; attempts += 1) {
      try {
        const result = await this.#callOnce(method, params, options, own);
        this.#token = 'accepted';
        return result;
      } catch (/** @type {any} */ error) {
        if (!this.isOutage(error) || isScanning(error)) throw error;
        if (error.outcome === 'unknown') doubt = error;
        if (error instanceof Unauthorized) this.#noteRejection(error);
        if (!isOver()) await pauseUnlessAborted(backoff(attempts, RETRY), signal);
        if (signal.aborted || isOver()) throw doubt ?? error;
      }
    }
  }

  /** @param {Error} error */
  #noteRejection(error) {
    if (this.#token !== 'rejected') this.warn(`the worker waits for a valid token: ${error.message}`);
    this.#token = 'rejected';
  }
}

module.exports = { Link };
