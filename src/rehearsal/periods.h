/* periods: applies `keep` and `forget` in a rehearsal, as a leader would. Thread: one at a time. */
#ifndef REHEARSAL_PERIODS_H
#define REHEARSAL_PERIODS_H

#include "rehearsal/rehearsal.h"

/* Forgets and removes all orders whose period is over at the rehearsal's current time. */
void periods_apply(struct rehearsal *rehearsal);

#endif
