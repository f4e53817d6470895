/*
 * repeats: finds the rows of an order that earlier commands have sent, and numbers the others.
 *
 * Each event of the history can be claimed by one row, so two equal rows need two events. A row
 * claims an event by its time, state and values, so the sequence of rows does not matter. A
 * row from a file of refused rows claims only the event with its id, because the equal rows that
 * were accepted are missing from that file.
 *
 * Thread: main. Memory: the rows of one order. Time: its rows multiplied by its events.
 */
#ifndef CTL_SEND_REPEATS_H
#define CTL_SEND_REPEATS_H

#include "send/sending.h"

/* Sets the id, `match`, `must_apply` and `is_outdated` of `first` and all later rows of its order.
 * `order` is null if it does not exist. `history` lists its events, oldest first. */
void repeats_find(struct sending *sending, struct row *first, json_t *order, json_t *history);

#endif
