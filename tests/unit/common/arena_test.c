/*
 * Goal: the size of an arena depends on its largest use, not on the number of uses. A use ends with
 *     arena_reset().
 * Method: many uses with pieces of varying sizes, like those of entries and messages.
 */
#include "support/test.h"

#include "common/arena.h"

enum { PIECE_MIN = 100 * 1024, STEP = 1024, STEPS = 20 };

static void
does_not_grow_with_the_number_of_uses(void **state)
{
    struct arena arena = {0};
    (void)state;
    for (size_t first = 0; first < STEPS; first++) {
        for (size_t second = 0; second < STEPS; second++) {
            uint8_t *a = arena_alloc(&arena, PIECE_MIN + first * STEP);
            uint8_t *b = arena_alloc(&arena, PIECE_MIN + second * STEP);
            memset(a, 1, PIECE_MIN + first * STEP);
            memset(b, 2, PIECE_MIN + second * STEP);
            assert_int_equal(a[0] + a[PIECE_MIN - 1], 2);
            arena_reset(&arena);
        }
    }
    assert_in_range(arena_capacity(&arena), 2 * PIECE_MIN, 2 * (PIECE_MIN + STEPS * STEP));
    arena_free(&arena);
}

static void
wastes_little_on_pieces_as_large_as_a_chunk(void **state)
{
    enum { PIECE = 65600, PIECES = 300 };
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < PIECES; i++) {
        (void)arena_alloc(&arena, PIECE);
        (void)arena_alloc(&arena, 8);
    }
    assert_in_range(arena_capacity(&arena), PIECES * PIECE, PIECES * PIECE / 4 * 5);
    arena_free(&arena);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(does_not_grow_with_the_number_of_uses),
        cmocka_unit_test(wastes_little_on_pieces_as_large_as_a_chunk),
    };
    return cmocka_run_group_tests_name("common/arena", tests, NULL, NULL);
}
