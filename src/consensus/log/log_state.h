/* log_state: struct log, which all files of this module share. log/log.h explains the terms, such
 * as segment, sequence and mark. Thread: the loop. */
#ifndef CONSENSUS_LOG_LOG_STATE_H
#define CONSENSUS_LOG_LOG_STATE_H

#include "log/log.h"
#include "log_meta.h"
#include "log_segment.h"

/* The log's own data at the start of the file `manifest`. The caller's manifest follows it. */
struct log_root {
    uint64_t salt, segment_bytes;
    uint64_t base_index; /* The log was created to begin after this index. */
    uint64_t snapshot_index, snapshot_term;
};
enum { LOG_ROOT_BYTES = 64, LOG_VOTE_BYTES = 16, LOG_MARK_BYTES = 8 };

enum log_work { LOG_WORK_NONE, LOG_WORK_CREATE, LOG_WORK_HEADER, LOG_WORK_REMOVE, LOG_WORK_EMPTY };

struct log {
    const struct log_disk *disk;
    struct log_options options;
    bool stopped;

    /* Segments, sorted by serial. Those before position `first` are free, those after position
     * `active` are prepared (log_segment.h). */
    struct log_segment *segments;
    uint32_t count, first, active;
    /* A file that is being prepared. Its new header is not on the disk yet. */
    struct log_segment blank;
    bool has_blank;
    /* The disk operation in progress: creating `blank` or writing its header, removing a segment,
     * or filling the segment `emptying` with zeros. */
    enum log_work work;
    bool no_room; /* The disk is full: nothing is prepared until the next tick. */
    struct log_io work_io;
    void *header_memory;
    uint8_t *header;

    /* Set by log_clean(). Segments up to this serial are stale: they may have records that must be
     * erased. A segment stops being stale once it has been filled with zeros (emptied). */
    uint64_t clean_serial;
    uint64_t emptying;   /* The serial of the prepared segment that is being emptied, or 0. */
    uint64_t emptied_to; /* The offset up to which that segment is empty. */
    void *zeros_memory;
    uint8_t *zeros; /* NULL before the first use. */

    /* The offset of the next write in the active segment. A multiple of LOG_BLOCK. */
    uint64_t position;
    /* Sequence, index and checksum of the last record that was written or is being written. */
    uint64_t sequence;
    uint64_t index;
    uint32_t chain;
    uint64_t durable; /* The last durable sequence. */

    /* Appends. */
    struct log_io write_io;
    void *write_memory;
    uint8_t *write_buffer;
    bool writing;
    uint64_t write_max, write_first_index, writes;
    struct log_append *waiting, **waiting_end; /* Requests with entries not yet being written. */
    /* Requests whose last entry is in the write in progress. */
    struct log_append *written, **written_end;
    uint64_t next_index;       /* The index of the next appended entry. */
    uint64_t appended, stored; /* The number of the last request, and of the last finished one. */

    struct log_pair vote, manifest, mark;
    uint64_t term, voted;

    /* Publishing a snapshot. */
    struct log_root root;
    struct log_publish *publish; /* The request in progress, or NULL. */
    struct log_root publish_root;
    uint64_t publish_size;  /* Bytes to write for each copy of the manifest. */
    uint64_t publish_after; /* The manifest waits until this append request has finished. */
    uint64_t publish_removable_index;
    bool publish_begun;
    struct log_io manifest_io;
    unsigned manifest_copy;
    uint64_t removable_index; /* Entries up to here may be removed. */

    struct log_io mark_io;
    bool marking;
    uint64_t marked, mark_next; /* The mark on the disk, and the one being written. */
    unsigned ticks;

    struct log_loaded loaded;
    struct log_entry *loaded_entries;
    void **loaded_memory; /* The data of each entry, or NULL after log_take_loaded(). */
    /* Items of both arrays. `loaded_used` exceeds `loaded.count` if the log was truncated. */
    size_t loaded_used, loaded_capacity;
    struct buf loaded_manifest;
};

void log_root_encode(const struct log_root *root, uint8_t out[LOG_ROOT_BYTES]);
bool log_root_decode(struct bytes content, struct log_root *root_out);

uint32_t log_seed(const struct log *log, const struct log_segment *segment);

/* Ends the node; see `stop` in struct log_options. */
void log_stop(struct log *log, enum fatal_reason reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* log_recover.c: reads the segments and restores the state of `log` from their content. */
bool log_recover(struct log *log, uint64_t mark, struct log_failure *failure_out);

/* Fills `failure_out` and returns false. */
bool log_report(struct log_failure *failure_out, enum fatal_reason reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Like log_report(), with the reason FATAL_CORRUPT. `advice` is appended to the text. It tells the
 * operator what to do if the node cannot replace its log by fetching another member's state. */
bool log_report_damage(struct log_failure *failure_out, const char *advice, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* log_clean.c: returns whether a segment is stale: it may have records from before log_clean(). */
bool log_is_stale(const struct log *log, const struct log_segment *segment);
/* Returns whether the next write should go to the next segment, so that the active one, which is
 * stale, can be removed later. */
bool log_seal_due(const struct log *log);
/* Starts to fill a prepared segment with zeros, if one is stale. */
void log_empty_prepared(struct log *log);
/* Called after each write of zeros: continues until the whole segment is empty. */
void log_emptied(struct log *log);

/* log_segment.c: called when the disk has finished `work_io`. */
void log_segment_work_done(struct log_io *io);

/* log_write.c: starts a write if entries are waiting and no write is in progress. */
void log_pump(struct log *log);

/* log_publish.c: starts to write the manifest if all earlier appends are finished. */
void log_publish_work(struct log *log);

#endif
