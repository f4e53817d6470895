/*
 * print: converts MessagePack to JSON. All tools write the results of nodes with this converter, so
 * a new key of the protocol appears in each of them.
 *
 * The JSON is compact, and has the keys in the node's sequence. A real always has a point or an
 * exponent, and no more digits than it needs. Control characters and invisible
 * characters (text.h) are escaped.
 *
 * Thread: any.
 */
#ifndef TOOLS_PRINT_H
#define TOOLS_PRINT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

/* QO_NESTING_MAX limits the depth of one attribute's value. The result of consumer.take has the
 * most levels around it: the result, `events`, an event, `order` and `attributes`. */
enum { PRINT_DEPTH_MAX = QO_NESTING_MAX + 5 };

/* A key whose value is a time, or has times inside. The keys of one record form an array that ends
 * with a NULL name. */
struct time_key {
    const char *name;
    const struct time_key *inside; /* The keys of the record or records in the value, or NULL. */
};

/* Returns the time keys of a type in src/wire/results.txt or tools/gate/schemas.txt, or NULL if the
 * type has no times. */
const struct time_key *time_keys_of(const char *type);

struct print_options {
    const struct time_key *times; /* If NULL, times are integers like all others. */
    /* If NULL, `times` are written as ISO 8601 strings. Otherwise they stay integers, and this
     * buffer receives the offset of each in `out`, as a uint32_t. */
    struct buf *offsets;
    const char *omitted;     /* A key of the outermost map that is not written. May be NULL. */
    bool escapes_only_ascii; /* Other characters stay UTF-8, even if they are invisible. */
    /* Spells reals and control characters like json_print() (json.h). Excludes `offsets`. */
    bool matches_json_print;
};

/* Appends one object. Returns false if it is malformed, is nested too deeply, or has a value that
 * JSON cannot express. Such a value becomes null, and invalid UTF-8 becomes U+FFFD. */
bool print_messagepack(struct buf *out, struct bytes object, struct print_options options);

/* Like print_messagepack(), but returns a string, which the caller releases with free(). */
char *print_to_string(struct bytes object, struct print_options options);

#endif
