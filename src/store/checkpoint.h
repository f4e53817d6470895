/*
 * checkpoint: the directories of a store.
 *
 *   <directory>/db                       the live database
 *   <directory>/checkpoints/new.tmp      the temporary checkpoint of store_checkpoint()
 *   <directory>/checkpoints/flushed.tmp  the temporary checkpoint of checkpoint_flush()
 *   <directory>/checkpoints/stopped.tmp  the temporary checkpoint of store_flush()
 *   <directory>/checkpoints/upgraded.tmp the temporary checkpoint of checkpoint_flush_upgrade()
 *   <directory>/checkpoints/early.tmp    the temporary checkpoint of store_flush_early()
 *   <directory>/given                    a copy for another member (store/files.h)
 *   <directory>/backup                   a copy for a backup
 *
 * When the store is opened, all checkpoints and copies are removed, because they are left over from
 * before the restart.
 *
 * The files of a checkpoint are hard links to those of the database. So it keeps each file on the
 * disk that a compaction replaces, in the end a whole copy of the store. That is why no checkpoint
 * outlives its use. Thread: any, one at a time.
 */
#ifndef STORE_CHECKPOINT_H
#define STORE_CHECKPOINT_H

struct store;

enum { CHECKPOINT_PATH_MAX = 4096 };

#define CHECKPOINT_FOR_MEMBER "given"
#define CHECKPOINT_FOR_BACKUP "backup"

/* Writes the path `directory`/`name` and a NUL. Ends the process if the path is too long. */
void checkpoint_path(char path_out[CHECKPOINT_PATH_MAX], const char *directory, const char *name);
/* Creates the directory for checkpoints, and removes the checkpoints and copies that are left
 * over from before the restart. */
void checkpoint_prepare(const char *directory);
/* Makes all earlier writes to the store durable, by creating a checkpoint, which makes RocksDB
 * flush, and then removing it. */
void checkpoint_flush(struct store *store);
/* Makes a new level durable, so that an older release refuses the store even after a crash.
 * Thread: state. */
void checkpoint_flush_upgrade(struct store *store);

#endif
