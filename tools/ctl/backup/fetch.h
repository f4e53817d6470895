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
    int64_t number;           /* Identifies the backup to the node. */
    uint32_t attempts_left;   /* Further attempts if the node stops responding. */
    bool must_repeat;         /* The node has stopped responding: start the next attempt. */
    struct manifest manifest;
    uint64_t size; /* Of the archive, in bytes. */
};

/* Writes a state to `fd`. It contains everything that the cluster has acknowledged before this
 * call, except with `--consistency local`. Prints errors and returns the exit status. The caller
 * must call backup_fetch_free() even after a failure.
 *
 * backup_fetch_to_file() requires an empty file. If the node stops responding, it empties the file
 * and fetches the state again. */
int backup_fetch(struct backup_fetch *fetch, struct ctl *ctl, int fd);
int backup_fetch_to_file(struct backup_fetch *fetch, struct ctl *ctl, int fd);
void backup_fetch_free(struct backup_fetch *fetch);

#endif
