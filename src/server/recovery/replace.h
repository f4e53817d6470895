/*
 * replace: moves a node directory aside for --replace of `quorderd restore` and `quorderd join`.
 *
 * The old directory is never deleted, because it can have writes that no backup has.
 *
 * Thread: main.
 */
#ifndef SERVER_RECOVERY_REPLACE_H
#define SERVER_RECOVERY_REPLACE_H

#include <limits.h>
#include <stdbool.h>

struct replacement {
    bool has_moved;
    char directory[PATH_MAX];
    char old[PATH_MAX + 16];
};

/* Renames a node directory to DIRECTORY.old-N, and leaves an empty directory in its place. Does
 * nothing with any other path. Fails if a node runs there. `replacement` must be zeroed, and
 * `why_out` has CONSENSUS_TEXT_MAX bytes. */
bool replace_begin(struct replacement *replacement, const char *directory, char *why_out);

/* Moves the old directory back after the command has failed, if replace_begin() has moved it. */
void replace_cancel(const struct replacement *replacement);

#endif
