/*
 * Goal: every definition with rules has exactly one compiled form, and diagrams of it can be drawn.
 * A definition *has rules* if it uses keywords such as `when`, `set` or `resources`
 * (docs/reference/rules.md). Its compiled form is the byte string that the compiler
 * produces.
 * Method: random definitions. Each is compiled twice, the second time with its keys and sets in
 * another sequence. Both forms must have the same bytes. If a form is decoded and encoded again,
 * its bytes must not change either. This also holds for forms with random errors that can still be
 * decoded.
 */
#include "support/test.h"

#include "language/definition.h"
#include "support/seed.h"
#include "tools/picture.h"
#include "unit/machine/author.h"
#include "unit/machine/support.h"

static void
expect_same_form(struct bytes form, const char *source)
{
    struct definition definition = {0};
    struct buf again = {0};
    if (!definition_decode(form, &definition)) {
        fail_msg("cannot be opened: %s", source);
    }
    definition_encode(&again, &definition);
    if (!bytes_equal(buf_bytes(&again), form)) {
        fail_msg("encodes to other bytes: %s", source);
    }
    definition_free(&definition);
    buf_free(&again);
}

static void
expect_pictures(struct bytes form)
{
    struct machine *machine = machine_open(form);
    struct buf out = {0};
    assert_non_null(machine);
    picture_dot(machine, &out);
    picture_mermaid(machine, &out);
    buf_free(&out);
    machine_close(machine);
}

/* Changes some bytes of the form. If it can still be decoded, encoding must return exactly these
 * changed bytes. */
static void
expect_changed_forms_rejected_or_preserved(struct bytes form, uint64_t *prng, const char *source)
{
    enum { CHANGES = 20 };
    uint8_t *changed = mem_alloc(form.size);
    for (uint32_t round = 0; round < CHANGES; round++) {
        memcpy(changed, form.data, form.size);
        for (uint64_t n = 1 + seed_below(prng, 3); n > 0; n--) {
            changed[seed_below(prng, form.size)] = (uint8_t)seed_next(prng);
        }
        struct definition definition = {0};
        if (definition_decode(bytes_make(changed, form.size), &definition)) {
            expect_same_form(bytes_make(changed, form.size), source);
            expect_pictures(bytes_make(changed, form.size));
        }
        definition_free(&definition);
    }
    mem_free(changed);
}

static void
random_definitions_have_one_form(void **state)
{
    enum { ROUNDS = SEED_ROUNDS(3000) };
    uint64_t prng = seed_init();
    uint32_t accepted = 0;
    struct arena arena = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        uint64_t content = seed_next(&prng);
        struct author first = {.content = content, .arena = &arena};
        struct author second = {.content = content, .order = seed_next(&prng) | 1, .arena = &arena};
        const char *source = definition_text(&first), *shuffled = definition_text(&second);
        struct buf form = {0}, other = {0};
        struct machine_error error, other_error;
        enum qo_error result = machine_compile(bytes_text(source), &form, &error);
        if (machine_compile(bytes_text(shuffled), &other, &other_error) != result) {
            fail_msg("only one of these is accepted (%s):\n%s%s",
                     result == QO_OK ? other_error.why : error.why, source, shuffled);
        }
        if (result == QO_OK) {
            accepted++;
            if (form.size != other.size ||
                memcmp(form.data + COMPILED_HEADER_SIZE, other.data + COMPILED_HEADER_SIZE,
                       form.size - COMPILED_HEADER_SIZE) != 0) {
                fail_msg("these have different forms:\n%s%s", source, shuffled);
            }
            expect_same_form(buf_bytes(&form), source);
            expect_pictures(buf_bytes(&form));
            expect_changed_forms_rejected_or_preserved(buf_bytes(&form), &prng, source);
        }
        buf_free(&form);
        buf_free(&other);
        arena_reset(&arena);
    }
    arena_free(&arena);
    if (accepted < ROUNDS / 4) {
        fail_msg("only %u of %u were accepted: this tests too little", accepted, (unsigned)ROUNDS);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_definitions_have_one_form),
    };
    return cmocka_run_group_tests_name("machine/random", tests, NULL, NULL);
}
