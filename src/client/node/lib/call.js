// The life cycle of one call. The call waits for a node, sends its request, and judges the answer. Then it
// ends, or sends the request again if its deadline allows that. Each transmission is called a copy. A copy is
// in doubt if its effect is unknown, and live while a node may still execute it. judge.js has the rules.
'use strict';

const { onAbort } = require('./abort.js');
const errors = require('./errors.js');
const { errorOf, explain } = require('./explain.js');
const { backoff, copyTimeout, isScanning, judge, judgeAll, liveUntil } = require('./judge.js');
const { EMPTY_FILE, REDIRECTS, RETRY, RETRY_AFTER } = require('./limits.js');
const { clearTimeout, monotonic, setImmediate, setTimeout } = require('./system.js');
const { fromWire, Message } = require('./values.js');

/**
 * How a copy ended: with an answer of `node`, or with the loss of its connection (`lost`).
 * @typedef {{ node: import('./node.js').Node, error?: any, result?: any, lost?: string }} End
 */

/**
 * @typedef {object} Frame the settings of a call, apart from its method and parameters
 * @property {boolean} isWrite
 * @property {boolean} wantsLeader
 * @property {import('./late.js').ScopedId[]} [ids] its request id; in a batch, one for each operation
 * @property {boolean} [isIdempotent] a repeat succeeds and changes nothing more, so it needs no id
 * @property {boolean} [isOwn] a call of a feed or a worker, to which `callsMax` and `bytesMax` do not apply
 * @property {string} [node] "host:port": send to this node only
 * @property {number} [epoch] send only to nodes of this epoch; after a restore, end with VersionConflict
 * @property {number} timeoutMs for one copy
 * @property {number} deadlineMs for the call
 * @property {number} [waitMs] how long the node may wait before it answers
 * @property {AbortSignal} [signal]
 * @property {(node: import('./node.js').Node, result: any) => void} [accept] receives a result before
 *   the next message of the connection is read, even if the call has already ended
 */

class Call {
  /** @type {(end?: End) => void} */
  resume = () => {}; // Ends the call's current wait.
  leave = () => {}; // Cancels that wait if the call ends first.
  copies = 0;
  copyTimeoutMs = 0; // The timeout of the last copy.
  #sentLive = false; // An earlier copy was live when the last one was sent.
  #attempts = 0;
  #redirects = 0;
  #emptyReads = 0; // Of the token file.
  #hasNewToken = false;
  #doubt = false;
  #liveUntil = 0;
  /** @type {(() => errors.QuorderError) | undefined} Set if the call must end. Returns the reason. */
  #over;
  /** @type {errors.QuorderError | undefined} */
  #last; // The last error, for a call that ends without a final answer.
  /** @type {({ receipt: any } | { error: errors.QuorderError })[] | undefined} */
  #results; // For a batch, the known result of each operation.

  /**
   * @param {import('./cluster.js').Cluster} cluster
   * @param {string} method
   * @param {Record<string, any>} params
   * @param {Frame} frame
   */
  constructor(cluster, method, params, frame) {
    this.cluster = cluster;
    this.frame = frame;
    this.method = method;
    this.params = params;
    this.message = new Message(method, params);
    this.deadline = monotonic() + frame.deadlineMs;
  }

  /** Returns the result. Throws an error with the `outcome` 'refused', 'failed' or 'unknown'. */
  async run() {
    const { cluster, frame } = this;
    this.#liveUntil = frame.isWrite ? cluster.late.until(frame.ids ?? []) : 0;
    this.#doubt = this.#liveUntil > monotonic();
    cluster.admit(this);
    const unguard = this.#guard();
    try {
      for (;;) {
        const end = await this.#wait(() => cluster.enqueue(this));
        const verdict = end ? this.#judge(end) : 'again';
        const retryAt = end && this.#isUnauthorized(end) ? this.#tokenRetryAt(end.node) : undefined;
        if (retryAt !== undefined) {
          await this.#rest(retryAt);
          continue;
        }
        if (verdict === 'done') return this.#results ?? fromWire(end?.result);
        if (verdict === 'final') throw this.#finalError();
        if (verdict === 'unknown') throw this.#inconclusiveError(this.#timeout());
        if (verdict === 'redirected' && !frame.node && this.#redirects < REDIRECTS) {
          this.#redirects += 1;
          continue;
        }
        this.#redirects = 0;
        await this.#rest(verdict === 'again late' ? this.#liveUntil : this.#nextAttempt());
        if (this.#over) throw this.#inconclusiveError(this.#over());
      }
    } finally {
      unguard();
      cluster.dismiss(this);
    }
  }

  /**
   * Encodes the next copy.
   * @param {number} msgid
   */
  copy(msgid) {
    const now = monotonic();
    const left = this.deadline - now;
    const { waitMs = 0, timeoutMs } = this.frame;
    // A node must not wait beyond the call's deadline: it could assign an order to a caller that has already
    // given up. So `wait_ms` is shortened if too little time is left, after an earlier copy or a wait in the
    // queue. A value below 256 stays, because Message.copy() patches two bytes of the encoded request, and
    // MessagePack encodes such a value in one.
    const shorter = waitMs >= 256 && left <= waitMs ? Math.max(0, Math.floor(left / 2)) : undefined;
    this.copyTimeoutMs = copyTimeout(timeoutMs, left - (shorter ?? waitMs));
    this.#sentLive = now < this.#liveUntil;
    this.copies += 1;
    return this.message.copy(msgid, this.copyTimeoutMs, shorter);
  }

  /** Notes that the last copy's effect is unknown. A node may execute the copy until its timeout. */
  doubt() {
    if (!this.frame.isWrite) return;
    this.#doubt = true;
    this.#liveUntil = Math.max(this.#liveUntil, liveUntil(monotonic(), this.copyTimeoutMs));
  }

  /**
   * Ends the call at once.
   * @param {() => errors.QuorderError} over returns the reason
   */
  interrupt(over) {
    this.#over = over;
    this.leave();
    this.resume();
  }

  /**
   * Ends the call when its deadline passes or its signal is aborted. Returns a function that removes the
   * timer and the listener.
   */
  #guard() {
    const { signal, deadlineMs } = this.frame;
    const abort = () => {
      const { reason: cause } = /** @type {AbortSignal} */ (signal);
      this.interrupt(() => new errors.AbortError('The call was aborted.', { cause }));
    };
    // setImmediate() lets the client first read answers that arrived while the program blocked the event
    // loop.
    const expire = () => setImmediate(() => this.interrupt(() => this.#timeout()));
    const timer = deadlineMs === Infinity ? undefined : setTimeout(expire, deadlineMs);
    const ignoreAbort = onAbort(signal, abort);
    if (signal?.aborted) abort();
    return () => {
      clearTimeout(timer);
      ignoreAbort();
    };
  }

  #timeout() {
    if (this.#last) return this.#last;
    return this.cluster.isReached()
      ? new errors.Timeout('The call timed out before a node responded.')
      : new errors.Unreachable(this.cluster.trouble);
  }

  /**
   * Waits until `resume` is called, or until the end of the call.
   * @param {() => void} start
   * @returns {Promise<End | undefined>}
   */
  #wait(start) {
    return new Promise((resolve) => {
      this.resume = (end) => {
        this.leave = () => {};
        resolve(end);
      };
      if (this.#over) this.resume();
      else start();
    });
  }

  /** @param {number} until */
  async #rest(until) {
    // If the deadline comes before the next copy, the call ends now.
    if (until >= this.deadline) this.#over ??= () => this.#timeout();
    await this.#wait(() => {
      const timer = setTimeout(() => this.resume(), Math.max(0, Math.ceil(until - monotonic())));
      this.leave = () => clearTimeout(timer);
    });
  }

  /** Returns when to repeat the call after an answer that was not final. */
  #nextAttempt() {
    const requested = Math.min(/** @type {any} */ (this.#last)?.retryAfterMs ?? 0, RETRY_AFTER);
    const wait = requested > 0 ? requested * (1 + Math.random() / 4) : backoff(this.#attempts, RETRY);
    this.#attempts += 1;
    return monotonic() + wait;
  }

  /**
   * @param {End} end
   * @returns {import('./judge.js').Verdict}
   */
  #judge({ node, error, result, lost }) {
    if (lost !== undefined) {
      this.doubt();
      this.#last = new errors.Unreachable(lost, { node: node.address });
      return 'again';
    }
    if (!error) return result.results ? this.#judgeBatch(fromWire(result.results)) : 'done';
    const last = explain(errorOf(fromWire(error)), this.params);
    this.#last = Object.assign(last, { node: node.address });
    if (last.applied === null) this.doubt();
    if (last instanceof errors.PositionLost && !this.cluster.knowsEpoch()) return 'again';
    if (this.frame.isOwn && isScanning(last)) return 'final'; // A worker retries with a new time limit.
    const unrecognised = this.#doubt && !this.frame.ids?.length && !this.frame.isIdempotent;
    const verdict = judge(last, this.frame.isWrite, this.#sentLive, unrecognised, this.#doubt);
    // An earlier answer had receipts for some operations, so this refusal is not the outcome of the batch.
    return verdict === 'final' && this.#isDoneInPart() ? 'again' : verdict;
  }

  /**
   * Judges each operation of a batch. Once an operation has a receipt (it has succeeded), it keeps the
   * receipt, even if the answer to a later copy has an error for it.
   * @param {any[]} answers
   */
  #judgeBatch(answers) {
    const known = this.#results;
    /** @type {import('./judge.js').Verdict[]} */
    const verdicts = [];
    this.#results = answers.map(({ receipt, error: answer }, i) => {
      if (receipt) return { receipt };
      if (known && 'receipt' in known[i]) return known[i];
      const error = explain(errorOf(answer), this.params, i);
      error.outcome = error.number < 500 ? 'refused' : 'failed';
      if (error.applied === null) this.doubt();
      verdicts.push(judge(error, true, this.#sentLive, false, this.#doubt));
      this.#last = error;
      return { error };
    });
    const verdict = judgeAll(verdicts);
    return verdict === 'final' ? 'done' : verdict; // All operations have final answers.
  }

  /** @param {End} end */
  #isUnauthorized({ error, result }) {
    if (error) return error[2].code === 'unauthorized';
    if (!result?.results) return false;
    return this.#results?.some((one) => 'error' in one && one.error.code === 'unauthorized');
  }

  /**
   * Reads the token file after `unauthorized`. If it has another token, replaces the connections. Returns
   * when to repeat the call, or undefined if the answer is final.
   * @param {import('./node.js').Node} node
   */
  #tokenRetryAt(node) {
    const now = monotonic();
    const token = this.#hasNewToken ? undefined : this.cluster.options.security.rereadToken();
    if (token === '' && this.#emptyReads < EMPTY_FILE.reads && now + 2 * EMPTY_FILE.pause < this.deadline) {
      this.#emptyReads += 1;
      return now + EMPTY_FILE.pause;
    }
    if (!token || node.hasToken(token)) return undefined;
    this.#hasNewToken = true;
    this.cluster.useToken(token);
    return now;
  }

  #isDoneInPart() {
    return this.#results?.some((one) => 'receipt' in one) ?? false;
  }

  /** The error of a call with a final answer. */
  #finalError() {
    const error = /** @type {errors.QuorderError} */ (this.#last);
    return this.#describe(error, error.number < 500 ? 'refused' : 'failed');
  }

  /**
   * The error of a call without a final answer.
   * @param {errors.QuorderError} over
   */
  #inconclusiveError(over) {
    if (!this.frame.isWrite || !(this.#doubt || this.#isDoneInPart())) {
      return this.#describe(over, 'failed');
    }
    this.cluster.late.remember(this.frame.ids ?? [], this.#liveUntil);
    const message = this.frame.ids?.length
      ? 'The outcome is unknown; retry the call with the same request id to find out.'
      : `The outcome is unknown; check it before you retry the call. The last error: ${over.message}`;
    const error =
      over instanceof errors.AbortError ? over : new errors.UnknownOutcome(message, { cause: over });
    for (const one of this.#results ?? []) {
      if ('error' in one) Object.assign(one.error, { outcome: 'unknown', applied: null });
    }
    return this.#describe(Object.assign(error, { applied: null, results: this.#results }), 'unknown');
  }

  /**
   * @param {errors.QuorderError} error
   * @param {errors.QuorderError['outcome']} outcome
   */
  #describe(error, outcome) {
    const { ids } = this.frame;
    const all = ids?.length ? ids.map(([, id]) => id) : undefined;
    const requestIds = this.params.atomic ? all?.slice(0, 1) : all;
    const requestId = requestIds?.length === 1 ? requestIds[0] : undefined;
    return Object.assign(error, { outcome, requestId, requestIds, copies: this.copies });
  }
}

module.exports = { Call };
