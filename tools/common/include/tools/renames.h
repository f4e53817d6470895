/*
 * renames: follows renamed attributes, for tools that read a machine's versions one by one and in
 * any sequence. `renames` is a JSON object, at first empty, which several machines may share. A set
 * of names is an object with these keys.
 *
 * Thread: any.
 */
#ifndef TOOLS_RENAMES_H
#define TOOLS_RENAMES_H

#include <jansson.h>

#include "machine/machine.h"

void renames_add(json_t *renames, const struct machine *version);

/* Adds all other names of the attributes in the set. */
void renames_complete(const json_t *renames, struct bytes machine, json_t *set);

/* Adds the version to `renames`, and all names of its personal attributes to the set. */
void renames_mark_personal(json_t *set, json_t *renames, const struct machine *version);

#endif
