/*
 * seed: the random generator of all tests. The same seed repeats a run.
 */
#ifndef SUPPORT_SEED_H
#define SUPPORT_SEED_H

#include <stdint.h>

/* The number of rounds of a random test. With AddressSanitizer, each round takes much longer, and
 * a tenth of the rounds is sufficient to find memory errors. `tests/run` runs all rounds in another
 * build. */
#if defined(__SANITIZE_ADDRESS__)
#define SEED_ROUNDS(all) ((all) / 10)
#else
#define SEED_ROUNDS(all) (all)
#endif

/* Returns the seed in the environment variable QO_SEED, or a new seed if it is not set. Prints the
 * seed. */
uint64_t seed_init(void);

/* Returns the next random number, by splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom
 * number generators, OOPSLA 2014). */
uint64_t seed_next(uint64_t *state);

/* Returns a random number in [0, bound). `bound` must not be 0. */
uint64_t seed_below(uint64_t *state, uint64_t bound);

#endif
