/*
 * backups: the node's side of `quorderctl backup`.
 *
 * `backup.begin` makes a checkpoint, `backup.read` returns pieces of its files, and `backup.end`
 * removes it (rebuild/outgoing.h). Only one client at a time can create a backup. By default, the
 * client gets at most one piece every PIECE_MS (backups.c), so that the backup leaves disk
 * bandwidth for the node's own work. `backup.log` returns the log entries that follow a backup.
 *
 * The metrics count progress, not requests, because a client whose disk is full keeps asking. A
 * full backup counts if the client has read its last piece before `backup.end`. A backup of the log
 * counts each time that a client has passed the entry that was the newest one at the last count.
 * Neither the log, an off-site copy nor a drill counts if the client reports that its backup cannot
 * restore this epoch.
 *
 * Thread: loop.
 */
#ifndef SERVER_BACKUP_BACKUPS_H
#define SERVER_BACKUP_BACKUPS_H

#include "node.h"
#include "requests/request.h"

struct backups;

struct backups *backups_open(struct node *node);

/* The schedule of full backups, as `backup follow` reports it. */
struct backup_schedule {
    uint32_t period_ms;
    bool is_due;
};

/* Returns the recent report with the longest period, or zeros. Old reports expire, because the
 * command may have moved to another node, and may have another period there. */
struct backup_schedule backups_schedule(const struct backups *backups);

/* Called every QO_TICK_MS. */
void backups_tick(struct backups *backups);

#endif
