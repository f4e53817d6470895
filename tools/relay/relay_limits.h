/* relay_limits: the sizes and times of quorder-relay. docs/reference/relay.md lists those that
 * users notice. */
#ifndef RELAY_LIMITS_H
#define RELAY_LIMITS_H

/* Time limit of one call to the cluster, and of one request to a broker. */
#define RELAY_CALL_MS 5000
/* Longest wait for events or messages, and so the delay until a signal is noticed. */
#define RELAY_WAIT_MS 1000
#define RELAY_RETRY_MS 1000 /* Pause after a failure. */
#define RELAY_TICK_MS 100   /* Period of the main thread, and of polls for confirmations. */

/* After a signal, the relay waits RELAY_DRAIN_MS for a broker's confirmations. If a library still
 * blocks the worker after RELAY_STOP_MS, the process ends without it. */
#define RELAY_DRAIN_MS 3000
#define RELAY_STOP_MS 15000

/* A problem that lasts is logged again after the first time, a different one after the second. */
#define RELAY_LOG_SAME_MS 60000
#define RELAY_LOG_OTHER_MS 2000
#define RELAY_LOG_SIZE 1536

/* Events in memory. Each lease is also limited to one message of the protocol, 1 MiB. */
#define RELAY_LEASES_MAX 8
#define RELAY_LEASE_EVENTS_MAX 500
#define RELAY_DEFINITION_MS 2000 /* Between reads of the consumer's definition. */

/* An operator can end a lease at any time. So the relay renews it after RELAY_RENEW_MS at the
 * latest, and relies on an answer for at most RELAY_TRUST_MS. */
#define RELAY_RENEW_MS 1000
#define RELAY_TRUST_MS 5000
/* An older copy of an event is not published, because its data may have been erased since. */
#define RELAY_EVENT_AGE_MS 30000
/* The pause after a broker has rejected an event doubles from the first to the second time. */
#define RELAY_BACKOFF_MS_MIN 100
#define RELAY_BACKOFF_MS_MAX 30000
#define RELAY_ANNOUNCE_MS 1000 /* Between reports of a broker's problem to the cluster. */

/* --metrics-listen. A relay without progress for RELAY_STALLED_MS is not ready. */
#define RELAY_STALLED_MS 30000
/* The wait for a port that is taken. A relay that is stopping keeps it for up to RELAY_STOP_MS. */
#define RELAY_PORT_WAIT_MS 30000

#define RELAY_HEARTBEAT_S 15 /* AMQP. A connection is dead after two periods without data. */
#define RELAY_SETTINGS_BYTES_MAX 1048576 /* --kafka-config and --password-file. */

#define RELAY_FILE_BYTES_MAX 67108864 /* Before compression. */
#define RELAY_FILE_SECONDS 60
#define RELAY_FILE_SECONDS_MAX 86400
#define RELAY_PAGE_EVENTS_MAX 1000
/* Pause of an archive that has caught up, so that the next page has several events. */
#define RELAY_PAGE_PAUSE_MS 20
/* Between comparisons of the node's feed with the leader's, and so the lag that is tolerated. */
#define RELAY_LAG_MS 2000

#endif
