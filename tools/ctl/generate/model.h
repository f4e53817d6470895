/*
 * model: the parts of a machine from which code is generated, independent of the language.
 *
 * Names consist of the characters [A-Za-z0-9_.:-], so they need no escapes in a string literal or a
 * comment. Only the description can contain other characters. All lists are sorted by name, except
 * that the creation is the first function. Mappings are not sorted.
 *
 * Thread: any. Memory: a model is in the arena, and its description belongs to the machine.
 */
#ifndef CTL_GENERATE_MODEL_H
#define CTL_GENERATE_MODEL_H

#include "common/arena.h"
#include "machine/machine.h"

struct model_attribute {
    enum machine_type type;
    bool always;         /* Orders have it in every state. */
    bool visible;        /* At least one owner sees it. */
    const char **values; /* Of an enum. */
    uint32_t values_count;
};

/* How a function takes an attribute. A removable one is optional, and nil removes it. */
enum model_use { USE_NONE, USE_MANDATORY, USE_OPTIONAL, USE_REMOVABLE };

/* The creation, or an event that clients may send. */
struct model_function {
    const char *event;   /* NULL for the creation. */
    const char *summary; /* A sentence without its subject: "creates an order." */
    enum model_use uses[QO_DECLARED_ATTRIBUTES_MAX];
    bool has_mandatory, has_optional;
    bool for_owners; /* At least one owner may send the event. */
    bool *targets;   /* For each state, whether the event can lead to it. NULL for the creation. */
};

struct model_state {
    bool has[QO_DECLARED_ATTRIBUTES_MAX]; /* The attributes that every order in the state has. */
};

/* Old names, each with its present name. */
struct model_mappings {
    const char **olds, **news;
    uint32_t count;
};

/* Orders of the versions `first` to `last` hold the attribute `name` as `old`. */
struct model_rename {
    const char *name, *old;
    uint32_t first, last;
    struct model_mappings values; /* Of an enum. */
};

/* The known versions of one machine, oldest first. */
struct model_versions {
    const struct machine *const *items;
    uint32_t count;
};

struct model {
    const char *name;
    uint32_t version;
    struct bytes description;
    uint32_t attributes_count, states_count, functions_count;
    struct model_attribute *attributes;
    struct model_state *states;
    struct model_function *functions;
    const char **attribute_names, **state_names, **function_names;
    const char **enum_names; /* Like `attribute_names`, but NULL for other types than enum. */
    struct model_rename *renames;
    uint32_t renames_count;
    /* Like `renames`, for the events of jobs: `values` leads from present names to old ones. */
    struct model_rename *sent_renames;
    uint32_t sent_renames_count;
    struct model_mappings previous_states; /* From renamed states to the names they had last. */
    struct model_mappings final_states;    /* They apply only to orders that have ended. */
    struct model_mappings old_states;      /* All renamed states, latest rename first. */
    const char **event_names;              /* Like `function_names`, but NULL for the creation. */
    bool has_events, has_owners;
    uint32_t oldest_version; /* `renames` is missing the versions before this one. */
};

/* Describes the last of the versions. */
struct model model_of(struct arena *arena, struct model_versions versions);

/* Returns a function whose mandatory attributes are optional. In Go and Java, a handler's result
 * takes all attributes by name, because the compiler cannot detect a renamed parameter. */
struct model_function model_all_optional(const struct model_function *function);

static inline bool
model_has_renames(const struct model *model)
{
    return model->renames_count > 0 || model->final_states.count > 0;
}

static inline bool
model_is_optional(enum model_use use)
{
    return use == USE_OPTIONAL || use == USE_REMOVABLE;
}

#endif
