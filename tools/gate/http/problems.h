/*
 * problems: converts errors to HTTP response bodies of the type application/problem+json.
 *
 * RFC 9457 defines the keys `title`, `status` and `detail`. The protocol defines `code`, `applied`
 * and the other keys.
 *
 * Thread: any. Memory: the caller owns the returned values.
 */
#ifndef GATE_HTTP_PROBLEMS_H
#define GATE_HTTP_PROBLEMS_H

#include <jansson.h>

#include "quorder.h"

struct problem {
    unsigned status;
    unsigned retry_after_s; /* If 0, the header Retry-After is omitted. */
    json_t *json;
};

/* Returns a string that may quote a request. Bytes that are not UTF-8, such as a character that was
 * cut in two, become U+FFFD. */
json_t *problem_text(const char *text);

/* Returns an error that the gateway itself has detected. `applied` is false: nothing has
 * changed. */
json_t *problem_make(unsigned status, const char *code, const char *why);

/* Converts the error of a call to the cluster. With `if_match`, the expected version comes from the
 * header If-Match, so a version conflict has status 412 and not 409. */
void problem_of_result(const struct qo_result *result, bool if_match, struct problem *problem_out);

/* Describes why libquorder did not accept a call. */
void problem_of_code(enum qo_code code, struct problem *problem_out);

/* Returns the `results` of a batch, in the format of the protocol. */
json_t *problems_results(const struct qo_item *items, size_t count);

#endif
