/*
 * committed: remembers across restarts up to which index the log is known to be committed.
 *
 * A restart loses the changes that the store has not flushed, so the member must execute their
 * entries again. But after a restart, libraft learns the commit index only from a leader. Until
 * there is a leader, the effects of these entries, such as orders, machines and the cluster's
 * level, would be missing. A committed entry never changes, so this member may deliver the entries
 * up to the remembered index at startup. Before the restart, the member may also have executed
 * entries after that index, but it no longer knows which. So until it has executed the rest of its
 * log, an order may exist although the member does not find it (consensus_may_lack_entries()).
 *
 * DIRECTORY/committed contains CRC-32C:le32 index:le64. It is written at a tick if the index has
 * grown, without a sync: after a power cut the index may be old or missing, which is safe.
 * Thread: the loop; run_write() runs on a background thread (consensus/host.h).
 */
#ifndef CONSENSUS_START_COMMITTED_H
#define CONSENSUS_START_COMMITTED_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "consensus/host.h"

struct consensus;

enum { COMMITTED_BYTES = 12 };

struct committed {
    /* The index read from the file at startup; 0 if there was none, or its entry was applied. */
    uint64_t remembered;
    /* The index of the last command that was not known to be committed at startup, or 0. */
    uint64_t last_unknown;
    uint64_t written;     /* The index in the file. */
    bool writing;         /* A write of `bytes` is waiting or in progress. */
    pthread_mutex_t lock; /* Held during a write. */
    int file;             /* -1 until the first write. */
    uint8_t bytes[COMMITTED_BYTES];
    struct host_work work;
};

/* Reads the index from the file, if the node has a data directory. Call it after libraft has loaded
 * the log. */
void committed_start(struct consensus *consensus);
/* Writes the index if it has grown. Called on every tick. */
void committed_tick(struct consensus *consensus);
/* Durably limits the index of a stopped node to `index`, because a recovery uses the later indexes
 * for other entries. On failure, returns false and sets errno. */
bool committed_lower(const char *directory, uint64_t index);

#endif
