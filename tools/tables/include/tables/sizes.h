/*
 * sizes: checks attributes from a file against the limits of an order.
 *
 * Thread: any.
 */
#ifndef TOOLS_SIZES_H
#define TOOLS_SIZES_H

#include <jansson.h>
#include <stdbool.h>

#include "machine/machine.h"

enum { SIZES_WHY_SIZE = 256 };

/* Checks the encoded size of `attributes`, and the number of names in its counts and amounts. If
 * they exceed a limit, returns false and writes a phrase without a full stop to `why`. */
bool sizes_check(const struct machine *machine, json_t *attributes, char why[SIZES_WHY_SIZE]);

#endif
