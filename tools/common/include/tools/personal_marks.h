/* personal_marks: collects the names of a machine's personal attributes from its versions, which
 * may come in any sequence. Thread: any. */
#ifndef TOOLS_PERSONAL_MARKS_H
#define TOOLS_PERSONAL_MARKS_H

#include <jansson.h>

#include "machine/machine.h"

/* Adds one version to the object `marks`. Afterwards, an attribute's name is a key of `marks` if
 * any version so far declares the attribute as personal, under any of its names. The object
 * `renames` keeps notes between calls; several machines may share it. */
void personal_marks_add(json_t *marks, json_t *renames, const struct machine *machine);

#endif
