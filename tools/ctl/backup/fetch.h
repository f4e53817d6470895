/*
 * fetch: fetches a snapshot of the cluster's data (a *state*) from one node, and writes it as an
 * archive.
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_FETCH_H
#define CTL_BACKUP_FETCH_H

#include "backup/manifest.h"
#include "common/progress.h"
#include "ctl.h"

struct backup_fetch {
    struct ctl *ctl;
    char node[ENDPOINT_SIZE]; /* The node that sends the state. */
    int64_t number;           /* The number by which that node identifies the backup. */
    uint32_t attempts_left;   /* Retries that remain in case the node stops responding. */
    uint32_t damage_retries;  /* Retries so far because a node's store was damaged. */
    bool is_file;             /* The output can be emptied for a retry. */
    bool is_last_file;        /* The last file of the state has been requested. */
    bool must_repeat;         /* The node has stopped responding: start the next attempt. */
    const char *directory;    /* The directory that must accept the cluster, or NULL. */
    bool is_closed;           /* The cluster has not been opened since its restore or recovery. */
    struct progress progress;
    struct manifest manifest;
    uint64_t size; /* Of the archive, in bytes. */
};

/* Both functions write a state to `fd`. The state contains all writes that the cluster has
 * acknowledged before this call; with `--consistency local`, it may be older. They print errors and
 * return the exit status. The caller must call backup_fetch_free() even after a failure.
 *
 * For backup_fetch_to_file(), `fd` must be an empty file. If the node stops responding, this
 * function empties the file and fetches the state again. */
int backup_fetch(struct backup_fetch *fetch, struct ctl *ctl, int fd);
int backup_fetch_to_file(struct backup_fetch *fetch, struct ctl *ctl, int fd,
                         const char *directory);
/* Returns whether `directory` accepts the fetched cluster (backup/lineage.h, tip.h). If not, prints
 * why.
 */
bool backup_fetch_is_accepted(const struct backup_fetch *fetch);
/* Prints the tables that the node has marked as damaged, and returns whether there are any. */
bool backup_fetch_report_damage(const struct backup_fetch *fetch);
/* Lets the node count the backup as a success, and delete its checkpoint. Call it once the backup
 * is stored. Without this call, the node deletes the checkpoint after a minute. */
void backup_fetch_end(struct backup_fetch *fetch);
void backup_fetch_free(struct backup_fetch *fetch);

#endif
