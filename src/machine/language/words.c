/* See words.h. Thread: any. */
#include "words.h"

#include <stdio.h>

#include "common/nearest.h"

enum { LIST_SIZE = 160 }; /* Room for the longest result of list_words(). */

/* Writes "a, b and c", with `quote` around each word. */
static void
list_words(const struct vocabulary *vocabulary, uint32_t count, const char *quote, char *out,
           size_t size)
{
    size_t used = 0;
    out[0] = '\0';
    for (uint32_t i = 0; i < count; i++) {
        const char *between = i == 0 ? "" : i + 1 == count ? " and " : ", ";
        int more = snprintf(out + used, size - used, "%s%s%s%s", between, quote,
                            vocabulary->words[i], quote);
        QO_ASSERT(more > 0 && (size_t)more < size - used);
        used += (size_t)more;
    }
}

/* Translates a keyword of another state machine language into Quorder's keyword. Returns NULL if
 * the word is unknown. */
static const char *
translate_word(struct bytes foreign)
{
    static const char *const words[][2] = {
        {"guard", "when"},
        {"if", "when"},
        {"condition", "when"},
        {"target", "to"},
        {"next", "to"},
        {"dest", "to"},
        {"source", "from"},
        {"src", "from"},
        {"transitions", "events"},
        {"start", "initial"},
        {"initialState", "initial"},
        {"fields", "attributes"},
        {"properties", "attributes"},
        {"enum", "values"},
        {"name", "machine"},
    };
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (bytes_equal(foreign, bytes_text(words[i][0]))) {
            return words[i][1];
        }
    }
    return NULL;
}

/* Returns the index of the word that an unknown key probably means, or `count` if there is none. */
static uint32_t
guess_word(const struct node *key, const struct vocabulary *vocabulary, uint32_t count)
{
    struct nearest nearest = {.typed = key->text};
    const char *translated = translate_word(key->text);
    for (uint32_t i = 0; i < count; i++) {
        nearest_try(&nearest, bytes_text(vocabulary->words[i]));
        if (translated != NULL && strcmp(translated, vocabulary->words[i]) == 0) {
            return i;
        }
    }
    for (uint32_t i = 0; i < count && nearest.name.data != NULL; i++) {
        if (bytes_equal(nearest.name, bytes_text(vocabulary->words[i]))) {
            return i;
        }
    }
    return count;
}

/* Adds an error about an unknown key. Returns the index of the word that was probably meant.
 * Returns `count` if there is no such word, or if the key contains a colon or an odd character. */
static uint32_t
report_unknown_word(struct draft *draft, const struct node *key,
                    const struct vocabulary *vocabulary, uint32_t count)
{
    uint32_t meant = guess_word(key, vocabulary, count);
    char words[LIST_SIZE];
    if (tree_has_odd_character(draft->source, key, draft->findings)) {
        return count;
    }
    if (memchr(key->text.data, ':', key->text.size) != NULL) {
        (void)DRAFT_ERROR(draft, key, "unknown key `%s`: write a space after the colon",
                          QUOTE(key->text));
        return count;
    }
    if (meant < count) {
        (void)DRAFT_ERROR(draft, key, "unknown key `%s`: did you mean `%s`?", QUOTE(key->text),
                          vocabulary->words[meant]);
        return meant;
    }
    list_words(vocabulary, count, "", words, sizeof words);
    (void)DRAFT_ERROR(draft, key, "unknown key `%s`: %s can have %s", QUOTE(key->text),
                      vocabulary->owner, words);
    return count;
}

void
words_read(struct draft *draft, const struct node *map, const struct vocabulary *vocabulary,
           uint32_t count, struct pair *pairs_out)
{
    QO_PRE(map->kind == NODE_MAP);
    memset(pairs_out, 0, count * sizeof pairs_out[0]);
    for (const struct node *key = map->first; key != NULL; key = key->next->next) {
        uint32_t word = 0;
        while (word < count && !bytes_equal(key->text, bytes_text(vocabulary->words[word]))) {
            word++;
        }
        if (word == count) {
            word = report_unknown_word(draft, key, vocabulary, count);
            draft->edges_unknown = draft->edges_unknown || word == count;
        }
        if (word == count) {
            continue;
        }
        if (pairs_out[word].key != NULL) {
            (void)DRAFT_ERROR(draft, key, "duplicate key `%s`: keep one of them",
                              vocabulary->words[word]);
        } else {
            pairs_out[word] = (struct pair){key, key->next};
        }
    }
}

bool
words_need(struct draft *draft, const struct node *map, const struct vocabulary *vocabulary,
           const struct pair *pairs, uint32_t word)
{
    return pairs[word].key != NULL || DRAFT_ERROR(draft, map, "%s needs `%s`: add it",
                                                  vocabulary->owner, vocabulary->words[word]);
}

bool
words_need_all(struct draft *draft, const struct node *map, const struct vocabulary *vocabulary,
               const struct pair *pairs, const uint32_t *words, uint32_t count)
{
    struct vocabulary missing = {.owner = vocabulary->owner};
    uint32_t missing_count = 0;
    char list[LIST_SIZE];
    for (uint32_t i = 0; i < count; i++) {
        if (pairs[words[i]].key == NULL) {
            missing.words[missing_count++] = vocabulary->words[words[i]];
        }
    }
    list_words(&missing, missing_count, "`", list, sizeof list);
    return missing_count == 0 || DRAFT_ERROR(draft, map, "%s needs %s: add %s", missing.owner, list,
                                             missing_count == 1 ? "it" : "them");
}
