/*
 * grace_file: keeps the engine's record of outages (engine/outages.h) in DIRECTORY/writable. The
 * engine tolerates a missing, outdated or torn record, so the file is never synced.
 *
 * Thread: loop; the file is written on a thread of libuv's pool.
 */
#ifndef SERVER_TIMEOUTS_GRACE_FILE_H
#define SERVER_TIMEOUTS_GRACE_FILE_H

#include "node.h"

/* Passes the saved record to the engine, which must not have started. Blocks on the disk. */
struct grace_file *grace_file_open(struct node *node);
/* Does nothing while the previous record is being written. */
void grace_file_save(struct node *node, const struct engine_grace_record *record);

#endif
