/*
 * replayer: runs the replay (replay.h) in other processes, so that it cannot fail the restore. The
 * omitted log may have the very entry that crashed the cluster.
 *
 * RocksDB's threads do not survive fork(). So a supervisor is forked before the restore opens a
 * store, and later forks each attempt.
 *
 * Thread: main.
 */
#ifndef SERVER_BACKUP_REPLAYER_H
#define SERVER_BACKUP_REPLAYER_H

#include "replay.h"

struct replayer;

/* Must be called while the process has one thread. Returns NULL if it cannot fork. */
struct replayer *replayer_open(const struct history_choice *choice);
/* `replayer` may be NULL. */
void replayer_close(struct replayer *replayer);

/* Copies the restored state. The store must still be unchanged, or the log would give other
 * results. `options` are those of `store`; `backup` and `start` are as in struct replay_job. */
void replayer_prepare(struct replayer *replayer, struct store *store,
                      const struct store_options *options, uint64_t cache_bytes, const char *backup,
                      const char *start);
/* Returns the report, or NULL if all attempts have failed. Removes the copy. If the replay needed
 * an omitted full backup, appends a line with its path to `omitted`. */
json_t *replayer_run(struct replayer *replayer, bool inherits, struct buf *omitted);

#endif
