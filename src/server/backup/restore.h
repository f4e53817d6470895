/* restore: `quorderd restore` creates a member of a new cluster from a backup. Thread: main. */
#ifndef SERVER_BACKUP_RESTORE_H
#define SERVER_BACKUP_RESTORE_H

#include <stdbool.h>

#include "consensus/consensus.h"
#include "execute.h"
#include "history.h"

struct restore_options {
    const char *from; /* An archive (backup/archive.h), or a directory (backup/series.h). */
    struct restore_until until;
    struct history_choice choice;
    bool drop_tokens;          /* Removes the tokens of all principals. */
    bool accepts_damage;       /* Uses a damaged full backup if the intact ones fail. */
    bool paused;               /* Pauses all timeouts. */
    bool closed;               /* See store/closure.h. */
    struct replayer *replayer; /* Finds the later changes; may be NULL. */
    uint64_t memory_bytes;     /* As the setting of a node; 0 selects its default. */
    const char *directory;     /* The new node directory. */
    const char *digest;        /* The value of --digest, or NULL. */
    bool *differs_out;         /* Set if the restored state has another digest than `digest`. */
    void (*before_exit)(void); /* Called if restore_member() exits. */
    /* The identity of the new member, as consensus_init_directory() expects it. If its `cluster_id`
     * is empty, the backup's cluster id is used. Its `shards`, the number of parts of the feed,
     * must be 0 or the same as in the backup. */
    struct consensus_identity identity;
};

/* Restores the member and prints a summary. On failure returns false, writes the reason to
 * `why_out` (RESTORE_WHY_MAX bytes), and leaves no files. If it needs a damaged block, it cleans up
 * and exits instead. */
#define RESTORE_WHY_MAX 1024u
bool restore_member(const struct restore_options *options, char *why_out);

#endif
