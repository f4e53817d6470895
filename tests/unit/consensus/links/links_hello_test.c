/*
 * Goal: the first message of another member, its hello, is either read without loss or rejected. A
 *       string that another member sends for the log output cannot begin a new line there.
 * Method: up to two bytes of a valid hello are changed at random, and the hello is sometimes
 *   truncated.
 */
#include "support/test.h"

#include <string.h>

#include "link_hello.h"
#include "support/seed.h"

enum { ROUNDS = SEED_ROUNDS(100000) };

static void
changed_hellos_are_read_or_rejected(void **state)
{
    uint64_t seed = seed_init();
    uint32_t good = 0;
    struct hello hello = {.version = HELLO_VERSION,
                          .from = 1,
                          .to = 2,
                          .process = 7,
                          .origin = 8,
                          .incarnation = 9,
                          .cluster_id = "orders-1"};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        uint8_t bytes[HELLO_BYTES], again[HELLO_BYTES];
        char text[HELLO_TEXT_MAX + 1];
        hello_write(&hello, bytes);
        for (uint64_t changes = seed_below(&seed, 3); changes > 0; changes--) {
            bytes[seed_below(&seed, sizeof bytes)] = (uint8_t)seed_next(&seed);
        }
        size_t size = seed_below(&seed, 4) > 0 ? sizeof bytes : seed_below(&seed, sizeof bytes);
        struct hello got;
        if (hello_read(bytes_make(bytes, size), &got) && got.version == HELLO_VERSION) {
            hello_write(&got, again);
            assert_int_equal(size, HELLO_BYTES);
            assert_memory_equal(again, bytes, sizeof bytes);
            good++;
        }
        hello_clean(bytes_make(bytes, size), text);
        assert_true(strlen(text) <= HELLO_TEXT_MAX && strchr(text, '\n') == NULL);
    }
    assert_in_range(good, ROUNDS / 10, ROUNDS - ROUNDS / 10);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changed_hellos_are_read_or_rejected),
    };
    return cmocka_run_group_tests_name("consensus/links/hello", tests, NULL, NULL);
}
