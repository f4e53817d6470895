/*
 * Goal: a node checks the parameters of lists, takes and resources. The optional keys of results
 * are omitted if they have no value. Method: a table of requests, just under and just over each
 * limit; decoded fields; encoded results.
 */
#include "support/test.h"

#include "common/hash.h"
#include "common/limits.h"
#include "decoding.h"
#include "wire/response.h"

/* -- Requests ---------------------------------------------------------------------------------- */

#define MOVE(more) "[0, 7, 'order.transition', [{'id': 'a', 'event': 'e'" more "}]]"
#define CALL(method, params) "[0, 7, '" method "', [{" params "}]]"
#define BATCH(more)                                                                                \
    "[0, 7, 'order.batch', [{'atomic': true, 'operations': [{'op': 'create', 'id': 'a', "          \
    "'machine': 'm'" more "}]}]]"

#define LIST(more) CALL("order.list", "'machine': 'm'" more)
#define COUNT(more) CALL("order.count", "'machine': 'm'" more)
#define TAKE(more) CALL("order.take", "'machine': 'm', 'state': 'A', 'event': 'e'" more)

static const struct {
    const char *text;
    const char *field; /* The field in the error; NULL if the request is valid. */
    int64_t limit;     /* The limit in the error; 0 if it has none. */
} shapes[] = {
    {LIST(", 'match': {'c': 'x', 'n': 5}"), NULL, 0},
    {LIST(", 'match': {}"), NULL, 0},
    {LIST(", 'match': {'c': nil}"), "match.c", 0},
    {LIST(", 'match': 'c'"), "match", 0},
    {LIST(", 'match': {'c': 'x'}, 'attribute': 'c', 'value': 'x'"), "match", 0},
    {LIST(", 'states': ['A', 'B', 'A']"), NULL, 0},
    {LIST(", 'states': []"), NULL, 0},
    {LIST(", 'states': ['A!']"), "states[0]", 0},
    {LIST(", 'states': ['A'], 'state': 'A'"), "states", 0},
    {LIST(", 'entered_after': 5, 'entered_before': 6"), NULL, 0},
    {LIST(", 'entered_after': 'x'"), "entered_after", 0},
    {LIST(", 'descending': true"), NULL, 0},
    {COUNT(""), NULL, 0},
    {COUNT(", 'match': {'c': 'x'}, 'min_seq': 5, 'consistency': 'local'"), NULL, 0},
    {COUNT(", 'state': 'A'"), "state", 0},
    {CALL("order.count", "'match': {'c': 'x'}"), "machine", 0},
    {CALL("feed.read", "'ids': ['a b', 'a b']"), NULL, 0},
    {CALL("feed.read", "'ids': []"), NULL, 0},
    {CALL("feed.read", "'ids': ['x'*256]"), NULL, 0},
    {CALL("feed.read", "'ids': ['x'*257]"), "ids", 256},
    {CALL("feed.read", "'ids': ['x'#129]"), "ids[0]", 128},
    {CALL("feed.read", "'ids': 'x'"), "ids", 0},
    {CALL("feed.subscribe", "'credit': 1, 'ids': ['x']"), NULL, 0},
    {TAKE(""), NULL, 0},
    {TAKE(", 'limit': 100, 'wait_ms': 60000, 'actor': 'w', 'attributes': {'a': nil}"), NULL, 0},
    {TAKE(", 'limit': 101"), "limit", 100},
    {TAKE(", 'limit': 0"), "limit", 0},
    {TAKE(", 'wait_ms': 60001"), "wait_ms", 60000},
    {TAKE(", 'match': {'a': nil}"), "match.a", 0},
    {TAKE(", 'actor': 'timer'"), "actor", 0},
    {TAKE(", 'request_id': 'r'"), "request_id", 0},
    {CALL("order.take", "'machine': 'm', 'state': 'A'"), "event", 0},
    {CALL("order.take", "'machine': 'm', 'event': 'e'"), "state", 0},
    {CALL("order.refusals", ""), NULL, 0},
    {CALL("order.refusals", "'machine': 'm', 'id': 'a', 'codes': ['not_unique'], 'limit': 5, "
                            "'cursor': 'c', 'min_seq': 1"),
     NULL, 0},
    {CALL("order.refusals", "'codes': [205]"), "codes[0]", 0},
    {MOVE(", 'first_of': {'d': ['x', 'y']}"), NULL, 0},
    {MOVE(", 'first_of': {'d': ['x'*64]}, 'attributes': {'e': 1}"), NULL, 0},
    {MOVE(", 'first_of': {'d': ['x'*65]}"), "first_of.d", 64},
    {MOVE(", 'first_of': {'d': [{'a': 1, 'b': 1}, {'c': 2}]}"), NULL, 0},
    {MOVE(", 'first_of': {'d': ['x', {'c': 2}]}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': [['x', 'y'], ['z'], []]}"), NULL, 0},
    {MOVE(", 'first_of': {'d': [['x', 5]]}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': [['x'], 'y']}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': []}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': 'x'}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': ['x', 5]}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': ['x'#128]}"), NULL, 0},
    {MOVE(", 'first_of': {'d': ['x'#129]}"), "first_of.d", 0},
    {MOVE(", 'first_of': {'d': ['']}"), "first_of.d", 0},
    {MOVE(", 'first_of': {}"), "first_of", 0},
    {MOVE(", 'first_of': {'d': ['x'], 'e': ['x']}"), "first_of", 0},
    {MOVE(", 'first_of': {'d': ['x']}, 'attributes': {'d': 'y'}"), "first_of.d", 0},
    {BATCH(", 'first_of': {'d': ['x']}"), NULL, 0},
    {BATCH(", 'first_of': {'d': 5}"), "operations[0].first_of.d", 0},
    {CALL("resource.put", "'kind': 'k', 'name': 'n', 'capacity': 0"), NULL, 0},
    {CALL("resource.put", "'kind': 'k', 'name': 'n', 'capacity': 9007199254740992"), NULL, 0},
    {CALL("resource.put", "'kind': 'k', 'name': 'n', 'capacity': 9007199254740993"), "capacity",
     QO_COUNT_MAX},
    {CALL("resource.put", "'kind': 'k', 'name': 'n', 'capacity': -1"), "capacity", 0},
    {CALL("resource.put", "'kind': 'k', 'name': 'n'"), "capacity", 0},
    {CALL("resource.put", "'kind': 'k', 'capacity': 1"), "name", 0},
    {CALL("resource.put", "'kind': 'k/', 'name': 'n', 'capacity': 1"), "kind", 0},
    {CALL("resource.put", "'kind': 'k', 'name': 'n'#129, 'capacity': 1"), "name", 128},
    {CALL("resource.get", "'kind': 'k', 'names': ['n'*256]"), NULL, 0},
    {CALL("resource.get", "'kind': 'k', 'names': ['n'*257]"), "names", 256},
    {CALL("resource.get", "'kind': 'k', 'names': []"), "names", 0},
    {CALL("resource.list", "'kind': 'k', 'limit': 1000, 'cursor': 'n'"), NULL, 0},
    {CALL("resource.list", "'limit': 1000"), "kind", 0},
};
enum { SHAPES = sizeof shapes / sizeof shapes[0] };

static void
accepts_requests_up_to_the_limits(void **state)
{
    (void)state;
    for (size_t i = 0; i < SHAPES; i++) {
        struct wire_request request;
        struct wire_refusal refusal;
        bool right = decode(shapes[i].text, &request, &refusal);
        const struct wire_failure *f = &refusal.failure;
        if (right != (shapes[i].field == NULL)) {
            fail_msg("%s", shapes[i].text);
        }
        if (!right && (!bytes_equal(f->field, bytes_text(shapes[i].field)) ||
                       f->limit != shapes[i].limit || f->reason.data != NULL)) {
            fail_msg("%s: `%.*s`: %.*s", shapes[i].text, BYTES_FORMAT(f->field),
                     BYTES_FORMAT(f->message));
        }
    }
}

static void
accepts_since(void **state)
{
    static const char *const wrong[] = {"0", "-1", "1.5", "'now'"};
    struct wire_request request, bare;
    struct wire_refusal refusal;
    (void)state;
    assert_true(decode(MOVE(""), &bare, &refusal));
    assert_int_equal(bare.operations->since, 0);
    struct wire_content content = bare.operations->content;
    assert_true(decode(MOVE(", 'since': 5"), &request, &refusal));
    assert_int_equal(request.operations->since, 5);
    assert_memory_not_equal(request.operations->content.bytes, content.bytes, sizeof content.bytes);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        char text[128];
        (void)snprintf(text, sizeof text, MOVE(", 'since': %s"), wrong[i]);
        assert_false(decode(text, &request, &refusal));
        is_text(refusal.failure.field, "since");
    }
}

static void
parameter_first_of_is_part_of_the_request_hash(void **state)
{
    /* The digest of ["order.transition", {"event": "e", "first_of": {"d": ["x", "y"]}, "id": "a"}],
     * calculated with another MessagePack library and another SHA-256. */
    struct wire_request r = decode_valid(MOVE(", 'first_of': {'d': ['x', 'y']}"));
    char hex[33];
    (void)state;
    hash_hex(bytes_make(r.operations[0].content.bytes, 16), hex);
    assert_string_equal(hex, "8c203237de0c8d4946ea03dbc85d6e7d");
}

static void
decodes_the_fields(void **state)
{
    (void)state;
    struct wire_request r = decode_valid(
        LIST(", 'match': {'n': 5.0, 'c': 'x'}, 'states': ['B', 'A', 'B'], 'entered_after': 7, "
             "'descending': true"));
    struct attribute attribute;
    assert_int_equal(attributes_count(r.match), 2);
    assert_true(attributes_find(r.match, bytes_text("n"), &attribute));
    assert_int_equal(attribute.type, VALUE_INTEGER); /* 5.0 becomes 5, as in attributes. */
    assert_int_equal(r.states.names.count, 2);
    is_text(r.states.names.items[0], "A");
    is_text(r.states.names.items[1], "B");
    assert_true(r.has_entered_after && r.entered_after == 7 && r.descending);
    assert_int_equal(r.class, WIRE_CLASS_LINEARIZABLE);

    r = decode_valid(CALL("feed.read", "'ids': ['o-2', 'o-1', 'o-2']"));
    assert_true(r.orders.present && r.orders.names.count == 2);
    is_text(r.orders.names.items[0], "o-1");
    assert_int_equal(decode_valid(COUNT(", 'consistency': 'local'")).class, WIRE_CLASS_LOCAL);

    r = decode_valid(TAKE(", 'attributes': {'a': 5}, 'actor': 'w', 'match': {'c': 'x'}"));
    assert_int_equal(r.class, WIRE_CLASS_WRITE);
    is_text(r.machine, "m");
    is_text(r.state, "A");
    is_text(r.operations[0].event, "e");
    is_text(r.operations[0].actor, "w");
    assert_true(r.operations_count == 1 && r.take_limit == 1);
    assert_int_equal(attributes_count(r.operations[0].attributes), 1);
    assert_int_equal(attributes_count(r.match), 1);
}

static void
encodes_what_it_decodes(void **state)
{
    (void)state;
    for (size_t i = 0; i < SHAPES; i++) {
        if (shapes[i].field != NULL) {
            continue;
        }
        struct buf first = {0}, second = {0};
        struct wire_request request = decode_valid(shapes[i].text), again;
        struct wire_refusal refusal;
        wire_encode_request(&first, &request);
        assert_true(wire_decode_request(&decoder, buf_bytes(&first), &arena, &again, &refusal));
        wire_encode_request(&second, &again);
        assert_true(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
        assert_int_equal(request.capacity, again.capacity);
        buf_free(&first);
        buf_free(&second);
    }
}

/* -- Answers ----------------------------------------------------------------------------------- */

static void
warnings_are_optional(void **state)
{
    struct wire_machine put = {.machine = bytes_text("m")}, read;
    struct buf buf = {0}, warnings = {0};
    (void)state;
    wire_put_machine_put(&buf, &put);
    is_object(&buf, "{'machine': 'm', 'version': 0, 'checksum': nil, 'changed': false}");
    buf_clear(&buf);
    wire_put_array(&warnings, 1);
    wire_put_warning(&warnings, 3, 7, bytes_text("why"));
    put.warnings = buf_bytes(&warnings);
    wire_put_machine_put(&buf, &put);
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_machine(&reader, &read) && wire_reader_done(&reader));
    assert_true(bytes_equal(read.warnings, buf_bytes(&warnings)));
    buf_free(&buf);
    buf_free(&warnings);
}

static void
only_named_resources_have_held_by(void **state)
{
    const struct wire_resource driver = {
        .name = bytes_text("d-7"), .capacity = 1, .held = 1, .held_by = bytes_text("o-1")};
    const struct wire_resource soup = {
        .name = bytes_text("soup"), .capacity = 40, .held = 2, .available = 38, .counts = true};
    struct buf buf = {0};
    (void)state;
    struct wire_list list = wire_begin_list(&buf, WIRE_LIST_RESOURCE_PAGE);
    wire_put_resource(&buf, &driver), wire_list_added(&list);
    wire_put_resource(&buf, &soup), wire_list_added(&list);
    wire_end_list(&list, (struct wire_page){.cursor = bytes_text("soup"), .applied_seq = 9});
    is_object(&buf, "{'resources': ["
                    "{'name': 'd-7', 'capacity': 1, 'held': 1, 'available': 0, 'held_by': 'o-1'}, "
                    "{'name': 'soup', 'capacity': 40, 'held': 2, 'available': 38}], "
                    "'applied_seq': 9, 'cursor': 'soup'}");
    buf_free(&buf);
}

/* The error `version_conflict` contains a version and a state if it is about an order. If it is
 * about a resource, it contains only the capacity. */
static void
a_conflict_has_the_keys_of_its_kind(void **state)
{
    struct wire_failure failure = {.error = QO_VERSION_CONFLICT,
                                   .has_capacity = true,
                                   .capacity = 7},
                        read;
    struct buf buf = {0};
    (void)state;
    wire_put_failure(&buf, &failure, 4);
    is_object(&buf, "[203, 'The capacity is 7, not as expected.', "
                    "{'code': 'version_conflict', 'applied': false, 'capacity': 7}]");
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_failure(&reader, &arena, &read));
    assert_true(read.has_capacity && read.capacity == 7);
    buf_free(&buf);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_requests_up_to_the_limits),
        cmocka_unit_test(accepts_since),
        cmocka_unit_test(parameter_first_of_is_part_of_the_request_hash),
        cmocka_unit_test(decodes_the_fields),
        cmocka_unit_test(encodes_what_it_decodes),
        cmocka_unit_test(warnings_are_optional),
        cmocka_unit_test(only_named_resources_have_held_by),
        cmocka_unit_test(a_conflict_has_the_keys_of_its_kind),
    };
    return cmocka_run_group_tests_name("wire/rules", tests, at_newest_level, free_all);
}
