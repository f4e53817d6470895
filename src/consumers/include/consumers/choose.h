/*
 * choose: finds the next events of a consumer for a worker.
 *
 * Reads a view (a snapshot) of the store and returns commands for the log (apply/consumer.h). The
 * main one is a *lease*, which gives some events of a shard to one worker. A *shard* is a fixed
 * subset of all orders. A command is accepted only if the consumer's state for that shard has not
 * changed since the view began, so the view may be slightly outdated.
 *
 * The shard whose next event has been due longest is chosen first. Its lease begins with the due
 * events of *parked* orders, which are orders with a failed event. The next events of the shard's
 * *stream* follow: these are the events of its other orders that pass the consumer's filters.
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

struct choice_request {
    struct bytes name;
    struct bytes request_id;           /* BYTES_NONE if there is none. */
    struct bytes actor;                /* BYTES_NONE if there is none. */
    uint32_t limit;                    /* 1 to QO_LIMIT_MAX */
    int64_t now;                       /* The time that a log entry would get now. */
    uint64_t busy[QO_SHARDS_MAX / 64]; /* A bit for each shard for which a lease is proposed. */
};

enum choice_kind {
    CHOICE_UNKNOWN,  /* No consumer has this name. */
    CHOICE_STOPPED,  /* `stopped` is the reason. */
    CHOICE_NONE,     /* Nothing to deliver until `due`, or until there are new events. */
    CHOICE_COMMANDS, /* `commands` must be written to the log. */
    CHOICE_REPEAT,   /* An earlier request with this id has the lease `lease`. */
};

struct choice {
    enum choice_kind kind;
    struct bytes stopped;
    int64_t due; /* When an event may next become due; 0 if that is unknown. */
    /* The first command leases `shard` if `leases` is set. Otherwise the commands only update the
     * consumer's state, for example by ending an expired lease, and the caller has to choose
     * again. */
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

#endif
