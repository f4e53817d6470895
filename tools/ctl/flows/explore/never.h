/*
 * never: the `never` lines of a flow, which state situations that must not occur.
 *
 * A rule may name an order before it exists. So each part of a rule is compiled when its order
 * appears, for the machine that the order then has.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_NEVER_H
#define CTL_EXPLORE_NEVER_H

#include <jansson.h>

#include "flows/flow.h"
#include "rehearsal/situation.h"

struct never_part;

/* A zeroed struct has no rules. */
struct never_rules {
    struct never_part *first, *last;
    struct arena arena;
    /* Set by a check that returns false. */
    uint32_t line;   /* The line of the rule. */
    bool is_invalid; /* The rule itself is wrong. Otherwise its situation has occurred. */
    struct buf why;
};

/* Adds the rule of a FLOW_NEVER step. */
void never_add(struct never_rules *rules, const struct flow_step *step, uint32_t line);
void never_free(struct never_rules *rules);

/* Each of these returns false if a rule is broken or invalid. */
bool never_check_rehearsal(struct never_rules *rules, struct rehearsal *rehearsal);
bool never_check_situation(struct never_rules *rules, const struct situation *situation);
/* Call it at the end of the flow: a rule is invalid if one of its orders has never appeared.
 * `is_cut_short` is set after a search that has stopped at its bound. */
bool never_check_orders(struct never_rules *rules, bool is_cut_short);
/* Appends the message about an order that has not appeared. */
void never_explain_absence(struct buf *why, struct bytes id, bool is_cut_short);
/* Returns the lines of the rules that read `now`, as a list of strings. */
json_t *never_on_now(const struct never_rules *rules);

/* Calls `each` with the code of each expression that may apply to orders of the definition, in a
 * search that begins at `start`. */
typedef void never_code_fn(void *context, struct bytes code);
void never_each_code(struct never_rules *rules, const struct situation *start,
                     const struct definition *definition, never_code_fn *each, void *context);

#endif
