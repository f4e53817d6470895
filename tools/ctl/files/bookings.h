/*
 * bookings: the part of `resource put FILE --book` that sends the file as orders of a machine such
 * as cluster/definitions/stock.yaml. The machine has the name of the kind of resources.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_BOOKINGS_H
#define CTL_FILES_BOOKINGS_H

#include <stdbool.h>
#include <stdint.h>

struct ctl;
struct records;

struct article {
    const char *name;
    int64_t quantity;
    int64_t expected; /* The capacity that it must have before, or -1 for any. */
    uint64_t line;    /* Of its first row. */
};

/* Checks the options --book and --id. Returns false after printing the problem. */
bool bookings_check_options(const struct ctl *ctl);

/* Reports whether a row with this quantity has an effect: only a count can be 0. */
bool bookings_include(const struct ctl *ctl, int64_t quantity);

/* Sends the articles, whose names must differ, and prints the result. Returns the exit status. */
int bookings_send(struct ctl *ctl, const struct records *records, const char *kind,
                  const struct article *articles, uint32_t count);

#endif
