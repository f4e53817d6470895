/*
 * Goal: any method can be called by its name, with any parameters, as safely as the methods in enum
 * qo_method, and any key of an answer can be read.
 * Method: nodes whose answers the test writes (peer.h), including methods that do not exist yet.
 */
#include "support/test.h"

#include <string.h>

#include "common/clock.h"
#include "common/limits.h"
#include "peer.h"
#include "unit/wire/notation.h"

static int
start_node_of_a_newer_release(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    world.is_newer = true;
    return 0;
}

/* Starts a call and frees the request, which the client no longer needs. */
static struct test_call *
start_named_call(struct qo_request *request)
{
    struct test_call *call = start_call(request);
    qo_request_free(request);
    return call;
}

static void
sends_parameters_of_every_type(void **state)
{
    static const char *const texts[] = {"a", "b"};
    const uint8_t raw[] = {0x81, 0xa1, 'k', 0xc0};
    struct buf expected = {0};
    char said[256];
    (void)state;
    struct qo_attributes *attributes = qo_attributes_new();
    (void)qo_attributes_add_integer(attributes, "sum", 5);
    struct qo_request *request = qo_request_new("thing.make", QO_EFFECT_NONE);
    request->timeout_ms = 1000;
    request->trace = "t";
    assert_true(qo_request_set_text(request, "text", "to be replaced"));
    assert_true(qo_request_set_integer(request, "integer", -70000));
    assert_true(qo_request_set_text(request, "text", "five"));
    assert_true(qo_request_set_boolean(request, "boolean", true));
    assert_true(qo_request_set_texts(request, "texts", texts, 2));
    assert_true(qo_request_set_attributes(request, "attributes", attributes));
    assert_true(qo_request_set_raw(request, "raw", raw, sizeof raw));
    struct test_call *call = start_named_call(request);
    qo_attributes_free(attributes);

    struct arrival *arrival = peer_next();
    (void)snprintf(said, sizeof said,
                   "[0, %u, 'thing.make', [{'integer': -70000, 'text': 'five', 'boolean': true, "
                   "'texts': ['a', 'b'], 'attributes': {'sum': 5}, 'raw': x81a16bc0, "
                   "'timeout_ms': 1000, 'trace': 't'}]]",
                   arrival->request.msgid);
    notation_put_shortest(&expected, said);
    assert_int_equal(arrival->message.size, expected.size);
    assert_memory_equal(arrival->message.data, expected.data, expected.size);
    buf_free(&expected);

    peer_say(arrival, "[1, $, nil, {}]");
    assert_ends(call, QO_OUTCOME_OK);
}

static void
reads_every_type_of_value(void **state)
{
    struct qo_value value;
    (void)state;
    struct test_call *call = start_named_call(qo_request_new("thing.get", QO_EFFECT_NONE));
    struct arrival *arrival = peer_next();
    /* The client terminates strings in place, in its copy of the answer. So the NUL after "five"
     * overwrites the first byte of the next key. */
    notation_put_shortest(peer_result(arrival),
                          "{'text': 'five', 'next': '', 'large': 18446744073709551615, "
                          "'number': 2.5, 'nil': nil, 'list': [true], 'last': 'end'}");
    peer_send(arrival);
    const struct qo_result *result = result_of_call(call);
    assert_true(qo_result_value(result, "text", &value) && value.type == QO_TYPE_TEXT);
    assert_string_equal(value.text, "five");
    assert_int_equal(value.raw_size, 5);
    assert_memory_equal(value.raw,
                        "\xa4"
                        "five",
                        5);
    assert_true(qo_result_value(result, "next", &value));
    assert_string_equal(value.text, "");
    assert_true(qo_result_value(result, "large", &value) && value.integer == INT64_MAX);
    assert_int_equal(value.raw_size, 9);
    assert_true(qo_result_value(result, "number", &value) && value.type == QO_TYPE_NUMBER);
    assert_true(value.number > 2.4 && value.number < 2.6);
    assert_true(qo_result_value(result, "nil", &value) && value.type == QO_TYPE_NIL);
    assert_true(qo_result_value(result, "list", &value) && value.type == QO_TYPE_LIST);
    assert_memory_equal(value.raw, "\x91\xc3", 2);
    assert_true(qo_result_value(result, "last", &value));
    assert_string_equal(value.text, "end");
    assert_false(qo_result_value(result, "five", &value)); /* This is a value, not a key. */
    assert_string_equal(value.text, "end");
}

/* The client may send a transition several times, and all these copies have the same request id. A
 * refusal is not final while a node may still execute an earlier copy. */
static void
repeats_a_write_until_its_outcome_is_known(void **state)
{
    struct qo_value value;
    (void)state;
    struct qo_request *request = qo_request_new("order.transition", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "id", "o-1");
    (void)qo_request_set_text(request, "event", "pay");
    struct qo_request copy = *request;
    copy.timeout_ms = 100; /* A node may execute the lost copy for this time. */
    struct test_call *call = start_call(&copy);
    qo_request_free(request);
    struct arrival *first = peer_next();
    char id[33] = "";
    assert_int_equal(first->request.operations[0].request_id.size, 32);
    memcpy(id, first->request.operations[0].request_id.data, 32);
    peer_lose(first);
    peer_error(peer_next_of(id), QO_INVALID_TRANSITION);
    peer_receipt(peer_next_of(id), 7, true);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_int_equal(qo_result_copies(result), 3);
    assert_string_equal(qo_result_request_id(result), id);
    assert_int_equal(qo_result_receipt(result)->version, 7);
    assert_true(qo_result_value(result, "version", &value) && value.integer == 7);
}

static struct qo_request *
put_capacity(void)
{
    struct qo_request *request = qo_request_new("resource.put", QO_EFFECT_WRITE);
    assert_true(qo_request_set_text(request, "kind", "seat"));
    assert_true(qo_request_set_text(request, "name", "left"));
    assert_true(qo_request_set_integer(request, "capacity", 2));
    assert_true(qo_request_set_integer(request, "expect_capacity", 1));
    return request;
}

/* The first copy of the request has set a resource's capacity, but its answer is lost. The node
 * refuses the second copy, because `expect_capacity` no longer matches. This refusal does not prove
 * that the call had no effect. */
static void
refusal_after_a_lost_copy_is_unknown_without_a_request_id(void **state)
{
    const struct wire_failure conflict = {
        .error = QO_VERSION_CONFLICT, .has_capacity = true, .capacity = 2};
    (void)state;
    struct test_call *call = start_named_call(put_capacity());
    peer_lose(peer_next());
    peer_failure(peer_next(), conflict);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_UNKNOWN);
    assert_int_equal(qo_result_code(result), QO_CODE_VERSION_CONFLICT);
    assert_int_equal(qo_result_copies(result), 2);
    assert_null(qo_result_request_id(result));

    /* If no copy was lost, the same refusal is final. */
    call = start_named_call(put_capacity());
    peer_failure(peer_next(), conflict);
    assert_ends(call, QO_OUTCOME_REFUSED);
}

static void
reads_the_details_of_a_refusal(void **state)
{
    struct qo_value value;
    (void)state;
    struct test_call *call = start_named_call(qo_request_new("cluster.upgrade", QO_EFFECT_WRITE));
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->request.method, WIRE_CLUSTER_UPGRADE);
    peer_failure(arrival,
                 (struct wire_failure){.error = QO_BAD_REQUEST, .field = bytes_text("level")});
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_REFUSED);
    assert_true(qo_result_value(result, "field", &value));
    assert_string_equal(value.text, "level");
}

static void
calls_an_atomic_batch(void **state)
{
    struct buf operations = {0};
    struct qo_value value;
    size_t count;
    (void)state;
    struct qo_request *request = qo_request_new("order.batch", QO_EFFECT_WRITE);
    assert_true(qo_request_set_boolean(request, "atomic", true));
    notation_put(&operations, "[{'op': 'create', 'id': 'o', 'machine': 'm'}]");
    assert_true(qo_request_set_raw(request, "operations", operations.data, operations.size));
    buf_free(&operations);
    assert_true(qo_request_set_text(request, "request_id", "b-1"));
    struct test_call *call = start_named_call(request);
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->request.method, WIRE_ORDER_BATCH);
    assert_true(bytes_equal(arrival->request.request_id, bytes_text("b-1")));
    peer_say(arrival, "[1, $, nil, {'results': []}]");
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_string_equal(qo_result_request_id(result), "b-1");
    assert_true(qo_result_value(result, "results", &value) && value.type == QO_TYPE_LIST);
    (void)qo_result_items(result, &count);
    assert_int_equal(count, 0);
}

/* Values can be read by their key, even if the request was not made by name. */
static void
reads_keys_of_orders_and_events(void **state)
{
    struct qo_value value;
    size_t count;
    (void)state;
    const struct wire_order order = {
        .id = bytes_text("o-2"), .machine = bytes_text("m"), .state = bytes_text("open")};
    static const char *const ids[] = {"o-1", "o-2"};
    const struct qo_request many = {.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 2};
    struct test_call *call = start_call(&many);
    struct arrival *arrival = peer_next();
    struct buf *out = peer_result(arrival);
    struct wire_list list = wire_begin_list(out, WIRE_LIST_GET_MANY);
    wire_put_order(out, NULL);
    wire_list_added(&list);
    wire_put_order(out, &order);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.more = false, .applied_seq = 5});
    peer_send(arrival);
    const struct qo_order *orders = qo_result_orders(result_of_call(call), &count);
    assert_int_equal(count, 2);
    assert_false(qo_order_value(&orders[0], "state", &value));
    assert_true(qo_order_value(&orders[1], "state", &value));
    assert_string_equal(value.text, "open");
    /* `applied_seq` is a key of the page, not of the order. */
    assert_false(qo_order_value(&orders[1], "applied_seq", &value));

    const struct wire_event event = {.seq = 3, .kind = bytes_text("order"), .id = bytes_text("o")};
    call = start_named_call(qo_request_new("feed.read", QO_EFFECT_NONE));
    arrival = peer_next();
    out = peer_result(arrival);
    list = wire_begin_list(out, WIRE_LIST_FEED_READ);
    wire_put_event(out, &event);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.next_seq = 4, .high_seq = 3, .epoch = 1});
    peer_send(arrival);
    const struct qo_event *events = qo_result_events(result_of_call(call), &count);
    assert_int_equal(count, 1);
    assert_true(qo_event_value(events, "seq", &value) && value.integer == 3);
    assert_true(qo_event_value(events, "kind", &value));
    assert_string_equal(value.text, "order");
}

static void
reads_taken_orders_and_counts(void **state)
{
    struct qo_value value;
    size_t count;
    (void)state;
    struct qo_request *request = qo_request_new("order.take", QO_EFFECT_WRITE);
    assert_true(qo_request_set_text(request, "machine", "job"));
    assert_true(qo_request_set_text(request, "state", "READY"));
    assert_true(qo_request_set_text(request, "event", "begin"));
    assert_true(qo_request_set_integer(request, "wait_ms", 1000));
    struct test_call *call = start_named_call(request);
    struct arrival *arrival = peer_next();
    assert_int_equal(arrival->request.method, WIRE_ORDER_TAKE);
    assert_int_equal(arrival->request.wait_ms, 1000);
    const struct wire_order order = {.id = bytes_text("j-1"), .state = bytes_text("BUSY")};
    struct buf *out = peer_result(arrival);
    struct wire_list list = wire_begin_list(out, WIRE_LIST_TAKEN);
    wire_put_order(out, &order), wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){0});
    peer_send(arrival);
    const struct qo_result *result = result_of_call(call);
    const struct qo_order *orders = qo_result_orders(result, &count);
    assert_int_equal(count, 1);
    assert_string_equal(orders->id, "j-1");

    request = qo_request_new("order.count", QO_EFFECT_NONE);
    assert_true(qo_request_set_text(request, "machine", "job"));
    call = start_named_call(request);
    arrival = peer_next();
    wire_put_counts(peer_result(arrival), &(struct wire_counts){.complete = true}, 3);
    peer_send(arrival);
    result = result_of_call(call);
    assert_true(qo_result_value(result, "complete", &value) && value.boolean);
}

/* Fails the test unless the client rejects the request because of that field. Frees the request. */
static void
assert_rejected(struct qo_request *request, const char *field)
{
    struct qo_result *result = qo_call(world.client, request);
    assert_int_equal(qo_result_code(result), QO_CODE_BAD_REQUEST);
    assert_string_equal(qo_result_failure(result)->field, field);
    assert_int_equal(qo_result_copies(result), 0);
    qo_result_free(result);
    qo_request_free(request);
}

static void
rejects_what_it_cannot_send(void **state)
{
    static char large[QO_MESSAGE_MAX];
    (void)state;
    assert_rejected(qo_request_new(NULL, QO_EFFECT_NONE), "method");
    assert_rejected(qo_request_new("two words", QO_EFFECT_NONE), "method");
    assert_rejected(qo_request_new("feed.subscribe", QO_EFFECT_NONE), "method");
    assert_rejected(qo_request_new("order.batch", QO_EFFECT_WRITE), "atomic");

    struct qo_request *request = qo_request_new("thing.make", QO_EFFECT_WRITE);
    assert_false(qo_request_set_integer(request, "timeout_ms", 5));
    assert_false(qo_request_set_text(request, "trace", "t"));
    assert_rejected(request, "timeout_ms"); /* The first rejected key. */
    request = qo_request_new("thing.make", QO_EFFECT_WRITE);
    assert_false(qo_request_set_raw(request, "raw", "\x01\x02", 2));
    assert_rejected(request, "raw");
    request = qo_request_new("thing.make", QO_EFFECT_WRITE);
    /* This value fits alone, but not into a message together with the other keys. */
    memset(large, 'x', sizeof large - 20);
    assert_true(qo_request_set_text(request, "source", large));
    assert_rejected(request, "message");
    request = qo_request_new("thing.make", QO_EFFECT_WRITE);
    assert_true(qo_request_set_text(request, "source", large));
    assert_false(qo_request_set_text(request, "again", large));
    assert_rejected(request, "again");
}

/* `order.take` waits up to `wait_ms` for an order. The wait must end before the call does, or a
 * node could take an order for a worker that no longer waits for the answer. */
static void
shortens_the_wait_to_the_rest_of_the_call(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    struct qo_request *request = qo_request_new("order.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "machine", "m");
    (void)qo_request_set_integer(request, "wait_ms", 2000);
    (void)qo_request_set_text(request, "state", "open");
    (void)qo_request_set_text(request, "event", "pay");
    request->timeout_ms = 500;
    request->deadline_ms = 2500;
    struct test_call *call = start_named_call(request);
    int64_t until_us = clock_monotonic_us() + 2500 * 1000;
    struct arrival *first = peer_next();
    assert_int_equal(first->request.wait_ms, 2000);
    while (until_us - clock_monotonic_us() > 1000 * 1000) {
        world_turn(10);
    }
    int64_t left_us = until_us - clock_monotonic_us();
    peer_lose(first);
    struct arrival *second = peer_next();
    assert_int_equal(second->request.method, WIRE_ORDER_TAKE);
    assert_true(second->request.wait_ms > 0);
    assert_true((second->request.wait_ms + second->request.timeout_ms) * 1000 <= left_us);
    peer_say(second, "[1, $, nil, {'orders': []}]");
    assert_ends(call, QO_OUTCOME_OK);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sends_parameters_of_every_type),
        cmocka_unit_test(reads_every_type_of_value),
        cmocka_unit_test(repeats_a_write_until_its_outcome_is_known),
        cmocka_unit_test(refusal_after_a_lost_copy_is_unknown_without_a_request_id),
        cmocka_unit_test(reads_the_details_of_a_refusal),
        cmocka_unit_test(calls_an_atomic_batch),
        cmocka_unit_test(reads_keys_of_orders_and_events),
        cmocka_unit_test(reads_taken_orders_and_counts),
        cmocka_unit_test(rejects_what_it_cannot_send),
        cmocka_unit_test(shortens_the_wait_to_the_rest_of_the_call),
    };
    return cmocka_run_group_tests_name("client/named", tests, start_node_of_a_newer_release,
                                       world_end);
}
