// The nodes of one cluster, its leader, and the calls that wait for a node. A copy is one transmission of a
// call's request.
'use strict';

const { ClusterId } = require('./cluster-id.js');
const { Closed, LocalOverloaded, VersionConflict, WrongCluster } = require('./errors.js');
const { isScanning } = require('./judge.js');
const { LateCopies } = require('./late.js');
const { LEADERLESS, NODES, SUSPECT, TICK } = require('./limits.js');
const { Node, parseAddress } = require('./node.js');
const { clearInterval, monotonic, setInterval } = require('./system.js');

/** @typedef {import('./call.js').Call} Call */

class Cluster {
  /** @type {Node | null} */
  leader = null;
  epoch = 0;
  trouble = 'No node was reached.'; // The reason why the last connection failed.
  late = new LateCopies();
  /** @type {Map<string, Node>} */
  #nodes = new Map();
  /** @type {string[]} From the last hello that named a leader, until they are tried. */
  #members = [];
  /** @type {Set<Call>} */
  #calls = new Set();
  #bytes = 0; // The total size of the messages of #calls.
  /** @type {Map<string, Set<Call>>} Calls to be sent, by node address; '' means any node. */
  #queues = new Map();
  #id;
  #hasOutage = false; // No node responds, and this has been logged.
  #leaderlessSince = Infinity; // Since this time, calls have been waiting and no node has named a leader.
  #lacksLeader = false; // The missing leader was logged.
  isClosed = false;
  closing = new AbortController(); // Aborted by close().
  feeds = 0; // The number of open feeds.
  #tickedAt = monotonic();
  #skipped = false;

  /**
   * @param {string[]} endpoints
   * @param {import('./options.js').Settings} options
   */
  constructor(endpoints, options) {
    this.options = options;
    this.#id = new ClusterId(options);
    // Random, so that clients are spread over the nodes.
    const first = Math.floor(Math.random() * endpoints.length);
    for (const address of [...endpoints.slice(first), ...endpoints.slice(0, first)]) {
      this.find(address, false);
    }
    this.timer = setInterval(() => this.#tick(), TICK);
  }

  // -- Nodes -----------------------------------------------------------------------------------------

  /**
   * Returns the node with that address, adding it if necessary. Returns null if the address is invalid, or if
   * there are too many nodes.
   * @param {string} address
   * @param {boolean} learned
   */
  find(address, learned) {
    const known = this.#nodes.get(address);
    if (known || !parseAddress(address)) return known ?? null;
    if (this.#nodes.size >= NODES) {
      const forgotten = [...this.#nodes.values()].find((n) => n.learned && n.isIdle);
      if (!forgotten) return null;
      this.#nodes.delete(forgotten.address);
    }
    const node = new Node(this, address, learned);
    this.#nodes.set(address, node);
    return node;
  }

  isReached() {
    return [...this.#nodes.values()].some((node) => node.ready);
  }

  get isBusy() {
    return this.#calls.size > 0;
  }

  /** Replaces the connections that have another token. @param {string} token */
  useToken(token) {
    for (const node of this.#nodes.values()) {
      if (!node.hasToken(token)) node.drain();
    }
  }

  /** Checks the connections. */
  #tick() {
    const now = monotonic();
    // If this tick is very late, the program has blocked the event loop, and answers of nodes may still be
    // unread. These nodes would wrongly count as unresponsive, so one check is skipped.
    this.#skipped = !this.#skipped && now - this.#tickedAt > 5 * TICK;
    this.#tickedAt = now;
    if (this.#skipped) return;
    for (const node of this.#nodes.values()) node.tick(now);
    this.dispatch();
  }

  /**
   * Handles the answer to hello.
   * @param {Node} node
   * @param {any} hello
   * @returns {string | undefined} why the node must not be used
   */
  greeted(node, hello) {
    node.otherCluster = this.#id.check(node, hello, [...this.#nodes.values()]);
    if (node.otherCluster) return node.otherCluster;
    node.epoch = Number(hello.epoch);
    if (node.epoch < this.epoch) {
      return 'the node has the data from before the cluster was restored or recovered';
    }
    this.epoch = node.epoch;
    for (const one of this.#nodes.values()) {
      if (one.ready && one.epoch < this.epoch) one.lose('another node has a newer epoch');
    }
    if (this.#hasOutage) this.options.log(`${node.address} responds.`, 'info');
    this.#hasOutage = false;
    if (!hello.leader && this.leader === node) this.leader = null;
    this.#learnLeader(hello.leader);
    this.#watchLeader(hello.leader);
    // A node without a leader may have missed changes of the members.
    if (hello.leader) this.#members = hello.members ?? this.#members;
    // The known nodes may be cut off, or an endpoint may have left the cluster. Try all members.
    if (this.#lacksLeader || [...this.#nodes.values()].some((one) => !one.learned && one.failures > 0)) {
      for (const address of hello.members ?? []) this.find(address, true);
    }
    return undefined;
  }

  /**
   * Whether to trust an answer that a position of the feed is lost. A node with outdated data, from an older
   * epoch, gives this answer too. To rule that out, the client must have tried all addresses, so that it
   * knows the highest epoch, and a node must name a leader.
   */
  knowsEpoch() {
    return this.hasLeader() && [...this.#nodes.values()].every((node) => node.ready || node.failures > 0);
  }

  /** Whether a connected node names a leader. The leader's own address may be unreachable for this client. */
  hasLeader() {
    return [...this.#nodes.values()].some((node) => node.knowsLeader);
  }

  /** @param {string | null | undefined} address */
  #learnLeader(address) {
    const node = address ? this.find(address, true) : null;
    if (node && monotonic() >= node.suspectUntil) this.leader = node;
  }

  /**
   * Logs once when calls are waiting because no node names a leader, and once when there is one again.
   * @param {string | null} leader
   */
  #watchLeader(leader) {
    const now = monotonic();
    this.#leaderlessSince = leader || !this.isBusy ? Infinity : Math.min(this.#leaderlessSince, now);
    if (leader && this.#lacksLeader) {
      this.#lacksLeader = false;
      this.options.log(`${leader} leads.`, 'info');
    } else if (now - this.#leaderlessSince >= LEADERLESS && !this.#lacksLeader) {
      this.#lacksLeader = true;
      this.options.log('No node knows a leader; calls that need one wait until their deadline.', 'warn');
    }
  }

  /**
   * Handles a node whose error (300 to 399, such as not_leader or timeout) suggests that it is not a working
   * leader. For a while, the client ignores answers that name this node as the leader.
   * @param {Node} node
   */
  suspect(node) {
    node.suspectUntil = monotonic() + SUSPECT;
    if (this.leader === node) this.leader = null;
  }

  /**
   * @param {Node} node
   * @param {string} why
   */
  lost(node, why) {
    const other = [...this.#nodes.values()].find((one) => one.otherCluster);
    this.trouble = other ? `${other.address}: ${other.otherCluster}.` : why;
    if (this.leader === node) this.leader = null;
    // The first request may be waiting for this node. The caller has yet to notify the node's own calls.
    if (node.isUnreachable) void Promise.resolve().then(() => this.dispatch());
    const isOutage = () => [...this.#nodes.values()].every((one) => one.isUnreachable);
    if (!isOutage() || this.#hasOutage || this.isClosed) return;
    // All nodes that the client has used may have left the cluster.
    for (const address of this.#members.splice(0)) this.find(address, true);
    if (!isOutage()) return;
    this.#hasOutage = true;
    this.options.log(`No node responds; calls wait until their deadline. The last error: ${why}`, 'warn');
  }

  /**
   * Called when a node has answered a call. The node now has room for another call.
   * @param {Node} node
   * @param {any} error
   */
  answered(node, error) {
    const number = error?.[0];
    if (number >= 300 && number < 400 && !isScanning(error[2])) this.suspect(node);
    if (number === 300) this.#learnLeader(error[2].leader);
    this.dispatch();
  }

  // -- Calls -----------------------------------------------------------------------------------------

  /** Registers a new call. Throws if the client is closed or at its limits. @param {Call} call */
  admit(call) {
    const { callsMax, bytesMax } = this.options;
    if (this.isClosed) throw new Closed('The client is closed.');
    const bytes = this.#bytes + call.message.bytes.length;
    const isFull = this.#calls.size >= callsMax || (this.#bytes > 0 && bytes > bytesMax);
    // During an outage, the program's calls fill the limits. Feeds and workers must outlast that, and each
    // has only a few calls at a time.
    if (isFull && !call.frame.isOwn) {
      throw new LocalOverloaded(
        `${this.#calls.size} calls with ${this.#bytes} bytes are in progress; wait for some of them.`,
      );
    }
    this.#calls.add(call);
    this.#bytes = bytes;
  }

  /** @param {Call} call */
  dismiss(call) {
    this.#calls.delete(call);
    this.#bytes -= call.message.bytes.length;
  }

  /** Sends the next copy of the call as soon as its node is ready and has room. @param {Call} call */
  enqueue(call) {
    const address = call.frame.node ?? '';
    const queue = this.#queues.get(address) ?? new Set();
    this.#queues.set(address, queue.add(call));
    call.leave = () => queue.delete(call);
    this.dispatch();
  }

  /** Sends the calls whose node is ready and has room, in their order. */
  dispatch() {
    for (const [address, queue] of this.#queues) {
      for (const call of queue) {
        const node = this.#choose(address, call.frame.wantsLeader);
        if (!node || !this.#id.settle()) {
          const why = this.#id.rejection(this.#nodes, address);
          if (!why) break;
          call.interrupt(() => new WrongCluster(why));
          continue;
        }
        if ((call.frame.epoch ?? node.epoch) !== node.epoch) {
          call.interrupt(() => new VersionConflict('The cluster has been restored.'));
          continue;
        }
        if (!node.hasRoom()) break;
        queue.delete(call);
        node.sendCopy(call);
      }
      if (queue.size === 0) this.#queues.delete(address);
    }
  }

  /**
   * Returns the node to which a call should be sent now, or null if the call has to wait.
   * @param {string} address
   * @param {boolean} wantsLeader
   */
  #choose(address, wantsLeader) {
    if (address) {
      const node = this.find(address, true);
      return node?.ready ? node : null;
    }
    const { leader } = this;
    if (wantsLeader && leader) {
      if (leader.ready) return leader;
      if (leader.failures === 0) return null; // The client is still connecting to the leader.
    }
    const ready = [...this.#nodes.values()].filter((node) => node.ready);
    const now = monotonic();
    return ready.find((node) => now >= node.suspectUntil) ?? ready[0] ?? null;
  }

  close() {
    this.isClosed = true;
    clearInterval(this.timer);
    const closed = () => new Closed('The client was closed before the response arrived.');
    for (const call of [...this.#calls]) call.interrupt(closed);
    for (const node of this.#nodes.values()) node.lose('the client was closed');
    this.closing.abort();
  }
}

module.exports = { Cluster };
