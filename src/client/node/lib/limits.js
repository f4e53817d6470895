// All limits of this client. Some are limits of the protocol (see the manual). The others are the
// same as in libquorder, the C client (src/client/README.md). A copy is one transmission of a request. Times
// are in milliseconds.
'use strict';

exports.MESSAGE_BYTES = 1_048_576;
exports.OPERATIONS = 1_024;
exports.IDS = 256;
exports.TAKE_ORDERS = 100;
// The depth of nested lists and maps in a request. Attributes may have a depth of only 16, but the client
// leaves that check to the node, whose error names the attribute.
exports.NESTING = 32;
exports.TIMEOUT = 60_000; // The longest time for one copy of a request.
exports.FEEDS = 64;
exports.CREDIT = 100_000;

exports.NODES = 16; // Configured endpoints, plus addresses that the client has learned from nodes.
exports.CALLS = 65_536;
exports.CALL_BYTES = 64 * 1_048_576; // Encoded requests of all calls in progress.
// The protocol allows 1,024 pending requests on a connection; up to 130 are reserved for feeds and hello.
exports.CONNECTION_CALLS = 894;
exports.UNSENT_BYTES = 4 * 1_048_576; // Bytes that one socket has not accepted yet.
exports.DEADLINE = 24 * 3_600_000; // The longest time for one call.
exports.LATE_IDS = 1_024; // Request ids that are remembered after an unknown outcome (late.js).
exports.CACHED_KEYS = 16_384; // Keys of maps that keys.js keeps as strings. At most 65,536.
exports.CACHED_KEY_BYTES = 64; // The longest such key.
exports.REDIRECTS = 2; // Consecutive redirects that are followed without a pause.

exports.TICK = 100; // How often the connections are checked.
exports.LATE_MARGIN = 100; // Added to a lost copy's timeout, because clocks differ in speed.
// A node counts as stuck if it still has not answered a copy this long after the copy's timeout.
exports.ANSWER_GRACE = 1_000;
exports.HELLO_BUSY = 500; // The interval between hellos to a node while there are calls or feeds.
exports.HELLO_IDLE = 10_000; // The interval while there are no calls or feeds.
exports.SILENCE = 3_000; // A node that sends nothing for this time after a hello counts as lost.
exports.DEPOSED_SILENCE = 1_000; // Replaces SILENCE if the client knows that another node leads.
// A node counts as cut off from the other members if it has known no leader for this time, although
// another node knows one.
exports.ALONE = 3_000;
// After a node has failed to act as the leader, the client does not accept it as the leader for this time.
exports.SUSPECT = 1_000;
// A connection with a replaced token stays open this long for its pending answers. Closing it at once would
// put its writes in doubt.
exports.DRAIN = 100;
exports.EMPTY_FILE = { pause: 100, reads: 20 }; // `command > file` empties a token file for a moment.
exports.CLUSTER_ID_WAIT = 250; // An endpoint that hangs delays the first request by this time.
exports.LEADERLESS = 2_000; // A missing leader is logged after this time. Most elections take less.
// A feed that has received no message for this time has failed. Nodes send one at least every 10 seconds.
exports.FEED_SILENCE = 30_000;
exports.RETRY = { min: 20, max: 1_000 }; // A call's back-off. It doubles each time, with jitter.
exports.RETRY_AFTER = 10_000; // The longest pause that a node can request.
exports.RECONNECT = { min: 50, max: 2_000 }; // Back-off of a connection.

exports.CONSUMER_WAIT = 5_000; // How long one consumer.take waits on the node if there are no events.
exports.STOPPED_PAUSE = 1_000; // A worker's pause between requests while the consumer is stopped.
// After handling the events of a lease for this time, a worker reports its results and releases the remaining
// events. This limits how many handled events are delivered twice if the process dies before it has reported
// them.
exports.BATCH_TIME = 1_000;
exports.ERROR_BYTES = 256; // The longest error message that is reported for a failed event.
/** The events of a lease, unless the consumer's `concurrency` needs more. */
exports.LEASE_EVENTS = 100;

// The shutdown of work() waits for its open take, so these two times are short.
exports.TAKE_WAIT = 2_000; // How long one order.take waits on the node if there are no orders.
exports.TAKE_DEADLINE = 10_000; // How long it waits for the cluster.
exports.BUSY_TAKE_WAIT = 500; // The shortest such wait while jobs run, so that a short `waitMs` cannot spin.
// Failures without a success that open a worker's breaker, and then the time between the starts of two jobs.
exports.RETRIED_BREAKER = { failures: 100, interval: 200 };
exports.TERMINAL_BREAKER = { failures: 2, min: 1_000, max: 60_000 };
exports.SCHEDULE = { length: 20, delay: 604_800_000 }; // The protocol's limits for a worker's `retryMs`.
exports.DUE_MARGIN = 100; // Added to an order's backoff, because the leader uses another clock.
exports.PENDING_RETRIES = 10_000; // The retries that a worker tracks. Further orders share one entry.
exports.HEARTBEAT_MIN = 100; // The shortest time between two heartbeats of a job.
exports.LEASE_CHECK = 3_000; // If the read at an order's deadline takes longer, the lease is lost.
exports.OVERDUE_CHECK = { min: 100, max: 1_000 }; // Between two reads of an order whose timeout is overdue.
exports.TIMER = 2 ** 31 - 1; // Node.js fires a longer timer at once.
