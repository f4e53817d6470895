/*
 * Goal: quorder-bench detects every answer that differs from the expected one.
 * Method: a correct receipt (the answer to a transition), and copies with one error each. The
 * requests are read with the decoder of the server.
 */
#include <string.h>

#include "op.h"
#include "support/test.h"

static struct cycle cycle;
static struct orders orders;
static struct op_world world;
static struct order items[4];

static int
set_up(void **state)
{
    (void)state;
    bool is_suitable = cycle_make(&cycle, cycle_builtin());
    orders = (struct orders){.prefix = "t", .prefix_size = 1, .count = 4, .items = items};
    world = (struct op_world){
        .cycle = &cycle, .orders = &orders, .nonce = {'n', 'o', 'n', 'c', 'e', '0', '0', '1'}};
    return is_suitable ? 0 : -1;
}

static int
tear_down(void **state)
{
    (void)state;
    cycle_free(&cycle);
    arena_free(&world.arena);
    return 0;
}

/* Sets order 1 and returns the correct receipt of its next transition. */
static struct wire_receipt
make_receipt(void)
{
    items[1] = (struct order){.seq = 40, .version = 7, .state = cycle.initial};
    return (struct wire_receipt){.id = bytes_text("t-00000001"),
                                 .machine = bytes_text("bench"),
                                 .machine_version = 1,
                                 .event = cycle.steps[cycle.initial].event,
                                 .from = cycle.steps[cycle.initial].from_name,
                                 .to = cycle.steps[cycle.initial].to_name,
                                 .version = 8,
                                 .seq = 41,
                                 .at = 5,
                                 .epoch = 1};
}

static enum op_outcome
check_receipt(const struct wire_receipt *receipt, uint16_t copies)
{
    struct buf body = {0};
    struct op op = {.number = 3, .order = 1, .copies = copies, .kind = OP_TRANSITION};
    struct op_verdict verdict;
    wire_put_receipt(&body, receipt);
    op_check(&world, &op, false, buf_bytes(&body), &verdict);
    buf_free(&body);
    return verdict.outcome;
}

static void
a_correct_receipt_updates_the_order(void **state)
{
    (void)state;
    struct wire_receipt receipt = make_receipt();
    assert_int_equal(check_receipt(&receipt, 1), OP_DONE);
    assert_int_equal(items[1].version, 8);
    assert_int_equal(items[1].seq, 41);
    assert_int_equal(items[1].state, cycle.steps[cycle.initial].to);
}

static void
each_error_in_a_receipt_is_detected(void **state)
{
    (void)state;
    for (int what = 0; what < 9; what++) {
        struct wire_receipt receipt = make_receipt();
        receipt.id = what == 0 ? bytes_text("t-00000002") : receipt.id;
        receipt.machine = what == 1 ? bytes_text("order") : receipt.machine;
        receipt.event = what == 2 ? bytes_text("create") : receipt.event;
        receipt.from = what == 3 ? receipt.to : receipt.from;
        receipt.to = what == 4 ? receipt.from : receipt.to;
        receipt.version = what == 5 ? 7 : receipt.version;
        receipt.version = what == 6 ? 9 : receipt.version;
        receipt.seq = what == 7 ? 40 : receipt.seq;
        receipt.replayed = what == 8;
        if (check_receipt(&receipt, 1) != OP_WRONG) {
            fail_msg("error %d was not detected", what);
        }
        assert_int_equal(items[1].version, 7);
    }
}

static void
only_a_retry_can_be_replayed(void **state)
{
    (void)state;
    struct wire_receipt receipt = make_receipt();
    receipt.replayed = true;
    assert_int_equal(check_receipt(&receipt, 1), OP_WRONG);
    receipt = make_receipt();
    receipt.replayed = true;
    assert_int_equal(check_receipt(&receipt, 2), OP_DONE);
}

static void
temporary_errors_are_retried(void **state)
{
    (void)state;
    static const struct {
        enum qo_error error;
        bool unknown_effect;
        enum op_outcome want;
    } table[] = {
        {QO_VERSION_CONFLICT, false, OP_REFUSED},
        {QO_INVALID_TRANSITION, false, OP_REFUSED},
        {QO_NOT_LEADER, false, OP_RETRY},
        {QO_UNAVAILABLE, false, OP_RETRY},
        {QO_UNKNOWN_OUTCOME, true, OP_RETRY},
        {QO_OVERLOADED, false, OP_RETRY},
        {QO_INTERNAL, true, OP_RETRY},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct wire_failure failure = {.error = table[i].error,
                                       .unknown_effect = table[i].unknown_effect,
                                       .retry_after_ms = 30};
        struct op op = {.order = 1, .copies = 1, .kind = OP_TRANSITION};
        struct op_verdict verdict;
        struct buf body = {0};
        wire_put_failure(&body, &failure, UINT32_MAX);
        op_check(&world, &op, true, buf_bytes(&body), &verdict);
        buf_free(&body);
        if (verdict.outcome != table[i].want || verdict.error != table[i].error) {
            fail_msg("%s", error_code(table[i].error));
        }
    }
}

static void
a_read_returns_the_state_of_the_last_receipt(void **state)
{
    (void)state;
    struct bytes a = cycle.steps[cycle.initial].from_name;
    struct bytes b = cycle.steps[cycle.initial].to_name;
    const struct {
        uint64_t version, seq;
        struct bytes state;
        enum wire_consistency consistency;
        enum op_outcome want;
    } table[] = {
        {7, 40, a, WIRE_LINEARIZABLE, OP_DONE},  {6, 30, b, WIRE_LINEARIZABLE, OP_WRONG},
        {8, 41, b, WIRE_LINEARIZABLE, OP_WRONG}, {6, 30, b, WIRE_LOCAL, OP_DONE},
        {8, 41, b, WIRE_LOCAL, OP_WRONG},        {7, 40, b, WIRE_LOCAL, OP_WRONG},
        {7, 39, a, WIRE_LINEARIZABLE, OP_WRONG},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        (void)make_receipt();
        struct wire_order order = {.id = bytes_text("t-00000001"),
                                   .machine = bytes_text("bench"),
                                   .machine_version = 1,
                                   .state = table[i].state,
                                   .version = table[i].version,
                                   .seq = table[i].seq};
        struct op op = {.order = 1, .copies = 1, .kind = OP_READ};
        struct op_verdict verdict;
        struct buf body = {0};
        wire_put_order_get(&body, &order, 100);
        world.consistency = table[i].consistency;
        op_check(&world, &op, false, buf_bytes(&body), &verdict);
        buf_free(&body);
        if (verdict.outcome != table[i].want) {
            fail_msg("row %zu: %d", i, (int)verdict.outcome);
        }
    }
    world.consistency = WIRE_LINEARIZABLE;
}

static void
the_server_can_read_the_requests(void **state)
{
    (void)state;
    struct wire_decoder decoder = {.values = {0}};
    struct arena arena = {0};
    for (uint8_t kind = OP_TRANSITION; kind <= OP_REFRESH; kind++) {
        struct op op = {.number = UINT64_C(0x123456789abc), .order = 1, .kind = kind};
        struct buf out = {0};
        struct wire_request request;
        struct wire_refusal refusal;
        (void)make_receipt();
        op_encode(&world, &op, 77, &out);
        assert_true(wire_decode_request(&decoder, buf_bytes(&out), &arena, &request, &refusal));
        assert_int_equal(request.msgid, 77);
        if (kind == OP_TRANSITION) {
            struct attribute note;
            const struct wire_operation *operation = &request.operations[0];
            assert_true(bytes_equal(operation->id, bytes_text("t-00000001")));
            assert_int_equal(operation->expect_version, 7);
            assert_int_equal(operation->request_id.size, OP_REQUEST_ID_SIZE);
            assert_true(attributes_find(operation->attributes, bytes_text("note"), &note));
            assert_int_equal(value_text(note.value).size, OP_NOTE_SIZE);
        }
        buf_free(&out);
    }
    arena_free(&arena);
    wire_decoder_free(&decoder);
}

static void
the_stock_allows_only_for_unknown_outcomes(void **state)
{
    (void)state;
    struct article expected = {.capacity = 100};
    struct shop shop = {.prefix = "t", .articles_count = 1, .articles = &expected};
    struct op_world shop_world = {.shop = &shop, .batch = 2};
    for (uint64_t life = 0; life < 5; life++) {
        shop_confirm(&shop, life, SHOP_CREATE);
    }
    assert_true(shop_explains(&expected, &(struct article){.capacity = 100, .held = 5}));
    assert_false(shop_explains(&expected, &(struct article){.capacity = 100, .held = 6}));

    /* With a single article, each order has one unit. The last two ops cannot change the stock. */
    op_abandon(&shop_world, &(struct op){.step = SHOP_CREATE, .life = 5, .copies = 1});
    op_abandon(&shop_world, &(struct op){.step = SHOP_SHIP, .life = 0, .copies = 3});
    op_abandon(&shop_world, &(struct op){.step = SHOP_PAY, .life = 2, .copies = 1});
    op_abandon(&shop_world, &(struct op){.step = SHOP_SHIP, .life = 2, .copies = 0});
    assert_int_equal(shop.unconfirmed, 4);
    for (int64_t shipped = -1; shipped <= 3; shipped++) {
        for (int64_t created = -1; created <= 3; created++) {
            const struct article found = {.capacity = 100 - shipped, .held = 5 + created - shipped};
            assert_int_equal(shop_explains(&expected, &found),
                             shipped >= 0 && shipped <= 2 && created >= 0 && created <= 2);
        }
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_correct_receipt_updates_the_order),
        cmocka_unit_test(each_error_in_a_receipt_is_detected),
        cmocka_unit_test(only_a_retry_can_be_replayed),
        cmocka_unit_test(temporary_errors_are_retried),
        cmocka_unit_test(a_read_returns_the_state_of_the_last_receipt),
        cmocka_unit_test(the_server_can_read_the_requests),
        cmocka_unit_test(the_stock_allows_only_for_unknown_outcomes),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
