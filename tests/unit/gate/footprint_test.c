/*
 * Goal: the footprint of a body bounds the memory of parsing it, and every body that fits into a
 * message fits into the budget. Method: count jansson's allocations for repeated values.
 */
#include "support/test.h"

#include <stdlib.h>

#include "gate_limits.h"
#include "http/footprint.h"
#include "tools/json.h"

static const char *const values[] = {"{}",
                                     "[]",
                                     "0",
                                     "1.5",
                                     "null",
                                     "\"\"",
                                     "[{}]",
                                     "[[[0]]]",
                                     "{\"\":{}}",
                                     "\"\\\"{\\\\\"",
                                     "{\"a\":\"b\"}",
                                     "\"a longer string, of 28 bytes\""};

static size_t allocated, peak;

/* Counts like glibc, also if a sanitizer has replaced it. */
static void *
allocate_counted(size_t size)
{
    size_t *block = mem_alloc(size + (2 * sizeof(size_t)));
    block[0] = size <= 24 ? 32 : (size + 8 + 15) / 16 * 16;
    allocated += block[0];
    peak = allocated > peak ? allocated : peak;
    return block + 2;
}

static void
free_counted(void *data)
{
    size_t *block = (size_t *)data - 2;
    allocated -= block[0];
    mem_free(block);
}

static struct buf
repeat_value(const char *value, size_t count, bool has_keys)
{
    struct buf text = {0};
    buf_put_u8(&text, has_keys ? '{' : '[');
    for (size_t i = 0; i < count; i++) {
        if (has_keys) {
            buf_format(&text, "\"%zx\":", i);
        }
        buf_format(&text, "%s,", value);
    }
    text.data[text.size - 1] = has_keys ? '}' : ']';
    return text;
}

static void
check_bound(struct buf text)
{
    for (size_t cut = 0; cut <= 2; cut++) {
        struct bytes body = bytes_make(text.data, text.size - cut);
        peak = 0;
        json_decref(json_loadb((const char *)body.data, body.size, 0, NULL));
        assert_in_range(peak, 1, footprint_of_json(body));
    }
    buf_free(&text);
}

static void
bounds_the_parser(void **state)
{
    (void)state;
    for (size_t count = 1; count <= 4096; count *= 8) { /* One more makes a table grow. */
        for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
            check_bound(repeat_value(values[i], count + 1, false));
            check_bound(repeat_value(values[i], count + 1, true));
        }
        struct buf text = {0};
        buf_format(&text, "{\"%*s\":0}", (int)count, "");
        check_bound(text);
    }
}

static void
admits_every_full_message(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof values / sizeof values[0]); i++) {
        struct buf text = repeat_value(values[i / 2], 1000, i % 2 == 0);
        struct buf packed = {0};
        json_t *tree = json_loadb((const char *)text.data, text.size, 0, NULL);
        assert_true(json_to_messagepack(tree, &packed));
        assert_in_range(footprint_of_json(buf_bytes(&text)) * (size_t)QO_MESSAGE_MAX / packed.size,
                        1, GATE_BODIES_BYTES_MAX - GATE_BODIES_SPARE_BYTES - GATE_BODY_BYTES_MAX);
        json_decref(tree);
        buf_free(&packed);
        buf_free(&text);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bounds_the_parser),
        cmocka_unit_test(admits_every_full_message),
    };
    json_set_alloc_funcs(allocate_counted, free_counted);
    return cmocka_run_group_tests_name("gate/footprint", tests, NULL, NULL);
}
