/*
 * gate: the state that all requests of the HTTP gateway share.
 *
 * Threads: main waits for signals and runs the periodic tasks. Up to GATE_THREADS_MAX
 * loops (net/loop.h) serve connections. The gateway calls the cluster through several
 * libquorder clients, each with its own thread. There is one client for ordinary calls, one for
 * each token in use, one for the feed, one for webhooks, and up to GATE_WAITING_CLIENTS_MAX for
 * long polling (waiting.h). One more thread polls the status of members, one calls the identity
 * provider, one delivers webhooks, and one exports spans. src/decisions/0015-gate.md has the
 * reasons.
 */
#ifndef GATE_GATE_H
#define GATE_GATE_H

#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>

#include "common/bytes.h"
#include "feed/addresses.h"
#include "gate_limits.h"
#include "http/proxies.h"
#include "net/connections.h"
#include "quorder.h"
#include "tools/monitor.h"

struct callers;
struct cluster;
struct listener;
struct loop;
struct machines;
struct oidc;
struct rates;
struct route;
struct streams;
struct waiting;
struct watches;
struct webhooks;

/* The last answer of a node about the principal of one --oidc-map (owners/admit.h). */
struct roles_check {
    _Atomic int64_t at_us; /* 0 before the first answer. */
    _Atomic bool has_owners_role;
};

struct gate {
    const char *listen; /* host:port, as given. */
    const char *origins[GATE_ORIGINS_MAX];
    uint32_t origins_count;
    const char *hosts[GATE_ORIGINS_MAX]; /* --allow-host */
    uint32_t hosts_count;
    bool checks_hosts; /* See http/hosts.h. */
    char own_origin[QO_ADDRESS_MAX + 9];
    _Atomic bool access_on;       /* The cluster had access control when a node last answered. */
    _Atomic bool is_access_known; /* A node has answered. */
    const char *cert_file, *key_file; /* Both are NULL for plain HTTP. */
    bool for_owners;                  /* --owners: see owners/routes.h. */
    json_t *public_kinds;             /* --public-resources, as the keys of an object; or NULL. */
    struct roles_check roles_checks[GATE_OIDC_MAPS_MAX];

    struct loop *loops[GATE_THREADS_MAX];
    struct listener *listeners[GATE_THREADS_MAX];
    uint32_t loops_count;
    struct connection_limits idle_limits;

    struct qo_client *client;
    struct waiting *waiting; /* Clients for long polls (`wait_ms`) that have no token. */
    struct callers *callers; /* One client for each access token that HTTP callers use. */
    struct oidc *oidc;       /* NULL without --oidc-issuer. */
    /* Held for reading while a call is passed to libquorder, and for writing while `open` is set to
     * false. This ensures that no call starts on a client that is being closed. */
    pthread_rwlock_t open_lock;
    bool open;

    /* The number of requests whose responses are not complete. During shutdown, the gateway waits
     * for these requests. Event streams and calls with `wait_ms` are not counted. */
    _Atomic uint32_t requests;
    /* Set once the port for requests is open. The port for metrics answers /readyz earlier. */
    _Atomic bool has_listened;
    /* Set by the signal to stop: /readyz fails, and every response closes its connection. */
    _Atomic bool leaving;
    _Atomic bool stopping; /* Set after --stop-delay: streams and the listener end. */

    struct rates *rates; /* Counts requests per HTTP client; NULL if there is no rate limit. */
    struct rates *address_rates; /* The same for addresses. */
    struct rates *write_rates;   /* Only with --owners. */
    struct rates *trace_rates;   /* Only with --owners: see traces/parent.h. */
    struct proxies proxies;
    uint32_t address_streams_max;
    pthread_mutex_t addresses_mutex;
    struct addresses addresses;
    _Atomic uint64_t seen_seq;   /* The highest seq passed to gate_note_event(). */
    _Atomic uint64_t seen_epoch; /* The epoch to which `seen_seq` belongs. */

    const struct route *routes;
    struct monitor monitor; /* Serves --metrics-listen. */

    struct webhooks *webhooks; /* NULL if this gateway delivers no webhooks. */
    struct streams *streams;
    struct watches *watches;
    struct cluster *cluster;
    struct machines *machines;
    char *openapi, *openapi_iso; /* /openapi.json without and with `times=iso`. */
    char *page_policy;           /* The Content-Security-Policy of the web page. */
};

/* Like qo_call_async(), but returns QO_CODE_CLOSED once the gateway has begun to close its
 * clients. */
enum qo_code gate_call(struct gate *gate, struct qo_client *client,
                       const struct qo_request *request, qo_result_fn callback, void *context);

/* Records that a response contained the event `seq`. A new event stream without a start position
 * begins after the latest such event, so that an HTTP client does not receive an event that it
 * already knows. When the cluster is restored from a backup, its epoch increases and it reuses
 * sequence numbers. So a higher `epoch` resets `seen_seq`, and a lower one is ignored. */
static inline void
gate_note_event(struct gate *gate, uint64_t epoch, uint64_t seq)
{
    uint64_t known = atomic_load(&gate->seen_epoch);
    if (epoch < known) {
        return;
    }
    if (epoch > known && atomic_compare_exchange_strong(&gate->seen_epoch, &known, epoch) &&
        known != 0) {
        atomic_store(&gate->seen_seq, 0);
    }
    uint64_t seen = atomic_load(&gate->seen_seq);
    while (seen < seq && !atomic_compare_exchange_weak(&gate->seen_seq, &seen, seq)) {
    }
}

#endif
