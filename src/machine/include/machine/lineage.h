/*
 * lineage: links the versions of a machine, and follows states and attributes through renames.
 *
 * A rename under `migrate` gives a state or an attribute a further name, an *alias*. A name never
 * belongs to two things, so a later version knows the right aliases for all earlier orders and
 * events. `latest` below is any linked version that is at least as new as the other arguments.
 *
 * A *late mapping* names a state or an attribute that the version before no longer has under any
 * name, because its author has forgotten `migrate`. Both names may already have their own rows in
 * the store, so they become no aliases. Only a migration follows a late mapping.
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
/* Reports whether `migrate` of this version has `set` for the attribute. */
bool lineage_sets(const struct machine *machine, uint16_t attribute);
/* Like lineage_sets(), for `default`. */
bool lineage_defaults(const struct machine *machine, uint16_t attribute);
/* Like lineage_renamed_from(), but only for a late mapping. */
struct bytes lineage_late_source(const struct machine *machine, uint16_t attribute);
/* Returns the cluster level that a linked version needs for the names under its `migrate`. */
uint32_t lineage_level(const struct machine *machine);

/* These three functions read `values` under `migrate` of one version, which need not be linked.
 * Values are plain strings, not MessagePack. */
bool lineage_renames_values(const struct machine *machine, uint16_t attribute);
/* Returns `value` if it is not renamed. */
struct bytes lineage_new_value(const struct machine *machine, uint16_t attribute,
                               struct bytes value);
/* Returns the old value at `index` and sets its new name. Returns no data after the last one. */
struct bytes lineage_renamed_value(const struct machine *machine, uint16_t attribute,
                                   uint32_t index, struct bytes *new_out);

/* Reports whether every way to the state sets the attribute. */
bool lineage_assures(const struct machine *machine, uint16_t state, uint16_t attribute);
/* Returns an event that requires, accepts or sets the attribute, and that an order in the state can
 * get now or later. Returns -1 if there is no such event. */
int32_t lineage_later_writer(const struct machine *machine, uint16_t state, uint16_t attribute);

static inline const struct machine *
lineage_newer(const struct machine *a, const struct machine *b)
{
    return machine_version(a) > machine_version(b) ? a : b;
}

struct migrated_order {
    struct bytes state, attributes;
    /* The old values, under the names that late mappings give them. */
    struct bytes moved;
    /* Like `moved`, but with the new names of enum values, unless `values` merges several. */
    struct bytes renamed;
    bool is_renamed_late; /* Only renames, one of them late, have led to `state`. */
    bool is_merged;       /* A mapping that is no rename has led to `state`. */
    /* An attribute that an expression has read before it had its latest `default`, or no data. */
    struct bytes read_early;
};

/* Applies `migrate` of each version after `from`, up to `to`, as machine/replaces.h selects them.
 * If `to` is older, only undoes the renames. Reads `state`, `held`, `id`, `now`, `arena` and
 * `budget` of the command. Returns false if an expression fails or the budget is spent.
 *
 * The caller checks the result against `to`. It need not satisfy the versions between, so that an
 * order can pass a version that was a mistake. */
bool lineage_migrate(const struct machine *from, const struct machine *to, uint32_t level,
                     const struct machine_command *command, struct migrated_order *order_out,
                     struct machine_refusal *refusal_out);

/* Reports whether a `default` or a `set` after `from`, up to `to`, computes an attribute that is
 * not personal from one that is. */
bool lineage_copies_personal(const struct machine *from, const struct machine *to);

/* Describes each difference between two linked versions in one line, such as "~ state NEW: …". */
typedef void lineage_difference_fn(void *context, struct bytes line);
void lineage_compare(const struct machine *from, const struct machine *to,
                     lineage_difference_fn *report, void *context);

#endif
