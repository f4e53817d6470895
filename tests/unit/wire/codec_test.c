/*
 * Goal: reader and writer agree with the MessagePack specification.
 * Method: random objects from the independent encoder of random_object.h are read token by token
 * and written again. The bytes must be the same, since both use the shortest formats. Tables cover
 * the rules for strings, the limits between the formats, and every format, even for values that
 * have a shorter one.
 */
#include "support/test.h"

#include "common/attributes.h"
#include "notation.h"
#include "random_object.h"
#include "support/seed.h"
#include "text.h"
#include "token.h"
#include "wire/reader.h"
#include "wire/writer.h"

enum { ROUNDS = 20000 };

static void
reads_and_writes_random_objects(void **state)
{
    uint64_t seed = seed_init();
    struct buf want = {0}, out = {0};
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct bytes object;
        buf_clear(&want);
        buf_clear(&out);
        random_array(&want, &seed);
        struct wire_reader reader = wire_reader_of(buf_bytes(&want));
        struct wire_reader skipper = reader;
        while (reader.at < reader.end) {
            copy_token(&reader, &out);
        }
        assert_true(wire_reader_done(&reader));
        assert_true(bytes_equal(buf_bytes(&out), buf_bytes(&want)));
        assert_true(wire_skip(&skipper, &object) && wire_reader_done(&skipper));
        assert_int_equal(object.size, want.size);
        /* A truncated object is invalid. */
        if (want.size > 1) {
            skipper = wire_reader_of(bytes_make(want.data, 1 + seed_below(&seed, want.size - 1)));
            assert_false(wire_skip(&skipper, &object));
        }
    }
    buf_free(&want);
    buf_free(&out);
}

/* The value of a token, its count, or the size of its string. */
static uint64_t
number_of(const struct wire_token *token)
{
    return token->kind == WIRE_STR || token->kind == WIRE_BIN     ? token->bytes.size
           : token->kind == WIRE_ARRAY || token->kind == WIRE_MAP ? token->count
                                                                  : (uint64_t)token->integer;
}

static void
reads_every_format_of_a_number(void **state)
{
    static const struct {
        const struct format *formats;
        enum wire_kind kind;
    } tables[] = {{naturals, WIRE_INTEGER}, {negatives, WIRE_INTEGER}, {strs, WIRE_STR},
                  {bins, WIRE_BIN},         {arrays, WIRE_ARRAY},      {maps, WIRE_MAP}};
    static const uint64_t numbers[] = {0, 1, 15, 31, 100, 127, 200, 255, 30000, 65535};
    struct buf out = {0};
    (void)state;
    for (size_t t = 0; t < sizeof tables / sizeof tables[0]; t++) {
        for (const struct format *format = tables[t].formats; format->most > 0; format++) {
            for (size_t n = 0; n < sizeof numbers / sizeof numbers[0]; n++) {
                bool text = tables[t].kind == WIRE_STR || tables[t].kind == WIRE_BIN;
                uint64_t number = tables[t].formats == negatives ? ~numbers[n] : numbers[n];
                struct wire_token token;
                if (numbers[n] > format->most) {
                    continue;
                }
                buf_clear(&out);
                put_as(&out, format, number);
                size_t head_size = out.size;
                memset(buf_reserve(&out, 65536), 'x', 65536);
                out.size += text ? numbers[n] : 0;
                struct wire_reader reader = wire_reader_of(buf_bytes(&out));
                if (!wire_next(&reader, &token) || token.kind != tables[t].kind ||
                    number_of(&token) != number || !wire_reader_done(&reader) ||
                    (text && token.bytes.data == NULL) ||
                    (text && number > 0 && token.bytes.data != out.data + head_size)) {
                    fail_msg("head %02x, number %llu", format->head, (unsigned long long)number);
                }
            }
        }
    }
    buf_free(&out);
}

static void
reads_floats_to_the_bit(void **state)
{
    uint64_t seed = seed_init();
    struct buf out = {0};
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        uint64_t bits = seed_next(&seed), got;
        float single = (float)(bits >> 44) / 16;
        uint32_t single_bits;
        struct wire_token token;
        memcpy(&single_bits, &single, sizeof single_bits);
        buf_clear(&out);
        put_as(&out, &(struct format){0xcb, 8, 0}, bits);
        put_as(&out, &(struct format){0xca, 4, 0}, single_bits);
        struct wire_reader reader = wire_reader_of(buf_bytes(&out));
        assert_true(wire_next(&reader, &token) && token.kind == WIRE_FLOAT);
        memcpy(&got, &token.number, sizeof got);
        assert_true(got == bits);
        assert_true(wire_next(&reader, &token) && token.kind == WIRE_FLOAT);
        assert_true(token.number == (double)single);
    }
    buf_free(&out);
}

static void
rejects_invalid_tokens(void **state)
{
    static const char *const cases[] = {
        "xc1",   "xd9",     "xd90261", "xcd00",        "xcb00000000000000",
        "xd400", "xc70100", "xdc00",   "xc9ffffffff00"};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf out = {0};
        struct wire_token token;
        notation_put(&out, cases[i]);
        struct wire_reader reader = wire_reader_of(buf_bytes(&out));
        if (wire_next(&reader, &token) || !reader.failed) {
            fail_msg("%s", cases[i]);
        }
        buf_free(&out);
    }
}

static void
writes_integers_in_their_shortest_form(void **state)
{
    static const struct {
        int64_t value;
        const char *bytes;
    } cases[] = {
        {0, "x00"},
        {127, "x7f"},
        {128, "xcc80"},
        {255, "xccff"},
        {256, "xcd0100"},
        {65535, "xcdffff"},
        {65536, "xce00010000"},
        {4294967295, "xceffffffff"},
        {4294967296, "xcf0000000100000000"},
        {INT64_MAX, "xcf7fffffffffffffff"},
        {-1, "xff"},
        {-32, "xe0"},
        {-33, "xd0df"},
        {-128, "xd080"},
        {-129, "xd1ff7f"},
        {-32768, "xd18000"},
        {-32769, "xd2ffff7fff"},
        {INT32_MIN, "xd280000000"},
        {(int64_t)INT32_MIN - 1, "xd3ffffffff7fffffff"},
        {INT64_MIN, "xd38000000000000000"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf got = {0}, want = {0};
        wire_put_integer(&got, cases[i].value);
        notation_put(&want, cases[i].bytes);
        if (!bytes_equal(buf_bytes(&got), buf_bytes(&want))) {
            fail_msg("%lld", (long long)cases[i].value);
        }
        struct wire_reader reader = wire_reader_of(buf_bytes(&got));
        assert_true(wire_read_integer(&reader) == cases[i].value && wire_reader_done(&reader));
        buf_free(&got);
        buf_free(&want);
    }
}

static void
closes_arrays_with_their_shortest_head(void **state)
{
    static const uint32_t counts[] = {0, 1, 15, 16, 17, 1000, 65535};
    (void)state;
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        struct buf got = {0}, want = {0};
        wire_put_key(&got, "before");
        wire_put_key(&want, "before");
        size_t opened = wire_open_array(&got);
        wire_put_array(&want, counts[i]);
        for (uint32_t n = 0; n < counts[i]; n++) {
            wire_put_natural(&got, n);
            wire_put_natural(&want, n);
        }
        wire_close_array(&got, opened, counts[i]);
        assert_true(bytes_equal(buf_bytes(&got), buf_bytes(&want)));
        buf_free(&got);
        buf_free(&want);
    }
}

struct text_case {
    const char *bytes;
    size_t size;
    bool utf8, text, name;
};

static void
checks_strings_and_names(void **state)
{
#define CASE(text, is_utf8, is_text, is_name)                                                      \
    {                                                                                              \
        text, sizeof(text) - 1, is_utf8, is_text, is_name                                          \
    }
    static const struct text_case cases[] = {
        CASE("", true, true, false),
        CASE("a", true, true, true),
        CASE("AZaz09_.:-", true, true, true),
        CASE("a b", true, true, false),
        CASE("12345678\x1f", true, false, false),
        CASE("1234567\x1f 12345678", true, false, false),
        CASE("12345678 234567\0", true, false, false),
        CASE("\x7f", true, true, false),
        CASE("\xc3\xa9", true, true, false),
        CASE("1234567\xc3\xa9 12345678", true, true, false),
        CASE("\xc2\x80", true, true, false),
        CASE("\xc1\xbf", false, false, false),
        CASE("\x80", false, false, false),
        CASE("\xe0\x9f\xbf", false, false, false),
        CASE("\xe0\xa0\x80", true, true, false),
        CASE("\xed\x9f\xbf", true, true, false),
        CASE("\xed\xa0\x80", false, false, false),
        CASE("\xf0\x8f\xbf\xbf", false, false, false),
        CASE("\xf0\x90\x80\x80", true, true, false),
        CASE("\xf4\x8f\xbf\xbf", true, true, false),
        CASE("\xf4\x90\x80\x80", false, false, false),
        CASE("\xf5\x80\x80\x80", false, false, false),
        CASE("\xe2\x82", false, false, false),
        CASE("\xf0\x9f\x98", false, false, false),
        CASE("\xff", false, false, false),
        CASE("@", true, true, false),
        CASE("[", true, true, false),
        CASE("`", true, true, false),
        CASE("{", true, true, false),
        CASE("/", true, true, false),
        CASE(";", true, true, false),
        CASE("1234567890123456789012345678901234567890123456789012345678901234", true, true, true),
        CASE("12345678901234567890123456789012345678901234567890123456789012345", true, true,
             false),
    };
#undef CASE
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_make(cases[i].bytes, cases[i].size);
        if (text_is_valid(text, TEXT_ANYTHING) != cases[i].utf8 ||
            wire_is_text(text) != cases[i].text || wire_is_name(text) != cases[i].name) {
            fail_msg("case %zu: %.*s", i, BYTES_FORMAT(text));
        }
    }
}

static void
truncates_between_characters(void **state)
{
    struct bytes text = bytes_text("a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80z");
    static const size_t want[] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 11, 11};
    (void)state;
    for (size_t size = 0; size < sizeof want / sizeof want[0]; size++) {
        struct bytes cut = wire_cut_text(text, size);
        assert_int_equal(cut.size, want[size]);
        assert_true(text_is_valid(cut, TEXT_ANYTHING));
    }
}

static void
stays_failed_after_a_wrong_type(void **state)
{
    struct buf out = {0};
    (void)state;
    notation_put(&out, "'text' 5");
    struct wire_reader reader = wire_reader_of(buf_bytes(&out));
    assert_int_equal(wire_read_integer(&reader), 0);
    assert_true(reader.failed);
    assert_int_equal(wire_read_integer(&reader), 0);
    assert_false(wire_reader_done(&reader));
    buf_clear(&out);
    notation_put(&out, "nil nil nil nil nil nil -1");
    reader = wire_reader_of(buf_bytes(&out));
    assert_int_equal(wire_read_integer(&reader), 0);
    assert_int_equal(wire_read_natural(&reader), 0);
    assert_null(wire_read_text(&reader).data);
    assert_false(wire_read_boolean(&reader));
    assert_int_equal(wire_read_map(&reader), 0);
    assert_int_equal(wire_read_array(&reader), 0);
    assert_false(reader.failed);
    assert_int_equal(wire_read_natural(&reader), 0);
    assert_true(reader.failed);
    buf_free(&out);
}

static void
reads_short_tokens_like_the_library(void **state)
{
    uint8_t bytes[40];
    (void)state;
    memset(bytes, 1, sizeof bytes);
    for (uint32_t first = 0; first <= UINT8_MAX; first++) {
        bytes[0] = (uint8_t)first;
        for (size_t size = 0; size <= sizeof bytes; size++) {
            struct wire_token got = {0}, want = {0};
            uint64_t got_size = 0, want_size = 0;
            assert_int_equal(token_read(bytes_make(bytes, size), &got, &got_size),
                             token_parse(bytes_make(bytes, size), &want, &want_size));
            assert_int_equal(got_size, want_size);
            assert_int_equal(got.kind, want.kind);
            assert_int_equal(token_children(&got), token_children(&want));
            assert_true(got.kind != WIRE_INTEGER || got.integer == want.integer);
            assert_true(got.kind != WIRE_STR ||
                        (got.bytes.data != NULL && bytes_equal(got.bytes, want.bytes)));
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_and_writes_random_objects),
        cmocka_unit_test(reads_every_format_of_a_number),
        cmocka_unit_test(reads_short_tokens_like_the_library),
        cmocka_unit_test(reads_floats_to_the_bit),
        cmocka_unit_test(rejects_invalid_tokens),
        cmocka_unit_test(writes_integers_in_their_shortest_form),
        cmocka_unit_test(closes_arrays_with_their_shortest_head),
        cmocka_unit_test(checks_strings_and_names),
        cmocka_unit_test(truncates_between_characters),
        cmocka_unit_test(stays_failed_after_a_wrong_type),
    };
    return cmocka_run_group_tests_name("wire/codec", tests, NULL, NULL);
}
