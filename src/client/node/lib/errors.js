// One class for each error code of the protocol, and for each error that the client itself detects. The
// client's errors have numbers from 600 on. They are the same as in quorder.h, except that AbortError exists
// only in this library. index.d.ts describes the properties of all classes.

export class QuorderError extends Error {
  static number = 0;
  static code = 'unknown_code';

  /**
   * @param {string} message
   * @param {object} [details] further properties, in camelCase
   */
  constructor(message, details) {
    super(message);
    const { number, code } = /** @type {typeof QuorderError} */ (this.constructor);
    this.name = this.constructor.name;
    this.number = number;
    this.code = code;
    /** @type {false | null} */
    this.applied = false;
    /** @type {'refused' | 'failed' | 'unknown'} */
    this.outcome = 'failed';
    Object.assign(this, details);
  }
}

/**
 * @param {string} name
 * @param {number} number
 * @param {string} code
 * @returns {any} typed in index.d.ts
 */
function kind(name, number, code) {
  const Kind = class extends QuorderError {
    static number = number;
    static code = code;
  };
  Object.defineProperty(Kind, 'name', { value: name });
  return Kind;
}

export const BadRequest = kind('BadRequest', 100, 'bad_request');
export const UnknownMethod = kind('UnknownMethod', 101, 'unknown_method');
export const Unauthorized = kind('Unauthorized', 102, 'unauthorized');
export const Forbidden = kind('Forbidden', 103, 'forbidden');
export const NotFound = kind('NotFound', 200, 'not_found');
export const AlreadyExists = kind('AlreadyExists', 201, 'already_exists');
export const InvalidTransition = kind('InvalidTransition', 202, 'invalid_transition');
export const VersionConflict = kind('VersionConflict', 203, 'version_conflict');
export const InvalidAttribute = kind('InvalidAttribute', 204, 'invalid_attribute');
export const NotUnique = kind('NotUnique', 205, 'not_unique');
export const RequestIdReused = kind('RequestIdReused', 206, 'request_id_reused');
export const ResourceTaken = kind('ResourceTaken', 207, 'resource_taken');
export const Insufficient = kind('Insufficient', 208, 'insufficient');
export const InvalidMachine = kind('InvalidMachine', 209, 'invalid_machine');
export const PositionLost = kind('PositionLost', 210, 'position_lost');
export const NotLeader = kind('NotLeader', 300, 'not_leader');
export const Unavailable = kind('Unavailable', 301, 'unavailable');
export const UnknownOutcome = kind('UnknownOutcome', 302, 'unknown_outcome');
export const Timeout = kind('Timeout', 303, 'timeout');
export const Overloaded = kind('Overloaded', 400, 'overloaded');
export const Internal = kind('Internal', 500, 'internal');
export const Unreachable = kind('Unreachable', 600, 'unreachable');
export const Closed = kind('Closed', 601, 'closed');
export const LocalOverloaded = kind('LocalOverloaded', 602, 'local_overloaded');
export const WrongCluster = kind('WrongCluster', 605, 'wrong_cluster');

/** The signal of a call or a feed was aborted. `cause` is the signal's reason. */
export class AbortError extends QuorderError {
  static number = 604;
  static code = 'aborted';
}

const KINDS = [
  BadRequest, UnknownMethod, Unauthorized, Forbidden, NotFound, AlreadyExists, InvalidTransition,
  VersionConflict, InvalidAttribute, NotUnique, RequestIdReused, ResourceTaken, Insufficient,
  InvalidMachine, PositionLost, NotLeader, Unavailable, UnknownOutcome, Timeout, Overloaded, Internal,
];
const BY_NUMBER = new Map(KINDS.map((Kind) => [Kind.number, Kind]));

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
export function explain(error, params, index) {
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
export function errorOf([number, sentence, details]) {
  // Errors that later releases add have no class here. They become a QuorderError with the details of the
  // answer, such as `code`. If the answer has no `applied`, it is false (no effect) for a refusal, which has
  // a number below 300, and null (unknown) for all other errors.
  const Kind = BY_NUMBER.get(number) ?? QuorderError;
  return new Kind(sentence, { applied: number < 300 ? false : null, ...details, number });
}
