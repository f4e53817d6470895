/*
 * choose: finds the next events of a consumer for a worker. A *consumer* is a named reader of the
 * feed, whose events are shared among *workers*, the clients that process them.
 *
 * Reads a view (a snapshot) of the store and returns commands for the log (apply/consumer.h). The
 * main one is a *lease*, which gives some events of a shard to one worker. A *shard* is a fixed
 * subset of all orders. A slightly outdated view does no harm, because a command is accepted only
 * if the consumer's state for its shard has not changed since the view began.
 *
 * The shard whose next event has been due longest is chosen first. Its lease begins with the due
 * events of *parked* orders, which are orders with an event that a worker failed to process. The
 * next events of the shard's *stream* follow: these are the events of its other orders that pass
 * the consumer's filters.
 *
 * Thread: the one that began the view. Memory: everything is in the arena.
 */
#ifndef CONSUMERS_CHOOSE_H
#define CONSUMERS_CHOOSE_H

#include <stdbool.h>
#include <stdint.h>

#include "apply/consumer.h"
#include "common/arena.h"
#include "store/store.h"

/* The inputs of a CHOICE_NONE that later log entries can change. */
struct choice_basis {
    uint64_t index, seq; /* Of the view. */
    uint64_t machines;   /* A set of store/activity.h. */
    uint64_t passed;     /* The stream has nothing to deliver before this event. */
    uint32_t consumer;
    int64_t due; /* As in struct choice. */
    /* False if the request had busy shards, which can become free without a change in the store. */
    bool is_complete;
};

struct choice_request {
    struct bytes name;       /* The name of the consumer. */
    struct bytes request_id; /* May be BYTES_NONE. */
    struct bytes actor;      /* Identifies the worker. May be BYTES_NONE. */
    /* The worker's principal, which consumer_denies() checks. May be NULL. */
    const struct principal *principal;
    uint32_t limit; /* Up to QO_LIMIT_MAX. With 0, no events are chosen. */
    int64_t now;    /* The time that a log entry would get now. */
    /* A bitmap of the shards that other requests are about to lease. */
    uint64_t busy[QO_SHARDS_MAX / 64];
    /* Of an earlier choice, or zeroed. If the consumer has not changed since, the events that were
     * read then are not read again. */
    struct choice_basis earlier;
};

enum choice_kind {
    CHOICE_UNKNOWN,  /* No consumer has this name. */
    CHOICE_DENIED,   /* The principal may not work for the consumer; see `needs`. */
    CHOICE_STOPPED,  /* `stopped` is the reason. */
    CHOICE_NONE,     /* Nothing to deliver until `due`, or until there are new events. */
    CHOICE_COMMANDS, /* `commands` must be written to the log. */
    CHOICE_REPEAT,   /* An earlier request with this id has the lease `lease`. */
};

struct choice {
    enum choice_kind kind;
    struct choice_basis basis;
    const char *needs;
    struct consumer_options options; /* Set before the first call of choice_event_fn. */
    struct bytes stopped;
    int64_t due; /* When an event may next become due; 0 if that is unknown. */
    /* If `leases` is true, the first command leases events of `shard`. Otherwise the commands only
     * update the consumer's state, for example by ending an expired lease, and the caller has to
     * choose again. */
    struct consumer_command *commands;
    uint32_t commands_count;
    bool leases;
    uint8_t shard;
    int64_t until;
    char lease[CONSUMER_LEASE_MAX];
};

/* Called with each event of the lease, in order. `attempt` starts at 1. Returns false if there is
 * no room for the event; the lease ends before it. There is always room for the first one. */
typedef bool (*choice_event_fn)(void *context, const struct event_record *event,
                                const struct definition *definition, uint32_t attempt);

void consumers_choose(struct store_view *view, const struct choice_request *request,
                      struct arena *arena, choice_event_fn each, void *context,
                      struct choice *choice_out);

/* Reports whether a consumer whose last choice was CHOICE_NONE needs another one, now that the log
 * has reached event `seq` and time `now`. Always true for a zeroed basis. Reads no rows.
 * Thread: any. */
bool consumers_must_choose_again(const struct store *store, struct bytes name,
                                 const struct choice_basis *basis, uint64_t seq, int64_t now);

#endif
