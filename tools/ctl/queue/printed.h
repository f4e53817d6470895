/*
 * printed: finds the result in the output of a program that `order take --exec` has run.
 *
 * The result is the last JSON object whose lines contain nothing else.
 *
 * Thread: any.
 */
#ifndef CTL_QUEUE_PRINTED_H
#define CTL_QUEUE_PRINTED_H

#include <jansson.h>

#include "common/bytes.h"

struct printed {
    json_t *result; /* A new reference, or NULL if there is no result. */
    /* The output before and after the result. If there is no result, all output is in `before`. */
    struct bytes before, after;
    /* The syntax error if a line begins with `{` but has no valid object, and no result follows.
     * Otherwise "". */
    char error[JSON_ERROR_TEXT_LENGTH];
};

/* Returns the last line that is not blank, without spaces around it; empty if there is none. */
struct bytes printed_last_line(struct bytes text);
void printed_read(struct bytes text, struct printed *out);

#endif
