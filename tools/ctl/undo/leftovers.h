/*
 * leftovers: names the effects that a plain amendment leaves in place.
 *
 * Thread: main.
 */
#ifndef CTL_UNDO_LEFTOVERS_H
#define CTL_UNDO_LEFTOVERS_H

#include "ctl.h"

/* Prints notes for the amendment of `order amend`, which gives the order this version. */
void leftovers_print(struct ctl *ctl, const char *id, uint64_t version);

#endif
