/*
 * types: the types of attributes, and the errors and warnings that a check of a definition finds.
 *
 * Thread: any.
 */
#ifndef MACHINE_TYPES_H
#define MACHINE_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/limits.h"

/* The numbers are stored in compiled definitions, so they must not change. */
enum machine_type {
    MACHINE_STRING = 1,
    MACHINE_INTEGER = 2,
    MACHINE_NUMBER = 3,
    MACHINE_BOOLEAN = 4,
    MACHINE_TIMESTAMP = 5, /* An integer: microseconds since the Unix epoch. */
    MACHINE_ENUM = 6,
    MACHINE_LIST = 7,
    MACHINE_MAP = 8,
    MACHINE_COUNTS = 9,   /* A map from names of things to whole numbers from 1 to 2^53. */
    MACHINE_AMOUNTS = 10, /* Like counts, but the numbers start at 0, and cannot be added. */
};

/* The limits of a state's `timeouts`, and of the items of an indexed list. */
enum { MACHINE_TIMEOUTS_MAX = 4, MACHINE_INDEXED_ITEMS_MAX = 64 };

/* One error or warning, and its position in the source. */
struct machine_error {
    uint32_t line, column; /* From 1. The column counts bytes. */
    size_t at;             /* The same position as an offset. Only the compiler uses it. */
    /* The problem and the remedy: one NUL-terminated sentence of valid UTF-8, never empty. */
    char why[QO_ERROR_MESSAGE_MAX + 1];
    bool refuses_effect; /* A warning that the definition may refuse an effect of another one. */
};

/* The flaws that lose data or money. They are only warnings, because stored versions have them. */
enum machine_harm { MACHINE_STUCK, MACHINE_STALE, MACHINE_MINUTES, MACHINE_SPENDS, MACHINE_HARMS };

/* All errors and warnings of a definition, each list sorted by position in the source. */
enum { MACHINE_FINDINGS_MAX = 32 };
struct machine_findings {
    struct machine_error errors[MACHINE_FINDINGS_MAX];
    /* Warnings are about valid parts that the author probably did not intend, such as an event that
     * can never happen. */
    struct machine_error warnings[MACHINE_FINDINGS_MAX];
    /* The first warning of each harm, even if the list is full. Its line is 0 if there is none. */
    struct machine_error harms[MACHINE_HARMS];
    uint32_t errors_count, warnings_count;
    bool more; /* Some errors or warnings did not fit. */
};

/* The keyword with which an event changes the capacity of resources. Compiled definitions contain
 * these numbers. */
enum machine_supply { MACHINE_SUPPLIES = 0, MACHINE_REMOVES = 1, MACHINE_SETS = 2 };

/* The keys under `owners`. A set of them is a bit mask, and an event lists all its owners. */
enum { MACHINE_OWNERS_MAX = 16 };

#endif
