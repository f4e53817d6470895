/*
 * typed: converts values to the types that a machine declares for its attributes.
 *
 * Input files, such as JSON and CSV, have fewer types than machines. For example, this module turns
 * an ISO time into microseconds if the attribute is a timestamp, and 12.0 into 12 if the attribute
 * is an integer. The user also learns what is wrong with a value before anything is sent.
 * Correctness does not depend on this module, because the nodes check every value.
 *
 * Functions that fail put a phrase without a full stop into `why`. It continues a sentence that
 * begins with the attribute's name: "must be a whole number, not 12.5".
 *
 * Thread: main, because tools/times.h keeps the time that the word `now` stands for in a global
 * variable.
 */
#ifndef TOOLS_TYPED_H
#define TOOLS_TYPED_H

#include <jansson.h>
#include <stdbool.h>

#include "machine/machine.h"
#include "tables/values.h"

/* Converts `*value` to the type of the attribute `name`. If the type changes, releases the old
 * value and sets `*value` to a new one. An undeclared attribute keeps its value; the cluster
 * rejects it later. */
bool typed_convert(const struct machine *machine, const char *name, json_t **value,
                   char why[VALUE_WHY_SIZE]);

/* Converts a cell of a table to the type of `attribute`. Returns NULL if the cell is invalid. */
json_t *typed_read_cell(const struct machine *machine, uint16_t attribute, struct bytes cell,
                        char why[VALUE_WHY_SIZE]);

/* Returns the name of a type for messages, such as "a string" or "a whole number". */
const char *typed_name(enum machine_type type);

/* Returns whether the protocol accepts every string in `value`, at any depth. */
bool typed_strings_are_valid(json_t *value, char why[VALUE_WHY_SIZE]);

/* Replaces the timestamps in `attributes` by strings that people can read. */
void typed_format_times(const struct machine *machine, json_t *attributes);
/* Returns a readable string for one timestamp, which is given in microseconds. */
json_t *typed_format_time(json_t *us);

#endif
