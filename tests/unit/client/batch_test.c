/*
 * Goal: each operation of a batch has the right outcome, even if only a part was done.
 * Method: a node whose answers the test writes (peer.h), and a real client.
 */
#include "support/test.h"

#include <string.h>

#include "common/clock.h"
#include "peer.h"
#include "wire/writer.h"

/* The client sends copies of a request until it knows the outcome. A node does not start to execute
 * a copy that is older than COPY_MS. This time is so long that even a slow host sends the second
 * copy before the first one has expired. */
enum { COPY_MS = 1500 };

static const struct qo_operation operations[2] = {
    {.method = QO_METHOD_TRANSITION, .id = "a", .event = "pay", .request_id = "ra"},
    {.method = QO_METHOD_TRANSITION, .id = "b", .event = "pay"},
};
static const struct qo_request batch = {
    .method = QO_METHOD_BATCH, .operations = operations, .operations_count = 2};

static void
answer_batch(struct arrival *arrival, const enum qo_error errors[2])
{
    struct buf *out = peer_result(arrival);
    struct wire_list list = wire_begin_list(out, WIRE_LIST_BATCH);
    for (uint32_t i = 0; i < 2; i++) {
        const struct wire_receipt receipt = {.id = bytes_text("o"),
                                             .machine = bytes_text("m"),
                                             .event = bytes_text("pay"),
                                             .to = bytes_text("paid"),
                                             .version = i + 1,
                                             .seq = i + 1};
        if (errors[i] == QO_OK) {
            wire_put_batch_receipt(out, &receipt);
        } else {
            wire_put_batch_error(out, &(struct wire_failure){.error = errors[i]});
        }
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
    peer_send(arrival);
}

static const struct qo_item *
items_of(const struct test_call *call, enum qo_outcome outcome)
{
    size_t count;
    const struct qo_item *items = qo_result_items(assert_ends(call, outcome), &count);
    assert_int_equal(count, 2);
    return items;
}

static void
repeats_a_batch_until_every_outcome_is_known(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = COPY_MS});
    struct test_call *call = start_call(&batch);
    struct arrival *first = peer_next();
    struct bytes made = first->request.operations[1].request_id;
    assert_int_equal(made.size, 32);
    int64_t doubted_us = clock_monotonic_us();
    answer_batch(first, (const enum qo_error[]){QO_OK, QO_UNKNOWN_OUTCOME});
    struct arrival *second = peer_next();
    assert_true(bytes_equal(second->request.operations[1].request_id, made));
    answer_batch(second, (const enum qo_error[]){QO_OK, QO_NOT_FOUND});
    /* NOT_FOUND is not final while a node could still execute the first copy. So the client waits
     * until that copy has expired, and sends a third one. */
    struct arrival *third = peer_next();
    assert_true(third->at_us - doubted_us >= (int64_t)COPY_MS * 1000);
    answer_batch(third, (const enum qo_error[]){QO_OK, QO_NOT_FOUND});
    const struct qo_item *items = items_of(call, QO_OUTCOME_OK);
    assert_int_equal(items[0].outcome, QO_OUTCOME_OK);
    assert_string_equal(items[0].request_id, "ra");
    assert_int_equal(items[0].receipt->version, 1);
    assert_int_equal(items[1].outcome, QO_OUTCOME_REFUSED);
    assert_int_equal(items[1].failure->code, QO_CODE_NOT_FOUND);
}

static void
reports_the_known_part_of_an_expired_batch(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = 1000, .deadline_ms = 1500});
    struct test_call *call = start_call(&batch);
    answer_batch(peer_next(), (const enum qo_error[]){QO_OK, QO_UNKNOWN_OUTCOME});
    world_down(0);
    const struct qo_item *items = items_of(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(items[0].outcome, QO_OUTCOME_OK);
    assert_int_equal(items[1].outcome, QO_OUTCOME_UNKNOWN);
    assert_non_null(strstr(items[1].failure->message, "unknown"));
}

/* Without these ids, the program could not repeat the batch safely. */
static void
reports_the_request_ids_of_a_batch_without_an_answer(void **state)
{
    size_t count;
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&batch);
    struct bytes made = peer_next()->request.operations[1].request_id;
    world_close_client();
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_UNKNOWN);
    assert_null(qo_result_items(result, &count));
    assert_string_equal(qo_result_batch_request_id(result, 0), "ra");
    assert_true(bytes_equal(bytes_text(qo_result_batch_request_id(result, 1)), made));
    assert_null(qo_result_batch_request_id(result, 2));
}

/* The first operation succeeds, and all later copies of the batch fail. If the client reported "no
 * effect" for the whole batch, the program would repeat the first operation. */
static void
keeps_receipts_when_later_copies_fail(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct test_call *call = start_call(&batch);
    answer_batch(peer_next(), (const enum qo_error[]){QO_OK, QO_OVERLOADED});
    peer_error(peer_next(), QO_UNAVAILABLE); /* This error applies to the whole batch. */
    peer_error(peer_next(), QO_INTERNAL);
    (void)peer_next(); /* The call continues until the client is closed. */
    world_close_client();
    const struct qo_item *items = items_of(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(items[0].outcome, QO_OUTCOME_OK);
    assert_int_equal(items[0].receipt->version, 1);
    assert_int_equal(items[1].outcome, QO_OUTCOME_UNKNOWN);
}

/* If the effect of every copy is known, the client can report that an operation had no effect. */
static void
reports_operations_without_effect(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){.deadline_ms = 4000});
    for (int has_less = 0; has_less < 2; has_less++) {
        struct test_call *call = start_call(&batch);
        answer_batch(peer_next(), (const enum qo_error[]){QO_OK, QO_OVERLOADED});
        if (has_less == 1) {
            answer_batch(peer_next(), (const enum qo_error[]){QO_OVERLOADED, QO_OVERLOADED});
        }
        peer_failure(peer_next(), /* `retry_after_ms` would end after the call's deadline. */
                     (struct wire_failure){.error = QO_OVERLOADED,
                                           .has_retry_after_ms = true,
                                           .retry_after_ms = 5000,
                                           .reason = bytes_text("queue")});
        const struct qo_item *items = items_of(call, QO_OUTCOME_UNKNOWN);
        assert_int_equal(items[0].outcome, has_less == 1 ? QO_OUTCOME_UNKNOWN : QO_OUTCOME_OK);
        assert_int_equal(items[1].outcome, has_less == 1 ? QO_OUTCOME_UNKNOWN : QO_OUTCOME_FAILED);
    }
}

/* Nodes check rights before request ids. So these errors do not show whether an earlier copy was
 * executed, be it one with an unknown outcome or one with a receipt. */
static void
lost_rights_leave_the_outcome_unknown(void **state)
{
    static const enum qo_error firsts[][2] = {{QO_UNKNOWN_OUTCOME, QO_UNKNOWN_OUTCOME},
                                              {QO_OK, QO_OVERLOADED}};
    (void)state;
    world_open(1, (struct qo_options){.timeout_ms = COPY_MS});
    for (size_t i = 2; i-- > 0;) {
        struct test_call *call = start_call(&batch);
        answer_batch(peer_next(), firsts[i]);
        answer_batch(peer_next(), (const enum qo_error[]){QO_UNAUTHORIZED, QO_UNAUTHORIZED});
        const struct qo_item *items = items_of(call, QO_OUTCOME_UNKNOWN);
        assert_int_equal(items[0].outcome, QO_OUTCOME_UNKNOWN);
        assert_int_equal(qo_result_code(assert_ends(call, QO_OUTCOME_UNKNOWN)),
                         QO_CODE_UNKNOWN_OUTCOME);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeats_a_batch_until_every_outcome_is_known),
        cmocka_unit_test(reports_the_known_part_of_an_expired_batch),
        cmocka_unit_test(reports_the_request_ids_of_a_batch_without_an_answer),
        cmocka_unit_test(keeps_receipts_when_later_copies_fail),
        cmocka_unit_test(reports_operations_without_effect),
        cmocka_unit_test(lost_rights_leave_the_outcome_unknown),
    };
    return cmocka_run_group_tests_name("client/batch", tests, NULL, world_end);
}
