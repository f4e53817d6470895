/*
 * Uses the basic functions of quorder.h, with all their fields: calls HOST:PORT MACHINE_FILE
 *
 * Prints what is not as it was, then `N checks, N faults`. Exit status: 0 no fault, 1 some.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <quorder.h>

#define HOURS INT64_C(3600000000)
#define CHECK(is) check((is), __LINE__, #is)
#define SAME(text, wanted) check((text) != NULL && strcmp((text), (wanted)) == 0, __LINE__, #text)

static unsigned checks, faults;
static struct qo_client *client;
static const char *address;
static uint64_t epoch;
static struct qo_receipt created, readied, marked; /* Their texts are gone. */

static void
check(bool is, int line, const char *what)
{
    checks++;
    if (!is) {
        faults++;
        printf("calls.c:%d: not so: %s\n", line, what);
    }
}

/* Asks, and checks the outcome. The caller frees the result. */
static struct qo_result *
ask(struct qo_request request, enum qo_code code)
{
    struct qo_result *result = qo_call(client, &request);
    if (qo_result_code(result) != code) {
        const struct qo_failure *failure = qo_result_failure(result);
        printf("method %d: %s %s\n", (int)request.method, qo_code_name(qo_result_code(result)),
               failure != NULL ? failure->message : "");
    }
    CHECK(qo_result_code(result) == code);
    CHECK((qo_result_outcome(result) == QO_OUTCOME_OK) == (code == QO_CODE_OK));
    CHECK((qo_result_failure(result) == NULL) == (code == QO_CODE_OK));
    return result;
}

static const struct qo_value *
find(const struct qo_attribute *attributes, size_t count, const char *name)
{
    static const struct qo_value none = {.type = QO_TYPE_NIL, .integer = -1};
    for (size_t i = 0; i < count; i++) {
        if (strcmp(attributes[i].name, name) == 0) {
            return &attributes[i].value;
        }
    }
    return &none;
}

static void
test_names(void)
{
    static const struct {
        enum qo_code code;
        const char *name;
    } all[] = {
        {0, "ok"},
        {100, "bad_request"},
        {101, "unknown_method"},
        {102, "unauthorized"},
        {103, "forbidden"},
        {200, "not_found"},
        {201, "already_exists"},
        {202, "invalid_transition"},
        {203, "version_conflict"},
        {204, "invalid_attribute"},
        {205, "not_unique"},
        {206, "request_id_reused"},
        {207, "resource_taken"},
        {208, "insufficient"},
        {209, "invalid_machine"},
        {210, "position_lost"},
        {300, "not_leader"},
        {301, "unavailable"},
        {302, "unknown_outcome"},
        {303, "timeout"},
        {400, "overloaded"},
        {500, "internal"},
        {600, "unreachable"},
        {601, "closed"},
        {602, "local_overloaded"},
        {603, "protocol"},
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        SAME(qo_code_name(all[i].code), all[i].name);
    }
}

static void
test_node(void)
{
    struct qo_result *result = ask((struct qo_request){.method = QO_METHOD_HELLO}, QO_CODE_OK);
    const struct qo_hello *hello = qo_result_hello(result);
    epoch = hello->epoch;
    CHECK(hello->protocol == 1 && hello->node_id == 1 && hello->shards == 16 && epoch >= 1);
    CHECK(strncmp(hello->server, "quorderd ", 9) == 0);
    SAME(hello->leader, address);
    SAME(qo_result_node(result), address);
    CHECK(qo_result_copies(result) == 1 && qo_result_request_id(result) == NULL);
    struct qo_result *other = ask((struct qo_request){.method = QO_METHOD_STATUS}, QO_CODE_OK);
    const struct qo_status *status = qo_result_status(other);
    SAME(status->cluster_id, hello->cluster_id);
    SAME(status->leader, address);
    CHECK(status->node_id == 1 && status->term >= 1 && status->epoch == epoch);
    CHECK(status->shards == 16 && status->digest_index > 0 && strlen(status->digest_value) == 32);
    CHECK(status->store_count > 0 && status->store[0].name != NULL && status->uptime_s < 600);
    CHECK(status->store[0].bytes < UINT64_C(1) << 40);
    CHECK(status->members_count == 1 && status->members[0].id == 1);
    SAME(status->members[0].address, address);
    SAME(status->members[0].role, "voter");
    SAME(status->members[0].state, "leader");
    CHECK(status->members[0].applied_index.known && status->members[0].committed_index.known);
    CHECK(status->members[0].committed_index.value >= status->digest_index);
    CHECK(status->members[0].applied_index.value >= status->digest_index);
    CHECK(status->members[0].lag.known && status->members[0].lag.value < 10);
    qo_result_free(other);
    qo_result_free(result);
    result = ask((struct qo_request){.method = QO_METHOD_PING, .node = address}, QO_CODE_OK);
    CHECK(qo_result_ping(result)->at_us > 0);
    CHECK(qo_result_ping(result)->clock_us > qo_result_ping(result)->at_us);
    qo_result_free(result);
}

static void
test_machines(const char *source, size_t size)
{
    size_t count = 0;
    const struct qo_request put = {
        .method = QO_METHOD_MACHINE_PUT, .source = source, .source_size = size};
    qo_result_free(ask(put, QO_CODE_OK));
    struct qo_result *result = ask(put, QO_CODE_OK);
    const struct qo_machine *machine = qo_result_machines(result, &count);
    SAME(machine->machine, "kit.parcel");
    CHECK(count == 1 && machine->version == 1 && !machine->changed);
    const struct qo_request get = {
        .method = QO_METHOD_MACHINE_GET, .machine = "kit.parcel", .machine_version = 1};
    struct qo_result *got = ask(get, QO_CODE_OK);
    const struct qo_machine *same = qo_result_machines(got, &count);
    SAME(same->checksum, machine->checksum);
    CHECK(same->source_size == size && memcmp(same->source, source, size) == 0);
    qo_result_free(got);
    got = ask((struct qo_request){.method = QO_METHOD_MACHINE_LIST}, QO_CODE_OK);
    same = qo_result_machines(got, &count);
    while (count > 1 && strcmp(same->machine, "kit.parcel") != 0) {
        same++;
        count--;
    }
    SAME(same->checksum, machine->checksum);
    CHECK(same->version == 1 && same->at_us > 0);
    qo_result_free(got);
    qo_result_free(result);
    result = ask((struct qo_request){.method = QO_METHOD_MACHINE_PUT, .source = "machine: x\n a"},
                 QO_CODE_INVALID_MACHINE);
    CHECK(qo_result_failure(result)->line > 0 && qo_result_failure(result)->column > 0);
    CHECK(qo_result_failure(result)->why != NULL);
    qo_result_free(result);
}

/* The receipt of a write that must be accepted. */
static struct qo_receipt
write_order(const struct qo_request *request, const char *event, const char *from, const char *to)
{
    struct qo_result *result = ask(*request, QO_CODE_OK);
    const struct qo_receipt receipt = *qo_result_receipt(result);
    SAME(receipt.id, request->id);
    SAME(receipt.machine, "kit.parcel");
    SAME(receipt.event, event);
    SAME(receipt.to, to);
    CHECK(from == NULL ? receipt.from == NULL : strcmp(receipt.from, from) == 0);
    CHECK(receipt.machine_version == 1 && receipt.epoch == epoch && !receipt.replayed);
    SAME(qo_result_request_id(result), request->request_id);
    qo_result_free(result);
    result = ask(*request, QO_CODE_OK);
    CHECK(qo_result_receipt(result)->replayed && qo_result_receipt(result)->seq == receipt.seq);
    qo_result_free(result);
    return receipt;
}

static void
test_writes(void)
{
    static const unsigned char list[] = {0x92, 0x01, 0xc3}; /* [1, true] */
    struct qo_attributes *attributes = qo_attributes_new();
    CHECK(qo_attributes_add_text(attributes, "owner", "Zoë"));
    CHECK(qo_attributes_add_text(attributes, "code", "c-1"));
    CHECK(qo_attributes_add_integer(attributes, "size", INT64_MIN));
    CHECK(qo_attributes_add_number(attributes, "weight", 1.5));
    CHECK(qo_attributes_add_boolean(attributes, "fragile", true));
    CHECK(qo_attributes_add_timestamp(attributes, "due", 7 * HOURS));
    CHECK(qo_attributes_add_raw(attributes, "many", list, sizeof list));
    created = write_order(&(struct qo_request){.method = QO_METHOD_CREATE,
                                               .id = "o-1",
                                               .machine = "kit.parcel",
                                               .machine_version = 1,
                                               .attributes = attributes,
                                               .actor = "me",
                                               .reason = "why",
                                               .trace = "t-1",
                                               .request_id = "r-1",
                                               .timeout_ms = 4000,
                                               .deadline_ms = 20000},
                          "create", NULL, "NEW");
    qo_attributes_free(attributes);
    attributes = qo_attributes_new();
    CHECK(qo_attributes_add_integer(attributes, "size", 3));
    readied = write_order(&(struct qo_request){.method = QO_METHOD_TRANSITION,
                                               .id = "o-1",
                                               .event = "ready",
                                               .expect_version = 1,
                                               .expect_state = "NEW",
                                               .attributes = attributes,
                                               .request_id = "r-2"},
                          "ready", "NEW", "READY");
    qo_attributes_free(attributes);
    attributes = qo_attributes_new();
    CHECK(qo_attributes_add_nil(attributes, "due"));
    marked = write_order(&(struct qo_request){.method = QO_METHOD_TRANSITION,
                                              .id = "o-1",
                                              .event = "mark",
                                              .attributes = attributes,
                                              .request_id = "r-3"},
                         "mark", "READY", "READY");
    CHECK(created.version == 1 && readied.version == 2 && marked.version == 3);
    CHECK(created.seq < readied.seq && readied.seq < marked.seq);
    CHECK(created.at_us < readied.at_us && readied.at_us < marked.at_us);
    CHECK(!qo_attributes_add_number(attributes, "weight", (double)NAN));
    struct qo_result *result = ask((struct qo_request){.method = QO_METHOD_CREATE,
                                                       .id = "o-2",
                                                       .machine = "kit.parcel",
                                                       .attributes = attributes},
                                   QO_CODE_BAD_REQUEST);
    SAME(qo_result_failure(result)->field, "attributes.weight");
    qo_result_free(result);
    qo_attributes_free(attributes);
}

static void
check_order(const struct qo_order *order)
{
    SAME(order->id, "o-1");
    SAME(order->machine, "kit.parcel");
    SAME(order->state, "READY");
    CHECK(order->machine_version == 1 && order->version == 3 && order->seq == marked.seq);
    CHECK(order->created_at_us == created.at_us && order->entered_at_us == readied.at_us);
    CHECK(order->updated_at_us == marked.at_us && !order->is_final);
    CHECK(order->allowed_count == 3);
    SAME(order->allowed[0], "leave");
    SAME(order->deadline_event, "lose");
    CHECK(order->deadline_at_us == readied.at_us + 72 * HOURS);
    const struct qo_attribute *all = order->attributes;
    size_t count = order->attributes_count;
    CHECK(count == 6);
    SAME(all[0].name, "code");
    SAME(find(all, count, "owner")->text, "Zoë");
    CHECK(find(all, count, "owner")->type == QO_TYPE_TEXT);
    CHECK(find(all, count, "size")->integer == 3);
    CHECK(find(all, count, "size")->type == QO_TYPE_INTEGER);
    CHECK(fabs(find(all, count, "weight")->number - 1.5) < 1e-9);
    CHECK(find(all, count, "fragile")->boolean);
    CHECK(find(all, count, "many")->type == QO_TYPE_LIST);
    CHECK(find(all, count, "many")->raw_size == 3);
    CHECK(memcmp(find(all, count, "many")->raw, "\x92\x01\xc3", 3) == 0);
}

static void
test_reads(void)
{
    size_t count = 0;
    const struct qo_attribute code = {.name = "code",
                                      .value = {.type = QO_TYPE_TEXT, .text = "c-1"}};
    const char *const ids[] = {"o-1", "none"};
    const struct qo_request reads[] = {
        {.method = QO_METHOD_GET, .id = "o-1"},
        {.method = QO_METHOD_GET, .id = "o-1", .consistency = QO_LOCAL, .min_seq = marked.seq},
        {.method = QO_METHOD_GET, .id = "o-1", .as_of_us = marked.at_us},
        {.method = QO_METHOD_GET_MANY, .ids = ids, .ids_count = 2},
        {.method = QO_METHOD_LIST,
         .machine = "kit.parcel",
         .state = "READY",
         .limit = 1,
         .entered_before_us = marked.at_us},
        {.method = QO_METHOD_LIST, .machine = "kit.parcel", .match = &code},
    };
    for (size_t i = 0; i < sizeof reads / sizeof reads[0]; i++) {
        struct qo_result *result = ask(reads[i], QO_CODE_OK);
        const struct qo_order *orders = qo_result_orders(result, &count);
        CHECK(count == (i == 3 ? 2 : 1));
        check_order(&orders[0]);
        CHECK(count == 1 || orders[1].id == NULL);
        CHECK(qo_result_page(result) == NULL ||
              (qo_result_page(result)->applied_seq >= marked.seq && !qo_result_page(result)->more));
        qo_result_free(result);
    }
    struct qo_request list = {.method = QO_METHOD_LIST, .machine = "kit.parcel", .limit = 1};
    struct qo_result *first = ask(list, QO_CODE_OK); /* o-1, and after it those of the batch. */
    list.cursor = qo_result_page(first)->cursor;
    struct qo_result *second = ask(list, QO_CODE_OK);
    SAME(qo_result_orders(second, &count)->id, "b-1");
    qo_result_free(second);
    qo_result_free(first);
    struct qo_result *past =
        ask((struct qo_request){.method = QO_METHOD_GET, .id = "o-1", .as_of_us = created.at_us},
            QO_CODE_OK);
    const struct qo_order *order = qo_result_orders(past, &count);
    CHECK(find(order->attributes, order->attributes_count, "due")->integer == 7 * HOURS);
    CHECK(order->version == 1 && order->deadline_event == NULL && order->deadline_at_us == 0);
    qo_result_free(past);
}

static void
check_event(const struct qo_event *event)
{
    CHECK(event->seq == created.seq && event->epoch == epoch && event->version == 1);
    CHECK(event->machine_version == 1 && event->shard < 16 && event->at_us == created.at_us);
    SAME(event->kind, "order");
    SAME(event->id, "o-1");
    SAME(event->machine, "kit.parcel");
    SAME(event->event, "create");
    SAME(event->to, "NEW");
    SAME(event->actor, "me");
    SAME(event->reason, "why");
    SAME(event->request_id, "r-1");
    SAME(event->trace, "t-1");
    CHECK(event->from == NULL && event->attributes_count == 7);
    SAME(event->attributes[0].name, "code");
}

static void
test_events(void)
{
    size_t count = 0;
    struct qo_request history = {.method = QO_METHOD_HISTORY, .id = "o-1", .limit = 2};
    struct qo_result *result = ask(history, QO_CODE_OK);
    const struct qo_event *events = qo_result_events(result, &count);
    CHECK(count == 2 && qo_result_page(result)->more);
    check_event(&events[0]);
    SAME(events[1].from, "NEW");
    qo_result_free(result);
    history.from_version = 2;
    history.descending = true;
    result = ask(history, QO_CODE_OK);
    events = qo_result_events(result, &count);
    CHECK(count == 2 && events[0].version == 2 && events[1].version == 1);
    check_event(&events[1]);
    qo_result_free(result);
    const uint32_t shards[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    const char *const machines[] = {"kit.parcel"};
    const char *const states[] = {"NEW"};
    const struct qo_filter filter = {.shards = shards,
                                     .shards_count = 16,
                                     .machines = machines,
                                     .machines_count = 1,
                                     .states = states,
                                     .states_count = 1};
    result = ask((struct qo_request){.method = QO_METHOD_FEED_READ,
                                     .from_seq = created.seq,
                                     .limit = 1,
                                     .wait_ms = 10,
                                     .epoch = epoch,
                                     .filter = &filter},
                 QO_CODE_OK);
    events = qo_result_events(result, &count);
    const struct qo_page *page = qo_result_page(result);
    CHECK(count == 1 && page->next_seq == created.seq + 1 && page->epoch == epoch);
    CHECK(page->high_seq >= marked.seq);
    check_event(&events[0]);
    qo_result_free(result);
    result = ask((struct qo_request){.method = QO_METHOD_FEED_READ, .epoch = epoch + 7},
                 QO_CODE_POSITION_LOST);
    const struct qo_failure *lost = qo_result_failure(result);
    CHECK(lost->epoch == epoch && lost->first_seq == 1 && lost->high_seq >= marked.seq);
    qo_result_free(result);
}

static void
test_batch(void)
{
    size_t count = 0;
    struct qo_attributes *attributes = qo_attributes_new();
    qo_attributes_add_text(attributes, "owner", "b");
    qo_attributes_add_text(attributes, "code", "b-1");
    struct qo_operation operations[] = {{.method = QO_METHOD_CREATE,
                                         .id = "b-1",
                                         .machine = "kit.parcel",
                                         .machine_version = 1,
                                         .attributes = attributes,
                                         .actor = "me",
                                         .reason = "why",
                                         .request_id = "b-r"},
                                        {.method = QO_METHOD_TRANSITION,
                                         .id = "b-1",
                                         .event = "lose",
                                         .expect_version = 1,
                                         .expect_state = "READY"}};
    struct qo_request batch = {
        .method = QO_METHOD_BATCH, .operations = operations, .operations_count = 2};
    struct qo_result *result = ask(batch, QO_CODE_OK);
    const struct qo_item *items = qo_result_items(result, &count);
    CHECK(count == 2 && items[0].outcome == QO_OUTCOME_OK && items[0].failure == NULL);
    SAME(items[0].receipt->to, "NEW");
    SAME(items[0].request_id, "b-r");
    CHECK(items[1].outcome == QO_OUTCOME_REFUSED && items[1].receipt == NULL);
    CHECK(items[1].failure->code == QO_CODE_VERSION_CONFLICT && items[1].failure->version == 1);
    SAME(items[1].failure->state, "NEW");
    qo_result_free(result);
    operations[0].request_id = NULL;
    batch.atomic = true;
    batch.request_id = "whole";
    result = ask(batch, QO_CODE_ALREADY_EXISTS);
    CHECK(qo_result_failure(result)->has_index && qo_result_failure(result)->index == 0);
    qo_result_free(result);
    qo_attributes_free(attributes);
}

static void
test_refusals(void)
{
    const struct qo_request refused[] = {
        {.method = QO_METHOD_GET, .id = "none"},
        {.method = QO_METHOD_TRANSITION, .id = "b-1", .event = "leave"},
        {.method = QO_METHOD_TRANSITION, .id = "b-1", .event = "ready"},
        {.method = QO_METHOD_TRANSITION, .id = "o-1", .event = "lose", .request_id = "r-3"},
        {.method = QO_METHOD_HISTORY, .id = "o-1", .limit = 2000000000},
    };
    struct qo_result *result = ask(refused[0], QO_CODE_NOT_FOUND);
    SAME(qo_result_failure(result)->what, "order");
    qo_result_free(result);
    result = ask(refused[1], QO_CODE_INVALID_TRANSITION);
    const struct qo_failure *failure = qo_result_failure(result);
    SAME(failure->from, "NEW");
    SAME(failure->event, "leave");
    CHECK(failure->allowed_count == 3 && failure->code == QO_CODE_INVALID_TRANSITION);
    SAME(failure->allowed[2], "ready");
    qo_result_free(result);
    result = ask(refused[2], QO_CODE_INVALID_ATTRIBUTE);
    SAME(qo_result_failure(result)->attribute, "size");
    SAME(qo_result_failure(result)->why, "missing");
    qo_result_free(result);
    result = ask(refused[3], QO_CODE_REQUEST_ID_REUSED);
    CHECK(qo_result_failure(result)->seq == marked.seq && !qo_result_failure(result)->has_index);
    qo_result_free(result);
    result = ask(refused[4], QO_CODE_BAD_REQUEST);
    failure = qo_result_failure(result);
    SAME(failure->field, "limit");
    CHECK(failure->has_limit && failure->limit >= 1000);
    /* What today's nodes never answer, or this code does not have. */
    CHECK(failure->method == NULL && failure->needs == NULL && failure->resource == NULL);
    CHECK(failure->available == 0 && failure->leader == NULL && failure->retry_after_ms == 0);
    CHECK(failure->reason == NULL && failure->held_by == NULL);
    qo_result_free(result);
}

/* -- What runs on the client's thread: it writes a byte when it is done -------------------------
 */

static void
take_result(struct qo_result *result, void *context)
{
    CHECK(qo_result_outcome(result) == QO_OUTCOME_OK);
    CHECK(write(((int *)context)[1], "r", 1) == 1);
    qo_result_free(result);
}

static void
take_batch(const struct qo_feed_batch *batch, void *context)
{
    CHECK(batch->failure == NULL && batch->epoch == epoch);
    if (batch->events_count > 0) {
        check_event(&batch->events[0]);
        CHECK(batch->next_seq > created.seq && batch->high_seq >= marked.seq);
        CHECK(write(((int *)context)[1], "f", 1) == 1);
    }
}

static void
test_callbacks(void)
{
    int ends[2];
    char byte = 0;
    const char *const machines[] = {"kit.parcel"};
    const struct qo_filter filter = {.machines = machines, .machines_count = 1};
    const struct qo_request get = {.method = QO_METHOD_GET, .id = "o-1"};
    const struct qo_feed_options options = {.from_seq = created.seq,
                                            .epoch = epoch,
                                            .credit = 1000,
                                            .filter = &filter,
                                            .node = address};
    CHECK(pipe(ends) == 0);
    CHECK(qo_call_async(client, &get, take_result, ends) == QO_CODE_OK);
    CHECK(read(ends[0], &byte, 1) == 1 && byte == 'r');
    struct qo_feed *feed = qo_feed_open(client, &options, take_batch, ends);
    CHECK(feed != NULL && read(ends[0], &byte, 1) == 1 && byte == 'f');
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
    address = values[1];
    const struct qo_options options = {.endpoints = address,
                                       .name = "calls",
                                       .connect_timeout_ms = 3000,
                                       .timeout_ms = 4000,
                                       .deadline_ms = 20000,
                                       .calls_max = 100,
                                       .bytes_max = 1 << 22};
    client = qo_client_open(&options);
    CHECK(client != NULL);
    test_names();
    test_machines(source, size);
    test_node();
    test_writes();
    test_batch();
    test_reads();
    test_events();
    test_refusals();
    test_callbacks();
    qo_client_close(client);
    printf("%u checks, %u faults\n", checks, faults);
    return faults == 0 ? 0 : 1;
}
