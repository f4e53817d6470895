/* See backup/successor.h. Thread: any. */
#include "backup/successor.h"

#include <stdio.h>
#include <string.h>

#include "common/directory.h"

static bool
may_succeed(const struct series *series, const struct series *other, uint64_t epoch)
{
    if (successor_epoch(other) <= epoch || strcmp(other->cluster_id, series->cluster_id) == 0) {
        return false;
    }
    if (series->states_count == 0 || other->states_count == 0) {
        return true; /* Only a full backup has the lineage. */
    }
    const struct manifest *last = &series->states[series->states_count - 1].manifest;
    const struct manifest *first = &other->states[0].manifest;
    return first->lineage == last->lineage && first->shards == last->shards;
}

uint64_t
successor_epoch(const struct series *successor)
{
    return series_next_epoch(successor, 0);
}

const char *
successor_find_doubt(const struct series *successor, int64_t end_time)
{
    /* An epoch's number is its start in seconds. */
    return successor_epoch(successor) < (uint64_t)end_time / 1000000
               ? "ran at the same time, so it may be a clone"
           : successor->states_count == 0 ? "has no usable full backup"
                                          : NULL;
}

bool
successor_open(const struct series *series, uint64_t epoch, struct series *successor)
{
    char path[SERIES_PATH_MAX], ignored[ARCHIVE_WHY_MAX];
    int error;
    *successor = (struct series){0};
    series_path(series, "..", path);
    DIR *listing = opendir(path);
    if (listing == NULL) {
        return false;
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        struct series other;
        int size = snprintf(path, sizeof path, "%s/../%s", series->directory, name);
        if (size > (int)QO_PATH_MAX || !series_open(path, &other, ignored)) {
            continue;
        }
        if (may_succeed(series, &other, epoch) &&
            (successor_epoch(successor) == 0 ||
             successor_epoch(&other) < successor_epoch(successor))) {
            series_close(successor);
            *successor = other;
        } else {
            series_close(&other);
        }
    }
    (void)closedir(listing);
    return successor_epoch(successor) != 0;
}
