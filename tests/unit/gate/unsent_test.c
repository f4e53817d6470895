/*
 * Goal: unsent responses keep their limit, and slow readers block no other client.
 * Method: add responses with real sockets at chosen times, and see which sockets are shut down.
 */
#include "support/test.h"

#include <sys/socket.h>
#include <unistd.h>

#include "gate_limits.h"
#include "http/unsent.h"

enum {
    HALF = GATE_RESPONSES_BYTES_MAX / 2,
    LARGE = GATE_SMALL_RESPONSE_BYTES + 1,
    GRACE_US = GATE_RESPONSE_GRACE_MS * 1000,
};

static struct reader {
    struct unsent unsent;
    int fds[2];
} readers[2];

static bool
is_connected(const struct reader *reader)
{
    char byte;
    return recv(reader->fds[1], &byte, 1, MSG_DONTWAIT) < 0;
}

static int
fill_with_responses(void **state)
{
    (void)state;
    for (struct reader *one = readers; one < readers + 2; one++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, one->fds), 0);
        assert_true(unsent_add_response(&one->unsent, HALF, one->fds[0], 0));
    }
    return 0;
}

static int
remove_responses(void **state)
{
    (void)state;
    for (struct reader *one = readers; one < readers + 2; one++) {
        unsent_remove(&one->unsent);
        (void)close(one->fds[0]);
        (void)close(one->fds[1]);
    }
    return 0;
}

static bool
fits_result(size_t bytes, int64_t now_us)
{
    struct unsent result = {0};
    bool fits = unsent_add_result(&result, bytes, now_us);
    unsent_remove(&result);
    return fits;
}

static void
the_oldest_response_is_evicted_after_its_grace(void **state)
{
    (void)state;
    assert_true(fits_result(LARGE - 1, 0));
    assert_false(fits_result(LARGE, GRACE_US));
    assert_true(is_connected(&readers[0]));
    assert_true(fits_result(LARGE, GRACE_US + 1));
    assert_false(is_connected(&readers[0]));
    assert_true(is_connected(&readers[1]));
}

static void
waiting_results_leave_room_for_responses(void **state)
{
    struct unsent result = {0};
    (void)state;
    unsent_remove(&readers[0].unsent);
    unsent_remove(&readers[1].unsent);
    assert_true(unsent_add_result(&result, GATE_RESULTS_BYTES_MAX, 0));
    assert_false(fits_result(LARGE, GRACE_US + 1));
    assert_true(unsent_add_response(&readers[0].unsent, LARGE, readers[0].fds[0], 0));
    assert_false(unsent_add_response(&readers[1].unsent, HALF, readers[1].fds[0], 0));
    unsent_remove(&result);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_oldest_response_is_evicted_after_its_grace,
                                        fill_with_responses, remove_responses),
        cmocka_unit_test_setup_teardown(waiting_results_leave_room_for_responses,
                                        fill_with_responses, remove_responses),
    };
    return cmocka_run_group_tests_name("gate/unsent", tests, NULL, NULL);
}
