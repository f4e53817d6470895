/*
 * abbreviation: the accepted abbreviations of long options.
 *
 * getopt_long() accepts every unique prefix, so a new option can break a script by making its
 * abbreviation ambiguous. Instead, each program has a fixed list, and gives getopt_long() only the
 * one option that the next word means. An option that is not in the list must be written in full.
 *
 * In a list such as "o[utput] ti[meout]", the letters in brackets are optional.
 *
 * Thread: any; pure.
 */
#ifndef COMMON_ABBREVIATION_H
#define COMMON_ABBREVIATION_H

#include <stdbool.h>

#include "common/bytes.h"

/* Returns the name of the next option from `argv[from]` on, as it was typed, without the dashes and
 * `=value`. The result is empty if that option is a short one, or if no option follows. */
struct bytes abbreviation_next_typed(int argc, char *const *argv, int from);

/* Reports whether `list` has `typed` as a spelling of the option `name`. */
bool abbreviation_means(const char *list, struct bytes typed, const char *name);

/* In `--reason $EMPTY --dry-run`, getopt_long() takes the next option as the value. Call this with
 * its `optind` and `optarg`. If the value is a separate word that looks like a long option, returns
 * that name, like abbreviation_next_typed(). Otherwise the result is empty. */
struct bytes abbreviation_typed_as_value(char *const *argv, int next, const char *value);

/* The error if the command has that option. It takes the names of the first option, of the
 * swallowed one, and of the first again. */
#define ABBREVIATION_SWALLOWED                                                                     \
    "option '--%s' needs a value, but the option '--%s' follows it; if that is the value, write "  \
    "--%s=VALUE"

#endif
