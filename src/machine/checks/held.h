/*
 * held: computes from a definition which attributes an order is sure to have in each state,
 * whichever events led there.
 *
 * An order has the attributes that are required, and those that its earlier events required or set.
 * If an event lists an attribute under `accepts`, a command can remove the attribute by sending
 * nil. held_solve() ignores such removals. They cannot take away an attribute that the next state
 * demands with `has`, because such a command is refused at run time. held_solve_kept() takes the
 * removals into account.
 *
 * Thread: any; pure.
 */
#ifndef MACHINE_CHECKS_HELD_H
#define MACHINE_CHECKS_HELD_H

#include "language/draft.h"

/* Fills the tables that the other functions need in the draft, the definition that is being
 * compiled. Call it after all events have been parsed. */
void held_prepare(struct draft *draft);

/* The attributes with `required: true`. */
struct attribute_set held_required(const struct draft *draft);

/* Returns the attributes that an order has after an event, given the attributes `before` the event.
 * In the definition, an event has one or more entries: YAML maps with `from`, `to` and other
 * keywords. `entry` is the index of the entry that applies, in draft->entries. */
struct attribute_set held_after(const struct draft *draft, uint32_t entry,
                                struct attribute_set before);

/* Finds the attributes that every order in a state has, and stores them in `held`, by state. Begins
 * with all attributes, and removes each attribute that is missing on at least one path to the
 * state. */
void held_solve(const struct draft *draft, struct attribute_set *held);

/* Like held_solve(), but assumes that an order that leaves a state has all attributes under its
 * `has`. So a state that violates its `has` does not make the states after it violate theirs. If
 * no state violates it, the results are the same. */
void held_solve_trusting_has(const struct draft *draft, struct attribute_set *held);

/* Finds the attributes that some order in a state may have. Begins with none, and adds each
 * attribute that is provided on at least one path to the state. */
void held_solve_possible(const struct draft *draft, struct attribute_set *possible);

/* Removes from the result of held_solve() the attributes that some order in the state may no longer
 * have, because a command has removed them with nil. */
void held_solve_kept(const struct draft *draft, struct attribute_set *held);

#endif
