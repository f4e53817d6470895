/*
 * series: a directory with the backups of one cluster: saved states, and the log entries that
 * `quorderctl backup follow` copies as they are committed. A file of entries is called a segment.
 *
 *   *.tar                              saved states of the store (archive.h)
 *   CLUSTER.EPOCH.FIRST-LAST.log       entries of the log, by first and last index (journal.h)
 *   CLUSTER.EPOCH.FIRST.log            the growing segment, to which new entries are appended
 *   CLUSTER.EPOCH.FIRST.digests        the cluster's digests after some entries (digest_file.h)
 *   CLUSTER.followed                   the mark, which names the last durable entry:
 *                                      `EPOCH INDEX TIME CHECKSUM`
 *   CLUSTER.EPOCH.reverted             empty: `backup follow` has found that the cluster went back
 *   *.tar.damaged                      a damaged full backup that has been replaced (scrub.h)
 *   *.tar.omitted                      the manifest of a full backup that a download has omitted
 *   *.tar.failed                       empty: that omitted full backup cannot be downloaded
 *   sealed/                            links to the files that no longer change (sealed.h)
 *
 * A restore starts from a saved state, and executes the entries after it to reach a later moment.
 * Entries up to the mark are durable: if one is missing or incomplete, the backup is damaged. After
 * the mark, a crash may leave an incomplete entry.
 *
 * Thread: any; blocks on the disk. On failure, functions with a `why_out` (ARCHIVE_WHY_MAX bytes)
 * return false and write the reason there.
 */
#ifndef BACKUP_SERIES_H
#define BACKUP_SERIES_H

#include "backup/archive.h"
#include "backup/journal.h"

enum { SERIES_NAME_MAX = 255 };
#define SERIES_OMITTED ".omitted"
#define SERIES_FAILED ".failed"

struct series_state {
    char name[SERIES_NAME_MAX + 1];
    struct manifest manifest;
    bool is_omitted; /* The directory has only the manifest; see series_open_with_omitted(). */
};

/* A full backup that cannot be used. */
struct series_damaged {
    char name[SERIES_NAME_MAX + 1];
    char why[ARCHIVE_WHY_MAX];
    uint64_t epoch, index; /* Zeros if the manifest is unreadable. */
    /* The time of creation and the last event, according to the name. Zeros for a custom name. */
    uint64_t created_s, seq;
};

/* The intact entries at the start of a segment. */
struct series_contents {
    uint64_t next; /* The index after them. Taken from the file's name unless `is_read`. */
    uint64_t term; /* The term of the last entry. */
    int64_t time;  /* The latest time of an entry, or 0 if all are Raft's own. */
    bool is_read;
};

struct series_segment {
    char name[SERIES_NAME_MAX + 1];
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
    uint64_t epoch, first;
    uint64_t last; /* 0 if the segment is still growing. */
    struct series_contents contents;
    /* The growing segment is opened by series_open(), because it may be renamed before it is read.
     * For other segments, `fd` is -1. */
    int fd;
};

struct series {
    char directory[QO_PATH_MAX + 1];
    char cluster_id[QO_CLUSTER_ID_MAX + 1]; /* "" if the directory is empty. */
    /* Sorted by epoch and index. */
    struct series_state *states;
    struct series_segment *segments;
    struct series_damaged *damaged; /* Unsorted. These files are not in `states`. */
    uint32_t states_count, segments_count, damaged_count;
    /* The contents of the mark, or zeros if there is no mark. */
    uint64_t epoch, index;
    int64_t time;
    bool has_two_histories; /* Set by series_verify(). */
};

/* Finds all states and segments (files of entries). They must belong to one cluster. On success the
 * caller closes the series. Omits a growing segment that has a sealed twin: a copy that never
 * deletes has the file under both names. */
bool series_open(const char *directory, struct series *series_out, char *why_out);
/* Also lists the full backups that a download has omitted. A restore then decides exactly as with a
 * complete download, and can name the files that it needs. */
bool series_open_with_omitted(const char *directory, struct series *series_out, char *why_out);
void series_close(struct series *series);
/* series_path() writes the path DIRECTORY/NAME to `out`. */
#define SERIES_PATH_MAX (QO_PATH_MAX + SERIES_NAME_MAX + 2u)
void series_path(const struct series *series, const char *name, char out[SERIES_PATH_MAX]);

/* Moves `states[at]` to `damaged`. */
void series_drop_state(struct series *series, uint32_t at, const char *why);
/* Removes the files of the epochs from `first` to `last` from the lists. They stay on the disk. */
void series_hide_epochs(struct series *series, uint64_t first, uint64_t last);
/* Reads every byte of `states[at]`. If it is damaged, drops it and returns false. */
bool series_check_state(struct series *series, uint32_t at);
/* Reads `segments[at]`, and sets its `contents`. Returns false if it is damaged. */
bool series_check_segment(struct series *series, uint32_t at, char *why_out);

/* The callback of series_walk(). It returns false to end the walk. */
typedef bool (*series_fn)(void *context, const struct journal_entry *entry);
/* Calls `each` for the entries of an epoch, starting at `index`. Returns false if an entry is
 * missing or damaged. */
bool series_walk(const struct series *series, uint64_t epoch, uint64_t index, series_fn each,
                 void *context, char *why_out);
/* Returns false if the directory has a segment of an epoch after `epoch` that had begun at `time`,
 * or at any time if that is 0. A restore that starts from a state of `epoch` cannot reach it. */
bool series_check_epoch(const struct series *series, uint64_t epoch, int64_t time, char *why_out);
/* Returns the first epoch after `epoch` of which the directory has a state or a segment, or 0. */
uint64_t series_next_epoch(const struct series *series, uint64_t epoch);
/* Returns the size of all segments in bytes. */
uint64_t series_log_size(const struct series *series);
/* Reads all entries, and checks that none is missing after the last state, that overlapping
 * segments agree, that no later epoch has begun, and that the digests are intact. */
bool series_verify(struct series *series, char *why_out);

/* -- Writing ----------------------------------------------------------------------------------- */

/* The growing segment. */
struct segment {
    char directory[QO_PATH_MAX + 1], cluster_id[QO_CLUSTER_ID_MAX + 1];
    uint64_t epoch, first;
    uint64_t next; /* The index of the next entry to append, or 0 if it is not known yet. */
    uint64_t size;
    uint64_t synced_next, synced_size; /* `next` and `size` at the last successful sync. */
    int fd;                            /* -1 before segment_begin(). */
};

/* Sets where the next entries will be written. Does not create the file. */
void segment_place(struct segment *segment, const char *directory, const char *cluster_id,
                   uint64_t epoch, uint64_t next);

/* On failure the next functions return false and set errno. Then `fd` and `next` show the caller
 * where to continue: if a sync has failed, `next` is lower than before, and the entries from `next`
 * on must be appended again. */

/* Creates the file. Must be called before appending if `fd` is -1. */
bool segment_begin(struct segment *segment);
/* Continues after the last entry of the series. If the last segment is still growing, opens it and
 * finds its end. */
bool segment_resume(struct segment *segment, const struct series *series);
/* Appends complete entries. The last one has the index `last`. */
bool segment_append(struct segment *segment, struct bytes entries, uint64_t last);
/* Makes all entries durable, then moves the mark to their end. `time` is written to the mark: the
 * caller must already have appended every entry that the cluster had acknowledged by then. */
bool segment_mark(struct segment *segment, int64_t time);
/* Closes the file and gives it its final name, which contains its last index. The next segment
 * begins with the following index. */
bool segment_end(struct segment *segment);

#endif
