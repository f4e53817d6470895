/*
 * selection: reads the file of --selection, which is the output of `order list -o jsonl`. It pins
 * the orders of a bulk change, and their versions, for the preview and all runs.
 *
 * Thread: main.
 */
#ifndef CTL_BULK_SELECTION_H
#define CTL_BULK_SELECTION_H

#include <stdio.h>

#include "ctl.h"

struct selected_order {
    char id[QO_ID_MAX + 1];
    uint64_t version;
    int64_t created_at_us; /* 0 if the line omits it. */
};

struct selection {
    const char *path;
    FILE *file;
    char *text; /* The current line. */
    uint64_t line, count;
    struct selected_order first;
    bool has_failed; /* An error has been printed. */
};

/* Checks and counts all lines, so that a damaged file changes nothing. Returns false after printing
 * an error. Close the selection in both cases. */
bool selection_open(struct selection *selection, const char *path);
/* Returns false at the end of the file, or after an error. */
bool selection_next(struct selection *selection, struct selected_order *order_out);
void selection_close(struct selection *selection);

#endif
