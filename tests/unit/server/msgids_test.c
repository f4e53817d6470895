/* Goal: the hash set of message ids contains exactly the ids of the pending requests.
 * common/probing_test.c tests collisions. */
#include "support/test.h"

#include <stdbool.h>

#include "sessions/msgids.h"

enum { IDS = 4096 };

static void
adds_each_id_once_until_it_is_removed(void **state)
{
    static const uint32_t strides[] = {1, 0x10001, 1u << 20};
    (void)state;
    for (size_t i = 0; i < sizeof strides / sizeof strides[0]; i++) {
        struct msgids msgids = {0};
        for (uint32_t n = 0; n < IDS; n++) {
            assert_true(msgids_add(&msgids, n * strides[i]));
        }
        for (uint32_t n = 0; n < IDS; n += 2) {
            msgids_remove(&msgids, n * strides[i]);
        }
        assert_int_equal(msgids.count, IDS / 2);
        for (uint32_t n = 0; n < IDS; n++) {
            assert_int_equal(msgids_add(&msgids, n * strides[i]), n % 2 == 0);
        }
        msgids_free(&msgids);
    }
}

static void
adds_the_smallest_and_the_largest_id(void **state)
{
    struct msgids msgids = {0};
    (void)state;
    assert_true(msgids_add(&msgids, 0));
    assert_true(msgids_add(&msgids, UINT32_MAX));
    assert_false(msgids_add(&msgids, 0));
    assert_false(msgids_add(&msgids, UINT32_MAX));
    msgids_remove(&msgids, 0);
    assert_true(msgids_add(&msgids, 0));
    msgids_free(&msgids);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adds_each_id_once_until_it_is_removed),
        cmocka_unit_test(adds_the_smallest_and_the_largest_id),
    };
    return cmocka_run_group_tests_name("server/msgids", tests, NULL, NULL);
}
