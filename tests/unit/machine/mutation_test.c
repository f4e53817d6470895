/*
 * Goal: the compiler either rejects a text, with a position and a reason that can be shown to a
 * client, or compiles it. If it compiles, machine_open() accepts the result, the machine can decide
 * events, and a second compilation gives the same bytes.
 * Method: the definitions in cluster/machines with a few characters, words or lines changed.
 */
#include "support/test.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "common/arena.h"
#include "common/limits.h"
#include "machine/machine.h"
#include "support/seed.h"

enum { ROUNDS = SEED_ROUNDS(6000), SOURCES_MAX = 64 };

static struct buf sources[SOURCES_MAX];
static size_t sources_count;

static void
expect_showable(const struct machine_error *error)
{
    size_t size = strnlen(error->why, sizeof error->why);
    assert_true(error->line >= 1 && error->column >= 1);
    assert_in_range(size, 1, QO_ERROR_MESSAGE_MAX);
    for (size_t i = 0; i < size; i++) {
        assert_true((uint8_t)error->why[i] >= 0x20);
    }
}

/* Tries every event in every state, without attributes. The event must be refused as an invalid
 * transition if, and only if, machine_allowed() does not list it. */
static void
expect_decidable(const struct machine *machine)
{
    struct buf out = {0};
    struct arena arena = {0};
    uint16_t allowed[QO_EVENTS_MAX];
    for (uint16_t state = 0; state < machine_state_count(machine); state++) {
        uint32_t count = machine_allowed(machine, state, allowed), next = 0;
        for (uint16_t event = 0; event < machine_event_count(machine); event++) {
            struct machine_command command = {.state = state,
                                              .event = event,
                                              .id = bytes_text("o-1"),
                                              .actor = bytes_text("timer"),
                                              .now = 1,
                                              .version = 2,
                                              .arena = &arena};
            struct machine_step step;
            struct machine_refusal refusal = {.when = BYTES_NONE};
            enum qo_error error = machine_transition(machine, &command, &out, &step, &refusal);
            bool listed = next < count && allowed[next] == event;
            assert_int_equal(error == QO_INVALID_TRANSITION && refusal.when.data == NULL, !listed);
            next += listed;
        }
        assert_int_equal(next, count);
    }
    buf_free(&out);
    arena_free(&arena);
}

/* Checks the goal above for one text. Returns whether the text is a valid definition. */
static bool
expect_rejected_or_usable(struct bytes text)
{
    struct buf compiled = {0}, again = {0};
    struct machine_error error;
    bool usable = machine_compile(text, &compiled, &error) == QO_OK;
    if (usable) {
        struct machine *machine = machine_open(buf_bytes(&compiled));
        assert_non_null(machine);
        assert_int_equal(machine_compile(text, &again, &error), QO_OK);
        assert_true(bytes_equal(buf_bytes(&compiled), buf_bytes(&again)));
        expect_decidable(machine);
        machine_close(machine);
    } else {
        expect_showable(&error);
        assert_int_equal(compiled.size, 0);
    }
    buf_free(&compiled);
    buf_free(&again);
    return usable;
}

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
    assert_int_equal(glob(QO_SOURCE_DIR "/cluster/machines/*.yaml", 0, NULL, &found), 0);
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
