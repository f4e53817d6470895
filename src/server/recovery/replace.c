/* See replace.h. Thread: main. */
#include "replace.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"
#include "consensus/consensus.h"

enum { OLD_DIRECTORIES_MAX = 1000 };

static bool
sync_parent(const struct replacement *replacement)
{
    char parent[PATH_MAX + 4];
    (void)snprintf(parent, sizeof parent, "%s/..", replacement->directory);
    return directory_sync(parent);
}

static void
name_old(struct replacement *replacement, int number)
{
    (void)snprintf(replacement->old, sizeof replacement->old, "%s.old-%d", replacement->directory,
                   number);
}

/* Returns the number of the newest old directory, or 0 if there is none. Overwrites `old`. */
static int
find_newest_old(struct replacement *replacement)
{
    for (int number = OLD_DIRECTORIES_MAX; number > 0; number--) {
        name_old(replacement, number);
        if (access(replacement->old, F_OK) == 0) {
            return number;
        }
    }
    return 0;
}

/* Sets errno on failure. */
static bool
move_aside(struct replacement *replacement, const char *directory)
{
    if (realpath(directory, replacement->directory) == NULL) {
        return false;
    }
    name_old(replacement, find_newest_old(replacement) + 1);
    replacement->has_moved = rename(replacement->directory, replacement->old) == 0;
    /* If --data is a symbolic link, it needs its target again. */
    return replacement->has_moved && mkdir(replacement->directory, 0700) == 0 &&
           sync_parent(replacement);
}

bool
replace_begin(struct replacement *replacement, const char *directory, char *why_out)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/identity", directory); /* A node locks this file. */
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return true; /* The command itself rejects a directory with other contents. */
    }
    bool is_free = false;
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX, "%.300s is in use; stop its node first",
                       directory);
    } else if (!move_aside(replacement, directory)) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "cannot rename %.300s: %s; move its contents away instead", directory,
                       strerror(errno));
        replace_cancel(replacement);
    } else {
        (void)printf("The old node directory is now %s.\nNever start it. Erasure does not reach "
                     "it, so delete it once you need no lost writes.\n",
                     replacement->old);
        (void)fflush(stdout); /* A long restore may be interrupted. */
        is_free = true;
    }
    (void)close(fd);
    return is_free;
}

void
replace_cancel(const struct replacement *replacement)
{
    if (!replacement->has_moved) {
        return;
    }
    if (rename(replacement->old, replacement->directory) == 0) {
        (void)sync_parent(replacement); /* The data is intact under either name. */
        (void)fprintf(stderr, "quorderd: nothing was replaced: %s has the old data again\n",
                      replacement->directory);
    } else {
        (void)fprintf(stderr, "quorderd: cannot move %s back: %s\n", replacement->old,
                      strerror(errno));
    }
}
