/* gate_limits: all limits of the gateway, with their units and reasons. */
#ifndef GATE_LIMITS_H
#define GATE_LIMITS_H

#include "common/limits.h"

/* -- Requests -------------------------------------------------------------------------------- */
#define GATE_BODY_BYTES_MAX QO_MIB(4u) /* One body. A larger one gets status 413. */
/* The memory of all bodies, raw and parsed (http/budget.h). Beyond it, requests get status 503. The
 * most expensive valid body, a message full of empty objects, needs 256 MiB. */
#define GATE_BODIES_BYTES_MAX QO_MIB(288ull)
/* The last part of this budget is only for requests that need at most GATE_SMALL_BODY_BYTES. */
#define GATE_BODIES_SPARE_BYTES QO_MIB(24ull)
#define GATE_SMALL_BODY_BYTES QO_KIB(128u)
#define GATE_UPLOADS_BYTES_MAX QO_MIB(128ull) /* The part that unfinished uploads may have. */
/* A large upload evicts only uploads that are older than this. Otherwise, under overload, they
 * would all evict each other before any has finished. */
#define GATE_UPLOAD_GRACE_MS 2000
/* The memory of large results and responses that are not sent yet (http/unsent.h). A read whose
 * result would exceed it gets status 503. */
#define GATE_RESULTS_BYTES_MAX QO_MIB(64ull)
/* Printing enlarges the admitted results, and may raise the same total to this limit. */
#define GATE_RESPONSES_BYTES_MAX QO_MIB(96ull)
#define GATE_SMALL_RESPONSE_BYTES QO_KIB(32u) /* Does not count, like GATE_CONNECTION_BYTES. */
/* If a body without a declared length becomes too large, the gateway reads and discards the rest,
 * because many clients read the response only after they have sent the whole body. After discarding
 * this many bytes, the gateway closes the connection. */
#define GATE_DISCARD_BYTES_MAX QO_MIB(64ull)
/* The buffer of a connection. It holds the request line, which may name 256 orders, the headers,
 * and the data that is being sent. */
#define GATE_CONNECTION_BYTES QO_KIB(32u)
/* The same with --oidc-client-id. The renewal of a session has its cookies in the buffer three
 * times: in the request, in libmicrohttpd's parsed copy, and in the response. */
#define GATE_LOGIN_CONNECTION_BYTES QO_KIB(80u)
/* The default soft limit of connections that wait for their clients (net/connections.h). HTTPS and
 * --oidc-client-id each halve it, because each about doubles the memory of a connection. */
#define GATE_IDLE_CONNECTIONS 4096u
/* The range of --idle-connections. The hard limit is a quarter higher. */
#define GATE_IDLE_CONNECTIONS_MIN 64u
#define GATE_IDLE_CONNECTIONS_MAX (GATE_CONNECTIONS_MAX / 5 * 4)
/* A new connection has this time for its handshake and first head before it can be evicted.
 * Otherwise, the connections of a burst would evict each other. */
#define GATE_CONNECTION_GRACE_MS 2000
/* The same for a body or response. After an election, thousands of responses can begin at once. */
#define GATE_TRANSFER_GRACE_MS 500
/* Evictions for each accepted connection. If many long polls end together, their responses exceed
 * the hard limit only briefly, so the excess is not closed at once. */
#define GATE_EVICTIONS_MAX 4u
/* The socket send buffer, which fills if a client is slow. The kernel's default is several MiB. */
#define GATE_UNSENT_BYTES QO_KIB(128u)
/* The send buffer of each end of a tunnel's socket pair (net/tunnel.h). */
#define GATE_TUNNEL_BYTES QO_KIB(32u)
/* A client's part of a TLS handshake, and later its input until the next data. GnuTLS would buffer
 * a handshake message of up to 16 MiB. The largest record must fit. */
#define GATE_TLS_INPUT_BYTES_MAX QO_KIB(32u)
/* A client can resume a TLS session for this long after its full handshake. */
#define GATE_TLS_TICKET_S 3600
/* A connection is closed after this time without a byte in either direction. Proxies keep an idle
 * connection for a minute. The gateway waits longer, because otherwise a proxy might send a request
 * while the gateway closes the connection. */
#define GATE_SILENCE_S 75u
#define GATE_BODY_MS_MAX 60000  /* From the head of a request to the end of its body. */
#define GATE_DEADLINE_MS 10000u /* The time limit of a call, if the client gives none. */
#define GATE_CALLS_MAX 16384u   /* Pending calls. Further ones get status 503. */
/* With `wait_ms`, a node waits for orders or events before it answers a call. This is the limit of
 * such calls for one libquorder client. Above it, the gateway uses another client, because a full
 * client would hold new calls back until the node has answered earlier ones. */
#define GATE_WAITING_CALLS_MAX (QO_CLIENT_CONNECTION_CALLS_MAX - 64u)
/* The number of libquorder clients for calls with `wait_ms`. Each has a thread. If all are full,
 * requests get status 503. */
#define GATE_WAITING_CLIENTS_MAX 20u
/* The highest value of --stop-delay. With GATE_DRAIN_MS, it fits into systemd's 90 seconds. */
#define GATE_STOP_DELAY_S_MAX 60u
/* The time that the gateway has during shutdown to finish the requests in progress. Service
 * managers kill a process after 30 seconds or more. */
#define GATE_DRAIN_MS 20000
/* The first part of this time, in which idle connections stay open. */
#define GATE_DRAIN_IDLE_MS 1000
/* After GATE_DRAIN_MS, the gateway ends the remaining calls, and has this time to send their
 * responses. */
#define GATE_DRAIN_LAST_MS 1000
/* Free memory that each thread keeps instead of returning it to the kernel. */
#define GATE_HEAP_KEPT_BYTES QO_MIB(16)
#define GATE_TRIM_CONNECTIONS 100 /* Fewer closed connections return no memory (net/heap.h). */
/* Threads that serve connections. They mostly copy data; the number is an estimate. */
#define GATE_THREADS_MAX 4u
/* File descriptors that connections leave free for the nodes, --metrics-listen and files. */
#define GATE_FILES_SPARE 96u
#define GATE_CONNECTIONS_MAX 100000u /* The limit of open files can allow fewer. */
#define GATE_FULL_LOG_S 60           /* Between two lines that report one of these limits. */
#define GATE_ACCEPTS_MAX 10u         /* Connections that a loop accepts in one turn. */
#define GATE_CHAIN_MAX 16u           /* Certificates in --cert-file. */
#define GATE_ORIGINS_MAX 32u         /* Values of --allow-origin, and of --allow-host. */
#define GATE_PROXIES_MAX 64u         /* Values of --trusted-proxy. */
#define GATE_ETAGS_MAX 16u           /* Versions in one If-Match or If-None-Match. */
/* The highest value of --requests-per-second and of --requests-per-minute. */
#define GATE_RATE_MAX 100000u
/* The number of tokens and addresses that the rate limiter tracks. If more are active, some counts
 * are lost, and those clients can exceed the limit. */
#define GATE_RATED_ADDRESSES 65536u

/* -- Streams --------------------------------------------------------------------------------- */
/* A stream is an open request for server-sent events (feed/streams.h). The window is the cache of
 * the latest events, which streams share (feed/window.h). */
#define GATE_WINDOW_EVENTS 32768u /* A power of two. */
#define GATE_WINDOW_BYTES_MAX QO_MIB(64ull)
/* Hash buckets that find an order's events in a window. A full window has 8 events in each. */
#define GATE_WINDOW_BUCKETS (GATE_WINDOW_EVENTS / 8)
#define GATE_TOKEN_WINDOW_BYTES_MAX                                                                \
    QO_MIB(8ull) /* For a token; there can be many such windows.                                   \
                  */
/* The number of past events that the gateway loads into a new window. They serve clients that
 * reconnect after the gateway has restarted. */
#define GATE_WINDOW_BEHIND 8192u
/* A filter selects the events of a stream. It can select single orders, by id (parameter `id`) or
 * by attribute (parameter `match`). This is the limit of distinct filters of one window that do
 * neither, because each event must be compared with all of them. A stream that would exceed the
 * limit gets status 503. */
#define GATE_FILTERS_MAX 1024u
/* The total number of orders that filters with `id` or `match` follow. An index finds the filters
 * of an event by the order's id. A stream that would exceed the limit gets status 503. */
#define GATE_FILTER_IDS_ALL_MAX (1u << 20)
/* Orders that one filter with `match` follows. If more orders match, it follows the newest ones. */
#define GATE_MATCH_ORDERS_MAX 4096u
/* The periods in which such an order had another value. A stream that is behind more of them also
 * gets the order's events of the earlier periods. */
#define GATE_MATCH_GAPS_MAX 8u
#define GATE_INDEX_BUCKETS (1u << 16) /* Hash buckets of the index of filters (feed/index.h). */
#define GATE_FILTER_NAMES_MAX 256u    /* Values in one list of a filter, as in libquorder. */
/* The number of pages in memory. A page is a batch of events that a stream reads from a node if it
 * needs events that are older than the window. */
#define GATE_PAGES_MAX 64u
#define GATE_PAGE_EVENTS 250u
/* If a client needs more time to receive a page, its stream is closed; browsers reconnect. */
#define GATE_PAGE_MS_MAX 60000
/* If other streams are waiting for a page, a slow client may keep its page only for this time. */
#define GATE_PAGE_TURN_MS 5000
#define GATE_BEAT_MS 10000        /* Between two keep-alive messages on an idle stream. */
#define GATE_PULSE_MS 2000        /* Between two checks that the cluster answers (feed/pulse.h). */
#define GATE_PULSE_FRESH_MS 5000  /* How long after an answer streams get `position` or `alive`. */
#define GATE_GREET_MS 2000        /* Time for a node to check the filter of a new stream. */
#define GATE_LINGER_MS 60000      /* How long the window is kept without streams. */
#define GATE_TOKEN_LINGER_MS 5000 /* The same for a token; browsers reconnect after 3 s. */
/* Bytes that a connection takes from its stream before the other connections have their turn. */
#define GATE_STREAM_TURN_BYTES QO_KIB(16u)

/* -- WebSockets (feed/websocket.h) ----------------------------------------------------------- */
#define GATE_PING_S 20u /* Between two pings. A client has GATE_SILENCE_S to answer. */
#define GATE_CLOSE_S 3u /* Time for a client to confirm the end of a WebSocket. */
/* Bytes that a client may send in GATE_PING_S. It only needs pings and pongs. */
#define GATE_WEBSOCKET_INPUT_MAX QO_KIB(4u)

/* -- Watches (watch/watch.h) ----------------------------------------------------------------- */
#define GATE_TICK_MS 100 /* The main thread starts reads at this interval. */
/* Between two reads of a resource. A change must arrive within a second; the rest of that second is
 * left for the tick, the read and the network. */
#define GATE_WATCH_ROUND_MS 400
/* Resources that all streams watch together, counted once for each token. They cost up to 256 calls
 * in each round. A stream that would exceed the limit gets status 503. */
#define GATE_WATCH_ARTICLES_MAX 65536u
#define GATE_WATCH_READS_MAX 4u  /* Calls in progress for one token and kind. */
#define GATE_WATCH_READ_MS 1000u /* Time for a node to answer, before the call is repeated. */

/* -- Tokens and logins ----------------------------------------------------------------------- */
#define GATE_CALLERS_MAX 256u     /* Accepted tokens in use, one thread each. An estimate. */
#define GATE_CHECKS_MAX 256u      /* Tokens that wait for the verdict of a node, one thread each. */
#define GATE_CHECK_MS 5000u       /* Time for that verdict. */
#define GATE_CALLER_IDLE_MS 60000 /* How long the client of an unused token stays open. */
/* Microsoft Entra ID lists up to 200 groups in a JWT, which then has about 11,000 bytes. */
#define GATE_JWT_BYTES_MAX 16384u
#define GATE_COOKIE_BYTES_MAX 3900u /* The value of one cookie, and so a refresh token. */
/* How far the clocks of the provider and the gateway may differ. */
#define GATE_JWT_TOLERANCE_S 60
#define GATE_JWTS_CACHED 16384u  /* Verified JWTs, of 600 bytes each. Others are verified again. */
#define GATE_OIDC_MAPS_MAX 64u   /* Values of --oidc-map. */
#define GATE_OIDC_PARAMS_MAX 16u /* Values of --oidc-param. */
#define GATE_OIDC_KEYS_MAX 64u   /* Keys of the provider. Further ones are ignored. */
#define GATE_OIDC_ANSWER_MAX QO_MIB(1u) /* One answer of the provider, or a file with keys. */
#define GATE_OIDC_FETCH_MS 5000         /* Time for one request to the provider. */
#define GATE_OIDC_POSTS_MAX 64u   /* Logins that wait for the provider. More get status 503. */
#define GATE_OIDC_REFRESH_S 3600  /* Between two fetches of the keys. */
#define GATE_OIDC_PAUSE_S 10      /* The same after a failure, or for unknown key ids. */
#define GATE_LOGIN_S 900u         /* Time for a user to log in at the provider. */
#define GATE_LOGIN_VIEW_MAX 2048u /* Bytes of the view to which a login returns. */

/* -- Owners ---------------------------------------------------------------------------------- */
/* The defaults with --owners, for each owner or address. */
#define GATE_OWNER_REQUESTS_PER_MINUTE 600u
#define GATE_OWNER_STREAMS 20u
#define GATE_OWNER_WRITE_KIB_PER_HOUR 1024u
/* Requests of one owner whose responses are not sent completely, without streams. Each can hold a
 * page of a list. Further ones get status 429. */
#define GATE_OWNER_OPEN_REQUESTS_MAX 32u
/* One owner's share of GATE_RESULTS_BYTES_MAX. Beyond it, large reads get status 429. A full page
 * on each of a browser's six connections fits. */
#define GATE_OWNER_RESPONSES_BYTES_MAX QO_MIB(8ull)
/* From this total on, the share is smaller, so that a few owners cannot take the rest. */
#define GATE_RESPONSES_BUSY_BYTES (GATE_RESULTS_BYTES_MAX / 2)
#define GATE_OWNER_RESPONSES_BUSY_BYTES_MAX QO_MIB(1ull)
/* The range of --write-kib-per-hour. The largest body must fit. */
#define GATE_OWNER_WRITE_KIB_MIN 128u
#define GATE_OWNER_WRITE_KIB_MAX (1u << 24)
#define GATE_OWNER_WRITE_UNIT 256u /* Writes are rounded up to a multiple of these bytes. */
/* Bounds the memory that an owner can make the gateway use. The largest orders do not fit: a
 * backend must create those. */
#define GATE_OWNER_BODY_BYTES_MAX QO_KIB(64u)
/* Without --owners: how long the gateway trusts a node's answer that the principal of a JWT has no
 * owner's role. It only saves a call for each request of a busy gateway. */
#define GATE_ROLES_FRESH_MS 10

/* -- Webhooks -------------------------------------------------------------------------------- */
#define GATE_WEBHOOK_ORIGINS_MAX 64u        /* Values of --webhook-allow. */
#define GATE_WEBHOOK_MS 15000               /* Time for a request and its response. */
#define GATE_WEBHOOK_ANSWER_MAX QO_KIB(64u) /* The size of a response, which is discarded. */
/* The longest delay before a retry that the receiver of a webhook can request (Retry-After). */
#define GATE_WEBHOOK_RETRY_AFTER_S (24 * 3600)
/* The requests in progress that all consumers share equally. Beyond its share, a consumer gets no
 * new lease, and each of its leases has one request. */
#define GATE_WEBHOOK_POSTS_MAX 16384u
/* A lease gives the gateway the next events of a consumer for a limited time (webhooks.h). It asks
 * for this many events, or for this many times `concurrency` if that is more. */
#define GATE_WEBHOOK_LEASE_EVENTS 100u
#define GATE_WEBHOOK_LEASE_ROUNDS 4u
#define GATE_WEBHOOK_LIST_MS 2000 /* Between two requests for the list of consumers. */
/* The time limit of such a request. Problems such as an empty token file are reported after it. */
#define GATE_WEBHOOK_LIST_DEADLINE_MS 5000
#define GATE_WEBHOOK_WAIT_MS 20000 /* How long a node waits for an event. */
#define GATE_WEBHOOK_TICK_MS 100   /* The longest sleep of the webhook thread. */
/* The pause before the next request for a lease, after an error or while a consumer is stopped. */
#define GATE_WEBHOOK_PAUSE_MS 1000
/* After this time, the gateway ends a lease: it reports the results so far, and the remaining
 * events can be leased again. This limits how many webhooks are sent twice if the gateway crashes
 * before it has reported them. */
#define GATE_WEBHOOK_BATCH_MS 1000
/* The connections of an idle consumer are closed. libcurl would not reuse them after this time. */
#define GATE_WEBHOOK_IDLE_MS 120000
/* How long libcurl keeps the parsed file of authorities, and so how late it notices a change. */
#define GATE_AUTHORITIES_S 60

/* -- Traces (traces/exporter.h) -------------------------------------------------------------- */
/* Spans that wait for export. Further ones are dropped. */
#define GATE_SPANS_BYTES_MAX QO_MIB(1u)
#define GATE_EXPORT_PAUSE_MS 200 /* Between two exports. */
#define GATE_EXPORT_MS 10000     /* Time for one export; OpenTelemetry's default. */
#define GATE_EXPORT_LAST_MS 1000 /* Time for all remaining exports during shutdown. */
#define GATE_EXPORT_ATTEMPTS 5   /* For one batch, if the collector is unavailable. */
#define GATE_EXPORT_RETRY_MS                                                                       \
    1000 /* The longest delay of the first retry. It doubles each time.                            \
          */
#define GATE_EXPORT_RETRY_AFTER_S 60 /* A longer Retry-After is shortened to this. */
/* Requests that a gateway for owners samples. Each client gets at most one of the shares. */
#define GATE_OWNER_TRACES_PER_MINUTE 600u
#define GATE_OWNER_TRACES_SHARES 20u

/* -- The cluster ----------------------------------------------------------------------------- */
#define GATE_MEMBER_MS 700u      /* Time to read the status of one member. */
#define GATE_STATUS_FRESH_MS 500 /* How long a status is used for further requests. */
/* Time for the read with which /readyz checks the cluster. Probes usually wait for one second. */
#define GATE_READY_MS 900u
/* The gateway samples the seq of the latest event once per second. It keeps this many samples, to
 * compute the event rate of the last five seconds. */
#define GATE_RATE_SAMPLES 6u
#define GATE_RATE_AGE_MS 15000 /* Older samples are ignored. */

static_assert((GATE_WINDOW_EVENTS & (GATE_WINDOW_EVENTS - 1)) == 0,
              "GATE_WINDOW_EVENTS must be a power of two");
static_assert(GATE_WINDOW_BEHIND < GATE_WINDOW_EVENTS,
              "a new window must have room for its first events");

#endif
