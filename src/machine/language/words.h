/*
 * words: reads a YAML map whose keys must come from a fixed list of words (a vocabulary), and
 * reports wrong keys.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_WORDS_H
#define MACHINE_LANGUAGE_WORDS_H

#include "draft.h"

struct vocabulary {
    const char *owner; /* Describes the map in errors, such as "a state". */
    const char *words[15];
};

/* For each of the first `count` words of the vocabulary, stores its key and value from `map` in
 * `pairs_out`, at the index of the word. The key is NULL if the map does not have the word. An
 * unknown key is an error. If it looks like a misspelling of a word, its value is still used for
 * that word. */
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
