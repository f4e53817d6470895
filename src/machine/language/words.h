/*
 * words: reads the keys of a map that has a fixed vocabulary, and reports the wrong ones.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_WORDS_H
#define MACHINE_LANGUAGE_WORDS_H

#include "draft.h"

struct vocabulary {
    const char *owner; /* Describes the map in errors, such as "a state". */
    const char *words[12];
};

/* Fills `pairs_out` with the key and value of each of the `count` words. An unknown key is an
 * error. If it resembles one of the words, its value is used for that word. */
void words_read(struct draft *draft, const struct node *map, const struct vocabulary *vocabulary,
                uint32_t count, struct pair *pairs_out);

/* Adds an error and returns false if the map does not have the key with the index `word` in the
 * vocabulary. */
bool words_need(struct draft *draft, const struct node *map, const struct vocabulary *vocabulary,
                const struct pair *pairs, uint32_t word);

/* Like words_need(), but for several keys. Adds one error for all missing keys. */
bool words_need_all(struct draft *draft, const struct node *map,
                    const struct vocabulary *vocabulary, const struct pair *pairs,
                    const uint32_t *words, uint32_t count);

#endif
