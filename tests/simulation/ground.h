/*
 * ground: the environment of a simulated member's consensus module. The raft_io
 * (consensus/raft/io.h) and the log are the real ones. They use a simulated disk, a simulated
 * network, and a host that provides simulated clocks, ticks and random numbers.
 *
 * Each life of a member, from a start to the next crash, has its own environment. The memory of an
 * environment is never freed. Thread: the simulator has only one.
 */
#ifndef SIMULATION_GROUND_H
#define SIMULATION_GROUND_H

#include <stdint.h>

#include "consensus/host.h"
#include "media/disk.h"
#include "raft/io.h"

/* Returns the parameters with which a member's log is created. Their field `base` is NULL. If the
 * member has fetched the state of another one, the caller sets `base` to the last entry of that
 * state. The new log then begins after this entry. */
struct log_shape ground_shape(unsigned id, uint32_t segment_bytes);

/* Creates the log of a new member. Its first entry is a Raft configuration that lists
 * `members_count` members. `segment_bytes` is the size of a file of the log. */
void ground_create_log(struct disk *disk, unsigned members_count, uint32_t segment_bytes);

struct ground_options {
    unsigned id;
    struct disk *disk;
    const struct host *host;
    uint64_t keep_bytes; /* As in log_options. */
    unsigned without;    /* The log's safeguards that are turned off: bits of enum log_without. */
};

/* Creates the clocks, ticks, random numbers and thread pool of one life. */
const struct host *ground_host(unsigned id);

/* Opens the log when a member starts. Call it inside member_run() (member.h). Returns NULL and
 * fills `failure_out` if the log is damaged. */
struct io *ground_open(const struct ground_options *options, struct log_failure *failure_out);

/* Returns the member's address, "sim-<id>:7000". The string is static. */
const char *ground_address(unsigned id);

#endif
