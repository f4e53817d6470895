/*
 * media: implements src/store/rocks/rocks.h, directories.h and store/files.h in memory. The
 * simulator links it instead of RocksDB and the file system, so a member's store runs unchanged on
 * top of it.
 *
 * After a crash a database keeps the same writes that RocksDB would keep without a write-ahead log.
 * A flush begins at some write and completes some time later. A checkpoint is a flush that
 * completes before the call returns. A crash drops every write after the last completed flush, in
 * all column families. media_test.c checks that RocksDB behaves in the same way.
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_MEDIA_H
#define SIMULATION_MEDIA_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Returns the directory of member `id`'s store, for store_options. The string is static. */
const char *media_directory(unsigned id);

/* Drops everything that was not flushed. Call it when the member has crashed. */
void media_crash(unsigned id);

/* Sets the probability that a write begins a flush. */
void media_set_flushes(uint32_t permille);

/* Calls `each` with the record of every order. Reads the rows directly, not through the store. */
void media_orders(unsigned id, void (*each)(void *context, struct bytes record), void *context);
/* Checks that the lists, indexes, counts and deadlines in the store agree with the records of the
 * orders. Defined in media_care.c. */
void media_look(unsigned id);

/* These two functions replace a member's state with one that was fetched from another member (a
 * rebuild). media_clear() deletes the state, and media_fill() loads the new one from the files in
 * `directory`. */
void media_clear(unsigned id);
void media_fill(unsigned id, const char *directory);

/* -- Files that are sent to other members: media_files.c --------------------------------------- */

typedef void (*media_row_fn)(void *context, unsigned family, struct bytes key, struct bytes value);

/* media_has_checkpoint() returns whether the directory is a checkpoint. media_checkpoint_rows()
 * calls `each` for all rows of such a checkpoint. */
bool media_has_checkpoint(const char *directory);
void media_checkpoint_rows(const char *directory, media_row_fn each, void *context);
/* Calls `each` for all rows of the complete files in the directory. */
void media_files_rows(const char *directory, media_row_fn each, void *context);
/* Returns whether there is any file in the directory or below. */
bool media_files_any(const char *directory);
void media_files_drop(const char *directory);
void media_files_crash(unsigned id);

/* -- Maintenance ------------------------------------------------------------------------------- */

/* Starts to delete outdated list rows (store_sweep()) and removed events from a member's store at
 * random times, as a real node does in its thread pool. Called when the store is opened. Defined in
 * media_care.c. */
void media_care(unsigned id);

#endif
