/*
 * io: implements raft_io, the interface through which libraft uses disk and network. libraft does
 * not call it directly, but through the shim (shim.h), which works around libraft's faults. This
 * layer does the actual work, using the log (log/log.h), a transport for messages
 * (links/transport.h), and a host for clocks, random numbers and threads (consensus/host.h).
 *
 * It keeps the contract that libraft relies on: it never calls back from inside a request. The
 * callbacks of appends run in order, each once its append and all earlier ones are durable. A
 * truncation is durable no later than the next append. Term and vote are durable on return. No
 * request fails, because a failing disk ends the process first (log/log.h).
 *
 * Thread   the loop.
 * Memory   entries are borrowed from libraft until their callback; manifests are copied. Everything
 *          that libraft takes over is from raft_malloc().
 * Limits   those of the log. The caller limits the waiting requests (QO_PROPOSALS_MAX, and the rule
 *          `windows` in shim.h).
 */
#ifndef CONSENSUS_RAFT_IO_H
#define CONSENSUS_RAFT_IO_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "consensus/host.h"
#include "links/transport.h"
#include "log/log.h"

struct io;

/* Creates the log of a member of a new cluster in an empty directory: term 1, no vote, and the
 * first configuration as entry 1, the same on every member. Blocks. If this fails or the process
 * crashes, the directory may hold an incomplete log, which cannot be used. */
bool io_create(const struct log_disk *disk, const struct log_shape *shape,
               const struct raft_configuration *first, struct log_failure *failure_out);

/* Replaces the entries after `kept_index` by the configuration `members`, in one atomic write. The
 * log must just have been opened. Blocks. Returns false if the disk fails or is full. */
bool io_recover(struct log *log, uint64_t kept_index, const struct raft_configuration *members);

struct io_options {
    struct log_options log;
    /* The random number with which this node's log was created. A log with another salt belongs to
     * another node. */
    uint64_t salt;
    /* `transport` and `host` must stay valid until the process ends. */
    const struct transport *transport;
    const struct host *host;
};

/* Reads and checks the log. If it cannot be used, for example because it may be damaged, fills
 * `failure_out` and returns NULL. */
struct io *io_open(const struct io_options *options, struct log_failure *failure_out);

/* Returns the raft_io for shim_init(). It has no close(): a node ends with _exit(). */
struct raft_io *io_raft(struct io *io);

/* Returns the log, on which snapshots.c calls log_clean() and related functions. */
struct log *io_log(const struct io *io);

/* Passes a message from the transport (links/transport.h) to libraft. Must not be called before
 * raft_start(). */
void io_received(struct io *io, struct raft_message *message);

/* Only for tests. Disk, transport and host must have stopped. */
void io_free(struct io *io);

#endif
