/*
 * Goal: any JSON value of a request reaches a node and returns unchanged, or is rejected.
 * Method: random values pass through MessagePack and the gateway's printer. jansson is the
 * reference.
 */
#include "support/test.h"

#include <stdlib.h>

#include "common/limits.h"
#include "generate.h"
#include "http/problems.h"
#include "tools/json.h"
#include "tools/print.h"

enum { ROUNDS = SEED_ROUNDS(10000), DEPTH_MAX = 30 };

static uint64_t prng;

/* Most values are flat, like those of real requests. */
static uint32_t
draw_depth(void)
{
    return 1 + (uint32_t)seed_below(&prng, seed_below(&prng, 8) == 0 ? DEPTH_MAX : 3);
}

static void
values_return_unchanged(void **state)
{
    struct buf packed = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        uint32_t depth = draw_depth();
        json_t *value = generate_json(&prng, depth);
        buf_clear(&packed);
        if (json_to_messagepack(value, &packed)) {
            json_t *unpacked = json_of_messagepack(buf_bytes(&packed));
            char *text = print_to_string(buf_bytes(&packed), (struct print_options){0});
            json_t *read = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
            assert_true(json_equal(read, value) && json_equal(unpacked, value));
            assert_null(
                json_of_messagepack(bytes_make(packed.data, seed_below(&prng, packed.size))));
            json_decref(read);
            json_decref(unpacked);
            free(text);
        } else {
            assert_true(depth > QO_NESTING_MAX);
            assert_int_equal(packed.size, 0);
        }
        json_decref(value);
    }
    buf_free(&packed);
}

static void
a_message_survives_a_cut_character(void **state)
{
    struct buf text = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS / 10; round++) {
        size_t cut = seed_below(&prng, strlen(generate_text(&prng, 8, &text)) + 1);
        size_t whole = cut;
        while ((text.data[whole] & 0xc0) == 0x80) {
            whole--;
        }
        text.data[cut] = 0;
        json_t *message = problem_text((const char *)text.data);
        assert_int_equal(json_string_length(message), whole + (3 * (cut - whole)));
        assert_memory_equal(json_string_value(message), text.data, whole);
        json_decref(message);
    }
    buf_free(&text);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_return_unchanged),
        cmocka_unit_test(a_message_survives_a_cut_character),
    };
    prng = seed_init();
    return cmocka_run_group_tests_name("gate/json_input", tests, NULL, NULL);
}
