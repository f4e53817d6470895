/*
 * log_sim: a simulated disk for the log, in memory, which crashes like a real one.
 *
 * The results of finished operations survive a crash. Operations in progress are torn: each block
 * of a write (512 bytes or 4 KiB) may be old, new or in the place of another block of the same
 * write; a file that is being created is missing, short or complete; a file that is being removed
 * exists or not. These choices are random, from the caller's seed. Thread: any, one at a time.
 */
#ifndef CONSENSUS_LOG_SIM_H
#define CONSENSUS_LOG_SIM_H

#include <stdbool.h>
#include <stdint.h>

#include "log/log_disk.h"

enum { SIM_FILES_MAX = 1024, SIM_LIES_MAX = 64 };

struct sim_file {
    char name[LOG_NAME_MAX];
    uint8_t *data;
    uint64_t size;
    bool exists;
};

struct sim_write {
    int file;
    uint64_t offset, size;
    uint8_t *data;
};

struct sim_disk {
    struct log_disk table;
    uint64_t *prng;
    struct sim_file files[SIM_FILES_MAX];
    struct log_io *queues[LOG_LANES][LOG_IO_MAX];
    unsigned counts[LOG_LANES];
    unsigned hurries;    /* Calls of hurry(). */
    int64_t crash_in;    /* Operations until the crash; negative if there is none. */
    bool crashed;        /* Operations have no effect until sim_restart(). */
    int error;           /* The error of the next write or submitted create, or 0. */
    bool tears_failures; /* A failed write may have written a part of its data. */
    bool lies;           /* Reports writes as durable while they are in a cache. */
    struct sim_write cache[SIM_LIES_MAX];
    unsigned cached;
    uint64_t operations;
};

void sim_init(struct sim_disk *sim, uint64_t *prng);
void sim_free(struct sim_disk *sim);
/* Copies the disk without the operations in progress. */
void sim_clone(struct sim_disk *copy, const struct sim_disk *sim, uint64_t *prng);
/* Executes the next submitted operation of a random lane, which is one of the disk's queues
 * (log_disk.h). Returns false if none is submitted, or if the disk has crashed. */
bool sim_step(struct sim_disk *sim);
/* Does the next submitted operation of this lane. */
bool sim_step_lane(struct sim_disk *sim, unsigned lane);
/* Ends a crash: tears the operations that were in progress. Afterwards the disk works again. */
void sim_restart(struct sim_disk *sim);
/* Returns -1 if the file does not exist. */
int sim_find(const struct sim_disk *sim, const char *name);

#endif
