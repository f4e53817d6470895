/*
 * old_names: finds where the orders of earlier versions hold the values of renamed attributes.
 * Ended orders are never migrated, so reports and generated code translate them when they read.
 *
 * A *table* is a JSON array. Each row says that orders of the versions `first` to `last` hold the
 * attribute `name` as `old`. `values` has the new name of each renamed value of an enum. If only
 * values were renamed, `old` equals `name`. A name has the meaning that it has in the last version
 * that declares it, so there is no row for values that `set` or `drop` has replaced since.
 *
 * Thread: any.
 */
#ifndef TOOLS_OLD_NAMES_H
#define TOOLS_OLD_NAMES_H

#include <jansson.h>

#include "machine/machine.h"

struct old_name {
    const char *name, *old;
    uint32_t first, last;
    json_t *values;
};

/* Returns a new table for versions of one machine, which are sorted from oldest to newest. If a
 * version is missing or does not fit its successor, the table ends with that version, of which it
 * knows only the successor's `migrate`. Unless it is NULL, `oldest_out` gets that version, or 1. */
json_t *old_names_find(const struct machine *const *versions, size_t count, uint32_t *oldest_out);

/* Returns a row, which points into the table. The rows of one name are adjacent. */
struct old_name old_names_row(const json_t *table, size_t index);

/* Adds the newer names to the attributes of an order, and keeps all that it has. */
void old_names_add_newer(const json_t *table, uint64_t version, json_t *attributes);

#endif
