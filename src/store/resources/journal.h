/*
 * journal: writes the row of a resource once for many changes.
 *
 * Each row costs microseconds, and an order may change several resources with each event. So from
 * LEVEL_6 on, a commit writes all its changes of resources into one row of the journal. When the
 * journal is full, a commit also *merges* its oldest rows: it deletes them, and writes the rows of
 * those resources that have not changed since. So no commit pauses for long, and the row of a busy
 * resource is rarely written. Every commit that erases or removes data merges the whole journal,
 * because the names and holders of resources must leave the files with their orders. So does every
 * commit below LEVEL_6.
 *
 * The newest record of a resource is in the journal, or else in the resource's row. Both are
 * written atomically with the other rows of the log entry, so snapshots, checkpoints and the state
 * after a crash are complete.
 *
 *   index 'J' ~number:be64    (key:bytes8 record:bytes16)*
 *
 * The newest row sorts first. An empty record deletes the resource's row. A merge leaves a row
 * without items, at which readers stop, so that they never step over the deleted rows.
 *
 * Thread: state, except the functions for views, which belong to the thread that began the view.
 */
#ifndef STORE_RESOURCES_JOURNAL_H
#define STORE_RESOURCES_JOURNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "table.h"

struct store;
struct store_view;
struct applied_point;

struct resource_journal {
    struct resource_table table;
    uint64_t oldest, next; /* The journal has the rows from number `oldest` up to `next` - 1. */
    uint64_t bytes;        /* The size of their items. */
    uint32_t row_bytes[JOURNAL_ROWS_MAX + 1]; /* The same for each row, as a ring. */
};

void resource_journal_open(struct store *store);
void resource_journal_close(struct store *store);
/* Adds the changes of resources to the batch that is about to be written. */
void resource_journal_commit(struct store *store, const struct applied_point *applied);

/* Reports whether the store has a journal, which releases up to 2556c6c0 would ignore. */
static inline bool
resource_journal_exists(const struct resource_journal *journal)
{
    return journal->next > 0;
}

struct resource_change {
    struct bytes key, record;
};

/* The part of a view's journal that was read so far. */
struct resource_journal_reader {
    struct rocks_walk *rows; /* May be NULL. */
    bool is_complete;
    struct buf items;
};

/* Reads the item at the position `*at`, which begins at 0, and advances the position. Newer changes
 * come first. Returns false at the end. `item_out` is valid until the next call, or until the end
 * of the view if an earlier call has returned false. */
bool resource_journal_next(struct store_view *view, size_t *at, struct resource_change *item_out);
void resource_journal_reader_end(struct resource_journal_reader *reader);

#endif
