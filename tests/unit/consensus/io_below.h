/*
 * io_below: tests our raft_io (raft/io.h), through which libraft uses disk, network and time. The
 * disk is simulated (log_sim.h). The transport (messages) and the host (clock, timers, random
 * numbers, background work) only record calls. So a test case is a few calls, a crash, and a look
 * at the loaded log.
 *
 * Thread: one.
 */
#ifndef CONSENSUS_IO_BELOW_H
#define CONSENSUS_IO_BELOW_H

#include <raft.h>
#include <stdbool.h>

#include "log_sim.h"
#include "raft/io.h"

enum { ENTRY_BYTES = 5000, APPENDS_MAX = 128, SALT = 77 };

/* A node with its disk, transport and host. */
struct node {
    struct sim_disk disk;
    struct io *io;
    struct raft_io *raft;
    struct log_failure failure;
    /* The transport. */
    struct transport transport;
    unsigned sent;
    /* The host. */
    struct host host;
    uint64_t now_ms, passed_ms; /* host.freshen() adds `passed_ms` to `now_ms`. */
    void (*ticked)(void *owner);
    void *ticks;
    struct host_work *work;
    /* Calls of libraft's callbacks. */
    struct raft_io_append appends[APPENDS_MAX];
    /* The numbers of the appends, in the order of their callbacks. */
    unsigned stored[APPENDS_MAX], stored_count;
    bool put; /* The snapshot is stored. */
    unsigned ticks_count, messages_count;
    bool stopped;
    enum fatal_reason stopped_for;
    /* The loaded log. */
    raft_term term;
    raft_id vote;
    struct raft_snapshot *loaded_snapshot;
    raft_index start;
    struct raft_entry *entries;
    size_t count;
};

extern struct node *node; /* The node under test. */
extern uint64_t prng;
extern uint8_t filler[APPENDS_MAX][ENTRY_BYTES]; /* Contents of entries, by letter. */

/* Creates a disk with a log, and opens nothing. */
int set_up(void **state);
int tear_down(void **state);

/* Returns members 1 to `count`, all voters. */
void configuration_of(unsigned count, struct raft_configuration *configuration);

/* These two return false on failure, with the reason in node->failure. */
bool create_log(void);
bool open_io(uint64_t salt);
/* Loads the log into `node`. */
void load(void);
/* Calls open_io(), load() and raft_io.start(). */
void start(void);
/* Ends the node, without a crash of the disk. */
void end_process(void);
/* Ends the node with a crash, which tears writes in progress, and starts it again. */
void restart(void);

/* Appends `n` entries of `bytes` bytes each. The first one is filled with the letter `first`, the
 * next ones with the letters that follow. */
void append(unsigned request, unsigned n, raft_term term, char first, size_t bytes);
/* Stores a snapshot. Sets node->put when it is stored. */
void put(raft_index index, raft_term term, unsigned trailing);
/* Completes all operations of the disk. */
void all_steps(void);
/* Runs the work that libraft has given to the host. */
void do_work(void);
/* Returns the letters of all loaded commands. */
const char *letters(void);

#endif
