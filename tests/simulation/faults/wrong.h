/*
 * wrong: the last fault of some runs, which stands for a bug or faulty memory. One member, usually
 * the leader, executes creations that are not in the log. From then on it numbers its events
 * differently, and proposes leases, timeouts, removals and erasures that do not fit the others.
 * Notes with digests are lost for a while, so that it has time for that.
 *
 * The other members must continue to match the model. The wrong member must end within a second
 * after digests arrive again, and must match the model after a rebuild. Until then, its answers are
 * not checked.
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_WRONG_H
#define SIMULATION_WRONG_H

#include <stdbool.h>

#include "apply/apply.h"

/* Returns after the wrong member has ended and its state was discarded, or at once if the other
 * members are too few for a majority. Call it when all members have caught up. */
void wrong_play(void);

/* Returns the member whose state is wrong, or 0. */
unsigned wrong_member(void);
/* Reports whether the log may have entries of a wrong leader. */
bool wrong_has_begun(void);
bool wrong_loses_digests(void);

/* The wrong member calls these before and after it executes an entry. They add the creations to the
 * first entry, and remove their results. */
struct bytes wrong_alter_entry(struct bytes entry);
void wrong_hide_results(struct apply_results *results);

#endif
