/*
 * draft: the compiler's intermediate form of a definition.
 *
 * draft_read() (read.c) interprets the source. It fills the tables, in which every name is an index
 * and every value has a type. Then checks/check.h examines the definition as a whole: that every
 * state can be reached and left, that the event of a timeout cannot be refused, and so on.
 * draft_finish() (finish.c) sorts the tables.
 *
 * Reading continues after an error. The wrong part is skipped or corrected, so that other parts
 * that refer to it cause no further errors.
 *
 * Thread: any. Memory: everything is in the arena, except the tables of `definition`.
 */
#ifndef MACHINE_LANGUAGE_DRAFT_H
#define MACHINE_LANGUAGE_DRAFT_H

#include "common/arena.h"
#include "definition.h"
#include "tree.h"

/* A key of a top-level map such as `states`, and its value. */
struct draft_name {
    struct bytes name; /* The first field, as definition_find() requires. */
    const struct node *key, *value;
};

struct draft_names {
    struct draft_name *sorted; /* Sorted by name. The position is the index of the name. */
    uint16_t *in_source;       /* The same indexes in the order of the source. */
    uint16_t count;
};

/* Returns the index of a name, or -1. */
static inline int32_t
draft_find(const struct draft_names *names, struct bytes name)
{
    return definition_find(names->sorted, names->count, sizeof names->sorted[0], name);
}

/* The keywords of an entry. An entry is a YAML map with `from`, `to` and so on. An event consists
 * of one entry or a list of entries. */
enum entry_word {
    ENTRY_FROM,
    ENTRY_TO,
    ENTRY_WHEN,
    ENTRY_REQUIRES,
    ENTRY_ACCEPTS,
    ENTRY_SET,
    ENTRY_SPENDS,
    ENTRY_SUPPLIES, /* These three are in the sequence of enum machine_supply. */
    ENTRY_REMOVES,
    ENTRY_SETS,
    ENTRY_THEN,
    ENTRY_RESTART,
    ENTRY_ROLES,
    ENTRY_WORDS
};

/* The keywords of an entry with their values in the source. In `struct draft`, rules[i] was read
 * from entries[i]. */
struct draft_entry {
    struct pair words[ENTRY_WORDS];
};

/* An event that leads from one state to one state. For an entry of `create`, only `to` and `rule`
 * are used. */
struct draft_edge {
    uint16_t event, from, to;
    uint32_t rule; /* Index into `rules` and `entries`. */
};

/* YAML nodes that are kept so that later errors can report their position; NULL if the source does
 * not have them. */
struct draft_attribute {
    struct pair min, max, money;
};
struct draft_state {
    const struct node *timeout_key, *has, *holds;
    const struct node *timeout_events[MACHINE_TIMEOUTS_MAX];
};

/* A comparison of an attribute with nil. */
struct draft_nil_test {
    const struct draft_nil_test *next;
    struct node place;
    uint16_t attribute;
    bool missing; /* `= nil` instead of `!= nil`. */
};

struct code_needs;
struct machine_others;

struct draft {
    struct bytes source;
    struct arena *arena;
    struct machine_findings *findings;
    const struct machine_others *others; /* May be NULL. */
    struct definition definition;        /* draft_finish() fills its rules and edges. */
    struct draft_names attributes, kinds, states, events, calendars;
    const struct node *version;
    struct draft_name create; /* The event `create`, which is not in `events`. */
    struct draft_attribute *attribute_nodes;
    struct draft_state *state_nodes;
    struct draft_edge *edges;     /* In the order of the source. */
    struct draft_edge *creations; /* The entries of `create`, in the same order. */
    struct definition_rule *rules;
    struct draft_entry *entries;
    uint32_t edges_count, creations_count, rules_count;
    const struct draft_nil_test *nil_tests;
    /* held_prepare() (checks/held.h) fills these fields. set_needs[i] has the attributes that must
     * be present for the expression in the definition's sets[i] to have a value. `edges_by_state`
     * has all edges, sorted by the state that they leave: those of state s begin at first_edge[s]
     * and end before first_edge[s + 1]. */
    struct code_needs *set_needs;
    uint32_t *first_edge;
    const struct draft_edge **edges_by_state;
    /* Set if an error prevented reading an edge, or the attribute of an effect or of a kind of
     * resources. The tables may then contain invalid indexes, so draft_check() does nothing. */
    bool edges_unknown;
    /* Set if an error prevented reading a set of attributes. Checks that need all sets are then
     * skipped. */
    bool sets_unknown;
};

/* Fills a draft from the YAML in `root` (tree.h). The draft must be zeroed except source, arena,
 * findings and others. Returns false if too little could be read to check the definition as a
 * whole. The caller frees the definition in both cases. */
bool draft_read(struct draft *draft, const struct node *root);

/* Sorts rules and edges into the definition's tables. Requires a draft without errors. */
void draft_finish(struct draft *draft);

/* These macros add an error or a warning about a YAML node. Both evaluate to false. */
#define DRAFT_ERROR(draft, node, ...)                                                              \
    findings_error((draft)->source, (node)->at, (draft)->findings, __VA_ARGS__)
#define DRAFT_WARNING(draft, node, ...)                                                            \
    findings_warning((draft)->source, (node)->at, (draft)->findings, __VA_ARGS__)
#define DRAFT_HARM(draft, node, harm, ...)                                                         \
    findings_harm((draft)->source, (node)->at, (draft)->findings, harm, __VA_ARGS__)

#endif
