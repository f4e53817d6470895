/*
 * lineage: links the versions of a machine, and follows states and attributes through renames.
 *
 * A rename under `migrate` gives a state or an attribute a further name, an *alias*. A name never
 * belongs to two things, so a later version knows the right aliases for all earlier orders and
 * events. `latest` below is any linked version that is at least as new as the other arguments.
 *
 * Thread: any, once the version is linked. Memory: names belong to the versions, and a version can
 * be used only while all earlier ones are open.
 */
#ifndef MACHINE_LINEAGE_H
#define MACHINE_LINEAGE_H

#include "machine/machine.h"

enum lineage_part { LINEAGE_STATE, LINEAGE_ATTRIBUTE, LINEAGE_PARTS };

/* Makes `machine` the successor of `before`, once. If its names or its `migrate` do not fit the
 * earlier versions, returns false and fills `error_out`; then do not link a successor to it. */
bool lineage_link(struct machine *machine, const struct machine *before,
                  struct machine_error *error_out);

/* Returns the version before, or NULL. */
const struct machine *lineage_before(const struct machine *machine);

/* Returns the next of all names of the same thing. They form a ring, so the result is `name` if the
 * thing was never renamed. */
struct bytes lineage_next_name(const struct machine *latest, enum lineage_part part,
                               struct bytes name);

/* Returns the name that the thing was given last. */
struct bytes lineage_last_name(const struct machine *latest, enum lineage_part part,
                               struct bytes name);

bool lineage_is_same(const struct machine *latest, enum lineage_part part, struct bytes a,
                     struct bytes b);

/* Returns the index that the thing has in `version`, under any of its names, or -1. */
int32_t lineage_find(const struct machine *latest, enum lineage_part part,
                     const struct machine *version, struct bytes name);

/* Returns the name under which a canonical list has a value of the attribute, or else `name`. */
struct bytes lineage_name_in(const struct machine *latest, struct bytes attributes,
                             struct bytes name);

/* Reports whether any version declares the attribute as personal, under any of its names. */
bool lineage_is_personal(const struct machine *latest, struct bytes name);

/* Returns the old name that `migrate` of this version gives for the attribute, or no data. The
 * version need not be linked. */
struct bytes lineage_renamed_from(const struct machine *machine, uint16_t attribute);
bool lineage_has_migration(const struct machine *machine);

static inline const struct machine *
lineage_newer(const struct machine *a, const struct machine *b)
{
    return machine_version(a) > machine_version(b) ? a : b;
}

struct migrated_order {
    struct bytes state, attributes;
};

/* Applies `migrate` of each version after `from`, up to `to`. If `to` is older, only undoes the
 * renames. Reads `state`, `held`, `id`, `now`, `arena` and `budget` of the command. Returns false
 * if an expression fails or the budget is spent.
 *
 * The caller checks the result against `to`. It need not satisfy the versions between, so that an
 * order can pass a version that was a mistake. */
bool lineage_migrate(const struct machine *from, const struct machine *to,
                     const struct machine_command *command, struct migrated_order *order_out,
                     struct machine_refusal *refusal_out);

/* Describes each difference between two linked versions in one line, such as "~ state NEW: …". */
typedef void lineage_difference_fn(void *context, struct bytes line);
void lineage_compare(const struct machine *from, const struct machine *to,
                     lineage_difference_fn *report, void *context);

#endif
