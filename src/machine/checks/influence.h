/*
 * influence: follows the values of attributes through `set` and `with`, also into other machines,
 * to the places that an owner should not decide. States are disregarded: each assignment may follow
 * each other one.
 *
 * Thread: any. Memory: everything is in the draft's arena.
 */
#ifndef MACHINE_CHECKS_INFLUENCE_H
#define MACHINE_CHECKS_INFLUENCE_H

#include "language/draft.h"

/* At either limit, no further machine is examined. */
enum {
    INFLUENCE_MACHINES_MAX = 64,
    INFLUENCE_STEPS_MAX = 200000, /* Entries, assignments, and candidates for a receiver. */
};

enum stake {
    STAKE_ID, /* The order that an effect reaches. */
    STAKE_OWNER,
    STAKE_MONEY,
    STAKE_SUPPLY,
    STAKE_HELD_SUM, /* A held count that grows with each event, so a limit per event is useless. */
    STAKE_HELD,
    STAKES
};

/* The attribute at which a value arrives. */
struct destination {
    const struct definition *definition; /* NULL if the value decides nothing. */
    uint16_t attribute;
    enum stake stake;
    bool passes_draft; /* The way there includes an attribute of the draft. */
};

struct influence;

/* Examines the draft, which must have no errors, the stored machines that have owners, and the
 * machines to which these send values. */
struct influence *influence_find(struct draft *draft);
/* Returns an examined machine, or NULL after the last one. Number 0 is the draft. */
const struct definition *influence_machine(const struct influence *influence, uint32_t number);
/* Fills `out`, by attribute, with the first stake that a value decides if the rule accepts it. */
void influence_of_rule(const struct influence *influence, uint32_t number,
                       const struct definition_rule *rule, struct destination *out);

#endif
