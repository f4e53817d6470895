/*
 * Goal: the examples in include/PROTOCOL.md are exactly what nodes send and accept.
 * Method: each hex block of that page has a row with the same name in the table `examples`. For a
 * request, the row has the message as text (notation.h), and both must decode to the same request.
 * For a response, the row has a function that encodes it, and the bytes must equal the hex block.
 */
#include "support/test.h"

#include <stdio.h>

#include "common/hash.h"
#include "common/level.h"
#include "common/limits.h"
#include "decoding.h"
#include "protocol_page.h"
#include "wire/response.h"

static struct bytes
text(const char *of)
{
    return of == NULL ? BYTES_NONE : bytes_text(of);
}

/* Converts a map in notation to an attribute list. */
static struct bytes
list_of(const char *notation)
{
    struct buf map = {0};
    struct bytes list;
    struct wire_failure failure;
    notation_put(&map, notation);
    struct bytes kept = arena_copy(&arena, buf_bytes(&map));
    buf_free(&map);
    assert_true(wire_canonical_attributes(&decoder, kept, &arena, &list, &failure));
    return list;
}

/* -- The structs of the examples -- */

static const struct bytes allowed[] = {{(const uint8_t *)"deliver", 7},
                                       {(const uint8_t *)"fail", 4}};

static struct wire_receipt
receipt(void)
{
    return (struct wire_receipt){.id = text("o-1"),
                                 .machine = text("delivery"),
                                 .machine_version = 1,
                                 .event = text("create"),
                                 .to = text("CREATED"),
                                 .version = 1,
                                 .seq = 41,
                                 .at = 1767225600000000,
                                 .epoch = 1};
}

static struct wire_event
event(void)
{
    return (struct wire_event){.seq = 42,
                               .kind = text("order"),
                               .epoch = 1,
                               .id = text("o-1"),
                               .machine = text("delivery"),
                               .machine_version = 1,
                               .shard = hash_shard(text("o-1"), QO_SHARDS_DEFAULT),
                               .version = 2,
                               .event = text("pick_up"),
                               .from = text("CREATED"),
                               .to = text("PICKED_UP"),
                               .at = 1767225660000000,
                               .actor = text("courier-7"),
                               .request_id = text("8f14e45fceea167a"),
                               .attributes = list_of("{'note': 'left'}")};
}

static void
put_ping(struct buf *buf)
{
    wire_put_ping(buf, &(struct wire_ping){.at = 1767225660000000, .clock = 1767225661000000});
}

static void
put_hello(struct buf *buf)
{
    wire_put_hello(buf, &(struct wire_hello){.protocol = 1,
                                             .server = text("quorderd 0.1.0"),
                                             .cluster_id = text("c-1"),
                                             .node_id = 1,
                                             .leader = text("10.0.0.1:7401"),
                                             .shards = 16,
                                             .epoch = 1});
}

static void
put_create(struct buf *buf)
{
    struct wire_receipt r = receipt();
    wire_put_receipt(buf, &r);
}

static void
put_transition(struct buf *buf)
{
    struct wire_receipt r = receipt();
    r.event = text("pick_up");
    r.from = text("CREATED");
    r.to = text("PICKED_UP");
    r.version = 2;
    r.seq = 42;
    r.at = 1767225660000000;
    r.replayed = true;
    wire_put_receipt(buf, &r);
}

static void
put_invalid_transition(struct buf *buf)
{
    wire_put_error(buf, 5,
                   &(struct wire_failure){.error = QO_INVALID_TRANSITION,
                                          .message = text("The state `PICKED_UP` accepts `deliver` "
                                                          "and `fail`, but not `pick_up`."),
                                          .from = text("PICKED_UP"),
                                          .event = text("pick_up"),
                                          .allowed = {allowed, 2}});
}

static void
put_bad_request(struct buf *buf)
{
    wire_put_error(
        buf, 6,
        &(struct wire_failure){.error = QO_BAD_REQUEST,
                               .message = text("`operations[3].id` must be at most 128 bytes."),
                               .field = text("operations[3].id"),
                               .has_limit = true,
                               .limit = 128});
}

static void
put_unknown_outcome(struct buf *buf)
{
    wire_put_error(buf, 7, &(struct wire_failure){.error = QO_UNKNOWN_OUTCOME});
}

static struct wire_order
order(void)
{
    return (struct wire_order){.id = text("o-1"),
                               .machine = text("delivery"),
                               .machine_version = 1,
                               .state = text("PICKED_UP"),
                               .version = 2,
                               .attributes = list_of("{'weight': 1.5, 'note': 'left', 'items': 3}"),
                               .created_at = 1767225600000000,
                               .updated_at = 1767225660000000,
                               .entered_at = 1767225660000000,
                               .seq = 42,
                               .allowed = {allowed, 2},
                               .has_deadline = true,
                               .deadline_at = 1767484860000000,
                               .deadline_event = text("fail")};
}

static void
put_order(struct buf *buf)
{
    struct wire_order o = order();
    wire_put_order_get(buf, &o, 57);
}

static void
put_list(struct buf *buf, enum wire_list_kind kind, const struct wire_event *event,
         struct wire_page behind)
{
    struct wire_order o = order();
    struct wire_list list = wire_begin_list(buf, kind);
    if (event != NULL) {
        wire_put_event(buf, event);
    } else {
        wire_put_order(buf, &o);
    }
    wire_list_added(&list);
    wire_end_list(&list, behind);
}

static void
put_history(struct buf *buf)
{
    struct wire_event e = event();
    put_list(buf, WIRE_LIST_HISTORY, &e, (struct wire_page){.applied_seq = 57});
}

static void
put_batch(struct buf *buf)
{
    struct wire_receipt r = receipt();
    struct wire_list list = wire_begin_list(buf, WIRE_LIST_BATCH);
    wire_put_batch_error(buf, &(struct wire_failure){.error = QO_VERSION_CONFLICT,
                                                     .version = 2,
                                                     .state = text("PICKED_UP")});
    wire_list_added(&list);
    wire_put_batch_receipt(buf, &r);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){0});
}

static void
put_feed_read(struct buf *buf)
{
    struct wire_event e = event();
    put_list(buf, WIRE_LIST_FEED_READ, &e,
             (struct wire_page){.next_seq = 43, .high_seq = 57, .epoch = 1});
}

static void
put_feed_events(struct buf *buf)
{
    struct wire_list list = wire_begin_feed_events(buf, 1);
    wire_end_list(&list, (struct wire_page){.next_seq = 58, .high_seq = 57});
}

static void
put_changed(struct buf *buf)
{
    wire_put_member_change(buf, 3, true);
}

/* -- Rules: choices, resources, effects -- */

static const struct bytes drivers[] = {{(const uint8_t *)"d-7", 3}, {(const uint8_t *)"d-3", 3}};

static void
put_first_of(struct buf *buf)
{
    wire_put_receipt(buf, &(struct wire_receipt){.id = text("t-2"),
                                                 .machine = text("trip"),
                                                 .machine_version = 1,
                                                 .event = text("offer"),
                                                 .from = text("WANTED"),
                                                 .to = text("OFFERED"),
                                                 .version = 2,
                                                 .seq = 63,
                                                 .at = 1767225660000000,
                                                 .epoch = 1,
                                                 .chosen = text("\xa3"
                                                                "d-3")});
}

static void
put_taken(struct buf *buf)
{
    wire_put_error(buf, 14,
                   &(struct wire_failure){.error = QO_RESOURCE_TAKEN,
                                          .resource = text("driver/d-7"),
                                          .held_by = text("t-1")});
}

static void
put_capacity(struct buf *buf)
{
    wire_put_capacity(buf, 40, 2);
}

static void
put_resources(struct buf *buf)
{
    struct wire_list list = wire_begin_list(buf, WIRE_LIST_RESOURCES);
    for (uint32_t i = 0; i < 2; i++) {
        const struct wire_resource driver = {.name = drivers[i],
                                             .capacity = 1,
                                             .held = i == 0,
                                             .available = i == 1,
                                             .held_by = i == 0 ? text("t-1") : BYTES_NONE};
        wire_put_resource(buf, &driver);
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){.applied_seq = 63});
}

/* An event that is an effect of another order's event (`cause`). The event has an optional effect
 * itself, which was refused (`not_done`). */
static void
put_effect(struct buf *buf)
{
    struct buf resources = {0}, not_done = {0};
    struct wire_event e = event();
    notation_put_shortest(&resources, "{'driver': {'d-7': 1}}");
    notation_put_shortest(&not_done,
                          "[{'code': 'invalid_transition', 'event': 'void', 'order': 'p-1'}]");
    e.request_id = BYTES_NONE;
    e.cause_id = text("m-1");
    e.cause_seq = 41;
    e.resources = buf_bytes(&resources);
    e.not_done = buf_bytes(&not_done);
    put_list(buf, WIRE_LIST_HISTORY, &e, (struct wire_page){.applied_seq = 63});
    buf_free(&resources);
    buf_free(&not_done);
}

/* -- Orders that are listed, counted and taken -- */

static void
put_matches(struct buf *buf)
{
    put_list(buf, WIRE_LIST_MATCHES, NULL,
             (struct wire_page){
                 .cursor = text("e6474846204000.o-1"), .complete = true, .applied_seq = 57});
}

static void
put_counts(struct buf *buf)
{
    const struct wire_state_count states[] = {{text("CREATED"), 3}, {text("PICKED_UP"), 300}};
    wire_put_counts(buf, &(struct wire_counts){states, 2, true}, 57);
}

static void
put_taken_orders(struct buf *buf)
{
    put_list(buf, WIRE_LIST_TAKEN, NULL, (struct wire_page){0});
}

static void
put_refusals(struct buf *buf)
{
    const struct wire_refused refused = {
        .at = 1767225660000000,
        .id = text("o-1"),
        .event = text("pick_up"),
        .failure = {.error = QO_NOT_UNIQUE, .attribute = text("note"), .held_by = text("o-2")},
        .actor = text("courier-7")};
    struct wire_list list = wire_begin_list(buf, WIRE_LIST_REFUSALS);
    wire_put_refused(buf, &refused);
    wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.cursor = BYTES_NONE, .applied_seq = 57});
}

#define TRANSITION                                                                                 \
    "[0, 4, 'order.transition', [{'id': 'o-1', 'event': 'pick_up', 'expect_version': 1, 'actor': " \
    "'courier-7', 'request_id': '8f14e45fceea167a', 'attributes': {'note': 'left', 'weight': "     \
    "1.5}}]]"

static const struct {
    const char *name;
    const char *request;          /* In notation; NULL if it is a response. */
    void (*put)(struct buf *buf); /* Writes the result, or the whole message if `msgid` is 0. */
    uint32_t msgid;
} examples[] = {
    {"ping request", "[0, 1, 'ping', []]", NULL, 0},
    {"ping answer", NULL, put_ping, 1},
    {"hello answer", NULL, put_hello, 2},
    {"order.create request",
     "[0, 3, 'order.create', [{'id': 'o-1', 'machine': 'delivery', 'attributes': {'items': 3}, "
     "'request_id': 'c81e728d9d4c2f63'}]]",
     NULL, 0},
    {"order.create answer", NULL, put_create, 3},
    {"order.transition request", TRANSITION, NULL, 0},
    {"order.transition answer", NULL, put_transition, 4},
    {"old client request", TRANSITION, NULL, 0},
    {"invalid_transition answer", NULL, put_invalid_transition, 0},
    {"bad_request answer", NULL, put_bad_request, 0},
    {"unknown_outcome answer", NULL, put_unknown_outcome, 0},
    {"order.get request",
     "[0, 8, 'order.get', [{'id': 'o-1', 'consistency': 'local', 'min_seq': 42}]]", NULL, 0},
    {"order.get answer", NULL, put_order, 8},
    {"order.history answer", NULL, put_history, 9},
    {"order.batch request",
     "[0, 10, 'order.batch', [{'atomic': false, 'operations': ["
     "{'op': 'transition', 'id': 'o-1', 'event': 'deliver', 'request_id': 'a'}, "
     "{'op': 'create', 'id': 'o-2', 'machine': 'delivery', 'request_id': 'b'}]}]]",
     NULL, 0},
    {"order.batch answer", NULL, put_batch, 10},
    {"feed.read request",
     "[0, 11, 'feed.read', [{'from_seq': 42, 'limit': 1, 'wait_ms': 1000, 'machines': "
     "['delivery']}]]",
     NULL, 0},
    {"feed.read answer", NULL, put_feed_read, 11},
    {"feed.credit notification", "[2, 'feed.credit', [{'subscription': 1, 'credit': 100}]]", NULL,
     0},
    {"feed.events notification", NULL, put_feed_events, 0},
    {"member.change request",
     "[0, 12, 'member.change', [{'action': 'replace', 'id': 3, 'address': '10.0.0.4:7401'}]]", NULL,
     0},
    {"member.change answer", NULL, put_changed, 12},
    {"first_of request",
     "[0, 13, 'order.transition', [{'id': 't-2', 'event': 'offer', 'first_of': {'driver_id': "
     "['d-7', 'd-3']}, 'request_id': 't-2-offer-1'}]]",
     NULL, 0},
    {"first_of answer", NULL, put_first_of, 13},
    {"resource_taken answer", NULL, put_taken, 0},
    {"resource.put request",
     "[0, 15, 'resource.put', [{'kind': 'stock', 'name': 'soup', 'capacity': 40, "
     "'expect_capacity': 38}]]",
     NULL, 0},
    {"resource.put answer", NULL, put_capacity, 15},
    {"resource.get request",
     "[0, 16, 'resource.get', [{'kind': 'driver', 'names': ['d-7', 'd-3']}]]", NULL, 0},
    {"resource.get answer", NULL, put_resources, 16},
    {"effect answer", NULL, put_effect, 17},
    {"order.list request",
     "[0, 18, 'order.list', [{'machine': 'delivery', 'states': ['PICKED_UP'], 'match': {'note': "
     "'left'}, 'descending': true, 'limit': 1}]]",
     NULL, 0},
    {"order.list answer", NULL, put_matches, 18},
    {"order.count answer", NULL, put_counts, 19},
    {"order.take request",
     "[0, 20, 'order.take', [{'machine': 'delivery', 'state': 'CREATED', 'event': 'pick_up', "
     "'attributes': {'note': 'left'}, 'actor': 'courier-7', 'limit': 1, 'wait_ms': 30000}]]",
     NULL, 0},
    {"order.take answer", NULL, put_taken_orders, 20},
    {"order.amend request",
     "[0, 22, 'order.amend', [{'id': 'o-1', 'machine_version': 2, 'state': 'PICKED_UP', "
     "'attributes': {'note': nil}, 'reason': 'new rules', 'dry_run': true}]]",
     NULL, 0},
    {"order.refusals answer", NULL, put_refusals, 21},
};
enum { EXAMPLES = sizeof examples / sizeof examples[0] };

/* -- The page -- */

/* Reads the name and the bytes of the next hex block from `at` on. Returns NULL at the end. */
static const char *
next_block(const char *at, char name[64], struct buf *bytes)
{
    static const char fence[] = "```hex ";
    at = strstr(at, fence);
    if (at == NULL) {
        return NULL;
    }
    at += sizeof fence - 1;
    size_t size = strcspn(at, "\n");
    assert_true(size < 64);
    memcpy(name, at, size);
    name[size] = '\0';
    buf_clear(bytes);
    for (at += size + 1; *at != '`'; at += strspn(at, " \n")) {
        notation_raw(bytes, &at);
    }
    return at;
}

/* Checks that the bytes and the notation decode to the same request, with the same `content` (the
 * hash by which nodes recognize a repeated request). */
static void
check_request(const char *name, struct bytes bytes, const char *notation)
{
    struct wire_request request;
    struct wire_refusal refusal;
    struct wire_content content = {0};
    struct buf given = {0}, meant = {0};
    if (!wire_decode_request(&decoder, bytes, &arena, &request, &refusal)) {
        fail_msg("%s: %.*s", name, BYTES_FORMAT(refusal.failure.message));
    }
    wire_encode_request(&given, &request);
    if (request.operations_count > 0) {
        content = request.operations->content;
    }
    request = decode_valid(notation);
    wire_encode_request(&meant, &request);
    if (!bytes_equal(buf_bytes(&given), buf_bytes(&meant)) ||
        (request.operations_count > 0 &&
         memcmp(&content, &request.operations->content, sizeof content) != 0)) {
        fail_msg("%s: differs from %s", name, notation);
    }
    buf_free(&given);
    buf_free(&meant);
}

static void
every_example_is_correct(void **state)
{
    struct buf bytes = {0}, encoded = {0};
    bool met[EXAMPLES] = {false};
    char name[64];
    (void)state;
    for (const char *at = (const char *)page.data; (at = next_block(at, name, &bytes)) != NULL;) {
        size_t i = 0;
        while (i < EXAMPLES && strcmp(examples[i].name, name) != 0) {
            i++;
        }
        if (i == EXAMPLES) {
            fail_msg("the example `%s` has no entry in this test", name);
        }
        met[i] = true;
        if (examples[i].request != NULL) {
            check_request(name, buf_bytes(&bytes), examples[i].request);
            continue;
        }
        buf_clear(&encoded);
        if (examples[i].msgid != 0) {
            wire_put_result(&encoded, examples[i].msgid);
        }
        examples[i].put(&encoded);
        if (!bytes_equal(buf_bytes(&encoded), buf_bytes(&bytes))) {
            for (size_t n = 0; n < encoded.size; n++) {
                printf("%02x%s", encoded.data[n], n % 48 == 47 ? "\n" : "");
            }
            fail_msg("%s: the bytes above are correct", name);
        }
    }
    for (size_t i = 0; i < EXAMPLES; i++) {
        if (!met[i]) {
            fail_msg("the page has no example `%s`", examples[i].name);
        }
    }
    buf_free(&bytes);
    buf_free(&encoded);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_example_is_correct),
    };
    return cmocka_run_group_tests_name("wire/protocol", tests, read_page, free_page);
}
