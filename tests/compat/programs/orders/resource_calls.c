/*
 * Uses resources, effects, queues and amendments: resource_calls HOST:PORT MACHINE_FILE
 *
 * Prints each difference, then `N checks, N faults`. Exit status: 0 no fault, 1 some.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <quorder.h>

#define SINCE INT64_C(1767225600000000)
#define CHECK(is) check((is), __LINE__, #is)
#define SAME(text, wanted) check((text) != NULL && strcmp((text), (wanted)) == 0, __LINE__, #text)

static unsigned checks, faults;
static struct qo_client *client;

static void
check(bool is, int line, const char *what)
{
    checks++;
    if (!is) {
        faults++;
        printf("calls.c:%d: false: %s\n", line, what);
    }
}

/* Sends a request and checks its code. The caller frees the result. */
static struct qo_result *
ask(const struct qo_request *request, enum qo_code code, int line)
{
    struct qo_result *result = qo_call(client, request);
    if (qo_result_code(result) != code) {
        const struct qo_failure *failure = qo_result_failure(result);
        printf("calls.c:%d: %s %s\n", line, qo_code_name(qo_result_code(result)),
               failure != NULL ? failure->message : "");
    }
    check(qo_result_code(result) == code, line, qo_code_name(code));
    return result;
}

#define ASK(request, code) ask((request), (code), __LINE__)

/* The same for a request by name, which it frees. */
static struct qo_result *
ask_named(struct qo_request *request, enum qo_code code, int line)
{
    CHECK(request != NULL && request->method == QO_METHOD_NAMED);
    struct qo_result *result = ask(request, code, line);
    qo_request_free(request);
    return result;
}

#define ASK_NAMED(request, code) ask_named((request), (code), __LINE__)

static int64_t
integer(const struct qo_result *result, const char *key)
{
    struct qo_value value = {.type = QO_TYPE_NIL};
    return qo_result_value(result, key, &value) && value.type == QO_TYPE_INTEGER ? value.integer
                                                                                 : -1;
}

/* The size of the list or map below `key`, up to 15. */
static int
count_of(const struct qo_result *result, const char *key, enum qo_type type)
{
    struct qo_value value = {.type = QO_TYPE_NIL};
    if (!qo_result_value(result, key, &value) || value.type != type || value.raw_size == 0) {
        return -1;
    }
    return *(const unsigned char *)value.raw & 15;
}

static void
test_resources(void)
{
    struct qo_request *put = qo_request_new("resource.put", QO_EFFECT_WRITE);
    CHECK(qo_request_set_text(put, "kind", "trip.seat") &&
          qo_request_set_text(put, "name", "front"));
    CHECK(qo_request_set_integer(put, "capacity", 1));
    struct qo_result *result = ASK_NAMED(put, QO_CODE_OK);
    CHECK(integer(result, "capacity") == 1 && integer(result, "held") == 0);
    struct qo_value value = {.type = QO_TYPE_NIL};
    CHECK(!qo_result_value(result, "no such key", &value));
    qo_result_free(result);
    put = qo_request_new("resource.put", QO_EFFECT_WRITE);
    CHECK(qo_request_set_text(put, "kind", "trip.seat") &&
          qo_request_set_text(put, "name", "front"));
    CHECK(qo_request_set_integer(put, "capacity", 7));
    CHECK(qo_request_set_integer(put, "expect_capacity", 2));
    result = ASK_NAMED(put, QO_CODE_VERSION_CONFLICT);
    CHECK(qo_result_failure(result)->has_capacity && qo_result_failure(result)->capacity == 1);
    CHECK(integer(result, "capacity") == 1); /* Of a refusal: a key of its details. */
    qo_result_free(result);
}

static void
create(const char *id)
{
    struct qo_attributes *attributes = qo_attributes_new();
    CHECK(!qo_attributes_set_since(attributes, 0) && qo_attributes_set_since(attributes, SINCE));
    qo_result_free(ASK(
        &((struct qo_request){
            .method = QO_METHOD_CREATE, .id = id, .machine = "kit.trip", .attributes = attributes}),
        QO_CODE_OK));
    qo_attributes_free(attributes);
}

static struct qo_result *
go(const char *id, const char *const *drivers, size_t count, int64_t seats, enum qo_code code)
{
    const char *const things[] = {"front"};
    struct qo_attributes *attributes = qo_attributes_new();
    CHECK(qo_attributes_add_counts(attributes, "seats", things, &seats, seats > 0 ? 1 : 0));
    CHECK(qo_attributes_add_first_of(attributes, "driver", drivers, count));
    CHECK(qo_attributes_add_text(attributes, "next", "t-3"));
    struct qo_request request = {
        .method = QO_METHOD_TRANSITION, .id = id, .event = "go", .attributes = attributes};
    struct qo_result *result = ASK(&request, code);
    qo_attributes_free(attributes);
    return result;
}

static void
test_rules(void)
{
    const char *const drivers[] = {"ann", "bob"};
    create("t-1");
    create("t-2");
    create("t-3");
    struct qo_result *result = go("t-1", drivers, 2, 1, QO_CODE_OK);
    SAME(qo_result_receipt(result)->chosen, "ann");
    qo_result_free(result);
    result = go("t-2", drivers, 1, 0, QO_CODE_RESOURCE_TAKEN);
    SAME(qo_result_failure(result)->resource, "trip.driver/ann");
    SAME(qo_result_failure(result)->held_by, "t-1");
    qo_result_free(result);
    result = go("t-2", drivers, 2, 1, QO_CODE_INSUFFICIENT);
    SAME(qo_result_failure(result)->resource, "trip.seat/front");
    CHECK(qo_result_failure(result)->available == 0);
    qo_result_free(result);
    result = go("t-2", drivers, 2, 0, QO_CODE_OK);
    SAME(qo_result_receipt(result)->chosen, "bob");
    qo_result_free(result);
    struct qo_request pay = {.method = QO_METHOD_TRANSITION, .id = "t-1", .event = "pay"};
    result = ASK(&pay, QO_CODE_INVALID_TRANSITION);
    SAME(qo_result_failure(result)->when, "actor = \"me\"");
    qo_result_free(result);
    struct qo_attributes *attributes = qo_attributes_new();
    CHECK(qo_attributes_add_integer(attributes, "fare", 91));
    pay.actor = "me";
    pay.attributes = attributes;
    result = ASK(&pay, QO_CODE_INVALID_ATTRIBUTE);
    SAME(qo_result_failure(result)->why, "max");
    qo_result_free(result);
    qo_attributes_free(attributes);
    struct qo_request stop = {.method = QO_METHOD_TRANSITION, .id = "t-1", .event = "stop"};
    qo_result_free(ASK(&stop, QO_CODE_OK));
    stop.id = "t-2"; /* Its effect on t-3 is refused, and the event with it. */
    result = ASK(&stop, QO_CODE_INVALID_TRANSITION);
    SAME(qo_result_failure(result)->order, "t-3");
    qo_result_free(result);
}

static void
test_values(void)
{
    size_t count = 0;
    struct qo_value value = {.type = QO_TYPE_NIL};
    struct qo_result *result =
        ASK(&((struct qo_request){.method = QO_METHOD_GET, .id = "t-1"}), QO_CODE_OK);
    const struct qo_order *order = qo_result_orders(result, &count);
    CHECK(order->created_at_us == SINCE);
    CHECK(qo_order_value(order, "state", &value) && value.type == QO_TYPE_TEXT);
    SAME(value.text, "DONE");
    CHECK(qo_order_value(order, "version", &value) && value.integer == 3);
    CHECK(!qo_order_value(order, "no such key", &value));
    qo_result_free(result);
    result =
        ASK(&((struct qo_request){.method = QO_METHOD_HISTORY, .id = "t-3", .descending = true}),
            QO_CODE_OK);
    const struct qo_event *events = qo_result_events(result, &count);
    CHECK(count == 2 && qo_event_value(&events[0], "cause", &value) && value.type == QO_TYPE_MAP);
    CHECK(qo_event_value(&events[0], "resources", &value) && value.type == QO_TYPE_MAP);
    CHECK(!qo_event_value(&events[1], "cause", &value));
    qo_result_free(result);
}

static void
test_named(void)
{
    static const unsigned char match[] = "\x81\xa6"
                                         "driver\xa3"
                                         "ann"; /* {"driver": "ann"} */
    const char *const states[] = {"GOES", "DONE"};
    struct qo_request *list = qo_request_new("order.list", QO_EFFECT_NONE);
    CHECK(qo_request_set_text(list, "machine", "kit.trip"));
    CHECK(qo_request_set_texts(list, "states", states, 2));
    CHECK(qo_request_set_boolean(list, "descending", true));
    CHECK(qo_request_set_raw(list, "match", match, sizeof match - 1));
    struct qo_result *result = ASK_NAMED(list, QO_CODE_OK);
    struct qo_value value = {.type = QO_TYPE_NIL};
    CHECK(count_of(result, "orders", QO_TYPE_LIST) == 2);
    CHECK(qo_result_value(result, "complete", &value) && value.boolean);
    qo_result_free(result);
    struct qo_attributes *attributes = qo_attributes_new();
    CHECK(qo_attributes_add_text(attributes, "driver", "bob"));
    struct qo_request *number = qo_request_new("order.count", QO_EFFECT_NONE);
    CHECK(qo_request_set_text(number, "machine", "kit.trip"));
    CHECK(qo_request_set_attributes(number, "match", attributes));
    result = ASK_NAMED(number, QO_CODE_OK);
    CHECK(integer(result, "total") == 1 && count_of(result, "states", QO_TYPE_MAP) == 1);
    qo_result_free(result);
    struct qo_request *amend = qo_request_new("order.amend", QO_EFFECT_WRITE);
    CHECK(qo_request_set_text(amend, "id", "t-1") && qo_request_set_text(amend, "reason", "why"));
    CHECK(qo_request_set_text(amend, "state", "NEW"));
    amend->trace = "t";
    amend->timeout_ms = 4000;
    amend->deadline_ms = 20000;
    result = ASK_NAMED(amend, QO_CODE_OK);
    CHECK(qo_result_value(result, "event", &value));
    SAME(value.text, "@amend");
    CHECK(qo_result_request_id(result) != NULL);
    qo_result_free(result);
    struct qo_request *refused = qo_request_new("order.refusals", QO_EFFECT_NONE);
    CHECK(qo_request_set_text(refused, "id", "t-2"));
    result = ASK_NAMED(refused, QO_CODE_OK);
    CHECK(count_of(result, "refusals", QO_TYPE_LIST) == 3);
    qo_result_free(result);
    qo_attributes_free(attributes);
    struct qo_request *wrong = qo_request_new("order.get", QO_EFFECT_NONE);
    CHECK(!qo_request_set_text(wrong, "trace", "t"));
    result = ASK_NAMED(wrong, QO_CODE_BAD_REQUEST);
    SAME(qo_result_failure(result)->field, "trace");
    qo_result_free(result);
    result = ASK_NAMED(qo_request_new("feed.subscribe", QO_EFFECT_NONE), QO_CODE_BAD_REQUEST);
    SAME(qo_result_failure(result)->field, "method");
    qo_result_free(result);
    result = ASK_NAMED(qo_request_new("no.such", QO_EFFECT_NONE), QO_CODE_UNKNOWN_METHOD);
    SAME(qo_result_failure(result)->method, "no.such");
    qo_result_free(result);
    qo_request_free(NULL);
}

/* On the client's thread: a byte for each event. */
static void
take_batch(const struct qo_feed_batch *batch, void *context)
{
    for (size_t i = 0; i < batch->events_count; i++) {
        SAME(batch->events[i].id, "t-3");
        CHECK(write(((int *)context)[1], "f", 1) == 1);
    }
}

static void
test_feed(void)
{
    int ends[2];
    char byte = 0;
    const char *const ids[] = {"t-3", "none"};
    const struct qo_feed_options options = {.from_seq = 1};
    CHECK(pipe(ends) == 0);
    struct qo_feed *feed = qo_feed_open_orders(client, &options, ids, 2, take_batch, ends);
    CHECK(feed != NULL && read(ends[0], &byte, 1) == 1 && read(ends[0], &byte, 1) == 1);
    qo_feed_close(feed);
    close(ends[0]);
    close(ends[1]);
}

int
main(int count, char **values)
{
    static char source[65536];
    FILE *file = count == 3 ? fopen(values[2], "rb") : NULL;
    if (file == NULL) {
        fprintf(stderr, "usage: calls HOST:PORT MACHINE_FILE\n");
        return 2;
    }
    size_t size = fread(source, 1, sizeof source - 1, file);
    fclose(file);
    client = qo_client_open(&(struct qo_options){.endpoints = values[1]});
    CHECK(client != NULL);
    qo_result_free(ASK(&((struct qo_request){
                           .method = QO_METHOD_MACHINE_PUT, .source = source, .source_size = size}),
                       QO_CODE_OK));
    test_resources();
    test_rules();
    test_values();
    test_named();
    test_feed();
    qo_client_close(client);
    printf("%u checks, %u faults\n", checks, faults);
    return faults == 0 ? 0 : 1;
}
