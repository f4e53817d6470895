/*
 * runs: several small rows stored as one.
 *
 * Each row costs some microseconds when it is put, whatever its size, and again when the memtable
 * is flushed. Three kinds of items (events, the rows that list the orders in a state, and the
 * deadlines of timeouts) are written in ascending key order, many in one log entry, and are rarely
 * changed. So neighbouring items of the same entry are stored as one row, a run, under the key of
 * the first item. A run of events or list rows ends after about RUN_BYTES. sweep.h deletes list
 * rows in blocks, which are ranges of seqs, so a run of list rows never spans two blocks.
 *
 * Each run begins with one byte, `format`, followed by its items:
 *
 *   event run  format { size:le32 event }*            seq = key's seq + item's position, from 0
 *   list run   format { delta:le32 size:u8 id }*      entered_seq = key's seq + delta, ascending
 *   due run    format { entered_version:le64 shard:u8 size:u8 id }*   all with the key's deadline
 *
 * An event that was removed can remain in its run as an empty item (removal.h).
 *
 * Thread: any; pure.
 */
#ifndef STORE_LISTS_RUNS_H
#define STORE_LISTS_RUNS_H

#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "common/bytes.h"

/* Begins an empty run. */
void run_begin(struct buf *run);
void run_add_event(struct buf *run, struct bytes event);
void run_add_listed(struct buf *run, uint32_t delta, struct bytes id);

struct due_item {
    uint64_t entered_version;
    uint8_t shard;
    struct bytes id;
};
void run_add_due(struct buf *run, uint64_t entered_version, uint8_t shard, struct bytes id);

/* Returns a cursor over the items of a run, for the functions below. Ends the node if the format is
 * unknown (FATAL_CORRUPT). */
struct cursor run_open(struct bytes value);
/* These functions read the next item, and return false at the end of the run. They end the node if
 * the bytes do not decode. */
bool run_next_event(struct cursor *run, struct bytes *event_out);
bool run_next_listed(struct cursor *run, uint32_t *delta_out, struct bytes *id_out);
bool run_next_due(struct cursor *run, struct due_item *item_out);

#endif
