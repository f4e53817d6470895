/*
 * files: the directory of an archive.
 *
 *   YYYY-MM-DD/FIRST-LAST.jsonl.gz   finished files
 *   .partial                         the open file; a new relay discards it
 *   .epoch                           the cluster's epoch, the seq and time of the last event, and
 *                                    whether the files have personal values; it outlasts files that
 *                                    are moved away
 *   .older                           exists while a new archive copies the events before its hold,
 *                                    and has the last archived seq, as the hold cannot
 *
 * Functions that return false have logged the error. Thread: the worker.
 */
#ifndef RELAY_ARCHIVE_FILES_H
#define RELAY_ARCHIVE_FILES_H

#include <zlib.h>

#include "common/bytes.h"
#include "history.h"
#include "quorder.h"

struct files {
    const char *path;
    int directory;                 /* Locked, so that only one relay uses it. */
    uint64_t epoch;                /* 0 in a new archive. */
    uint64_t archived_seq;         /* The last seq in a finished file, or 0. */
    struct event_mark last;        /* The last event of `epoch` that was written, if it is known. */
    enum personal_choice personal; /* Unchosen in a new archive, and in one of an older relay. */
    int older;                     /* The file .older, or -1. */

    /* The open file. */
    size_t size; /* Before compression; 0 if no file is open. */
    int partial;
    gzFile stream;
    uint64_t first_seq, last_seq;
    int64_t first_at_us;
};

/* Creates and locks the directory, and reads `epoch`, `archived_seq`, `last` and `personal`. Call
 * files_close() even after a failure. */
bool files_open(struct files *files, const char *path);
void files_close(struct files *files);

/* Stores the epoch, together with `last` and `personal`. */
bool files_set_epoch(struct files *files, uint64_t epoch);
/* These create and remove the file .older. */
bool files_begin_older(struct files *files);
bool files_end_older(struct files *files);
/* Appends a line, and opens a file if necessary. After a failure, the file is discarded. */
bool files_append(struct files *files, const struct qo_event *event, struct bytes line);
/* Syncs the open file, if there is one, and then gives it its name. */
bool files_finish_open(struct files *files);

#endif
