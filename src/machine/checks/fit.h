/*
 * fit: compares an effect with the definition of the order that receives it. Effects are not
 * checked against `roles`, so roles never matter here.
 *
 * Thread: any; pure. The definitions must be finished (draft_finish()) or decoded.
 */
#ifndef MACHINE_CHECKS_FIT_H
#define MACHINE_CHECKS_FIT_H

#include "language/draft.h"

struct fit {
    const struct definition *sender;
    const struct definition_effect *effect; /* One of the sender's. */
    const struct definition *receiver;
};

struct misfit {
    char reason[QO_ERROR_MESSAGE_MAX + 1]; /* About the receiver, such as "requires `cents`". */
    const char *remedy;                    /* For the author of the sender. May be NULL. */
};

/* Returns false and fills `misfit_out` if the receiver refuses the effect, whatever the state and
 * the values of the two orders are. */
bool fit_is_possible(const struct fit *fit, struct misfit *misfit_out);

/* Returns true and fills `misfit_out` if the receiver may refuse the effect in cases in which its
 * previous version, `before`, accepts it. The effect must be possible with both versions. */
bool fit_is_narrower(const struct fit *fit, const struct definition *before,
                     struct misfit *misfit_out);

/* Returns the machine of the receiving order if the definition creates that order, with this effect
 * or with another one. Otherwise returns BYTES_NONE. */
struct bytes fit_created_machine(const struct definition *sender,
                                 const struct definition_effect *effect);

/* These two functions also accept an unfinished draft. The first returns the draft's definition or
 * the latest stored one with this name, or NULL. */
const struct definition *fit_find_machine(const struct draft *draft, struct bytes name);
/* Like fit_created_machine(), but also assumes that an attribute such as `payment` or `payment_id`
 * refers to the machine `payment`, if that exists. */
struct bytes fit_guess_machine(const struct draft *draft, const struct definition *sender,
                               const struct definition_effect *effect);

#endif
