/*
 * ranges: the moments that a backup directory can restore. `verify`, `restore` and `follow` all use
 * this one definition: a range is an intact full backup and the consecutive log entries after it.
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_RANGES_H
#define BACKUP_RANGES_H

#include "backup/series.h"

struct range {
    uint64_t epoch;
    uint64_t first, last;          /* Log indexes. */
    uint64_t term;                 /* The term of `last`. */
    int64_t first_time, last_time; /* The cluster's time after these two entries. */
    /* The range has all writes up to this time. In an idle cluster, it is after `last_time`. */
    int64_t end_time;
    bool is_cut; /* Another file shows that the epoch continued after `last`. */
};

struct ranges {
    struct range *items; /* Sorted by epoch and index. */
    uint32_t count;
};

/* Computes the ranges in linear time. Reads only the segments at the end of each range. Other files
 * count as intact unless series_check_state() or series_check_segment() has found damage. */
void ranges_find(struct series *series, struct ranges *ranges_out);
void ranges_free(struct ranges *ranges);

#endif
