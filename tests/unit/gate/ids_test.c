/*
 * Goal: the gateway generates the id of a new order if the request has none. If the request has an
 * Idempotency-Key, every gateway generates the same id. Otherwise, the ids sort by time.
 * Method: an id that was computed with Python's hashlib and uuid; two consecutive ids.
 */
#include "support/test.h"

#include <string.h>

#include "ids.h"

static void
a_key_always_gives_the_same_id(void **state)
{
    (void)state;
    assert_string_equal(id_from_key("k1").text, "6ab9f1eb-8f7d-8388-b4f9-d586f66e99fd");
    assert_string_not_equal(id_from_key("k2").text, id_from_key("k1").text);
}

static void
new_ids_sort_by_time(void **state)
{
    (void)state;
    struct order_id first = id_new(1767225600000000);
    struct order_id second = id_new(1767225600001000);
    assert_int_equal(strlen(first.text), 36);
    assert_memory_equal(first.text, "019b76da-a800-7", 15);
    assert_true(strcmp(first.text, second.text) < 0);
    assert_string_not_equal(first.text, id_new(1767225600000000).text);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_always_gives_the_same_id),
        cmocka_unit_test(new_ids_sort_by_time),
    };
    return cmocka_run_group_tests_name("gate/ids", tests, NULL, NULL);
}
