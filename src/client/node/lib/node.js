// Manages the connection to one node: connects, sends hello, sends requests, reads answers, and reconnects.
'use strict';

const { Cutter } = require('./cutter.js');
const { backoff } = require('./judge.js');
const limits = require('./limits.js');
const { dns, monotonic, net, setImmediate } = require('./system.js');
const { decodeMessage, encodeNotification, Message } = require('./values.js');

/**
 * A request that the node has not answered yet, found by its msgid.
 * @typedef {object} Slot
 * @property {number} deadline if the node has not answered by then, the connection is closed
 * @property {(error: any, result: any) => string | undefined} answer receives the answer; returns
 *   undefined, or a reason to close the connection
 * @property {(why: string) => void} [lose] called if the connection ends before the answer arrives
 */

const MALFORMED = 'the node sent an invalid message';

/** @param {string} address "host:port", IPv6 as "[::1]:7401" */
function parseAddress(address) {
  const [, host, port] = /^(\[[^\]]+\]|[^:[\]]+):(\d{1,5})$/.exec(address) ?? [];
  if (!host || Number(port) < 1 || Number(port) > 65_535) return null;
  return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) };
}

/**
 * Returns the message of a socket's error. If all addresses of a name have failed, the error itself has no
 * message, but a list of errors.
 * @param {Error & { errors?: Error[] }} error
 */
function reasonOf(error) {
  return error.errors?.map((one) => one.message).join(', ') ?? error.message;
}

class Node {
  ready = false; // Connected, and the node has answered hello.
  suspectUntil = 0; // Until this time, the client does not accept this node as the leader.
  /** @type {Map<number, import('./feed.js').Mailbox>} */
  subscriptions = new Map();
  failures = 0; // Lost connections since the last answer to hello: the exponent of the back-off.
  isUnreachable = false; // The last attempt to connect has failed.
  otherCluster = ''; // If the last connection has reached another cluster, the reason why it was closed.
  epoch = 0; // The cluster's epoch (see PROTOCOL.md), from the node's last answer to hello.
  /** @type {import('node:net').Socket | null} With TLS, the TLS socket on top of `#transport`. */
  #socket = null;
  /** @type {import('node:net').Socket | null} */
  #transport = null;
  /** @type {Map<number, Slot>} */
  #slots = new Map();
  #msgid = 0;
  #retryAt = 0;
  #connectBy = 0;
  #firstIp = ''; // The address with which the last attempt to connect began.
  #bytesRead = 0;
  #heardAt = 0;
  #askedAt = 0;
  #asking = false; // The last hello is unanswered.
  #token = ''; // The token with which the connection was opened.
  #closeAt = Infinity; // If set, the token was replaced, and the connection gets no new calls.
  #whyNoToken = ''; // If set, replaces the message of the error `unauthorized`.
  #showsToken = false; // The last hello has a token.
  // The time at which the node began to answer hello without naming a leader. 0 if it has named one since.
  #aloneSince = 0;

  /**
   * @param {import('./cluster.js').Cluster} cluster
   * @param {string} address
   * @param {boolean} learned true if the address is not one of the configured endpoints, but came from
   *   another node or from the options of a call. The client may forget such an address.
   */
  constructor(cluster, address, learned) {
    this.cluster = cluster;
    this.address = address;
    this.learned = learned;
    this.connect();
  }

  get isIdle() {
    return this.#socket === null;
  }

  get knowsLeader() {
    return this.ready && this.#aloneSince === 0;
  }

  /** @param {string} token */
  hasToken(token) {
    return this.#token === token;
  }

  /** Lets the pending answers arrive, and then reconnects. */
  drain() {
    this.#closeAt = Math.min(this.#closeAt, monotonic() + limits.DRAIN);
  }

  hasRoom() {
    return (
      this.#closeAt === Infinity &&
      this.#slots.size < limits.CONNECTION_CALLS &&
      /** @type {import('node:net').Socket} */ (this.#socket).writableLength < limits.UNSENT_BYTES
    );
  }

  /**
   * Whether this node seems cut off from its cluster: for a while it has reported that there is no leader,
   * although another node names one.
   */
  isAlone() {
    return this.#aloneSince > 0 && monotonic() - this.#aloneSince > limits.ALONE && this.cluster.hasLeader();
  }

  /**
   * Resolves the host name. After a failed attempt, the next address in sorted order comes first. Otherwise
   * an address that accepts connections but hangs would hide the others.
   * @type {import('node:net').LookupFunction}
   */
  #lookup = (host, options, done) => {
    dns.lookup(host, { ...options, all: true }, (error, found) => {
      if (error) return done(error, []);
      if (this.isUnreachable) {
        found.sort((a, b) => (a.address < b.address ? -1 : 1));
        found.push(...found.splice(0, found.filter(({ address }) => address <= this.#firstIp).length));
      }
      this.#firstIp = found[0].address;
      return options.all ? done(null, found) : done(null, found[0].address, found[0].family);
    });
  };

  connect() {
    const to = /** @type {{ host: string, port: number }} */ (parseAddress(this.address));
    // autoSelectFamily makes Node.js try all addresses of the name.
    const socket = net.connect({ ...to, noDelay: true, autoSelectFamily: true, lookup: this.#lookup });
    this.#socket = this.#transport = socket;
    this.#slots = new Map();
    this.subscriptions = new Map();
    this.#connectBy = monotonic() + this.cluster.options.connectTimeoutMs;
    this.#bytesRead = 0;
    this.#aloneSince = 0;
    socket.on('error', (error) => {
      if (this.#transport === socket) this.lose(reasonOf(error));
    });
    if (this.cluster.options.security.usesTls) socket.once('connect', () => this.#secure(socket, to.host));
    else this.#greet();
  }

  /**
   * Continues a new connection with TLS.
   * @param {import('node:net').Socket} transport
   * @param {string} host
   */
  #secure(transport, host) {
    if (this.#socket !== transport) return;
    try {
      const socket = this.cluster.options.security.secure(transport, host);
      this.#socket = socket;
      socket.on('error', (error) => {
        const isRejected = !!socket.authorizationError;
        this.#loseIf(socket, `${isRejected ? 'the certificate was rejected: ' : ''}${error.message}`);
      });
      socket.once('secureConnect', () => {
        if (this.#socket === socket) this.#greet();
      });
    } catch (error) {
      this.#loseIf(transport, /** @type {Error} */ (error).message);
    }
  }

  #greet() {
    const socket = /** @type {import('node:net').Socket} */ (this.#socket);
    try {
      const { security } = this.cluster.options;
      const token = security.token();
      this.#token = token;
      this.#closeAt = Infinity;
      this.#whyNoToken = token ? '' : security.explainMissingToken();
      this.#sendHello(token);
      this.#read(socket);
    } catch (error) {
      // The error is reported later, because the constructor may still be running, and then the cluster does
      // not know this node yet.
      setImmediate(() => this.#loseIf(socket, /** @type {Error} */ (error).message));
    }
  }

  /** @param {import('node:net').Socket} socket */
  #read(socket) {
    const cutter = new Cutter();
    socket.on('data', (/** @type {Buffer} */ chunk) => {
      try {
        cutter.add(chunk);
        for (let message = cutter.next(); message && this.#socket === socket; message = cutter.next()) {
          const why = this.#take(decodeMessage(message));
          if (why) this.#loseIf(socket, why);
        }
      } catch (error) {
        this.#loseIf(socket, /** @type {Error} */ (error).message);
      }
    });
    socket.on('end', () => this.#loseIf(socket, 'the node closed the connection'));
  }

  /**
   * @param {any} message
   * @returns {string | undefined} why the connection must be closed
   */
  #take(message) {
    if (!Array.isArray(message)) return MALFORMED;
    const [kind, msgid, error, result] = message;
    if (kind === 2) return this.#notified(msgid, error?.[0]);
    const slot = this.#slots.get(msgid); // undefined if no request has this msgid.
    const isError = Array.isArray(error) && error.length === 3 && typeof error[2]?.code === 'string';
    if (kind !== 1 || !slot || !(isError || (error === null && typeof result === 'object' && result))) {
      return MALFORMED;
    }
    this.#slots.delete(msgid);
    if (this.#whyNoToken && error?.[2].code === 'unauthorized') error[1] = this.#whyNoToken;
    return slot.answer(error, result);
  }

  /**
   * @param {string} method
   * @param {any} params
   */
  #notified(method, params) {
    if (method !== 'feed.events') return undefined; // A later release may send other notifications.
    const mailbox = this.subscriptions.get(params?.subscription);
    return mailbox ? mailbox.put(params) : MALFORMED; // Ignoring events could leave a gap in a feed.
  }

  /**
   * @param {(msgid: number) => Uint8Array} encode
   * @param {Slot} slot
   */
  #send(encode, slot) {
    const socket = /** @type {import('node:net').Socket} */ (this.#socket);
    this.#msgid = (this.#msgid % 0xffffffff) + 1; // Never 0.
    this.#slots.set(this.#msgid, slot);
    // All requests of one turn of the event loop are written together.
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    socket.write(encode(this.#msgid));
  }

  /**
   * Sends one copy (one transmission) of a call's request.
   * @param {import('./call.js').Call} call
   */
  sendCopy(call) {
    /** @type {Slot} */
    const slot = {
      deadline: 0,
      answer: (error, result) => {
        if (!error) call.frame.accept?.(this, result);
        call.resume({ node: this, error, result });
        this.cluster.answered(this, error);
        return undefined;
      },
      lose: (why) => call.resume({ node: this, lost: why }),
    };
    call.leave = () => {
      // Runs if the call ends before the answer arrives. The call ignores the answer, but the slot stays,
      // because the node counts the request as pending until it has answered.
      slot.answer = (error, result) => {
        if (!error) call.frame.accept?.(this, result);
        this.cluster.dispatch();
        return undefined;
      };
      slot.lose = undefined;
      call.doubt();
      // Otherwise, the node could still assign work to a caller that has left.
      if (call.frame.isWrite && call.frame.waitMs) {
        this.request('wait.cancel', { request }, () => this.cluster.dispatch());
      }
    };
    this.#send((msgid) => call.copy(msgid), slot);
    const request = this.#msgid;
    slot.deadline =
      monotonic() + call.copyTimeoutMs + (call.frame.waitMs ?? 0) + limits.ANSWER_GRACE;
  }

  /**
   * Sends a request whose answer is not needed, such as feed.unsubscribe.
   * @param {string} method
   * @param {object} params
   * @param {() => void} answered
   */
  request(method, params, answered) {
    const deadline = monotonic() + this.cluster.options.timeoutMs + limits.ANSWER_GRACE;
    const message = new Message(method, params);
    this.#send((msgid) => message.copy(msgid, this.cluster.options.timeoutMs), {
      deadline,
      answer: () => void answered(),
    });
  }

  /**
   * @param {string} method
   * @param {object} params
   */
  notify(method, params) {
    this.#socket?.write(encodeNotification(method, params));
  }

  // -- Hello, and nodes that do not respond ----------------------------------------------------------

  /** Sends hello. Only the first hello of a connection has the token, because the node remembers it. */
  #sendHello(token = '') {
    const { options } = this.cluster;
    const message = new Message('hello', { protocol: 1, client: options.name, ...(token && { token }) });
    this.#showsToken = token !== '';
    this.#askedAt = monotonic();
    this.#asking = true;
    this.#send((msgid) => message.copy(msgid, options.timeoutMs), {
      deadline: Infinity,
      answer: (error, hello) => this.#greeted(error, hello),
    });
  }

  /**
   * @param {any} error
   * @param {any} hello
   * @returns {string | undefined} why the node must not be used
   */
  #greeted(error, hello) {
    this.#asking = false;
    if (error?.[2].needs === 'tls') return 'the node requires TLS: set caFile';
    if (error && this.#showsToken) {
      // The node has rejected the token, so hello is sent again without it. The node then rejects each call
      // with an error that gives the reason, which is clearer than a lost connection.
      this.#sendHello();
      return undefined;
    }
    if (error) return `the node rejected hello: ${error[1]}`;
    if (hello?.protocol !== 1) return 'the node does not support version 1 of the protocol';
    const why = this.cluster.greeted(this, hello);
    if (why) return why;
    if (hello.leader) this.#aloneSince = 0;
    else this.#aloneSince ||= monotonic();
    if (!this.ready) {
      this.ready = true;
      this.isUnreachable = false;
      this.failures = 0;
    }
    this.cluster.dispatch();
    return undefined;
  }

  /**
   * Does the work that is due: reconnects, repeats hello as a heartbeat, or closes a dead connection.
   * @param {number} now
   */
  tick(now) {
    if (!this.#socket) {
      if (now >= this.#retryAt) this.connect();
      return;
    }
    if (!this.ready) {
      if (now >= this.#connectBy) this.lose('the node did not respond to hello in time');
      return;
    }
    if (this.#socket.bytesRead !== this.#bytesRead) {
      this.#bytesRead = this.#socket.bytesRead;
      this.#heardAt = now;
    }
    const { leader } = this.cluster;
    const silence = leader && leader !== this ? limits.DEPOSED_SILENCE : limits.SILENCE;
    const silent = this.#asking && now >= Math.max(this.#heardAt, this.#askedAt) + silence;
    const stuck = [...this.#slots.values()].some((slot) => slot.deadline <= now);
    if (silent || stuck) this.lose('the node does not respond');
    else if (now >= this.#closeAt) this.lose('the token was rotated');
    else if (!this.#asking && now >= this.#askedAt + this.#helloEvery()) this.#sendHello();
    else this.#checkFeeds(now);
  }

  #helloEvery() {
    const { leader, isBusy } = this.cluster;
    if (isBusy && !leader) return limits.TICK;
    return isBusy || this.subscriptions.size > 0 ? limits.HELLO_BUSY : limits.HELLO_IDLE;
  }

  /** @param {number} now */
  #checkFeeds(now) {
    const mailboxes = [...this.subscriptions.values()];
    if (mailboxes.some((mailbox) => now - mailbox.heardAt > limits.FEED_SILENCE)) {
      this.lose('the feed has stopped responding');
    } else if (mailboxes.some((mailbox) => !mailbox.pinned) && this.isAlone()) {
      this.cluster.suspect(this); // The node responds, but receives no new events.
      this.lose('the node is cut off from the other members');
    }
  }

  // -- Lost connections ------------------------------------------------------------------------------

  /**
   * @param {import('node:net').Socket} socket
   * @param {string} why
   */
  #loseIf(socket, why) {
    if (this.#socket === socket) this.lose(why);
  }

  /**
   * Closes the connection and reports the loss to all calls and feeds. Resets the TCP connection, so that the
   * node does not execute requests that it has not read yet: the client repeats them elsewhere.
   * @param {string} why
   */
  lose(why) {
    const socket = this.#socket;
    const transport = this.#transport;
    if (!socket || !transport) return;
    this.#socket = this.#transport = null;
    this.isUnreachable = !this.ready;
    if (why !== this.otherCluster) this.otherCluster = '';
    this.ready = false;
    // Node.js crashes if the TCP connection under a TLS socket is reset, so such a socket is closed normally.
    // The node may then still read pending requests. That is safe, because the client treats their effect as
    // unknown either way.
    if (socket !== transport || transport.connecting) socket.destroy();
    else transport.resetAndDestroy();
    this.#retryAt = monotonic() + backoff(this.failures, limits.RECONNECT);
    this.failures += 1;
    const message = `${this.address}: ${why}.`;
    this.cluster.lost(this, message);
    for (const mailbox of this.subscriptions.values()) mailbox.lose();
    for (const slot of this.#slots.values()) slot.lose?.(message);
  }
}

module.exports = { Node, parseAddress };
