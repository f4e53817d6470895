/*
 * sequence: sorts the rows of each order, oldest first. Carriers and banks often list the newest
 * row first, and sending them that way would leave an order in an outdated state.
 *
 * The dated rows of an order only exchange their places with each other. Request ids do not depend
 * on the result, because repeats.h finds a row's event by its time, state and values.
 *
 * Thread: main. Memory: a copy of one order's `struct row`s.
 */
#ifndef CTL_SEND_SEQUENCE_H
#define CTL_SEND_SEQUENCE_H

#include "send/rows.h"

/* Call this directly after rows_read(). */
void sequence_sort(struct rows *rows);

#endif
