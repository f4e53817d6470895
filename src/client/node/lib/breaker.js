// The circuit breaker of a queue worker, which slows the worker down while all its jobs fail. A failure is
// terminal unless the cluster has reported that the order can return to its queue.
'use strict';

const { RETRIED_BREAKER, TERMINAL_BREAKER } = require('./limits.js');
const { monotonic } = require('./system.js');

class Breaker {
  #hasBackoff;
  #retriedFailures = 0;
  #terminalFailures = 0;
  #interval = 0;
  #lastStart = 0;

  /** @param {boolean} hasBackoff */
  constructor(hasBackoff) {
    this.#hasBackoff = hasBackoff;
  }

  get isOpen() {
    return this.#interval > 0;
  }

  /** The time until the next job may start. */
  get delay() {
    return Math.max(0, this.#lastStart + this.#interval - monotonic());
  }

  /**
   * Only trials double the interval, so that a short outage cannot stop a worker with many slots for a
   * minute.
   * @param {boolean} isTrial the take was sent while the breaker was open
   */
  recordStart(isTrial) {
    this.#lastStart = monotonic();
    if (isTrial && this.#terminalFailures >= TERMINAL_BREAKER.failures) {
      this.#interval = Math.min(2 * this.#interval, TERMINAL_BREAKER.max);
    }
  }

  recordSuccess() {
    this.#retriedFailures = this.#terminalFailures = this.#interval = 0;
  }

  /**
   * Retries with backoff do not count, so that known poison jobs cannot open the breaker.
   * @param {number} attempt
   * @param {boolean} isRetried
   */
  recordFailure(attempt, isRetried) {
    if (!isRetried) this.#terminalFailures += 1;
    else if (attempt === 1 || !this.#hasBackoff) this.#retriedFailures += 1;
    if (this.#terminalFailures >= TERMINAL_BREAKER.failures) {
      this.#interval = Math.max(this.#interval, TERMINAL_BREAKER.min);
    } else if (this.#retriedFailures >= RETRIED_BREAKER.failures) {
      this.#interval = RETRIED_BREAKER.interval;
    }
  }
}

module.exports = { Breaker };
