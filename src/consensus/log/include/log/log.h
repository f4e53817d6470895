/*
 * log: stores this node's Raft log entries, its term and vote, and the manifest of its newest
 * snapshot. The manifest is the caller's description of the snapshot; this module does not
 * interpret it.
 *
 * The module does not depend on libraft: an entry consists of bytes with a term and a type, and its
 * index is that of the entry before it plus 1. All disk operations go through struct log_disk
 * (log_disk.h), so that the same code runs on a simulated disk.
 *
 * Record: an entry in one of the log's files, which are called segments. Each record has a sequence
 * number (its "sequence"), which only rises. The index of its entry could not serve as this number,
 * because an index is used again after a truncation.
 *
 * Write: the records of all waiting entries, written in one piece. It starts at a block boundary
 * (blocks have 4 KiB) and fills its last block with zeros, so that a block with durable data is
 * never written again. One write is in progress at a time.
 *
 * Segment: a file of fixed size, filled with zeros before it is used, so that a durable write
 * changes no metadata. The serial numbers of the segments on the disk are contiguous. Once a
 * snapshot includes all entries of a segment, the segment is recycled: it gets the next serial
 * number. The checksums of records are seeded with the serial number, so the old records become
 * invalid.
 *
 * Torn tail: the records of a write that was interrupted by a crash. Any part of the write may be
 * on the disk. None of these records was acknowledged.
 *
 * Mark: the sequence of a record that was acknowledged, like all records before it. log_tick()
 * stores it from time to time, so that a later log_open() can detect that the end of the log was
 * lost.
 *
 * Files                        content                              written
 *   segment-0000 ...           header, records                      see log_segment.h, log_record.h
 *   vote                       two copies: term, vote               both, one after the other
 *   manifest                   two copies: snapshot, log's start    both, one after the other
 *   mark                       two copies: sequence                 alternately
 * Each copy has a checksum and a version (log_meta.h). The two copies are never written at the same
 * time, so a crash leaves at least one of them valid. Both copies of the vote and of the manifest
 * get each new version, so damage to one copy never brings back an older version. This is why a
 * node never votes twice in a term.
 *
 * Truncation: if the index of a record is not above that of the record before it, the record
 * replaces the entry with this index and removes all later ones. So a crash leaves either the old
 * tail without the new entries, or the new entries without the old tail.
 *
 * The end of the log (log_recover.c). A record is good if its checksum, its sequence and the
 * checksum of the record before it are right. Each record contains `durable`: the last sequence
 * that was durable when the record was written. A bad record with the sequence k begins a torn tail
 * if no good later record has durable >= k. Then the log ends before k, and the next record
 * overwrites k. Otherwise record k was once durable, so the log is damaged and log_open() fails. It
 * also fails if the log ends before the mark or the snapshot. A good record after a bad one proves
 * nothing by itself: the blocks of one write reach the disk in any order.
 *
 * Order: callbacks run in the order of the appends. Each runs after the entries of its append and
 * of all earlier appends are durable, and never inside the call that started the request.
 *
 * Thread: the loop.
 *
 * Memory: entries and requests are borrowed until their callback; manifests are copied.
 *
 * Failures: a failed write ends the node (FATAL_STORAGE) before any callback. If there is no room
 * for another segment, appends wait, and each log_tick() tries again. The adapter of libraft
 * (raft/shim.h) ends a node whose append has waited for QO_APPEND_STALL_MS_MAX, for any reason: a
 * leader that cannot store anything blocks all writes of the cluster.
 *
 * Limits: QO_LOG_* in common/limits.h. The caller must limit the number of waiting requests.
 */
#ifndef CONSENSUS_LOG_H
#define CONSENSUS_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "log/log_disk.h"

struct log;

struct log_entry {
    uint64_t term;
    uint8_t type; /* Chosen by the caller. */
    struct bytes data;
};

/* -- Creating and opening ---------------------------------------------------------------------- */

/* Why a log could not be created or opened: the file, the offset and the remedy. */
struct log_failure {
    enum fatal_reason reason;
    char text[512];
    size_t fault_size; /* Bytes of `text` that describe the fault. The rest is the remedy. */
};

/* The initial state of a log that starts after a snapshot instead of at entry 1. */
struct log_base {
    uint64_t term;              /* At least `index_term`. */
    uint64_t vote;              /* The member that got the vote in `term`, or 0. */
    uint64_t index, index_term; /* Index and term of the last entry in the snapshot. */
    struct bytes manifest;
};

/* Properties of a log that are fixed when it is created. */
struct log_shape {
    uint64_t salt; /* A random number, so that no client can write data that looks like records. */
    uint32_t segment_bytes;      /* A multiple of 4096. 0 means QO_LOG_SEGMENT_BYTES. */
    uint32_t manifest_bytes_max; /* 0 means QO_LOG_MANIFEST_BYTES_MAX. */
    /* Borrowed until log_create() returns. If it is NULL, the log starts in term 1, without a vote
     * or a snapshot. */
    const struct log_base *base;
};

/* Creates the files of a log without entries in an empty directory. Blocks. A crash may leave only
 * some of the files, so the caller uses a temporary name for the directory. */
bool log_create(const struct log_disk *disk, const struct log_shape *shape,
                struct log_failure *failure_out);

/* Reads term and vote of a log whose other files may be damaged. Blocks. */
bool log_read_vote(const struct log_disk *disk, uint64_t *term_out, uint64_t *vote_out,
                   struct log_failure *failure_out);

/* Rules that a test can turn off, to show that it detects the resulting fault. Each comment
 * describes how the log behaves without the rule and, after the colon, the fault that follows. */
enum log_without {
    /* Every bad record is taken for a torn tail: a flipped bit removes acknowledged entries. */
    LOG_WITHOUT_DURABLE = 1,
    /* Every good record after a bad one is taken for damage: a node that crashed cannot start. */
    LOG_WITHOUT_TEARING = 2,
    /* The checksum of the record before is not compared: leftover records of an old tail are read
     * as part of the new tail, and an outdated copy of a segment is accepted. */
    LOG_WITHOUT_CHAIN = 4,
    /* Checksums have no seed: an entry whose data contains records of a log is read as records. */
    LOG_WITHOUT_SEED = 8,
    /* The log may end before the mark: a flipped bit removes the last write. */
    LOG_WITHOUT_MARK = 16,
    /* A truncation keeps the old entries whose indexes are above those of the new entries: entries
     * of a former leader come back. */
    LOG_WITHOUT_DROPPING = 32,
    /* Each new vote or manifest is written to only one copy, and the copies take turns: a flipped
     * bit brings an older vote back. */
    LOG_WITHOUT_COPY = 64,
};

struct log_options {
    const struct log_disk *disk; /* Borrowed until log_free(). */
    /* Segments that could be recycled are kept while the log is not larger than this. */
    uint64_t keep_bytes;
    unsigned without; /* enum log_without; 0 outside tests. */
    /* Called once, instead of qo_fatal(), when the node must end. If it returns, the log performs
     * no more writes and runs no more callbacks. If the callback is NULL, qo_fatal() is called. */
    void (*stop)(void *context, enum fatal_reason reason, const char *text);
    void *stop_context;
};

/* Reads and checks all files, then repairs what a crash has left incomplete: a copy of the vote,
 * the manifest or a segment's header, or a segment without any header. Blocks. Returns NULL and
 * fills `failure_out` if anything is damaged or if the disk fails. If something is damaged, the
 * files are left unchanged. If the disk fails, some repairs may have been done. */
struct log *log_open(const struct log_options *options, struct log_failure *failure_out);

/* The content of the log when it was opened. Valid until log_forget_loaded(). */
struct log_loaded {
    uint64_t salt;
    uint64_t term, vote;
    uint64_t snapshot_index, snapshot_term; /* 0 if there is no snapshot. */
    struct bytes manifest;
    uint64_t first_index; /* The index of entries[0]; at most snapshot_index + 1. */
    const struct log_entry *entries;
    size_t count;
};
const struct log_loaded *log_loaded(const struct log *log);
/* Returns the data of `entries[at]`, which the caller then owns and frees with mem_free(). Call it
 * at most once for each entry, and before log_forget_loaded(). */
void *log_take_loaded(struct log *log, size_t at);
void log_forget_loaded(struct log *log);

/* Frees the memory. The disk must have stopped, so that no callback follows. Only tests call
 * this function: a node just exits. */
void log_free(struct log *log);

/* -- Running ----------------------------------------------------------------------------------- */

/* One call of log_append(). Owned by the caller. All fields except `owner` are private. */
struct log_append {
    void *owner;
    const struct log_entry *entries;
    size_t count, written; /* `written`: entries in a write that is finished or in progress. */
    uint64_t first_index;
    uint64_t number; /* Requests are numbered from 1. */
    void (*done)(struct log_append *request);
    struct log_append *next;
};

/* Appends `count` entries, at least one, after the last entry of the log, or at the index of a
 * preceding log_truncate(). Calls `done` when they and all entries before are durable, even if they
 * were truncated in the meantime. */
void log_append(struct log *log, struct log_append *request, const struct log_entry *entries,
                size_t count, void (*done)(struct log_append *request));

/* Appends one entry, which is durable on return. Allowed only before the first log_append(): for
 * the first configuration of members, or for one that an operator forces on a node. Returns false
 * if the disk fails or is full. */
bool log_append_now(struct log *log, const struct log_entry *entry);

/* Removes all entries from `index` on, so the next entry gets that index. `index` must be above the
 * snapshot's index, and at most the last entry's index plus 1. The removal becomes durable with the
 * next entry, not before. */
void log_truncate(struct log *log, uint64_t index);

/* Term and vote are durable on return. A new term has no vote, and a vote cannot change within a
 * term. */
void log_set_term(struct log *log, uint64_t term);
void log_set_vote(struct log *log, uint64_t vote);

struct log_publish {
    void *owner;
    void (*done)(struct log_publish *request);
};

/*
 * Replaces the snapshot by `manifest`, atomically, after everything appended before is durable.
 *
 *   index, term      of the last entry in the snapshot; `index` is above that of the previous
 *                    snapshot
 *   removable_index  entries up to this index may be removed with their segments; at most `index`
 *
 * One call at a time. Appends and truncations continue during it.
 */
void log_publish(struct log *log, struct log_publish *request, uint64_t index, uint64_t term,
                 uint64_t removable_index, struct bytes manifest,
                 void (*done)(struct log_publish *request));

/*
 * Starts to erase all entries that are on the disk now. This includes the old records in recycled
 * segments that have not been overwritten yet. The erasure can finish only after the caller has
 * appended again, and has then published a snapshot that includes the appended entry. Until then,
 * log_publish() ignores `removable_index` and allows all entries before the snapshot's index to be
 * removed. log_is_clean() returns whether the erasure is complete. Calling log_clean() again
 * restarts the erasure, which then also covers the entries that were written in the meantime.
 */
void log_clean(struct log *log);
bool log_is_clean(const struct log *log);
/* Returns whether the erasure that log_clean() has started is waiting for a snapshot. */
bool log_needs_snapshot(const struct log *log);

/* Called once per heartbeat: updates the mark, and tries again to prepare segments. */
void log_tick(struct log *log);

struct log_status {
    uint64_t snapshot_index, next_index;
    uint64_t sequence;   /* The last record that was written or is being written. */
    uint64_t durable;    /* The sequence of the last durable record. */
    uint64_t mark;       /* The mark that is stored on the disk. */
    uint64_t writes;     /* Writes that have finished since the log was opened. */
    uint64_t live_bytes; /* The size of the segments that contain the log. */
    /* The number of segment files, and how many of them are prepared for later writes. */
    uint32_t segments, ahead;
    bool writing;
};
void log_status(const struct log *log, struct log_status *status_out);

#endif
