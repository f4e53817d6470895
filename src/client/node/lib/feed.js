// Follows the feed through a subscription on one node. If the subscription is lost, a new one continues at
// the same position, without a gap or a repeat.
'use strict';

const { onAbort } = require('./abort.js');
const { Call } = require('./call.js');
const { BadRequest, Closed } = require('./errors.js');
const { CREDIT, FEEDS } = require('./limits.js');
const { checkNode, checkOptions } = require('./options.js');
const { monotonic } = require('./system.js');
const { fromWire } = require('./values.js');

/**
 * The events of one subscription that the program has not taken yet. The credit limits their number: it is
 * the number of events that the node may send before the client gives it new credit.
 */
class Mailbox {
  heardAt = 0; // When the node last sent a message for this subscription.
  /** @type {import('./node.js').Node | undefined} */
  #node;
  #subscription = 0;
  /** @type {any[]} */
  #events = [];
  #highSeq = 0;
  #moved = false;
  #ended = false;
  #left = false;
  #used = 0; // Events that were processed since the credit was last renewed.
  #wake = () => {};

  /**
   * @param {number} nextSeq the seq of the next event that the program expects
   * @param {number} credit
   * @param {boolean} pinned whether the program has chosen the node, so that the feed must not use another
   */
  constructor(nextSeq, credit, pinned) {
    this.nextSeq = nextSeq;
    this.credit = credit;
    this.pinned = pinned;
  }

  /**
   * Called when the node has accepted the subscription.
   * @param {import('./node.js').Node} node
   * @param {any} answer
   */
  open(node, answer) {
    this.heardAt = monotonic();
    this.#node = node;
    this.#subscription = answer.subscription;
    node.subscriptions.set(this.#subscription, this);
    if (this.#left) this.leave();
  }

  /**
   * Receives a notification.
   * @param {any} page
   * @returns {string | undefined} why the connection must be closed
   */
  put(page) {
    this.heardAt = monotonic();
    if (this.#left) return undefined;
    if (page.error) {
      // The next events no longer exist. iterate() subscribes again, gets the same error, and throws it.
      this.end();
      return undefined;
    }
    const { events, nextSeq, highSeq } = fromWire(page);
    let next = this.nextSeq;
    for (const { seq } of events) {
      if (seq < next) return 'the node sent events out of order';
      next = seq + 1;
    }
    // The position never decreases, although a node that lags may send a lower one.
    next = Math.max(next, nextSeq);
    this.#moved ||= next !== this.nextSeq || highSeq > this.#highSeq;
    this.#events.push(...events);
    this.nextSeq = next;
    this.#highSeq = Math.max(this.#highSeq, highSeq);
    if (this.#moved) this.#wake();
    return undefined;
  }

  /** Waits for events and returns all that have arrived. Returns null if the subscription has ended. */
  async take() {
    if (!this.#moved && !this.#ended) await new Promise((wake) => (this.#wake = () => wake(null)));
    if (!this.#moved) return null;
    const events = this.#events;
    this.#events = [];
    this.#moved = false;
    return { events, nextSeq: this.nextSeq, highSeq: this.#highSeq };
  }

  /** Called when the program has processed events. Renews the node's credit once half of it is used. */
  giveBack(/** @type {number} */ count) {
    this.#used += count;
    if (this.#used * 2 < this.credit) return;
    this.#node?.notify('feed.credit', { subscription: this.#subscription, credit: this.#used });
    this.#used = 0;
  }

  /** Makes take() return null once the events that have arrived are taken. Does not notify the node. */
  end() {
    this.#ended = true;
    this.#wake();
  }

  /** Called when the connection has ended. */
  lose() {
    this.#node = undefined;
    this.end();
  }

  /** Called when the program stops reading. Drops events until the node has ended the subscription. */
  leave() {
    this.#left = true;
    const node = this.#node;
    if (!node) return;
    const subscription = this.#subscription;
    node.request('feed.unsubscribe', { subscription }, () => node.subscriptions.delete(subscription));
  }
}

/**
 * Checks the options of a feed. If they contain no position, the feed starts with the next event. The leader
 * is asked for that position at once, so that the feed misses no event between its creation and the first
 * iteration.
 * @param {import('./cluster.js').Cluster} cluster
 * @param {import('../index.js').FeedOptions} options
 */
async function prepare(cluster, options) {
  const { fromSeq, epoch, credit = 1000, node, signal, ...filter } = checkOptions('feed.subscribe', options);
  if (!(credit >= 1 && credit <= CREDIT)) {
    throw new BadRequest(`\`credit\` must be from 1 to ${CREDIT}.`, { field: 'credit', limit: CREDIT });
  }
  checkNode(node);
  const { timeoutMs } = cluster.options;
  const kind = { isWrite: false, wantsLeader: false, isOwn: true };
  const frame = { ...kind, node, timeoutMs, deadlineMs: Infinity, signal };
  const feed = { frame, filter, credit, epoch };
  if (fromSeq !== undefined && fromSeq !== null) {
    return { ...feed, nextSeq: Math.max(1, Number(fromSeq)), first: null };
  }
  const first = await new Call(cluster, 'feed.read', { limit: 1 }, { ...frame, wantsLeader: true }).run();
  // The answer has an event if one occurred while the node was reading. The feed must start with it.
  const nextSeq = first.events[0]?.seq ?? first.nextSeq;
  return { ...feed, nextSeq, epoch: epoch ?? first.epoch, first };
}

/**
 * Follows the feed, even after the loss of a connection. Ends when the client is closed.
 * @param {import('./cluster.js').Cluster} cluster
 * @param {import('../index.js').FeedOptions} options
 */
function follow(cluster, options) {
  const prepared = prepare(cluster, options);
  prepared.catch(() => {}); // The first iteration reports the error.
  return iterate(cluster, prepared);
}

/**
 * @param {import('./cluster.js').Cluster} cluster
 * @param {ReturnType<typeof prepare>} prepared
 * @returns {AsyncGenerator<import('../index.js').FeedBatch, void, void>}
 */
async function* iterate(cluster, prepared) {
  if (cluster.feeds >= FEEDS) {
    throw new BadRequest(`At most ${FEEDS} feeds may be open.`, { field: 'feed', limit: FEEDS });
  }
  cluster.feeds += 1;
  try {
    const { frame, filter, credit, first, ...position } = await prepared;
    const { node, signal } = frame;
    let { nextSeq, epoch } = position;
    if (first) yield { events: [], nextSeq, highSeq: first.highSeq, epoch };
    for (;;) {
      const mailbox = new Mailbox(nextSeq, credit, node !== undefined);
      const ignoreAbort = onAbort(signal, () => mailbox.end());
      try {
        const params = { ...filter, credit, epoch, from_seq: nextSeq };
        const accept = mailbox.open.bind(mailbox);
        await new Call(cluster, 'feed.subscribe', params, { ...frame, accept }).run();
        // Later subscriptions send this epoch. If the cluster has been restored from a backup by then, the
        // nodes reject it, so the feed notices the restore. The last hello may be older than the epoch.
        epoch ??= cluster.epoch || (await new Call(cluster, 'feed.read', { limit: 1 }, frame).run()).epoch;
        while (!signal?.aborted && !cluster.isClosed) {
          const batch = await mailbox.take();
          if (!batch) break;
          yield { ...batch, epoch };
          nextSeq = batch.nextSeq;
          mailbox.giveBack(batch.events.length);
        }
      } finally {
        ignoreAbort();
        mailbox.leave();
      }
    }
  } catch (error) {
    if (!(error instanceof Closed)) throw error;
  } finally {
    cluster.feeds -= 1;
  }
}

module.exports = { follow, Mailbox };
