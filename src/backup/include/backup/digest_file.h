/*
 * digest_file: the digests that the cluster reported while `quorderctl backup follow` copied its
 * log. A restore compares its own results with them.
 *
 * Each segment (series.h) can have a file CLUSTER.EPOCH.FIRST.digests with records of a fixed size:
 *
 *   record   index:le64 seq:le64 digest:16 crc:le32    The CRC-32C covers the other fields.
 *
 * A backup is complete without these files, so they are not synced, and a restore skips damaged
 * records. A crash or a full disk can leave an incomplete last record, which is not damage.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_DIGEST_FILE_H
#define BACKUP_DIGEST_FILE_H

#include "backup/series.h"
#include "common/hash.h"

/* The state of the cluster after one log entry. */
struct digest_record {
    uint64_t index;
    uint64_t seq;         /* The last event. */
    struct digest digest; /* See apply_digest(). */
};

/* Appends a record to the file of the growing segment. On failure, returns false and sets errno. */
bool digest_file_append(const struct segment *segment, const struct digest_record *record);

/* Appends the records of an epoch from the entry `index` on to `out`, as an array of struct
 * digest_record with ascending indexes. */
void digest_file_read(const struct series *series, uint64_t epoch, uint64_t index, struct buf *out);

/* Reads all files. Returns false if one is unreadable or has a damaged record. `why_out` has
 * ARCHIVE_WHY_MAX bytes. */
bool digest_file_verify(const struct series *series, char *why_out);

#endif
