/*
 * typed: converts values to the types that a machine declares for its attributes.
 *
 * JSON and tables have no type for times, for example, but the machine declares the type of each
 * attribute. So an ISO time can become microseconds, and 12.0 an integer. The user also learns what
 * is wrong with a value before anything is sent. Correctness does not depend on this module,
 * because the nodes check every value.
 *
 * Functions that fail put a phrase without a full stop into `why`. It continues a sentence that
 * begins with the attribute's name: "must be a whole number, not 12.5".
 *
 * Thread: main, because tools/times.h keeps the value of `now` in a global variable.
 */
#ifndef TOOLS_TYPED_H
#define TOOLS_TYPED_H

#include <jansson.h>
#include <stdbool.h>

#include "machine/machine.h"
#include "tools/values.h"

/* Converts `*value` to the type of the attribute `name`. If the type changes, releases the old
 * value and sets `*value` to a new one. An undeclared attribute keeps its value; the cluster
 * rejects it later. */
bool typed_convert(const struct machine *machine, const char *name, json_t **value,
                   char why[VALUE_WHY_SIZE]);

/* Converts the cell of a table. Returns NULL if the cell is invalid. */
json_t *typed_read_cell(const struct machine *machine, uint16_t attribute, struct bytes cell,
                        char why[VALUE_WHY_SIZE]);

/* Returns "a string", "a whole number" and so on. */
const char *typed_name(enum machine_type type);

/* Returns whether the protocol accepts every string in `value`, at any depth. */
bool typed_strings_are_valid(json_t *value, char why[VALUE_WHY_SIZE]);

/* Replaces the timestamps in `attributes` by strings that people can read. */
void typed_format_times(const struct machine *machine, json_t *attributes);
/* Returns a readable string for one timestamp, which is given in microseconds. */
json_t *typed_format_time(json_t *us);

#endif
