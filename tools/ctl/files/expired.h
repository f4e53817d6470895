/*
 * expired: reports the timeouts that were already due when their orders were imported.
 *
 * The cluster never fires these, because it assumes that the old system has handled them. That is
 * untrue of timeouts that fell due after the old system stopped, and only the user knows this time.
 * So if there are too many to list, the report keeps the latest ones.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_EXPIRED_H
#define CTL_FILES_EXPIRED_H

#include "tables/records.h"

enum { EXPIRED_PRINTED_MAX = 10, EXPIRED_LISTED_MAX = 1000000 };

/* Initially zero, except for `is_json`. */
struct expired {
    bool is_json; /* The caller will use expired_add_to_json(). */
    uint64_t total;
    uint64_t unknown;    /* Overdue orders that exist, but whose import was not found. */
    struct buf timeouts; /* An array of at most twice as many timeouts as are reported. */
};

/* Reports whether an import at `at_us` would skip a timeout of the record, which must be valid. */
bool expired_has_any(const struct record *record, int64_t at_us);
/* Adds the skipped timeouts of a record that was imported at `at_us`. The record's machine must
 * outlive `expired`. */
void expired_add(struct expired *expired, const struct record *record, int64_t at_us);
/* Prints the latest timeouts to standard error; there must be one. `fate` is a phrase such as "will
 * not fire". */
void expired_print(struct expired *expired, const char *fate);
/* Prints a warning to standard error, unless no timeout has expired. */
void expired_warn(struct expired *expired);
/* Sets the keys `expired` and `expired_timeouts`, unless no timeout has expired. */
void expired_add_to_json(struct expired *expired, json_t *summary);
void expired_free(struct expired *expired);

#endif
