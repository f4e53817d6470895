/* inside: the parts of a rehearsal that only this module may use. Thread: one at a time. */
#ifndef REHEARSAL_INSIDE_H
#define REHEARSAL_INSIDE_H

#include "rehearsal/rehearsal.h"

struct apply *rehearsal_apply(struct rehearsal *rehearsal);

#endif
