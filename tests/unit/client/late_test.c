/*
 * Goal: the client may send a request several times. Each of these messages is a *copy*. A refusal
 * is final only if no earlier copy of the request can still be accepted, whether that copy belongs
 * to the same call or to an earlier one with an unknown outcome. Such a copy is called *live*
 * (client/judge.h).
 *
 * Method: nodes whose answers the test writes (peer.h) lose copies and refuse later ones.
 */
#include "support/test.h"

#include <string.h>

#include "common/clock.h"
#include "common/limits.h"
#include "late.h"
#include "peer.h"
#include "requests/request.h"
#include "wire/writer.h"

enum { COPY_MS = 3000 }; /* Long enough for a second copy on a slow host. */

/* -- Copies of the same call ------------------------------------------------------------------- */

/* Why the effect of the first copy is unknown. */
enum doubt { LOST, UNKNOWN_OUTCOME, INTERNAL_UNKNOWN };

/* The effect of the first copy is unknown, and the second copy is refused. The client must send a
 * third copy, but not before the timeout of the first copy has expired. If `applied` is true, the
 * first copy is executed after the second and before the third. */
static void
refuse_after_doubt(enum doubt doubt, bool applied)
{
    world_open(1, (struct qo_options){.timeout_ms = COPY_MS});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    assert_int_equal(first->request.timeout_ms, COPY_MS);
    int64_t doubted_us = clock_monotonic_us();
    if (doubt == LOST) {
        peer_lose(first);
    } else {
        peer_failure(first,
                     (struct wire_failure){.error = doubt == UNKNOWN_OUTCOME ? QO_UNKNOWN_OUTCOME
                                                                             : QO_INTERNAL,
                                           .unknown_effect = true});
    }
    peer_error(peer_next_of("r-1"), QO_VERSION_CONFLICT);
    struct arrival *third = peer_next_of("r-1");
    assert_true(third->at_us - doubted_us >= (int64_t)COPY_MS * 1000);
    if (applied) {
        peer_receipt(third, 5, true);
    } else {
        peer_error(third, QO_VERSION_CONFLICT);
    }
    const struct qo_result *result =
        assert_ends(call, applied ? QO_OUTCOME_OK : QO_OUTCOME_REFUSED);
    assert_int_equal(qo_result_copies(result), 3);
}

static void
repeats_a_refused_call_while_a_lost_copy_is_live(void **state)
{
    (void)state;
    refuse_after_doubt(LOST, true);
    refuse_after_doubt(LOST, false);
}

static void
repeats_a_refused_call_after_an_unknown_outcome(void **state)
{
    (void)state;
    refuse_after_doubt(UNKNOWN_OUTCOME, true);
    refuse_after_doubt(INTERNAL_UNKNOWN, false);
}

/* A copy is live while a node may still execute it. Here the first copy is live until after the end
 * of the call, so the refusal never becomes final. */
static void
outcome_is_unknown_if_the_late_copy_outlives_the_call(void **state)
{
    enum { DEADLINE_MS = 2000 };
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = COPY_MS, .deadline_ms = DEADLINE_MS});
    struct test_call *call = start_call(&pay);
    struct arrival *first = peer_next();
    /* The client gives each copy a timeout of 7/8 of the call's time. It counts this timeout from
     * the moment at which the copy is lost. So a copy that is lost after 1/8 of the call's time
     * outlives the call. */
    while (clock_monotonic_us() - first->at_us < DEADLINE_MS / 8 * 1000) {
        world_turn(5);
    }
    peer_lose(first);
    peer_error(peer_next(), QO_NOT_FOUND);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(qo_result_code(result), QO_CODE_NOT_FOUND);
    assert_non_null(strstr(qo_result_failure(result)->message, "unknown"));
    assert_string_equal(qo_result_request_id(result), "r-1");
    assert_int_equal(qo_result_copies(result), 2);
}

/* -- Copies of an earlier call ----------------------------------------------------------------- */

/* Makes a call that ends without an answer. Returns the time at which its copy arrived. */
static int64_t
end_with_unknown_outcome(void)
{
    struct qo_request hasty = pay;
    hasty.deadline_ms = COPY_MS;
    struct test_call *call = start_call(&hasty);
    const struct arrival *first = peer_next();
    assert_ends(call, QO_OUTCOME_UNKNOWN);
    return first->at_us;
}

static void
refusal_of_a_repeat_is_final_after_the_first_copys_time(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = COPY_MS});
    int64_t sent_us = end_with_unknown_outcome();

    /* No copy with the request id r-2 was lost, so its refusal is final at once. */
    struct qo_request another = pay;
    another.request_id = "r-2";
    struct test_call *other = start_call(&another);
    peer_error(peer_next(), QO_NOT_FOUND);
    assert_int_equal(qo_result_copies(assert_ends(other, QO_OUTCOME_REFUSED)), 1);

    struct test_call *call = start_call(&pay);
    peer_error(peer_next(), QO_NOT_FOUND);
    struct arrival *last = peer_next(); /* Sent only after COPY_MS. */
    assert_true(last->at_us - sent_us >= (int64_t)COPY_MS * 1000);
    peer_receipt(last, 2, true);
    assert_int_equal(qo_result_copies(assert_ends(call, QO_OUTCOME_OK)), 2);

    call = start_call(&pay); /* The first copy is no longer live. */
    peer_error(peer_next(), QO_NOT_FOUND);
    assert_int_equal(qo_result_copies(assert_ends(call, QO_OUTCOME_REFUSED)), 1);
}

static struct qo_request *
new_batch(const char *order)
{
    struct buf raw = {0};
    wire_put_array(&raw, 1);
    wire_put_map(&raw, 1);
    wire_put_key(&raw, "id");
    wire_put_text(&raw, bytes_text(order));
    struct qo_request *batch = qo_request_new("order.batch", QO_EFFECT_WRITE);
    assert_true(qo_request_set_boolean(batch, "atomic", true) &&
                qo_request_set_text(batch, "request_id", pay.request_id) &&
                qo_request_set_raw(batch, "operations", raw.data, raw.size));
    buf_free(&raw);
    return batch;
}

/* Frees `request` if it was made by name. */
static uint64_t
repeat_key_of(struct qo_request *request)
{
    const struct request_defaults defaults = {.timeout_ms = 1, .deadline_ms = 1};
    struct prepared prepared = {0};
    request_prepare(request, &defaults, &prepared);
    assert_true(prepared.is_deduplicated && prepared.repeat_keys_count == 1);
    uint64_t key = prepared.repeat_keys[0];
    arena_free(&prepared.arena);
    qo_request_free(request->method == QO_METHOD_NAMED ? request : NULL);
    return key;
}

static void
requests_by_name_are_recognised_by_their_order(void **state)
{
    struct qo_request plain = pay, *named = qo_request_new("order.amend", QO_EFFECT_WRITE);
    struct qo_request *done = qo_request_new("consumer.done", QO_EFFECT_WRITE);
    (void)state;
    assert_true(qo_request_set_text(named, "id", pay.id) &&
                qo_request_set_text(named, "request_id", pay.request_id) &&
                qo_request_set_text(done, "lease", pay.request_id));
    uint64_t key = repeat_key_of(&plain);
    assert_true(repeat_key_of(named) == key && repeat_key_of(new_batch(pay.id)) == key);
    assert_true(repeat_key_of(new_batch("another")) != key && repeat_key_of(done) != key);
    (void)repeat_key_of(qo_request_new("consumer.take", QO_EFFECT_WRITE)); /* Gets a request id. */
}

/* The client remembers the request ids of live copies, but only a limited number, and overwrites
 * the oldest. A request id that it does not remember may be an overwritten one. So the client waits
 * until the copies with overwritten ids are no longer live. */
static void
waits_for_copies_whose_ids_were_overwritten(void **state)
{
    static struct late_copies late;
    uint64_t key = 0;
    const struct prepared call = {.repeat_keys = &key, .repeat_keys_count = 1};
    const struct prepared without_id = {0};
    (void)state;
    for (uint32_t i = 0; i <= QO_CLIENT_LATE_MAX; i++) {
        key = i;
        late_add(&late, &call, 100 + i);
    }
    assert_int_equal(late_until(&late, &call, 50), 100 + QO_CLIENT_LATE_MAX);
    key++;
    assert_int_equal(late_until(&late, &call, 50), 100);
    assert_int_equal(late_until(&late, &without_id, 50), 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeats_a_refused_call_while_a_lost_copy_is_live),
        cmocka_unit_test(repeats_a_refused_call_after_an_unknown_outcome),
        cmocka_unit_test(outcome_is_unknown_if_the_late_copy_outlives_the_call),
        cmocka_unit_test(refusal_of_a_repeat_is_final_after_the_first_copys_time),
        cmocka_unit_test(requests_by_name_are_recognised_by_their_order),
        cmocka_unit_test(waits_for_copies_whose_ids_were_overwritten),
    };
    return cmocka_run_group_tests_name("client/late", tests, NULL, world_end);
}
