/*
 * report: prints the progress of a bulk change, and the items that it has skipped, to standard
 * error. With --refused, also writes the skipped items to a file.
 *
 * Thread: main.
 */
#ifndef CTL_BULK_REPORT_H
#define CTL_BULK_REPORT_H

#include <stdio.h>

#include "ctl.h"

/* Prints a line of progress, at most every five seconds. `*printed_us` is 0 before the first call,
 * which only starts the clock. */
void bulk_progress(int64_t *printed_us, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

struct bulk_skips {
    const char *path; /* NULL without --refused. */
    const char *noun; /* For messages, such as "skipped orders". */
    bool prints_all;  /* Not only the first ten lines. */
    FILE *file;
    uint64_t count;
};

/* Creates the file of --refused, if that is given. `input` is the path of a file that must not be
 * overwritten, or NULL. Returns false after printing an error. */
bool bulk_skips_open(struct bulk_skips *skips, const struct ctl *ctl, const char *noun,
                     const char *input);
/* The same, for items that a rerun cannot find again. The file keeps its rows. */
bool bulk_skips_append(struct bulk_skips *skips, const struct ctl *ctl, const char *noun);
/* Counts a skipped item, and prints the line for the first ten. Unless `row` is NULL, writes it to
 * the file as a line of JSON, and releases it. */
void bulk_skip(struct bulk_skips *skips, json_t *row, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Closes the file. If a write has failed, prints a message and returns false. */
bool bulk_skips_close(struct bulk_skips *skips);

#endif
