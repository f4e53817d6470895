// One class for each error code of the protocol, and for each error that the client itself detects. The
// client's errors have numbers from 600 on. They are the same as in quorder.h, except that AbortError exists
// only in this library. index.d.ts describes the properties of all classes.
'use strict';

class QuorderError extends Error {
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

// generated: errors (tools/generator/update, from src/wire/errors.txt)
exports.BadRequest = kind('BadRequest', 100, 'bad_request');
exports.UnknownMethod = kind('UnknownMethod', 101, 'unknown_method');
exports.Unauthorized = kind('Unauthorized', 102, 'unauthorized');
exports.Forbidden = kind('Forbidden', 103, 'forbidden');
exports.NotFound = kind('NotFound', 200, 'not_found');
exports.AlreadyExists = kind('AlreadyExists', 201, 'already_exists');
exports.InvalidTransition = kind('InvalidTransition', 202, 'invalid_transition');
exports.VersionConflict = kind('VersionConflict', 203, 'version_conflict');
exports.InvalidAttribute = kind('InvalidAttribute', 204, 'invalid_attribute');
exports.NotUnique = kind('NotUnique', 205, 'not_unique');
exports.RequestIdReused = kind('RequestIdReused', 206, 'request_id_reused');
exports.ResourceTaken = kind('ResourceTaken', 207, 'resource_taken');
exports.Insufficient = kind('Insufficient', 208, 'insufficient');
exports.InvalidMachine = kind('InvalidMachine', 209, 'invalid_machine');
exports.PositionLost = kind('PositionLost', 210, 'position_lost');
exports.NeedsConsent = kind('NeedsConsent', 211, 'needs_consent');
exports.NotLeader = kind('NotLeader', 300, 'not_leader');
exports.Unavailable = kind('Unavailable', 301, 'unavailable');
exports.UnknownOutcome = kind('UnknownOutcome', 302, 'unknown_outcome');
exports.Timeout = kind('Timeout', 303, 'timeout');
exports.Overloaded = kind('Overloaded', 400, 'overloaded');
exports.Internal = kind('Internal', 500, 'internal');
exports.Unreachable = kind('Unreachable', 600, 'unreachable');
exports.Closed = kind('Closed', 601, 'closed');
exports.LocalOverloaded = kind('LocalOverloaded', 602, 'local_overloaded');
exports.WrongCluster = kind('WrongCluster', 605, 'wrong_cluster');
// end

/** The signal of a call or a feed was aborted. `cause` is the signal's reason. */
class AbortError extends QuorderError {
  static number = 604;
  static code = 'aborted';
}

exports.QuorderError = QuorderError;
exports.AbortError = AbortError;
