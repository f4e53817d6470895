/*
 * history: checks that the cluster continues the events that an archive or a PostgreSQL copy has.
 *
 * A cluster that was reverted to a disk snapshot keeps its epoch, and gives the lost seqs to new
 * events. The client reconnects silently, so the caller checks after each read of the feed, before
 * it stores the page or moves its hold. Only two findings prove a revert:
 *   - The cluster's event with the copy's last seq has another epoch or time. Erasure changes the
 *     values of an event, so these are not compared.
 *   - The leader's feed ends before the copy. A follower's feed proves nothing, as it may lag.
 * An event that retention has removed, or that the relay may not read, proves nothing either.
 *
 * Thread: the worker.
 */
#ifndef RELAY_HISTORY_H
#define RELAY_HISTORY_H

#include "relay.h"

/* Identifies an event within its epoch. */
struct event_mark {
    uint64_t seq; /* 0: no event. */
    int64_t at_us;
};

/* The caller sets the first three fields from its stored data. */
struct history {
    uint64_t epoch;
    /* The last copied event of that epoch. Every snapshot of the epoch has the earlier ones. */
    struct event_mark last;
    uint64_t end_seq; /* The feed has reached this seq. May be 0. */

    uint64_t leader_seq; /* The end of the leader's feed at `asked_us`. */
    int64_t asked_us;
    bool is_lagging; /* The feed may be outdated, so reading it is no progress. */
};

enum history_result {
    HISTORY_INTACT,
    HISTORY_UNKNOWN, /* The cluster is unavailable, or has another epoch. Read the feed again. */
    HISTORY_REVERTED,
};

enum history_result history_check(const struct history *history, struct relay *relay);
/* Returns whether the history is intact. After a revert, logs the remedy and sets `*status`. */
bool history_require(const struct history *history, struct relay *relay, int *status);
/* Records an event that the caller has copied. */
void history_add(struct history *history, const struct qo_event *event);
/* Records that the caller copies a whole page, and updates `is_lagging`. */
void history_add_page(struct history *history, struct relay *relay, const struct qo_page *page);

#endif
