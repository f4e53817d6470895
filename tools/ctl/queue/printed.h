/*
 * printed: finds the result or the error message in the output of a worker's program.
 *
 * The result is the last JSON object in the output that does not share a line with other text. The
 * object may span several lines.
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
    /* If a line begins with `{` but does not start a valid object, and no valid object follows
     * later, this is the syntax error. Otherwise it is "". */
    char error[JSON_ERROR_TEXT_LENGTH];
};

/* Returns the last line that is not blank, without spaces around it; empty if there is none. */
struct bytes printed_last_line(struct bytes text);
/* Copies a line for the reason of an event or the error of a consumer. Omits characters below 0x20
 * (except tabs) and invalid UTF-8, which the cluster rejects there, and cuts the line between two
 * characters. `capacity` includes the terminating zero. */
void printed_copy_line(struct bytes line, char *out, size_t capacity);
void printed_read(struct bytes text, struct printed *out);

#endif
