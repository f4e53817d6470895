// Lets many calls share one listener on an AbortSignal. Node warns of a leak if a signal has more than ten
// listeners, and adding a listener takes longer with each one that the signal already has.
'use strict';

const { TIMER } = require('./limits.js');
const { clearTimeout, setTimeout } = require('./system.js');

/** @type {WeakMap<AbortSignal, Set<() => void>>} */
const callbacks = new WeakMap();

/** @param {Event} event */
function dispatch(event) {
  for (const callback of callbacks.get(/** @type {AbortSignal} */ (event.target)) ?? []) callback();
}

/**
 * Calls `callback` when the signal is aborted. Returns a function that cancels this.
 * @param {AbortSignal | undefined} signal
 * @param {() => void} callback
 */
function onAbort(signal, callback) {
  if (!signal) return () => {};
  const waiting = callbacks.get(signal) ?? new Set();
  if (waiting.size === 0) {
    callbacks.set(signal, waiting);
    signal.addEventListener('abort', dispatch);
  }
  waiting.add(callback);
  return () => {
    if (waiting.delete(callback) && waiting.size === 0) signal.removeEventListener('abort', dispatch);
  };
}

/**
 * Waits for `ms`, or until the signal is aborted.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
function pauseUnlessAborted(ms, signal) {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      ignoreAbort();
      resolve();
    };
    const timer = setTimeout(end, Math.min(ms, TIMER));
    const ignoreAbort = onAbort(signal, end);
    if (signal.aborted) end();
  });
}

module.exports = { onAbort, pauseUnlessAborted };
