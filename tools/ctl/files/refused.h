/*
 * refused: reports the refused rows of a user's file, and writes them to the file of --refused.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_REFUSED_H
#define CTL_FILES_REFUSED_H

#include <stdio.h>

#include "ctl.h"
#include "tools/records.h"

struct refused_rows {
    const struct ctl *ctl;
    struct records *records;
    FILE *file; /* NULL without --refused. */
    uint64_t count;
};

/* Opens the file of --refused. It must not be the user's file, which is at `path`. After a problem,
 * prints it and returns false. */
bool refused_open(struct refused_rows *rows, const struct ctl *ctl, struct records *records,
                  const char *path);
/* Rejects a record with the message of the cluster's refusal. */
void refused_set_reason(struct record *record, const char *message);
/* Counts a refused row and writes it to the file. Prints the reason only for the first rows. */
void refused_add(struct refused_rows *rows, const struct record *record);
/* Closes the file of --refused. If a write has failed, prints a message and returns false. */
bool refused_close(struct refused_rows *rows);

#endif
