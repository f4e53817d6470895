/*
 * Goal: the budget keeps its limits, and neither slow nor large requests block others.
 * Method: fill it with uploads or reservations, at chosen times.
 */
#include "support/test.h"

#include "gate_limits.h"
#include "http/budget.h"

enum {
    UPLOADS = GATE_UPLOADS_BYTES_MAX / GATE_BODY_BYTES_MAX,
    LARGE_LIMIT = GATE_BODIES_BYTES_MAX - GATE_BODIES_SPARE_BYTES,
    GRACE_US = GATE_UPLOAD_GRACE_MS * 1000,
};

static uint8_t zeros[GATE_BODY_BYTES_MAX];
static const struct bytes large = {zeros, sizeof zeros}, small = {zeros, 1};
static struct charge stalled[UPLOADS], first, second;

static bool
finish_upload(struct charge *charge)
{
    struct buf body = {0};
    bool is_complete = budget_finish_upload(charge, &body);
    assert_int_equal(is_complete, body.size > 0);
    buf_free(&body);
    return is_complete;
}

static bool
upload(struct charge *charge, struct bytes body, int64_t now_us)
{
    budget_release(charge);
    budget_append(charge, body, now_us);
    return finish_upload(charge);
}

static int
stall_uploads(void **state)
{
    (void)state;
    budget_release(&first);
    budget_release(&second);
    for (size_t i = 0; i < UPLOADS; i++) {
        budget_release(&stalled[i]);
        budget_append(&stalled[i], large, 0);
    }
    return 0;
}

static void
a_large_upload_evicts_the_oldest_after_its_grace(void **state)
{
    (void)state;
    assert_false(upload(&first, large, GRACE_US));
    assert_true(upload(&first, large, GRACE_US + 1));
    budget_append(&stalled[0], small, GRACE_US + 1);
    for (size_t i = 0; i < UPLOADS; i++) {
        assert_int_equal(finish_upload(&stalled[i]), i > 0);
    }
}

static void
small_and_complete_requests_evict_at_once(void **state)
{
    (void)state;
    assert_true(upload(&first, small, 0));
    assert_int_equal(budget_reserve(&first, LARGE_LIMIT), BUDGET_TOO_LARGE);
    assert_int_equal(budget_reserve(&first, LARGE_LIMIT - 1), BUDGET_GRANTED);
    assert_false(finish_upload(&stalled[UPLOADS - 1]));

    /* Only the spare bytes are left. */
    assert_false(upload(&second, large, 0));
    assert_true(upload(&second, small, 0));
    assert_int_equal(budget_reserve(&second, GATE_SMALL_BODY_BYTES - 1), BUDGET_GRANTED);
    assert_int_equal(budget_reserve(&second, 1), BUDGET_EXHAUSTED);
    budget_release(&first);
    assert_int_equal(budget_reserve(&second, 1), BUDGET_GRANTED);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_large_upload_evicts_the_oldest_after_its_grace, stall_uploads),
        cmocka_unit_test_setup(small_and_complete_requests_evict_at_once, stall_uploads),
    };
    return cmocka_run_group_tests_name("gate/budget", tests, NULL, NULL);
}
