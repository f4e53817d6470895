// Converts the errors in answers of nodes to the classes of errors.js, with helpful messages.
'use strict';

const errors = require('./errors.js');

/** @typedef {errors.QuorderError} QuorderError */

// Numbers from 600 on belong to the client.
const BY_NUMBER = new Map(
  Object.values(errors).filter(({ number }) => number < 600).map((Kind) => [Kind.number, Kind]),
);

/**
 * Returns a message that names the missing object, or undefined if the request does not contain its name.
 * @param {string} what the kind of object
 * @param {any} params the request's parameters, with the protocol's names
 */
function missing(what, params) {
  const { id, machine } = params;
  if (what === 'order' && id !== undefined) {
    const verb = params.as_of === undefined ? 'does not exist' : 'did not exist at that time';
    return `The order \`${id}\` ${verb}.`;
  }
  const name = what === 'version' ? (params.machine_version ?? params.version) : params[what];
  if (name === undefined) return undefined;
  if (what === 'kind') return `No machine uses resources of the kind \`${name}\`.`;
  const thing = what === 'version' ? `version ${name}` : `${what} \`${name}\``;
  return machine && what !== 'machine'
    ? `The machine \`${machine}\` has no ${thing}.`
    : `The ${thing} does not exist.`;
}

/**
 * Adds the name of the missing object to the message of a `not_found`. A node reports only the kind of
 * object; the name comes from the request.
 * @template {QuorderError} Kind
 * @param {Kind} error
 * @param {any} params the request's parameters, with the protocol's names
 * @param {number} [index] the index of the operation, in a batch
 */
function explain(error, params, index) {
  const { what, order, index: failed = 0 } = /** @type {any} */ (error);
  // If `order` is set, the call triggered an event on that other order, and the error comes from there. The
  // request then does not contain the name.
  if (error.number !== 200 || order !== undefined) return error;
  error.message = missing(what, params.operations?.[index ?? failed] ?? params) ?? error.message;
  return error;
}

/**
 * Converts the error in a node's answer to a QuorderError.
 * @param {[number, string, Record<string, unknown>]} answer with details in camelCase
 * @returns {QuorderError}
 */
function errorOf([number, sentence, details]) {
  // Errors that later releases add have no class here. They become a QuorderError with the details of the
  // answer, such as `code`. If the answer has no `applied`, it is false (no effect) for a refusal, which has
  // a number below 300, and null (unknown) for all other errors.
  const Kind = BY_NUMBER.get(number) ?? errors.QuorderError;
  return new Kind(sentence, { applied: number < 300 ? false : null, ...details, number });
}

module.exports = { errorOf, explain };
