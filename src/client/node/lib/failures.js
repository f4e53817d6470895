// Classifies and describes errors for the two workers, consume() and work().
'use strict';

const { BadRequest, Closed, QuorderError, WrongCluster } = require('./errors.js');
const { ERROR_BYTES } = require('./limits.js');

/** A handler can throw any value, even one that String() rejects. @param {unknown} error */
function textOf(error) {
  try {
    return String(error);
  } catch {
    return 'a value that cannot be converted to a string';
  }
}

/** @param {unknown} error */
function describe(error) {
  const allowed = [...textOf(error)].filter((one) => one >= ' ' || one === '\n' || one === '\t').join('');
  const bytes = Buffer.from(allowed).subarray(0, ERROR_BYTES);
  // `stream` omits an incomplete character at the end.
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes, { stream: true });
}

/**
 * Whether the cluster has refused a request, or the client has rejected it as invalid. A repeat cannot help.
 * @param {any} error
 */
function isRejected(error) {
  return error.outcome === 'refused' || error instanceof BadRequest;
}

/** Whether a repeat of the request may succeed later. @param {unknown} error */
function isOutage(error) {
  const isFinal = error instanceof Closed || error instanceof WrongCluster || isRejected(error);
  return error instanceof QuorderError && !isFinal;
}

module.exports = { describe, isOutage, isRejected, textOf };
