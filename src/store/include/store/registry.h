/*
 * registry: all definitions of the cluster, by number. A definition is one version of a machine.
 *
 * A definition gets the next number (0, 1, 2, ..., below QO_DEFINITIONS_MAX) when the log accepts
 * it, and keeps it forever. Machines have numbers, too. Within a machine, each state and each
 * unique or indexed attribute gets a number when its name first appears. A name has the same number
 * in all versions, and the store's keys contain these numbers. So the list of the orders in a
 * state, and the values of a unique attribute, cover all versions. A renamed attribute keeps its
 * number too (machine/lineage.h). All numbers are determined by the log, so they are the same on
 * every member.
 *
 * Thread: registry_add() is called by the state thread, or by the thread that opens the store. All
 * other functions may be called by any thread, since published data never changes. Only the state
 * thread may use REGISTRY_STATE, which also shows definitions that are not published yet. Memory:
 * everything lives as long as the registry.
 */
#ifndef STORE_REGISTRY_H
#define STORE_REGISTRY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "store/record.h" /* RECORD_NONE */

struct machine; /* machine/machine.h */
struct registry;

/* The attributes that are indexed in at least one version of a machine. An index never changes. If
 * a later version makes it loose, or indexes the items of a list, the attribute gets another index,
 * which also has the form of the earlier one. */
struct machine_indexes {
    uint16_t first;                         /* The number of the machine's first definition. */
    _Atomic(const struct machine *) latest; /* For its aliases. It may not be published yet. */
    _Atomic uint32_t count;
    struct machine_index {
        const struct machine_indexes *all;
        struct bytes name; /* In the version that has added the index. */
        /* An attribute's first index has its number in definition.attribute_numbers. */
        uint16_t number;
        uint16_t since; /* The number of the definition that has added the index. */
        uint8_t form;   /* See machine/match.h. */
    } items[QO_DECLARED_ATTRIBUTES_MAX];
};

/* Reports whether `name` is one of the names of the index's attribute. */
bool index_has_name(const struct machine_index *index, struct bytes name);
/* Returns the name under which a canonical list has the attribute of the index. */
struct bytes index_name_in(const struct machine_index *index, struct bytes attributes);
/* Like attributes_find(), but finds a renamed attribute under each of its names. */
struct attribute;
bool indexes_find_value(const struct machine_indexes *indexes, struct bytes attributes,
                        struct bytes name, struct attribute *found_out);

/* Reports whether an order with the canonical list `attributes` has all values of `wanted`, the
 * parameter `match` of a request. A value is compared byte by byte, and in the form of each index
 * that one of the first `definitions` in the registry has added. */
bool indexes_match(const struct machine_indexes *indexes, uint32_t definitions,
                   struct bytes attributes, struct bytes wanted);
/* The same for one of the wanted values. */
bool indexes_match_one(const struct machine_indexes *indexes, uint32_t definitions,
                       struct bytes attributes, const struct attribute *wanted);

struct definition {
    uint16_t number;
    uint16_t machine_number;
    const struct machine *machine;
    struct bytes source;             /* The YAML source. */
    int64_t at;                      /* When the log accepted it. */
    bool claims;                     /* Its orders may claim unique values or resources. */
    struct machine_indexes *indexes; /* Shared by all versions. */
    /* Maps each state and each attribute of this definition to the number that it has in all
     * versions of the machine. RECORD_NONE for an attribute that is neither unique nor indexed. */
    uint16_t state_numbers[QO_STATES_MAX];
    uint16_t attribute_numbers[QO_DECLARED_ATTRIBUTES_MAX];
    /* Maps each kind of resources that this definition uses to its cluster-wide number. */
    uint16_t kind_numbers[QO_KINDS_MAX];
};

/* Returns the name of the event with this number (store/record.h). The name may also be `create`,
 * `@amend`, `@forget` or `@import`, which no machine defines. */
struct bytes definition_event_name(const struct definition *definition, uint16_t event);

enum registry_view {
    REGISTRY_STATE, /* Everything that was added. Thread: state. */
    /* The definitions that registry_publish() has made visible: those in the store, and those in
     * the batch that is being written. */
    REGISTRY_PUBLISHED,
};

/* A store has its own registry. registry_close() also frees all definitions. */
struct registry *registry_open(void);
void registry_close(struct registry *registry);

uint32_t registry_count(const struct registry *registry, enum registry_view view);
/* Returns NULL if the view has no definition with this number. */
const struct definition *registry_get(const struct registry *registry, enum registry_view view,
                                      uint32_t number);
/* Returns a version of a machine, or the latest one if `version` is 0. Returns NULL if there is no
 * such version or no such machine. */
const struct definition *registry_find(const struct registry *registry, enum registry_view view,
                                       struct bytes machine, uint32_t version);
/* Returns the number of the machine with this name, or -1. */
int32_t registry_machine(const struct registry *registry, enum registry_view view,
                         struct bytes machine);
uint32_t registry_machines_count(const struct registry *registry, enum registry_view view);
/* These two functions return the number that a state, or a unique attribute, has in all versions of
 * the machine, or -1 if the name is unknown. */
int32_t registry_state_number(const struct registry *registry, enum registry_view view,
                              uint16_t machine_number, struct bytes state);
int32_t registry_attribute_number(const struct registry *registry, enum registry_view view,
                                  uint16_t machine_number, struct bytes attribute);
/* Reports whether any version of an existing machine has an attribute or event with this name.
 * `find` is the function of machine/machine.h that looks for it in one version. */
bool registry_has_name(const struct registry *registry, enum registry_view view,
                       uint16_t machine_number, struct bytes name,
                       int32_t (*find)(const struct machine *machine, struct bytes name));
/* Returns the indexed attributes of the machine, which must exist. */
const struct machine_indexes *registry_indexes(const struct registry *registry,
                                               enum registry_view view, uint16_t machine_number);
/* Reports whether a definition that is not stored yet needs an index that its machine does not
 * have. Thread: any. */
bool registry_would_add_index(const struct registry *registry, const struct machine *machine);
/* The number of different states in all versions of the machine. */
uint32_t registry_states_count(const struct registry *registry, enum registry_view view,
                               uint16_t machine_number);
/* Returns the number of the state in whose list the orders of `state` have their rows. A live state
 * that is renamed gets a new number, so that orders are counted by name, but keeps its list, so
 * that a migrated order keeps its place. */
uint16_t registry_list_of(const struct registry *registry, uint16_t machine_number, uint16_t state);

/* Reports whether a state is final in all versions that have it. `state` is a number from
 * registry_state_number(). */
bool registry_state_ends(const struct registry *registry, enum registry_view view,
                         uint16_t machine_number, uint16_t state);

/* Returns the number of a kind of resources, or -1 if it is unknown. `counts_out` is set to true if
 * the kind is countable, so that an order can hold several units of a resource, such as 3 mugs. It
 * is set to false if an order holds one unit of each resource, such as a driver (store/resource.h).
 * The first definition of the cluster that uses a kind decides whether its resources are
 * countable. */
int32_t registry_kind(const struct registry *registry, enum registry_view view, struct bytes kind,
                      bool *counts_out);

struct registry_kind {
    struct bytes name; /* Points into the first definition that uses the kind. */
    bool counts;
};
uint32_t registry_kinds_count(const struct registry *registry, enum registry_view view);
/* A kind by its number. Lives as long as the registry. */
const struct registry_kind *registry_kind_at(const struct registry *registry, uint16_t number);

/* The total size of all definitions, source and compiled. Thread: the one that calls
 * registry_add(). */
uint64_t registry_bytes(const struct registry *registry);

/* Reports whether there are enough numbers left for the definition and its names. Call
 * registry_add() only if this is true. Thread: the one that calls registry_add(). */
bool registry_fits(const struct registry *registry, const struct machine *machine);

/* Adds the next definition. Copies `compiled` and `source`. The caller has checked the version.
 * Ends the process if `compiled` does not decode. */
const struct definition *registry_add(struct registry *registry, struct bytes compiled,
                                      struct bytes source, int64_t at);
/* Makes all added definitions visible to all threads. store_commit() calls this before it writes a
 * batch with a definition, so that a reader that sees an order in the store also finds its
 * definition. Repeated calls do no harm. */
void registry_publish(struct registry *registry);

#endif
