/*
 * damage: finds and remembers the damaged tables of a store (decision 0042).
 *
 * A finding is an empty file next to its table: db/000012.sst.damaged. So it survives a restart,
 * and ends with the store. It is copied into checkpoints, and thus marks backups and transfers.
 *
 * Any other read of a damaged block ends the process. So a store with a finding runs no
 * background job that reads rows, apart from timeouts, and checkpoints, which open the tables. A
 * column family with a damaged table is not compacted, automatically or manually, though a running
 * compaction continues. Writes do not stall, but its flushed files pile up, so reads slow down and
 * the disk fills.
 *
 * The simulator replaces these functions. Thread: any; blocks on disk, except for store_damage().
 */
#ifndef STORE_DAMAGE_H
#define STORE_DAMAGE_H

#include <inttypes.h>

#include "store/store.h"
#include "store/table_check.h"

#define STORE_TABLE_FORMAT "%06" PRIu64 ".sst"
#define STORE_FINDING_SUFFIX ".sst.damaged"

/* Returns the number of a table with a finding, or 0 if there is no finding. */
uint64_t store_damage(const struct store *store);

/* Ends the findings whose tables are gone, updates store_damage(), and suspends or resumes
 * compactions. store_open() calls it. */
void store_review_damage(struct store *store);

/* Appends the numbers (uint64_t) of the current tables, in ascending order. */
void store_list_tables(struct store *store, struct buf *numbers_out);

/* Checks `size` bytes of a table on the disk, bypassing all caches, and records a finding. Advances
 * `*offset`, and resets it to 0 once the table is finished or gone. An intact table ends its
 * finding. Returns false, and sets errno, if the part must be tried again. */
bool store_scrub_part(struct store *store, struct table_check *check, uint64_t number,
                      uint64_t *offset, uint64_t size);

/* Checks a part of any file of a checkpoint. Returns false if it has recorded a finding. */
bool store_check_copied_part(struct store *store, struct table_check *check, const char *checkpoint,
                             const char *name, uint64_t offset, uint64_t size);

/* Adds the findings to a checkpoint that has their tables. Returns whether there are any. */
bool store_mark_checkpoint(struct store *store, const char *checkpoint);

#endif
