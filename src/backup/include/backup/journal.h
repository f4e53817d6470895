/*
 * journal: log entries in a backup. If they are executed after the state that the backup contains,
 * they produce the later states of the cluster.
 *
 *   entry    index:le64 term:le64 size:le32 crc:le32, then the entry's bytes. The CRC-32C covers
 *            all other fields and the bytes. Raft's own entries (barriers, configurations) have no
 *            bytes.
 *   segment  an append-only file of consecutive entries.
 *
 * Thread: any. Memory: a decoded entry points into the bytes from which it was read.
 */
#ifndef BACKUP_JOURNAL_H
#define BACKUP_JOURNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct journal_entry {
    uint64_t index, term;
    struct bytes bytes; /* data is NULL for one of Raft's own entries. */
};

enum journal_read {
    JOURNAL_ENTRY,
    JOURNAL_INCOMPLETE, /* The bytes end before the entry does. */
    JOURNAL_DAMAGED,
};

/* A search for the last entry with commands passes at most this many of Raft's own entries. */
enum { JOURNAL_LOOK_BACK_MAX = 64 };

void journal_put(struct buf *out, const struct journal_entry *entry);
/* Returns a checksum of the index, the term and the bytes. It is never 0. */
uint32_t journal_checksum(const struct journal_entry *entry);
/* Returns the time of the entry, or 0 for one of Raft's own entries. */
int64_t journal_time(const struct journal_entry *entry);
/* Reads the next entry. Moves the cursor only on JOURNAL_ENTRY. */
enum journal_read journal_next(struct cursor *cursor, struct journal_entry *entry_out);

#endif
