/*
 * items: reads the JSON values of a file one by one.
 *
 * A file can contain one value on each line, one list of values, or values that span several lines.
 * It can also be the output of `quorderctl order list -o json` (a *page*); then the values are the
 * orders in it. Comments (lines that begin with // or #) and a comma before a closing bracket are
 * ignored. For an invalid value, the reader returns a description of the problem; reading continues
 * at the next line, or after the next comma of the list.
 *
 * Thread: one at a time. Memory: one value of at most ITEM_SIZE_MAX bytes.
 */
#ifndef TOOLS_ITEMS_H
#define TOOLS_ITEMS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/input.h"

enum { ITEM_SIZE_MAX = 4 * 1024 * 1024, ITEM_WHY_SIZE = 512 };

struct items;

struct item {
    uint64_t line; /* Its first line in the file, from 1. */
    /* Equal to `line` if the file has one value on each line. Otherwise it is the position of the
     * value in the file: 1 for the first value. */
    uint64_t number;
    json_t *value;       /* Owned by the caller. NULL if it is invalid. */
    const char *problem; /* Why it is invalid, without a full stop; valid until the next call. */
    size_t size;         /* Its size in the file, in bytes. */
    const uint8_t *text; /* These bytes; valid until the next call. */
};

/* Borrows `input` until items_close(). */
struct items *items_open(struct input *input);
void items_close(struct items *items); /* `items` may be NULL. */
/* Makes the reader accept the output of `resource list -o json` instead of a page of orders. Call
 * this before the first value is read. */
void items_expect_resources(struct items *items);

/* Reads the next value. Returns false at the end and after a failure, see items_failure(). */
bool items_next(struct items *items, struct item *item_out);
/* Returns why the rest of the file cannot be read, without a full stop, or NULL. */
const char *items_failure(const struct items *items);
/* Returns whether a line can have several values, so that only `number` identifies a value. Call
 * this after the first value has been read. */
bool items_are_numbered(const struct items *items);

/* Returns whether a file begins like JSON, not like a table. Rewinds `input`. */
bool items_look_like_json(struct input *input);

#endif
