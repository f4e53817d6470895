/*
 * log_meta: reads and writes pairs. A pair is a file with two copies of a small piece of data: the
 * vote, the manifest or the mark (log.h explains them).
 *
 * The file is created with its full size. One copy begins at offset 0, the other one in the middle
 * of the file. Format of a copy:
 *
 *   offset  bytes
 *   0       4      CRC-32C of everything from 4 to the end of the content
 *   4       4      kind: enum log_pair_kind
 *   8       8      version
 *   16      8      size of the content
 *   24      size   content
 *
 * The newest valid copy is used. Each new vote or manifest is written to both copies, one after the
 * other. If one copy is damaged later, the other one still has the newest version, and
 * log_pair_repair() writes the damaged copy again.
 *
 * The mark is the sequence number of an acknowledged record: if the log ends before that record,
 * the log is damaged. Each new mark is written to only one copy, and the two copies take turns. If
 * the newest copy is damaged, the other one still has the previous mark. That mark is lower, so it
 * never makes an intact log look damaged.
 *
 * A crash never makes both copies invalid; if both are invalid, the file is damaged.
 *
 * Thread: the loop. The functions with a parameter `disk` block.
 */
#ifndef CONSENSUS_LOG_LOG_META_H
#define CONSENSUS_LOG_LOG_META_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "log/log_disk.h"

enum { LOG_PAIR_HEADER = 24 };

enum log_pair_kind { LOG_PAIR_VOTE = 1, LOG_PAIR_MANIFEST, LOG_PAIR_MARK };

struct log_pair {
    enum log_pair_kind kind;
    int file;
    /* The space for one copy: half of the file. */
    uint64_t copy_bytes;
    uint64_t version; /* The newest version that was encoded or read. */
    unsigned newest;  /* The copy that log_pair_open() has used: 0 or 1. */
    bool in_turn;     /* Each version is written to only one copy; the copies take turns. */
    void *memory;
    uint8_t *copy; /* The copy that was encoded last. Aligned; in `memory`. */
};

/* Returns zeroed memory aligned to LOG_BLOCK. The caller frees `*memory_out` with mem_free(). */
uint8_t *log_blocks_alloc(uint64_t size, void **memory_out);

const char *log_pair_name(enum log_pair_kind kind);

/* Creates the file with `content` as version 1. Returns 0 or an errno. */
int log_pair_create(const struct log_disk *disk, enum log_pair_kind kind, uint64_t content_max,
                    struct bytes content);

/* Appends the newest content to `content_out`, without writing anything. Sets `*repair_out` to
 * whether one copy is damaged or older than the other one. Returns 0, an errno, or EBADMSG if no
 * copy is valid. */
int log_pair_open(struct log_pair *pair, const struct log_disk *disk, enum log_pair_kind kind,
                  struct buf *content_out, bool *repair_out);

/* Encodes `content` as the next version. Returns the number of bytes that the caller must write
 * from pair->copy: to the offset log_pair_first() and then, unless `in_turn`, to log_pair_second().
 */
uint64_t log_pair_encode(struct log_pair *pair, struct bytes content);

static inline uint64_t
log_pair_first(const struct log_pair *pair)
{
    return pair->in_turn ? pair->version % 2 * pair->copy_bytes : 0;
}

static inline uint64_t
log_pair_second(const struct log_pair *pair)
{
    return pair->copy_bytes;
}

/* Writes `content` as the next version. Returns 0 or an errno. */
int log_pair_write(struct log_pair *pair, const struct log_disk *disk, struct bytes content);

/* After log_pair_open(): writes the newest version to the other copy. Does not touch the newest
 * copy, which may be the only valid one. Returns 0 or an errno. */
int log_pair_repair(struct log_pair *pair, const struct log_disk *disk, struct bytes content);

/* Closes the file and frees the memory. Does nothing if the pair is all zeros. */
void log_pair_free(struct log_pair *pair, const struct log_disk *disk);

#endif
