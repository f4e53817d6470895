/*
 * refused: reports the rows of an input file that were refused, for example during an import. If
 * the option --refused names an output file, also writes these rows to that file.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_REFUSED_H
#define CTL_FILES_REFUSED_H

#include "bulk/report.h"
#include "tables/records.h"

struct refused_rows {
    struct records *records;
    struct bulk_skips skips;
};

/* Opens the output file, if there is one. Prints a message and returns false if that fails, or if
 * the output file is the same as the input file at `path`. */
bool refused_open(struct refused_rows *rows, const struct ctl *ctl, struct records *records,
                  const char *path);
/* Marks a row as refused. `message` is the cluster's error message, and becomes the reason. */
void refused_set_reason(struct record *record, const char *message);
/* Counts a refused row and writes it to the output file. Prints the reason only for the first ten
 * refused rows. */
void refused_add(struct refused_rows *rows, const struct record *record);
/* Closes the output file. If a write has failed, prints a message and returns false. */
bool refused_close(struct refused_rows *rows);

#endif
