/*
 * Goal: read_simple_json() reads usual bodies, and never accepts or returns anything other than
 * jansson. Method: both parse examples, and copies of them with random bytes replaced, inserted or
 * removed.
 */
#include "support/test.h"

#include <stdlib.h>

#include "http/read_json.h"
#include "support/seed.h"

enum { ROUNDS = 50000 };

static const char *const usual[] = {
    "{\"attributes\": {\"address\": {\"city\": \"K\xc3\xb6ln\", \"zip\": 50667}}, \"actor\": null}",
    " {\"a\":[1,-20,0,[],{},[true,false]],\r\n\t\"b\":\"\",\"\":999999999999999999} ",
    "{\"a\":1,\"b\":2}",
    "-10",
};

/* Returns whether the fast parser has accepted the text. */
static bool
compare_parsers(struct bytes text)
{
    json_t *got = read_simple_json(text);
    if (got == NULL) {
        return false;
    }
    json_t *want = json_loadb((const char *)text.data, text.size,
                              JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);
    assert_non_null(want);
    char *got_text = json_dumps(got, JSON_ENCODE_ANY);
    char *want_text = json_dumps(want, JSON_ENCODE_ANY);
    assert_string_equal(got_text, want_text);
    free(got_text);
    free(want_text);
    json_decref(got);
    json_decref(want);
    return true;
}

static void
reads_usual_bodies_and_declines_others(void **state)
{
    static const char *const others[] = {"",
                                         "{\"a\":1,\"a\":2}",
                                         "[1,]",
                                         "[01]",
                                         "- 1",
                                         "1.5",
                                         "1e3",
                                         "\"\\n\"",
                                         "\"\xff\"",
                                         "{\"\xff\":1}",
                                         "{}{}",
                                         "9223372036854775808",
                                         "[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]"};
    (void)state;
    for (size_t i = 0; i < sizeof usual / sizeof usual[0]; i++) {
        assert_true(compare_parsers(bytes_text(usual[i])));
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(compare_parsers(bytes_text(others[i])));
    }
}

static void
agrees_on_damaged_bodies(void **state)
{
    static const char bytes[] = "{}[]:,\"\\ \n-+.0019abetn\x01\x7f\x80\xc3"; /* And its NUL. */
    uint64_t prng = seed_init();
    struct buf text = {0};
    uint32_t accepted = 0;
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct bytes original = bytes_text(usual[round % (sizeof usual / sizeof usual[0])]);
        buf_clear(&text);
        for (size_t i = 0; i < original.size; i++) {
            uint64_t change = seed_below(&prng, 2 * original.size);
            if (change < 2) {
                buf_put_u8(&text, (uint8_t)bytes[seed_below(&prng, sizeof bytes)]);
            }
            if (change == 0 || change > 2) {
                buf_put_u8(&text, original.data[i]);
            }
        }
        accepted += compare_parsers(buf_bytes(&text)) ? 1 : 0;
    }
    assert_in_range(accepted, ROUNDS / 10, ROUNDS - (ROUNDS / 10));
    buf_free(&text);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_usual_bodies_and_declines_others),
        cmocka_unit_test(agrees_on_damaged_bodies),
    };
    return cmocka_run_group_tests_name("gate/read_json", tests, NULL, NULL);
}
