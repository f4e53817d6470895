/*
 * long_option: finds the long option that a word names. Options must be written in full.
 *
 * Thread: any; pure.
 */
#ifndef COMMON_LONG_OPTION_H
#define COMMON_LONG_OPTION_H

#include <stdbool.h>

#include "common/bytes.h"

/* Returns the name of the next option from `argv[from]` on, as it was typed, without the dashes and
 * `=value`. The result is empty if that option is a short one, or if no option follows. */
struct bytes long_option_next(int argc, char *const *argv, int from);

/* In `--reason $EMPTY --dry-run`, getopt_long() takes the next option as the value. Call this with
 * its `optind` and `optarg`. If the value is a separate word that looks like a long option, returns
 * that name, like long_option_next(). Otherwise the result is empty. */
struct bytes long_option_as_value(char *const *argv, int next, const char *value);

/* The error if the command has that option. It takes the names of the first option, of the
 * swallowed one, and of the first again. */
#define LONG_OPTION_SWALLOWED                                                                      \
    "option '--%s' needs a value, but the option '--%s' follows it; if that is the value, write "  \
    "--%s=VALUE"

#endif
