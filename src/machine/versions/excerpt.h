/*
 * excerpt: hashes one part of a definition, such as a state, so that two versions can be compared.
 *
 * An *excerpt* is a copy of the definition with only that part, in which attributes, events and
 * kinds have their indexes of the old version. Its hash is that of its compiled form. Every keyword
 * is in the compiled form, so it counts unless the code here or in changes.c clears it.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_VERSIONS_EXCERPT_H
#define MACHINE_VERSIONS_EXCERPT_H

#include "common/arena.h"
#include "opened.h"

struct excerpts {
    const struct machine *version, *old;
    /* By attribute of `version`: its index in `old`, or -1. */
    int32_t attributes[QO_DECLARED_ATTRIBUTES_MAX];
    struct definition heading; /* The definition without its parts. */
    bool has_new_name;         /* The current excerpt refers to a part that `old` does not have. */
    struct arena arena;
    struct buf encoded;
    uint64_t cost; /* Bytes encoded so far. */
};

/* `version` is `old`, or a linked later version. */
void excerpts_open(struct excerpts *excerpts, const struct machine *version,
                   const struct machine *old);
void excerpts_close(struct excerpts *excerpts);

/* Each of these takes a part of `version`, and ignores its name. */
uint64_t excerpt_heading(struct excerpts *excerpts);
uint64_t excerpt_attribute(struct excerpts *excerpts, struct definition_attribute attribute);
uint64_t excerpt_kind(struct excerpts *excerpts, struct definition_kind kind);
uint64_t excerpt_state(struct excerpts *excerpts, struct definition_state state);
uint64_t excerpt_rule(struct excerpts *excerpts, struct definition_rule rule);
uint64_t excerpt_owner(struct excerpts *excerpts, struct definition_owner owner);

/* Returns the attributes of the set that `version` shares with `other`, an older or newer one. */
struct attribute_set excerpt_shared(const struct excerpts *excerpts, struct attribute_set set,
                                    const struct machine *other);

#endif
