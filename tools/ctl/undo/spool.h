/*
 * spool: keeps deferred steps in an unnamed temporary file, which is written once and then read in
 * either direction.
 *
 * Thread: main.
 */
#ifndef CTL_UNDO_SPOOL_H
#define CTL_UNDO_SPOOL_H

#include <stdio.h>

#include "undo/step.h"

/* A zeroed spool is empty. */
struct spool {
    FILE *file;
    long start, end; /* The unread part. */
    uint64_t count;  /* The number of unread steps. */
    bool has_failed; /* An error has been printed. */
};

void spool_add(struct spool *spool, const struct step *step);
/* Removes the first or the last step, and returns it as STEP_OPEN with its last reason. Returns
 * NULL if the spool is empty or has failed. */
struct step *spool_remove(struct spool *spool, bool from_end, struct arena *arena);
void spool_close(struct spool *spool);

#endif
