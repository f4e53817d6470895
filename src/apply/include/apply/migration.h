/*
 * migration: decides how an order moves to another version of its machine (decision 0029).
 *
 * The state thread executes this decision, and machine.plan counts it, so the two cannot disagree.
 * Each of them then checks, on its own view of the store, that new unique values and resources are
 * free.
 *
 * Thread: any; pure.
 */
#ifndef APPLY_MIGRATION_H
#define APPLY_MIGRATION_H

#include <inttypes.h>

#include "apply/apply.h"
#include "apply/hazards.h"
#include "machine/changes.h"

#define APPLY_VERSION_GAP_WHY "Versions must be consecutive: write `version: %" PRIu32 "`."
/* The error for a definition whose lineage_level() is above the cluster's level. */
#define APPLY_EARLIER_NAMES_WHY                                                                    \
    "`migrate` has a name that the previous version does not have, which needs a higher cluster "  \
    "level: run quorderctl cluster upgrade."

/* The history of the order, which is read only if `replaces` may concern it. */
struct order_history {
    /* Returns false if the event with this version was removed. Its strings must stay valid until
     * the next call. */
    bool (*read)(void *context, uint64_t version, struct event_record *event_out);
    void *context;
    const struct registry *registry;
    enum registry_view view;
};

struct migration_input {
    const struct machine *from, *to; /* Linked (machine/lineage.h). */
    struct bytes id;
    const struct order_record *record;
    struct order_history history;
    /* Optional corrections of order.amend, which apply after the steps under `migrate`. */
    struct bytes state, attributes;
    int64_t now;
    uint32_t level;      /* Of the cluster. */
    struct arena *arena; /* For the migration, and for the strings of a refusal. */
    struct machine_budget *budget;
    /* The caller's cache for changes_find(). NULL omits the hazards of FEATURE_SAFE_LIST. */
    struct unsafe_changes *changes;
};

struct migration {
    struct machine_step step;     /* `stays` is also set if the state only gets another name. */
    const struct machine *origin; /* The version from which the values were computed. */
    bool renames_state;
    bool changes_values;
    bool keeps_values;           /* See struct event_record. */
    struct bytes moved, renamed; /* The old values, as in struct migrated_order. */
    struct order_timeout timeouts[RECORD_TIMEOUTS_MAX]; /* One for each timeout of the new state. */
    struct machine_uses needs; /* The units of resources that the order does not hold yet. */
};

/* Returns false and fills `refusal_out` if the order does not satisfy the new version. */
bool migration_decide(const struct migration_input *input, struct migration *migration_out,
                      struct hazards *hazards, struct outcome *refusal_out);

/* Replaces the hazards by HAZARD_REFUSED, with the reason and its remedy, but keeps
 * HAZARD_REPLACED. The message has no value of the order. */
void migration_explain(const struct migration_input *input, const struct outcome *refusal,
                       struct hazards *hazards);

#endif
