/*
 * choices: lists the commands that a search tries on an order.
 *
 * Entries with `roles: []` are skipped. The actors are: none, each actor in the flows, and the
 * strings that a condition reads together with `actor`. If such a string is in the order, the
 * stranger `actor-1` is tried too.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_CHOICES_H
#define CTL_EXPLORE_CHOICES_H

#include "flows/explore/never.h"
#include "flows/explore/samples.h"

/* The most combinations of values and actors that are tried for one entry in one situation. */
enum { CHOICES_OF_ENTRY_MAX = 10000 };

struct choices;

/* Examines the definitions of the rehearsal for a search from `start`. Borrows `samples`. */
struct choices *choices_open(struct rehearsal *rehearsal, const struct situation *start,
                             const struct samples *samples, struct never_rules *rules);
void choices_close(struct choices *choices);

/* Returns the argument for situation_digest(). */
const struct probe_weights *choices_weights(const struct choices *choices);
/* Applies probe_ignore_sums() to these weights. Returns false if nothing has changed. */
bool choices_ignore_sums(struct choices *choices);

/* Returns a list with tried_json() of each attribute for which choices_each() has chosen values. */
json_t *choices_tried(const struct choices *choices);

/* Calls `each` with every command for the order, until it returns false. The command is valid
 * during the call. Returns false if some commands were omitted. */
typedef bool choices_fn(void *context, const struct trial_command *command);
bool choices_each(struct choices *choices, const struct situation *situation,
                  const struct situation_order *order, choices_fn *each, void *context);

#endif
