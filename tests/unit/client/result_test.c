/*
 * Goal: requests contain the parameters that the program has set, and results have every value of
 * the answer, with NULL for nil.
 *
 * Method: a node whose answers the test writes (peer.h); the test also checks the requests that
 * arrive there.
 */
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#include "common/attributes.h"
#include "peer.h"
#include "requests/attributes.h"
#include "wire/writer.h"

/* The current call, its request at the node, and the answer. */
static struct test_call *call;
static struct arrival *arrival;
static struct buf *out;

/* Starts a call and its answer. */
static const struct wire_request *
request_of(struct qo_request request)
{
    call = start_call(&request);
    arrival = peer_next();
    out = peer_result(arrival);
    return &arrival->request;
}

static const struct qo_result *
result_of(void)
{
    peer_send(arrival);
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_OK);
    assert_int_equal(qo_result_code(result), QO_CODE_OK);
    assert_null(qo_result_failure(result));
    return result;
}

/* Makes a call that is refused, and returns the failure. */
static const struct qo_failure *
failure_of(struct qo_request request, struct wire_failure failure)
{
    (void)request_of(request);
    peer_failure(arrival, failure);
    return qo_result_failure(assert_ends(call, QO_OUTCOME_REFUSED));
}

/* Returns a list with one attribute of each type. */
static struct bytes
sample_attributes(struct arena *arena)
{
    struct wire_operation taken = {0};
    const uint8_t raw[] = {0x92, 1, 0xc0};
    struct qo_attributes *attributes = qo_attributes_new();
    (void)qo_attributes_add_text(attributes, "f_text", "Grüße");
    (void)qo_attributes_add_integer(attributes, "c_integer", -70000);
    (void)qo_attributes_add_number(attributes, "d_number", 2.5);
    (void)qo_attributes_add_boolean(attributes, "b_boolean", true);
    (void)qo_attributes_add_nil(attributes, "e_nil");
    (void)qo_attributes_add_raw(attributes, "a_list", raw, sizeof raw);
    assert_null(attributes_copy(attributes, arena, &taken));
    qo_attributes_free(attributes);
    return taken.attributes;
}

static void
assert_sample_attributes(const struct qo_attribute *attributes, size_t count)
{
    assert_int_equal(count, 6);
    assert_string_equal(attributes[0].name, "a_list");
    assert_int_equal(attributes[0].value.type, QO_TYPE_LIST);
    assert_int_equal(attributes[0].value.raw_size, 3);
    assert_memory_equal(attributes[0].value.raw, "\x92\x01\xc0", 3);
    assert_int_equal(attributes[1].value.type, QO_TYPE_BOOLEAN);
    assert_true(attributes[1].value.boolean);
    assert_int_equal(attributes[2].value.type, QO_TYPE_INTEGER);
    assert_int_equal(attributes[2].value.integer, -70000);
    assert_int_equal(attributes[3].value.type, QO_TYPE_NUMBER);
    assert_true(attributes[3].value.number > 2.4 && attributes[3].value.number < 2.6);
    assert_int_equal(attributes[4].value.type, QO_TYPE_NIL);
    assert_int_equal(attributes[5].value.type, QO_TYPE_TEXT);
    assert_string_equal(attributes[5].value.text, "Grüße");
}

static struct wire_order
sample_order(struct bytes attributes)
{
    static const struct bytes allowed[] = {{(const uint8_t *)"pay", 3},
                                           {(const uint8_t *)"stop", 4}};
    return (struct wire_order){
        .id = bytes_text("o-1"),
        .machine = bytes_text("m"),
        .machine_version = 2,
        .state = bytes_text("open"),
        .version = 3,
        .attributes = attributes,
        .created_at = 10,
        .updated_at = 20,
        .entered_at = 30,
        .seq = 40,
        .allowed = {allowed, 2},
        .has_deadline = true,
        .deadline_at = 50,
        .deadline_event = bytes_text("expire"),
    };
}

static void
reads_an_order(void **state)
{
    struct arena arena = {0};
    size_t count;
    (void)state;
    const struct wire_request *sent = request_of((struct qo_request){.method = QO_METHOD_GET,
                                                                     .id = "o-1",
                                                                     .consistency = QO_LOCAL,
                                                                     .min_seq = 9,
                                                                     .as_of_us = 77,
                                                                     .trace = "t"});
    assert_int_equal(sent->method, WIRE_ORDER_GET);
    assert_int_equal(sent->consistency, WIRE_LOCAL);
    assert_true(sent->has_min_seq && sent->min_seq == 9 && sent->has_as_of && sent->as_of == 77);
    assert_true(bytes_equal(sent->trace, bytes_text("t")));
    struct wire_order order = sample_order(sample_attributes(&arena));
    wire_put_order_get(out, &order, 99);
    const struct qo_result *result = result_of();
    const struct qo_order *got = qo_result_orders(result, &count);
    assert_int_equal(count, 1);
    assert_string_equal(got->id, "o-1");
    assert_string_equal(got->machine, "m");
    assert_string_equal(got->state, "open");
    assert_true(got->machine_version == 2 && got->version == 3 && got->seq == 40);
    assert_true(got->created_at_us == 10 && got->updated_at_us == 20 && got->entered_at_us == 30);
    assert_false(got->is_final);
    assert_int_equal(got->allowed_count, 2);
    assert_string_equal(got->allowed[1], "stop");
    assert_string_equal(got->deadline_event, "expire");
    assert_int_equal(got->deadline_at_us, 50);
    assert_sample_attributes(got->attributes, got->attributes_count);
    assert_int_equal(qo_result_page(result)->applied_seq, 99);
    assert_null(qo_result_receipt(result));
    assert_null(qo_result_request_id(result));
    arena_free(&arena);
}

static void
reads_many_orders_with_missing_ones(void **state)
{
    static const char *const ids[] = {"o-1", "none", "o-1"};
    size_t count;
    (void)state;
    const struct wire_request *sent =
        request_of((struct qo_request){.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 3});
    assert_int_equal(sent->ids.count, 3);
    struct wire_order order = sample_order(BYTES_NONE);
    order.has_deadline = false;
    order.final = true;
    struct wire_list list = wire_begin_list(out, WIRE_LIST_GET_MANY);
    wire_put_order(out, &order);
    wire_list_added(&list);
    wire_put_order(out, NULL);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.more = true, .applied_seq = 5});
    const struct qo_result *result = result_of();
    const struct qo_order *orders = qo_result_orders(result, &count);
    assert_int_equal(count, 2);
    assert_string_equal(orders[0].id, "o-1");
    assert_true(orders[0].is_final);
    assert_null(orders[0].deadline_event);
    assert_int_equal(orders[0].attributes_count, 0);
    assert_null(orders[1].id);
    assert_true(qo_result_page(result)->more);

    const struct qo_attribute match = {.name = "mail",
                                       .value = {.type = QO_TYPE_TEXT, .text = "a@b"}};
    /* `descending` applies only to a history, so the client does not send it here. */
    sent = request_of((struct qo_request){.method = QO_METHOD_LIST,
                                          .machine = "m",
                                          .state = "open",
                                          .entered_before_us = 8,
                                          .limit = 7,
                                          .match = &match,
                                          .cursor = "c",
                                          .descending = true});
    assert_int_equal(sent->limit, 7);
    assert_false(sent->descending);
    assert_true(sent->has_entered_before && sent->entered_before == 8);
    assert_true(bytes_equal(sent->attribute, bytes_text("mail")));
    assert_true(bytes_equal(value_text(sent->value), bytes_text("a@b")));
    assert_true(bytes_equal(sent->cursor, bytes_text("c")));
    list = wire_begin_list(out, WIRE_LIST_ORDERS);
    wire_put_order(out, &order);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.cursor = bytes_text("next"), .applied_seq = 6});
    result = result_of();
    (void)qo_result_orders(result, &count);
    assert_int_equal(count, 1);
    assert_string_equal(qo_result_page(result)->cursor, "next");
}

static void
reads_events(void **state)
{
    struct arena arena = {0};
    size_t count;
    (void)state;
    const struct wire_request *sent = request_of((struct qo_request){.method = QO_METHOD_HISTORY,
                                                                     .id = "o-1",
                                                                     .from_version = 4,
                                                                     .descending = true,
                                                                     .limit = 5});
    assert_true(sent->has_from_version && sent->from_version == 4 && sent->descending);
    const struct wire_event event = {
        .seq = 1,
        .kind = bytes_text("order"),
        .epoch = 2,
        .id = bytes_text("o-1"),
        .machine = bytes_text("m"),
        .machine_version = 3,
        .shard = 4,
        .version = 5,
        .event = bytes_text("create"),
        .to = bytes_text("open"),
        .at = 6,
        .actor = bytes_text("anna"),
        .request_id = bytes_text("r"),
        .trace = bytes_text("t"),
        .attributes = sample_attributes(&arena),
    };
    struct wire_list list = wire_begin_list(out, WIRE_LIST_HISTORY);
    wire_put_event(out, &event);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.more = true, .applied_seq = 9});
    const struct qo_result *result = result_of();
    const struct qo_event *got = qo_result_events(result, &count);
    assert_int_equal(count, 1);
    assert_true(got->seq == 1 && got->epoch == 2 && got->machine_version == 3);
    assert_true(got->shard == 4 && got->version == 5 && got->at_us == 6);
    assert_string_equal(got->kind, "order");
    assert_string_equal(got->event, "create");
    assert_null(got->from);
    assert_string_equal(got->to, "open");
    assert_string_equal(got->actor, "anna");
    assert_null(got->reason);
    assert_string_equal(got->request_id, "r");
    assert_string_equal(got->trace, "t");
    assert_sample_attributes(got->attributes, got->attributes_count);
    assert_true(qo_result_page(result)->more);

    sent = request_of((struct qo_request){
        .method = QO_METHOD_FEED_READ, .from_seq = QO_SEQ_NEXT, .wait_ms = 1500, .epoch = 2});
    assert_false(sent->has_from_seq);
    assert_true(sent->wait_ms == 1500 && sent->has_epoch && sent->epoch == 2);
    list = wire_begin_list(out, WIRE_LIST_FEED_READ);
    wire_put_event(out, &event);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.next_seq = 11, .high_seq = 12, .epoch = 2});
    result = result_of();
    (void)qo_result_events(result, &count);
    assert_int_equal(count, 1);
    const struct qo_page *page = qo_result_page(result);
    assert_true(page->next_seq == 11 && page->high_seq == 12 && page->epoch == 2);
    arena_free(&arena);
}

static void
sends_a_complete_create_and_reads_its_receipt(void **state)
{
    (void)state;
    struct qo_attributes *attributes = qo_attributes_new();
    (void)qo_attributes_add_integer(attributes, "sum", 5);
    const struct wire_request *sent = request_of((struct qo_request){.method = QO_METHOD_CREATE,
                                                                     .id = "o-1",
                                                                     .machine = "m",
                                                                     .machine_version = 3,
                                                                     .attributes = attributes,
                                                                     .actor = "anna",
                                                                     .reason = "why",
                                                                     .request_id = "r"});
    qo_attributes_free(attributes); /* The client has copied them. */
    const struct wire_operation *operation = sent->operations;
    assert_int_equal(operation->kind, WIRE_CREATE);
    assert_true(operation->has_machine_version && operation->machine_version == 3);
    assert_true(bytes_equal(operation->actor, bytes_text("anna")));
    assert_true(bytes_equal(operation->reason, bytes_text("why")));
    assert_int_equal(attributes_count(operation->attributes), 1);
    const struct wire_receipt receipt = {.id = bytes_text("o-1"),
                                         .machine = bytes_text("m"),
                                         .machine_version = 3,
                                         .event = bytes_text("create"),
                                         .to = bytes_text("open"),
                                         .version = 1,
                                         .seq = 2,
                                         .at = 4,
                                         .epoch = 5};
    wire_put_receipt(out, &receipt);
    const struct qo_result *result = result_of();
    const struct qo_receipt *got = qo_result_receipt(result);
    assert_string_equal(got->id, "o-1");
    assert_string_equal(got->event, "create");
    assert_null(got->from);
    assert_string_equal(got->to, "open");
    assert_true(got->machine_version == 3 && got->version == 1 && got->seq == 2);
    assert_true(got->at_us == 4 && got->epoch == 5 && !got->replayed);
    assert_string_equal(qo_result_request_id(result), "r");

    sent = request_of((struct qo_request){.method = QO_METHOD_TRANSITION,
                                          .id = "o-1",
                                          .event = "pay",
                                          .expect_version = 6,
                                          .expect_state = "open"});
    assert_true(sent->operations->has_expect_version && sent->operations->expect_version == 6);
    assert_true(bytes_equal(sent->operations->expect_state, bytes_text("open")));
    wire_put_receipt(out, &receipt);
    (void)result_of();
}

static void
reads_an_atomic_batch_and_its_refusal(void **state)
{
    size_t count;
    (void)state;
    const struct qo_operation operations[] = {
        {.method = QO_METHOD_CREATE, .id = "a", .machine = "m"},
        {.method = QO_METHOD_TRANSITION, .id = "b", .event = "pay"},
    };
    const struct wire_request *sent = request_of((struct qo_request){.method = QO_METHOD_BATCH,
                                                                     .operations = operations,
                                                                     .operations_count = 2,
                                                                     .atomic = true});
    assert_true(sent->atomic && sent->operations_count == 2 && sent->request_id.size == 32);
    assert_null(sent->operations[0].request_id.data);
    peer_failure(arrival, (struct wire_failure){.error = QO_NOT_UNIQUE,
                                                .attribute = bytes_text("mail"),
                                                .held_by = bytes_text("c"),
                                                .has_index = true,
                                                .index = 1});
    const struct qo_result *result = assert_ends(call, QO_OUTCOME_REFUSED);
    const struct qo_failure *failure = qo_result_failure(result);
    assert_true(failure->has_index && failure->index == 1);
    assert_string_equal(failure->attribute, "mail");
    assert_string_equal(failure->held_by, "c");
    assert_int_equal(strlen(qo_result_request_id(result)), 32);
    assert_null(qo_result_items(result, &count));
    assert_int_equal(count, 0);
}

static void
reads_machines(void **state)
{
    size_t count;
    (void)state;
    const struct wire_request *sent =
        request_of((struct qo_request){.method = QO_METHOD_MACHINE_PUT, .source = "machine: m\n"});
    assert_true(bytes_equal(sent->source, bytes_text("machine: m\n")));
    wire_put_machine_put(out, &(struct wire_machine){.machine = bytes_text("m"),
                                                     .version = 2,
                                                     .checksum = bytes_text("ab"),
                                                     .changed = true});
    const struct qo_result *result = result_of();
    const struct qo_machine *got = qo_result_machines(result, &count);
    assert_int_equal(count, 1);
    assert_true(got->version == 2 && got->changed && got->source == NULL);
    assert_string_equal(got->checksum, "ab");

    sent = request_of(
        (struct qo_request){.method = QO_METHOD_MACHINE_GET, .machine = "m", .machine_version = 1});
    assert_true(sent->has_version && sent->version == 1);
    wire_put_machine(out, &(struct wire_machine){.machine = bytes_text("m"),
                                                 .version = 1,
                                                 .checksum = bytes_text("cd"),
                                                 .source = bytes_text("a\nb")});
    result = result_of();
    got = qo_result_machines(result, &count);
    assert_string_equal(got->source, "a\nb");
    assert_int_equal(got->source_size, 3);

    (void)request_of((struct qo_request){.method = QO_METHOD_MACHINE_LIST});
    struct wire_list list = wire_begin_list(out, WIRE_LIST_MACHINES);
    static const char *const names[] = {"a", "b"};
    for (uint32_t i = 0; i < 2; i++) {
        struct wire_list machine = wire_begin_machine(out, bytes_text(names[i]));
        for (uint64_t version = 1; version <= i + 1; version++) {
            wire_put_machine_version(
                out, &(struct wire_machine_version){
                         .version = version, .checksum = bytes_text("ef"), .at = 9});
            wire_list_added(&machine);
        }
        wire_end_list(&machine, (struct wire_page){0});
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
    result = result_of();
    got = qo_result_machines(result, &count);
    assert_int_equal(count, 3);
    assert_string_equal(got[0].machine, "a");
    assert_string_equal(got[2].machine, "b");
    assert_true(got[2].version == 2 && got[2].at_us == 9);
}

/* Reads the keys that need cluster level 4 (common/level.h): chosen values, effects of events, and
 * details of refusals. */
static void
reads_choices_and_effects(void **state)
{
    static const char *const drivers[] = {"d-7", "d-3"}, *const things[] = {"tea", "mug"};
    static const int64_t counts[] = {1, 2};
    struct qo_attributes *attributes = qo_attributes_new();
    struct attribute one;
    (void)state;
    assert_true(qo_attributes_add_counts(attributes, "basket", things, counts, 2));
    assert_true(qo_attributes_add_first_of(attributes, "driver_id", drivers, 2));
    const struct wire_request *sent = request_of((struct qo_request){
        .method = QO_METHOD_TRANSITION, .id = "t-1", .event = "offer", .attributes = attributes});
    assert_true(attributes_find(sent->operations->attributes, bytes_text("basket"), &one));
    assert_true(bytes_equal(one.value, bytes_text("\x82\xa3mug\x02\xa3tea\x01")));
    assert_true(attributes_find(sent->operations->first_of, bytes_text("driver_id"), &one));
    assert_true(bytes_equal(one.value, bytes_text("\x92\xa3"
                                                  "d-7\xa3"
                                                  "d-3")));
    wire_put_receipt(out, &(struct wire_receipt){.id = bytes_text("t-1"),
                                                 .chosen = bytes_text("\xa3"
                                                                      "d-3")});
    assert_string_equal(qo_result_receipt(result_of())->chosen, "d-3");

    (void)request_of((struct qo_request){.method = QO_METHOD_HISTORY, .id = "t-1"});
    struct wire_list list = wire_begin_list(out, WIRE_LIST_HISTORY);
    wire_put_event(out, &(struct wire_event){.id = bytes_text("t-1"),
                                             .cause_id = bytes_text("m-1"),
                                             .cause_seq = 5});
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.more = false, .applied_seq = 9});
    size_t count;
    struct qo_value cause;
    const struct qo_event *events = qo_result_events(result_of(), &count);
    assert_true(count == 1 && qo_event_value(events, "cause", &cause));
    assert_int_equal(cause.type, QO_TYPE_MAP);
    assert_false(qo_event_value(events, "resources", &cause));
    qo_attributes_free(attributes);
}

/* From cluster level 5 on, `first_of` can offer several alternative values for an attribute of type
 * `counts`. The result has the value that was chosen. */
static void
offers_and_reads_counts(void **state)
{
    static const char *const pairs[][2] = {{"a2", "a1"}, {"b1", "b2"}};
    static const int64_t counts[] = {1, 2};
    struct qo_attributes *attributes = qo_attributes_new();
    struct attribute one;
    (void)state;
    assert_true(qo_attributes_offer_counts(attributes, "seats", pairs[0], counts, 2));
    assert_true(qo_attributes_offer_counts(attributes, "seats", pairs[1], counts, 2));
    const struct wire_request *sent = request_of((struct qo_request){
        .method = QO_METHOD_CREATE, .id = "t-1", .machine = "ticket", .attributes = attributes});
    assert_true(attributes_find(sent->operations->first_of, bytes_text("seats"), &one));
    assert_true(bytes_equal(one.value, bytes_text("\x92\x82\xa2"
                                                  "a1\x02\xa2"
                                                  "a2\x01\x82\xa2"
                                                  "b1\x01\xa2"
                                                  "b2\x02")));
    static const char chosen[] = "\x81\xa2"
                                 "b1\x01";
    wire_put_receipt(out,
                     &(struct wire_receipt){.id = bytes_text("t-1"), .chosen = bytes_text(chosen)});
    const struct qo_receipt *receipt = qo_result_receipt(result_of());
    assert_null(receipt->chosen);
    assert_int_equal(receipt->chosen_value.type, QO_TYPE_MAP);
    assert_memory_equal(receipt->chosen_value.raw, chosen, receipt->chosen_value.raw_size);
    qo_attributes_free(attributes);
}

static void
reads_hello_ping_and_status(void **state)
{
    (void)state;
    (void)request_of((struct qo_request){.method = QO_METHOD_PING});
    wire_put_ping(out, &(struct wire_ping){.at = 5, .clock = 6});
    const struct qo_result *result = result_of();
    assert_true(qo_result_ping(result)->at_us == 5 && qo_result_ping(result)->clock_us == 6);

    (void)request_of((struct qo_request){.method = QO_METHOD_HELLO, .trace = "mine"});
    wire_put_hello(out, &(struct wire_hello){.protocol = 1,
                                             .server = bytes_text("s"),
                                             .cluster_id = bytes_text("c1"),
                                             .node_id = 3,
                                             .shards = 16,
                                             .epoch = 1});
    result = result_of();
    const struct qo_hello *hello = qo_result_hello(result);
    assert_true(hello->protocol == 1 && hello->node_id == 3 && hello->shards == 16);
    assert_string_equal(hello->cluster_id, "c1");
    assert_null(hello->leader);

    (void)request_of((struct qo_request){.method = QO_METHOD_STATUS});
    const struct wire_member member = {.id = 2,
                                       .address = bytes_text("h:1"),
                                       .role = bytes_text("voter"),
                                       .applied_index = {true, 7}};
    const struct wire_store_size store = {.name = bytes_text("orders"), .bytes = 8};
    wire_put_status(out, &(struct wire_status){.cluster_id = bytes_text("c1"),
                                               .node_id = 1,
                                               .leader = bytes_text("h:1"),
                                               .term = 4,
                                               .epoch = 1,
                                               .shards = 16,
                                               .members = &member,
                                               .members_count = 1,
                                               .digest_index = 9,
                                               .digest_value = bytes_text("00ff"),
                                               .store = &store,
                                               .store_count = 1,
                                               .uptime_s = 10});
    result = result_of();
    const struct qo_status *status = qo_result_status(result);
    assert_true(status->term == 4 && status->digest_index == 9 && status->uptime_s == 10);
    assert_int_equal(status->members_count, 1);
    assert_string_equal(status->members[0].address, "h:1");
    assert_null(status->members[0].state);
    assert_true(status->members[0].applied_index.known);
    assert_int_equal(status->members[0].applied_index.value, 7);
    assert_false(status->members[0].lag.known);
    assert_int_equal(status->store_count, 1);
    assert_string_equal(status->store[0].name, "orders");
    assert_string_equal(status->digest_value, "00ff");
}

static void
reads_all_details_of_a_refusal(void **state)
{
    (void)state;
    const struct qo_failure *failure =
        failure_of((struct qo_request){.method = QO_METHOD_MACHINE_PUT, .source = "x"},
                   (struct wire_failure){.error = QO_INVALID_MACHINE,
                                         .line = 3,
                                         .column = 7,
                                         .why = bytes_text("no such state")});
    assert_int_equal(failure->code, QO_CODE_INVALID_MACHINE);
    assert_true(failure->line == 3 && failure->column == 7);
    assert_string_equal(failure->why, "no such state");
    failure =
        failure_of((struct qo_request){.method = QO_METHOD_FEED_READ, .from_seq = 5},
                   (struct wire_failure){
                       .error = QO_POSITION_LOST, .epoch = 2, .first_seq = 9, .high_seq = 30});
    assert_true(failure->epoch == 2 && failure->first_seq == 9 && failure->high_seq == 30);
}

static int
open_world(void **state)
{
    (void)state;
    world_open(1, (struct qo_options){0});
    return 0;
}

/* The node reports only the kind of the missing thing; the client adds its name. */
static void
names_what_does_not_exist(void **state)
{
    static const char *const ids[] = {"o-7"};
    const struct {
        struct qo_request request;
        const char *what, *message;
    } cases[] = {
        {{.method = QO_METHOD_GET, .id = "o-1"}, "order", "The order `o-1` does not exist."},
        {{.method = QO_METHOD_GET, .id = "o-1", .as_of_us = 5},
         "order",
         "The order `o-1` did not exist at that time."},
        {{.method = QO_METHOD_TRANSITION, .id = "o-2", .event = "pay"},
         "order",
         "The order `o-2` does not exist."},
        {{.method = QO_METHOD_CREATE, .id = "o-3", .machine = "m"},
         "machine",
         "The machine `m` does not exist."},
        {{.method = QO_METHOD_CREATE, .id = "o-3", .machine = "m", .machine_version = 7},
         "version",
         "The machine `m` has no version 7."},
        {{.method = QO_METHOD_MACHINE_GET, .machine = "m", .machine_version = 8},
         "version",
         "The machine `m` has no version 8."},
        {{.method = QO_METHOD_LIST, .machine = "m", .state = "OPEN"},
         "state",
         "The machine `m` has no state `OPEN`."},
        {{.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 1},
         "order",
         "The order does not exist."}, /* The client does not know which of several ids it is. */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct wire_failure failure = {.error = QO_NOT_FOUND,
                                             .what = bytes_text(cases[i].what)};
        assert_string_equal(failure_of(cases[i].request, failure)->message, cases[i].message);
    }
}

static void
names_what_does_not_exist_in_requests_by_name(void **state)
{
    (void)state;
    struct qo_request *request = qo_request_new("order.take", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "machine", "job");
    (void)qo_request_set_text(request, "state", "READY");
    (void)qo_request_set_text(request, "event", "begn");
    const struct wire_failure event = {.error = QO_NOT_FOUND, .what = bytes_text("event")};
    assert_string_equal(failure_of(*request, event)->message,
                        "The machine `job` has no event `begn`.");
    qo_request_free(request);
    request = qo_request_new("resource.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "kind", "seat");
    (void)qo_request_set_text(request, "name", "left");
    (void)qo_request_set_integer(request, "capacity", 1);
    const struct wire_failure kind = {.error = QO_NOT_FOUND, .what = bytes_text("kind")};
    assert_string_equal(failure_of(*request, kind)->message,
                        "No machine uses resources of the kind `seat`.");
    qo_request_free(request);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_an_order),
        cmocka_unit_test(reads_many_orders_with_missing_ones),
        cmocka_unit_test(reads_events),
        cmocka_unit_test(sends_a_complete_create_and_reads_its_receipt),
        cmocka_unit_test(reads_an_atomic_batch_and_its_refusal),
        cmocka_unit_test(reads_machines),
        cmocka_unit_test(reads_choices_and_effects),
        cmocka_unit_test(offers_and_reads_counts),
        cmocka_unit_test(reads_hello_ping_and_status),
        cmocka_unit_test(names_what_does_not_exist),
        cmocka_unit_test(names_what_does_not_exist_in_requests_by_name),
        cmocka_unit_test(reads_all_details_of_a_refusal),
    };
    return cmocka_run_group_tests_name("client/result", tests, open_world, world_end);
}
