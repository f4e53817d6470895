// Identifies the program to the nodes, and verifies the nodes: tokens and TLS.
'use strict';

const { readFileSync, tls } = require('./system.js');

/**
 * @typedef {object} SecurityOptions
 * @property {string} [token]
 * @property {string} [tokenFile]
 * @property {string} [caFile]
 * @property {string} [certFile]
 * @property {string} [keyFile]
 * @property {string} [serverName]
 */

/** Holds the options for tokens and TLS. Files are read for each connection, so changes need no restart. */
class Security {
  #token;
  #tokenFile;
  #caFile;
  #certFile;
  #keyFile;
  #serverName;

  /**
   * An omitted option is read from its environment variable, such as QUORDER_CA_FILE. To leave an option
   * unset even if its variable is set, pass an empty string.
   * @param {SecurityOptions} options
   */
  constructor({ token, tokenFile, caFile, certFile, keyFile, serverName }) {
    const { env } = process;
    if (token !== undefined && tokenFile !== undefined) {
      throw new TypeError("The options 'token' and 'tokenFile' are mutually exclusive.");
    }
    const isGiven = token !== undefined || tokenFile !== undefined;
    this.#token = isGiven ? (token ?? '') : (env.QUORDER_TOKEN ?? '');
    this.#tokenFile = isGiven || this.#token ? (tokenFile ?? '') : (env.QUORDER_TOKEN_FILE ?? '');
    this.#caFile = caFile ?? env.QUORDER_CA_FILE ?? '';
    this.#certFile = certFile ?? env.QUORDER_CERT_FILE ?? '';
    this.#keyFile = keyFile ?? env.QUORDER_KEY_FILE ?? '';
    this.#serverName = serverName ?? env.QUORDER_SERVER_NAME ?? '';
    if (!this.#certFile !== !this.#keyFile) {
      throw new TypeError("The options 'certFile' and 'keyFile' must be set together.");
    }
    if (!this.#caFile && (this.#certFile || this.#serverName)) {
      throw new TypeError("The options 'certFile', 'keyFile' and 'serverName' need 'caFile'.");
    }
  }

  get usesTls() {
    return this.#caFile !== '';
  }

  /** Returns the current token, or an empty string. Throws if its file cannot be read. */
  token() {
    if (!this.#tokenFile) return this.#token;
    const text = readFileSync(this.#tokenFile);
    const isUtf16 = text[0] === 0xff && text[1] === 0xfe;
    return text.toString(isUtf16 ? 'utf16le' : 'utf8').trim();
  }

  /** Returns the token in the file, '' if the file is empty or unreadable, or undefined without a file. */
  rereadToken() {
    try {
      return this.#tokenFile ? this.token() : undefined;
    } catch {
      return '';
    }
  }

  /** Returns why token() has returned no token, or an empty string if the client has no token file. */
  explainMissingToken() {
    return this.#tokenFile ? `The token file ${this.#tokenFile} is empty.` : '';
  }

  /**
   * Encrypts a connection. Throws if a file cannot be used.
   * @param {import('node:net').Socket} socket connected
   * @param {string} host the name or address that the client connected to
   */
  secure(socket, host) {
    const expected = this.#serverName || host;
    return tls.connect({
      socket,
      ca: readFileSync(this.#caFile),
      allowPartialTrustChain: true, // The file need not have the root, as in curl.
      cert: this.#certFile ? readFileSync(this.#certFile) : undefined,
      key: this.#keyFile ? readFileSync(this.#keyFile) : undefined,
      minVersion: 'TLSv1.3',
      checkServerIdentity: (_, certificate) => tls.checkServerIdentity(expected, certificate),
    });
  }
}

module.exports = { Security };
