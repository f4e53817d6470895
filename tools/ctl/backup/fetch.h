/*
 * fetch: fetches a snapshot of the cluster's data (a *state*) from one node, and writes it as an
 * archive.
 *
 * Thread: main.
 */
#ifndef CTL_BACKUP_FETCH_H
#define CTL_BACKUP_FETCH_H

#include "backup/manifest.h"
#include "ctl.h"

struct backup_fetch {
    struct ctl *ctl;
    char node[ENDPOINT_SIZE]; /* The node that sends the state. */
    int64_t number;           /* The number by which that node identifies the backup. */
    uint32_t attempts_left;   /* Retries that remain in case the node stops responding. */
    bool must_repeat;         /* The node has stopped responding: start the next attempt. */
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
int backup_fetch_to_file(struct backup_fetch *fetch, struct ctl *ctl, int fd);
void backup_fetch_free(struct backup_fetch *fetch);

#endif
