/*
 * sieve: the hashes of the ids of the orders in some states.
 *
 * An attribute index has the orders of all states, and most of them have usually ended. A search
 * for a few states would have to read the record of each order to learn its state. With a sieve, it
 * skips the other orders by their ids, which costs far less. The sieve is built from the lists of
 * the states, also without reading a record.
 *
 * Every order in the selected lists passes. Other orders may pass too, so the caller still checks
 * the record.
 *
 * Thread: the one that began the view.
 */
#ifndef STORE_SIEVE_H
#define STORE_SIEVE_H

#include "store/store.h"

/* The most rows that a sieve has, which then takes 16 MiB, and the most rows of an index that one
 * search skips. Guessed: each takes a fraction of a second. */
#define STORE_SIEVE_ROWS_MAX (1u << 20)

struct store_sieve;

/* Selects the rows of the ascending `listing` that are in `spans`, or all if that is NULL. Returns
 * NULL if there are more than STORE_SIEVE_ROWS_MAX. */
struct store_sieve *store_sieve_open(struct store_view *view, const struct store_listing *listing,
                                     const struct store_spans *spans);
bool store_sieve_passes(const struct store_sieve *sieve, struct bytes id);
/* Stops the orders of a state from passing. */
void store_sieve_drop(struct store_sieve *sieve, uint16_t state);
/* `sieve` may be NULL. */
void store_sieve_close(struct store_sieve *sieve);

#endif
