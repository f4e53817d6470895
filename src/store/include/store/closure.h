/*
 * closure: the restrictions with which a restored or recovered cluster starts, and its lineage.
 *
 * `quorderd restore` and `quorderd recover` write these values without a log entry, so no digest
 * may depend on them (decision 0035). Thread: state, or before it starts.
 */
#ifndef STORE_CLOSURE_H
#define STORE_CLOSURE_H

#include <stdbool.h>
#include <stdint.h>

struct store;

struct closure {
    /* Identifies the last `--closed`, and binds its report to this cluster. It outlives the
     * opening. 0 if there was none. */
    uint64_t id;
    /* 0 while the cluster is open. Otherwise only an entry of this term or a later one can open it,
     * because a recovered node executes the end of its old log again. */
    uint64_t term;
};

enum { CLOSURE_TEXT_SIZE = 17 };
void closure_to_text(uint64_t id, char out[CLOSURE_TEXT_SIZE]);

/* Includes the changes in the open batch, as store_lineage() does. */
struct closure store_closure(const struct store *store);
void store_put_closure(struct store *store, struct closure closure);

/* These two are for a stopped node, and write at once, as store_adopt() does. A closed cluster is
 * paused too. Releases before 0.6.0 cannot open its store. */
void store_start_paused(struct store *store, uint64_t term);
void store_start_closed(struct store *store, uint64_t term, uint64_t id);

/* The epoch that `quorderd init` started, or 0 if that was below FEATURE_LINEAGE. */
uint32_t store_lineage(const struct store *store);
void store_put_lineage(struct store *store, uint32_t epoch);

#endif
