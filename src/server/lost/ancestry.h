/*
 * ancestry: the earlier epochs from which a store descends, and the erasures that a report inherits
 * from them. An earlier restore may have lost an erased order that a client has since sent again,
 * so `cluster open --recreated` still needs its erasure.
 *
 * A cluster that was reverted to a disk snapshot writes other events with the same epoch and seqs,
 * so its history *forks* within an epoch. Two events are the same only if their times match too.
 *
 * Thread: main.
 */
#ifndef SERVER_LOST_ANCESTRY_H
#define SERVER_LOST_ANCESTRY_H

#include <jansson.h>

#include "store/store.h"

struct ancestor {
    uint64_t epoch;
    /* The store's last event of that epoch, or zeros if it has none. */
    uint64_t seq;
    int64_t at;
};

/* Returns the first ancestor after `epoch`, or zeros. Only the lineage and events leave a trace. */
struct ancestor ancestry_next(struct store *store, uint64_t epoch);
/* Reports whether the store shows that its cluster was restored or recovered. */
bool ancestry_exists(struct store *store);
/* Reports whether the histories of two stores fork within an epoch. If so, writes the last event
 * that both still have, or zeros. */
bool ancestry_find_fork(struct store_view *own, struct store_view *other,
                        struct ancestor *shared_out);

/* Adds the requested erasures of the report `earlier`. An order that was created before
 * `branched_at` cannot be a lost one that was sent again. */
void ancestry_inherit(json_t *report, const json_t *earlier, int64_t branched_at);
/* Records why inherited erasures may be missing. */
void ancestry_add_unknown(json_t *report, const char *why);

#endif
