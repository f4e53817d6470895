/*
 * Goal: the compiler has the property in property.h for any text.
 * Method: the definitions in cluster/definitions with a few characters, words or lines changed.
 */
#include "support/test.h"

#include <glob.h>
#include <stdio.h>

#include "support/seed.h"
#include "unit/machine/property.h"

enum { ROUNDS = SEED_ROUNDS(6000), SOURCES_MAX = 64 };

static struct buf sources[SOURCES_MAX];
static size_t sources_count;

/* Replaces some bytes by a piece of another definition. The piece may have another size. */
static void
change_text(struct buf *text, uint64_t *seed)
{
    const struct buf *other = &sources[seed_below(seed, sources_count)];
    size_t at = seed_below(seed, text->size), from = seed_below(seed, other->size);
    size_t gone = seed_below(seed, 12), come = seed_below(seed, 12);
    gone = gone < text->size - at ? gone : text->size - at;
    come = come < other->size - from ? come : other->size - from;
    struct buf changed = {0};
    buf_append(&changed, text->data, at);
    buf_append(&changed, other->data + from, come);
    buf_append(&changed, text->data + at + gone, text->size - at - gone);
    buf_free(text);
    *text = changed;
}

static void
changed_definitions_are_rejected_or_usable(void **state)
{
    uint64_t seed = seed_init();
    uint32_t usable = 0;
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        const struct buf *source = &sources[seed_below(&seed, sources_count)];
        struct buf text = {0};
        buf_append(&text, source->data, source->size);
        for (uint64_t changes = 1 + seed_below(&seed, 3); changes > 0 && text.size > 0; changes--) {
            change_text(&text, &seed);
        }
        usable += expect_rejected_or_usable(buf_bytes(&text));
        buf_free(&text);
    }
    /* If nearly all or no changed texts were valid, the changes would test nothing. */
    assert_in_range(usable, ROUNDS / 50, ROUNDS - ROUNDS / 50);
}

static int
read_sources(void **state)
{
    glob_t found;
    char piece[4096];
    (void)state;
    assert_int_equal(glob(QO_SOURCE_DIR "/cluster/definitions/*.yaml", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc && i < SOURCES_MAX; i++) {
        FILE *file = fopen(found.gl_pathv[i], "r");
        assert_non_null(file);
        for (size_t size; (size = fread(piece, 1, sizeof piece, file)) > 0;) {
            buf_append(&sources[i], piece, size);
        }
        (void)fclose(file);
        assert_true(sources[i].size > 0);
        sources_count++;
    }
    globfree(&found);
    return 0;
}

static int
free_sources(void **state)
{
    (void)state;
    for (size_t i = 0; i < sources_count; i++) {
        buf_free(&sources[i]);
    }
    return 0;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changed_definitions_are_rejected_or_usable),
    };
    return cmocka_run_group_tests_name("machine/mutation", tests, read_sources, free_sources);
}
