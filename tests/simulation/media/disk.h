/*
 * disk: the disk with a member's log (log/log_disk.h). It survives crashes of its member.
 *
 * tests/unit/consensus/log/log_sim.h simulates the files, and the effects of a crash on pending
 * writes: each block of a torn write has its old content, its new content, or the content of
 * another block. This module adds time, failed writes, full disks, and flipped bits in durable
 * data.
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_DISK_H
#define SIMULATION_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "log/log_disk.h"
#include "unit/consensus/log/log_sim.h"

struct disk_place {
    int file;
    uint64_t offset, size; /* `size` is 0 if there is no such place. */
};

struct disk {
    /* This field is first, so that a pointer to it is also a pointer to the disk. */
    struct sim_disk sim;
    struct log_disk table; /* The functions that the log calls. */
    unsigned id;
    /* A lane is a queue of operations that run one after the other. For each lane, whether an event
     * is scheduled that completes its first operation. */
    bool planned[LOG_LANES];
    int64_t sync_us_min, sync_us_max; /* The range for the duration of one operation. */
    int64_t stalled_until_us;         /* New operations do not begin before this time. */
    struct disk_place last, before; /* The last durable append to the log, and the previous one. */
    /* The next write or creation of a file fails, so the member exits. */
    bool fails;
    bool full;              /* No file can be created. */
    bool hangs;             /* Background operations, such as the log's writes, never complete. */
    int64_t hangs_since_us; /* When the first hanging append was due to complete, or 0. */
};

/* Makes an empty disk. */
void disk_init(struct disk *disk, unsigned id);

/* Returns whether no operation is pending and the disk is not full. */
bool disk_idle(const struct disk *disk);

/* Tears all pending writes. Call it when the member has crashed. */
void disk_crash(struct disk *disk);

/* Deletes all files of `disk`. Then moves all files of `by` to `disk`, unless `by` is NULL. */
void disk_replace(struct disk *disk, struct disk *by);

/* Copies the durable data, for inspection. */
void disk_copy(struct disk *copy, const struct disk *disk);
void disk_free(struct disk *disk);

/* Flips one bit of the durable data while the member is down, and logs its position in the story
 * (story.h).
 *
 * The log notices damage only in records that it knows to have been durable. It knows this from two
 * sources: each write contains the number of the last durable record, and so does the log's file
 * `mark` (log/log.h). Set `marked` if the number in this file is that of the last record. The flip
 * can then hit any data. Otherwise it hits the second-to-last write, because the last write shows
 * that it was durable. Returns false if the chosen write does not exist. */
bool disk_flip(struct disk *disk, bool marked);

#endif
