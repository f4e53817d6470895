/*
 * io_manifest: converts between libraft's snapshot and its manifest, which is the form in which the
 * log stores a snapshot. The snapshot has only the members and a description of the state, not the
 * state itself.
 *
 *   offset  bytes
 *   0       8      index of the configuration
 *   8       4      number of members
 *   12      each   id (8), role (1), length of the address (2), address
 *           rest   the description of the state, from the callback `checkpoint` in consensus.h
 *
 * The log itself stores the snapshot's index and term, and a checksum. Thread: any.
 */
#ifndef CONSENSUS_RAFT_IO_MANIFEST_H
#define CONSENSUS_RAFT_IO_MANIFEST_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

void io_manifest_encode(const struct raft_snapshot *snapshot, struct buf *buf);

/* Returns a snapshot with one buffer. Both come from libraft's allocator, and libraft takes
 * ownership of them. Returns NULL if the manifest is invalid. */
struct raft_snapshot *io_manifest_decode(struct bytes manifest, uint64_t index, uint64_t term);

#endif
