/*
 * previous: prints the values that a command has replaced or removed, since the cluster no longer
 * has them. Writes only to standard error.
 *
 * Thread: main.
 */
#ifndef CTL_PREVIOUS_H
#define CTL_PREVIOUS_H

#include "ctl.h"

enum previous_kind {
    PREVIOUS_VALUE,
    PREVIOUS_SET,     /* A list. Adding an item loses nothing. */
    PREVIOUS_MAP,     /* Each key is compared separately. */
    PREVIOUS_HEADERS, /* A map whose values are secret. */
    PREVIOUS_URL,     /* Only the scheme, host and port are printed. */
    PREVIOUS_TOKENS,  /* A set whose items are only counted. */
};

struct previous_field {
    const char *key, *label;
    enum previous_kind kind;
    const char *unset; /* The meaning of null, such as "all", if that can be lost too. */
};

/* Prints each value of `before` that `after` does not have, and returns whether there was one.
 * `before` is NULL for a new object. `after` is NULL if the object was removed or is unknown.
 * `fields` ends with a NULL key. */
bool previous_print(const char *noun, const char *name, const struct previous_field fields[],
                    const json_t *before, const json_t *after);

/* Warns that the object could not be read before the command. `failed` is that read's result, or
 * NULL. */
void previous_print_unknown(const char *noun, const char *name, const struct qo_result *failed);

#endif
