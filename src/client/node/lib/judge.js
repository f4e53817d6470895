// Decides whether a call ends or is repeated, after an answer or after the loss of a connection. These rules
// ensure that a write is executed exactly once. They use three terms:
//
// copy   one transmission of a request; a call that is repeated sends several, one at a time
// doubt  the effect of some copy is unknown: its connection ended before the answer, or the node
//        answered that it does not know
// live   describes a copy in doubt that a node may still execute
//
// A refusal describes only the copy that it answers. While another copy is live, the cluster may accept the
// live copy afterwards, so the refusal is not final: the call is repeated when no copy is live. If that
// repeat is refused too, the refusal is final: had any copy been executed, the cluster would have recognised
// the request id and returned that copy's result.
//
// The cluster cannot recognise a repeat of a write without a request id, such as resource.put. If an earlier
// copy of such a write is in doubt, a refusal proves nothing: the earlier copy may have had its effect, and
// this effect may be the reason for the refusal.
'use strict';

const { LATE_MARGIN } = require('./limits.js');

/** @typedef {'done' | 'final' | 'redirected' | 'again' | 'again late' | 'unknown'} Verdict */

/**
 * Judges the error in an answer.
 * @param {{ number: number, applied: false | null, leader?: string | null }} error
 * @param {boolean} isWrite the call may have an effect
 * @param {boolean} live an earlier copy was live when this one was sent
 * @param {boolean} [unrecognised] an earlier copy is in doubt, and the cluster does not recognise a repeat
 * @param {boolean} [doubt] an earlier copy is in doubt
 * @returns {Verdict}
 */
function judge(error, isWrite, live, unrecognised = false, doubt = false) {
  if (error.number === 300 && error.leader) return 'redirected';
  const undecided = error.number >= 300 && error.number < 500;
  if (undecided || error.applied === null) return 'again';
  // Nodes check rights before they look up the request id, so `unauthorized` and `forbidden` prove nothing.
  const denied = error.number === 102 || error.number === 103;
  if (isWrite && (unrecognised || (doubt && denied))) return 'unknown';
  return isWrite && live ? 'again late' : 'final';
}

/** Whether a healthy leader has not finished searching the queue for a take. @param {any} error */
function isScanning(error) {
  return error.code === 'unavailable' && error.reason === 'scanning';
}

/** @type {Verdict[]} */
const BY_REMAINING_WORK = ['done', 'final', 'again', 'again late', 'unknown'];

/**
 * Combines the verdicts on the operations of a batch, and returns the one that comes last in
 * BY_REMAINING_WORK.
 * @param {Verdict[]} verdicts
 */
function judgeAll(verdicts) {
  // If a single operation is redirected to the leader, the batch is simply repeated.
  const ranks = verdicts.map((v) => BY_REMAINING_WORK.indexOf(v === 'redirected' ? 'again' : v));
  return BY_REMAINING_WORK[Math.max(0, ...ranks)];
}

/**
 * Returns when a copy that has been in doubt since `now` ceases to be live. The copy's timeout starts when a
 * node reads the copy, which may have happened just now. So the timeout is counted from `now`, not from the
 * time at which the copy was sent.
 * @param {number} now
 * @param {number} timeoutMs the timeout with which the copy was sent
 */
function liveUntil(now, timeoutMs) {
  return now + timeoutMs + LATE_MARGIN;
}

/**
 * Returns the timeout for one copy: `timeoutMs`, but at most 7/8 of the time that the call has left. The
 * margin lets a node report "no effect" before the call ends.
 * @param {number} timeoutMs
 * @param {number} left the time until the call's deadline
 */
function copyTimeout(timeoutMs, left) {
  return Math.max(1, Math.min(timeoutMs, Math.floor((left * 7) / 8)));
}

/**
 * Returns how long to wait before the next attempt: exponential back-off with jitter.
 * @param {number} attempts
 * @param {{ min: number, max: number }} span
 */
function backoff(attempts, { min, max }) {
  const wait = Math.min(max, min * 2 ** Math.min(attempts, 16));
  return (wait * (1 + Math.random())) / 2;
}

module.exports = { backoff, copyTimeout, isScanning, judge, judgeAll, liveUntil };
