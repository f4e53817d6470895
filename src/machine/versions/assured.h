/* assured: the attributes that every way to a state sets. Thread: any; pure. */
#ifndef MACHINE_VERSIONS_ASSURED_H
#define MACHINE_VERSIONS_ASSURED_H

#include "language/definition.h"

/* Returns one set for each state of a decoded definition. The caller frees the array. */
struct attribute_set *assured_solve(const struct definition *definition);

#endif
