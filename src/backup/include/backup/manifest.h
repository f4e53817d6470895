/*
 * manifest: describes a backup, in lines of readable text.
 *
 *   quorder-backup 1                        the format's version: 2 with `lineage`, else 1
 *   cluster orders-eu
 *   shards 16
 *   index 71823                             the index of the last log entry in the backup
 *   term 4
 *   seq 70012                               the seq of the last event
 *   time 2026-01-31T18:00:00.123456Z        the time of the last log entry
 *   epoch 1769875200
 *   lineage 1769875200                      omitted if it is 0 (lineage.h)
 *   level 4
 *   digest 00112233445566778899aabbccddeeff
 *   member 1 10.0.0.1:7401                  for each member
 *   file 4096 <SHA-256> store/000012.sst    for each file: size, checksum, name
 *   checksum <SHA-256 of everything before this line>
 *
 * Thread: any. Memory: the manifest owns the list of files; see manifest_free().
 */
#ifndef BACKUP_MANIFEST_H
#define BACKUP_MANIFEST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"

enum { MANIFEST_NAME_MAX = 99 };
#define MANIFEST_TOO_NEW "it was written by a later version of Quorder: use that version"

struct manifest_file {
    char name[MANIFEST_NAME_MAX + 1];
    uint64_t size;
    struct sha256 checksum;
};

struct manifest_member {
    uint32_t id;
    char address[QO_ADDRESS_MAX + 1];
};

struct manifest {
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    uint32_t shards;
    uint64_t index, term, seq;
    /* The line `time`, in microseconds since the Unix epoch. */
    int64_t at;
    uint32_t epoch, lineage;
    uint32_t level;
    struct digest digest;
    struct manifest_member members[QO_MEMBERS_MAX];
    uint32_t members_count;
    struct buf files; /* An array of struct manifest_file. */
};

static inline const struct manifest_file *
manifest_files(const struct manifest *manifest, uint32_t *count_out)
{
    *count_out = (uint32_t)(manifest->files.size / sizeof(struct manifest_file));
    return (const struct manifest_file *)(const void *)manifest->files.data;
}

/* Sets the digest from its hexadecimal form. Returns false if `hex` is invalid. */
bool manifest_set_digest(struct manifest *manifest, const char *hex);

/* Appends the manifest as text. */
void manifest_write(const struct manifest *manifest, struct buf *out);

/* Returns false if the text is damaged or has a newer format, and sets `why_out` to the reason,
 * such as "it is damaged". On success the caller frees the manifest. */
bool manifest_read(struct bytes text, struct manifest *manifest_out, const char **why_out);
void manifest_free(struct manifest *manifest);

#endif
