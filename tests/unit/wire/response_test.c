/*
 * Goal: a client reads the same fields that a node has written, even if a newer node has added
 * keys. Every error has exactly the keys that belong to it.
 * Method: write structs with all fields and with none, and read them back; read structs with
 * unknown keys; write and read every error of the protocol; exceed the limits of an error's message
 * and of its list of allowed events.
 */
#include "support/test.h"

#include <stdio.h>

#include "common/limits.h"
#include "notation.h"
#include "wire/request.h"
#include "wire/response.h"

static struct arena arena;
static struct wire_decoder decoder;

static struct bytes
text(const char *of)
{
    return of == NULL ? BYTES_NONE : bytes_text(of);
}

static const struct bytes names[] = {{(const uint8_t *)"a", 1}, {(const uint8_t *)"b", 1},
                                     {(const uint8_t *)"c", 1}, {(const uint8_t *)"d", 1},
                                     {(const uint8_t *)"e", 1}, {(const uint8_t *)"f", 1}};

/* Reads one object and writes it again. Returns whether it was valid. */
static bool
reencode_receipt(struct wire_reader *reader, struct buf *out)
{
    struct wire_receipt receipt;
    bool right = wire_read_receipt(reader, &receipt);
    wire_put_receipt(out, &receipt);
    return right;
}

/* Converts attributes from a map, which wire_read_order() and wire_read_event() return, to the list
 * format of common/attributes.h, which the functions that write orders and events need. */
static void
make_list(struct bytes *attributes)
{
    struct wire_failure failure;
    assert_true(wire_canonical_attributes(&decoder, *attributes, &arena, attributes, &failure));
}

static bool
reencode_order(struct wire_reader *reader, struct buf *out)
{
    struct wire_order order;
    bool right = wire_read_order(reader, &arena, &order);
    make_list(&order.attributes);
    wire_put_order(out, &order);
    return right;
}

static bool
reencode_event(struct wire_reader *reader, struct buf *out)
{
    struct wire_event event;
    bool right = wire_read_event(reader, &event);
    make_list(&event.attributes);
    wire_put_event(out, &event);
    return right;
}

static bool
reencode_version(struct wire_reader *reader, struct buf *out)
{
    struct wire_machine_version version;
    bool right = wire_read_machine_version(reader, &version);
    wire_put_machine_version(out, &version);
    return right;
}

static bool
reencode_status(struct wire_reader *reader, struct buf *out)
{
    struct wire_status status;
    bool right = wire_read_status(reader, &arena, &status);
    wire_put_status(out, &status);
    return right;
}

#define ATTRIBUTES "'attributes': {'a': 5, 'b': nil}"

static void
writes_and_reads_the_same(void **state)
{
    static const struct {
        bool (*again)(struct wire_reader *reader, struct buf *out);
        const char *text;
    } cases[] = {
        {reencode_receipt,
         "{'id': 'i', 'machine': 'm', 'machine_version': 18446744073709551615, 'event': 'e', "
         "'from': 'f', 'to': 't', 'version': 300, 'seq': 18446744073709551614, "
         "'at': -9223372036854775808, 'epoch': 7, 'replayed': true, 'chosen': 'd-7'}"},
        {reencode_receipt,
         "{'id': nil, 'machine': nil, 'machine_version': 0, 'event': nil, 'from': nil, 'to': nil, "
         "'version': 0, 'seq': 0, 'at': 0, 'epoch': 0, 'replayed': false}"},
        {reencode_order,
         "{'id': 'i', 'machine': nil, 'machine_version': 6, 'state': 's', 'version': 3, " ATTRIBUTES
         ", 'created_at': 1, 'updated_at': 2, 'entered_at': 3, 'seq': 4, 'final': true, "
         "'allowed': ['a', 'b', 'c'], 'deadline': {'at': 5, 'event': 'e'}}"},
        {reencode_order,
         "{'id': 'i', 'machine': 'm', 'machine_version': 0, 'state': nil, 'version': 0, " ATTRIBUTES
         ", 'created_at': 0, 'updated_at': 0, 'entered_at': 0, 'seq': 0, 'final': false, "
         "'allowed': [], 'deadline': nil}"},
        {reencode_event,
         "{'seq': 9, 'kind': 'order', 'epoch': 1, 'id': 'i', 'machine': 'm', 'machine_version': 2, "
         "'shard': 4294967295, 'version': 3, 'event': 'e', 'from': 'f', 'to': 't', 'at': 4, "
         "'actor': 'timer', 'reason': nil, 'request_id': 'r', 'trace': '', " ATTRIBUTES
         ", 'cause': {'id': 'p-1', 'seq': 5}, 'resources': {'k': 1}}"},
        {reencode_version, "{'version': 2, 'checksum': 'ab', 'at': 5}"},
        {reencode_status,
         "{'cluster_id': 'c', 'node_id': 1, 'leader': nil, 'term': 3, 'epoch': 2, 'shards': 16, "
         "'members': [{'id': 1, 'address': 'h:1', 'role': 'voter', 'state': 'leader', "
         "'applied_index': 5, 'committed_index': 6, 'lag': 0, 'version': '1', 'disk': 7, "
         "'disk_reserve': 8, 'clock': -9, 'fetched': 10, 'fetching': 11, 'fetch_rate': 12}, "
         "{'id': 2, 'address': 'h:2', 'role': 'voter', 'state': nil, 'applied_index': nil, "
         "'committed_index': nil, 'lag': nil, 'version': nil, 'disk': nil, 'disk_reserve': nil}], "
         "'digest': {'index': 8, 'value': 'ff'}, "
         "'store': {'orders': 1, 'events': 18446744073709551615}, "
         "'uptime_s': 77, 'level': 4, 'time_ahead_ms': 13, 'change': {'id': 3}}"},
    };
    struct buf given = {0}, again = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        buf_clear(&given);
        buf_clear(&again);
        notation_put_shortest(&given, cases[i].text);
        struct wire_reader reader = wire_reader_of(buf_bytes(&given));
        assert_true(cases[i].again(&reader, &again) && wire_reader_done(&reader));
        is_object(&again, cases[i].text);
    }
    buf_free(&given);
    buf_free(&again);
}

static void
skips_keys_of_a_newer_node(void **state)
{
    struct buf buf = {0};
    struct wire_receipt got;
    (void)state;
    notation_put(&buf, "{'colour': [1, {'x': 2}], 'seq': 5, 5: 6, 'to': b't', 'at': nil}");
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    /* No version of a node sends a key that is not a string. */
    assert_false(wire_read_receipt(&reader, &got));
    buf_clear(&buf);
    notation_put(&buf, "{'colour': [1, {'x': 2}], 'seq': 5, '': 6, 'to': b't', 'at': nil}");
    reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_receipt(&reader, &got) && wire_reader_done(&reader));
    assert_int_equal(got.seq, 5);
    is_text(got.to, "t");
    reader = wire_reader_of(bytes_text("\xc0")); /* Nil is read as a receipt of zeros. */
    assert_true(wire_read_receipt(&reader, &got) && wire_reader_done(&reader));
    assert_true(got.id.data == NULL && got.seq == 0);
    buf_free(&buf);
}

static void
rejects_results_of_wrong_types(void **state)
{
    static const char *const wrong[] = {"5",           "[]",
                                        "{'seq': -1}", "{'seq': 'x'}",
                                        "{'to': 5}",   "{'replayed': 1}",
                                        "{'at': 1.5}", "{'at': 18446744073709551615}"};
    struct buf buf = {0};
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct wire_receipt got;
        buf_clear(&buf);
        notation_put(&buf, wrong[i]);
        struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
        if (wire_read_receipt(&reader, &got)) {
            fail_msg("%s", wrong[i]);
        }
    }
    static const char *const attributes[] = {"{'attributes': {'b': 1, 'a': 2}}",
                                             "{'attributes': {'a': 1, 'a': 2}}",
                                             "{'attributes': {'a': xc70105ff}}",
                                             "{'attributes': {'a': xca3f800000}}",
                                             "{'attributes': []}",
                                             "{'allowed': [5]}",
                                             "{'allowed': xddffffffff}",
                                             "{'deadline': 5}"};
    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++) {
        struct wire_order got;
        buf_clear(&buf);
        notation_put(&buf, attributes[i]);
        struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
        if (wire_read_order(&reader, &arena, &got)) {
            fail_msg("%s", attributes[i]);
        }
    }
    buf_free(&buf);
}

/* All fields are set, but each error writes only the fields that belong to it. */
static const struct wire_failure everything = {.unknown_effect = true,
                                               .field = {(const uint8_t *)"F", 1},
                                               .has_limit = true,
                                               .limit = -5,
                                               .method = {(const uint8_t *)"M", 1},
                                               .needs = {(const uint8_t *)"N", 1},
                                               .what = {(const uint8_t *)"W", 1},
                                               .version = 1,
                                               .state = {(const uint8_t *)"S", 1},
                                               .from = {(const uint8_t *)"R", 1},
                                               .event = {(const uint8_t *)"E", 1},
                                               .allowed = {names, 6},
                                               .when = {(const uint8_t *)"V", 1},
                                               .attribute = {(const uint8_t *)"A", 1},
                                               .why = {(const uint8_t *)"Y", 1},
                                               .kind = {(const uint8_t *)"K", 1},
                                               .held_by = {(const uint8_t *)"H", 1},
                                               .seq = 2,
                                               .resource = {(const uint8_t *)"O", 1},
                                               .available = -3,
                                               .line = 4,
                                               .column = 5,
                                               .epoch = 6,
                                               .first_seq = 7,
                                               .high_seq = 8,
                                               .leader = {(const uint8_t *)"L", 1},
                                               .has_retry_after_ms = true,
                                               .retry_after_ms = 9,
                                               .reason = {(const uint8_t *)"Z", 1},
                                               .order = {(const uint8_t *)"D", 1},
                                               .has_index = true,
                                               .index = 10};

static const struct {
    enum qo_error error;
    const char *details;
} details[] = {
    {QO_BAD_REQUEST, "'field': 'F', 'limit': -5, 'reason': 'Z'"},
    {QO_UNKNOWN_METHOD, "'method': 'M', 'reason': 'Z'"},
    {QO_UNAUTHORIZED, ""},
    {QO_FORBIDDEN, "'needs': 'N'"},
    {QO_NOT_FOUND, "'what': 'W'"},
    {QO_ALREADY_EXISTS, "'version': 1, 'state': 'S'"},
    {QO_INVALID_TRANSITION,
     "'from': 'R', 'event': 'E', 'allowed': ['a', 'b', 'c', 'd'], 'when': 'V'"},
    {QO_VERSION_CONFLICT, "'version': 1, 'state': 'S'"},
    {QO_INVALID_ATTRIBUTE, "'attribute': 'A', 'why': 'Y'"},
    {QO_NOT_UNIQUE, "'attribute': 'A', 'held_by': 'H'"},
    {QO_REQUEST_ID_REUSED, "'seq': 2, 'reason': 'Z'"},
    {QO_RESOURCE_TAKEN, "'resource': 'O', 'held_by': 'H'"},
    {QO_INSUFFICIENT, "'resource': 'O', 'available': -3"},
    {QO_INVALID_MACHINE, "'line': 4, 'column': 5, 'why': 'Y', 'reason': 'Z'"},
    {QO_POSITION_LOST, "'epoch': 6, 'first_seq': 7, 'high_seq': 8"},
    {QO_NEEDS_CONSENT, "'kind': 'K', 'why': 'Y'"},
    {QO_NOT_LEADER, "'leader': 'L'"},
    {QO_UNAVAILABLE, "'retry_after_ms': 9, 'reason': 'Z'"},
    {QO_UNKNOWN_OUTCOME, ""},
    {QO_TIMEOUT, ""},
    {QO_OVERLOADED, "'retry_after_ms': 9, 'reason': 'Z'"},
    {QO_INTERNAL, ""},
};

static void
each_error_has_its_own_keys(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof details / sizeof details[0]; i++) {
        struct buf got = {0}, again = {0};
        struct wire_failure failure = everything, read, bare = {.error = details[i].error};
        char sentence[QO_ERROR_MESSAGE_MAX + 1], notation[512];
        bool unknown = details[i].error == QO_UNKNOWN_OUTCOME || details[i].error == QO_INTERNAL;
        failure.error = details[i].error;
        wire_failure_sentence(&failure, sentence);
        assert_true(strlen(sentence) > 10);
        snprintf(notation, sizeof notation,
                 "[%d, '%s', {'code': '%s', 'applied': %s, %s, 'order': 'D', 'index': 10}]",
                 details[i].error, sentence, error_code(details[i].error),
                 unknown ? "nil" : "false", details[i].details);
        wire_put_failure(&got, &failure, 4);
        is_object(&got, notation);

        struct wire_reader reader = wire_reader_of(buf_bytes(&got));
        assert_true(wire_read_failure(&reader, &arena, &read) && wire_reader_done(&reader));
        assert_int_equal(read.error, failure.error);
        is_text(read.message, sentence);
        assert_true(read.unknown_effect == unknown && read.has_index && read.index == 10);
        /* The error does not change if it is read and written again. */
        wire_put_failure(&again, &read, 4);
        assert_true(bytes_equal(buf_bytes(&got), buf_bytes(&again)));

        /* The error has all its keys, even if no field is set. */
        buf_clear(&got);
        wire_put_failure(&got, &bare, 4);
        reader = wire_reader_of(buf_bytes(&got));
        assert_true(wire_read_failure(&reader, &arena, &read) && wire_reader_done(&reader));
        assert_true(!read.has_index && !read.has_limit);
        assert_true(read.unknown_effect == (bare.error == QO_UNKNOWN_OUTCOME));
        buf_free(&got);
        buf_free(&again);
    }
    uint32_t rows = 0;
#define X(name, number, code) rows++;
    QO_ERROR_MAP(X)
#undef X
    assert_int_equal(rows, sizeof details / sizeof details[0]);
}

/* The error of a single request has all allowed events, that of a batch at most four. */
static void
errors_of_a_batch_have_few_allowed_events(void **state)
{
    struct buf buf = {0};
    (void)state;
    for (int atomic = 0; atomic <= 1; atomic++) {
        struct wire_failure read, failure = {.error = QO_INVALID_TRANSITION,
                                             .allowed = {names, 6},
                                             .has_index = atomic == 1};
        struct wire_token token;
        buf_clear(&buf);
        wire_put_error(&buf, 1, &failure);
        struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
        /* Skips the head of the array, the message type and the msgid. */
        for (int i = 0; i < 3; i++) {
            assert_true(wire_next(&reader, &token));
        }
        assert_true(wire_read_failure(&reader, &arena, &read));
        assert_int_equal(read.allowed.count, atomic == 1 ? QO_BATCH_ALLOWED_MAX : 6);
    }
    buf_free(&buf);
}

static void
the_sentence_about_a_condition_names_an_absent_attribute(void **state)
{
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    struct wire_failure failure = {.error = QO_INVALID_TRANSITION,
                                   .from = bytes_text("A"),
                                   .event = bytes_text("go"),
                                   .when = bytes_text("a != b")};
    (void)state;
    wire_failure_sentence(&failure, sentence);
    assert_string_equal(sentence, "The state `A` accepts the event `go` only when a != b.");
    failure.attribute = bytes_text("b");
    wire_failure_sentence(&failure, sentence);
    assert_string_equal(
        sentence, "The state `A` accepts the event `go` only when a != b, and `b` is absent.");
}

static void
truncates_a_long_sentence_between_characters(void **state)
{
    struct buf buf = {0};
    char longer[400];
    struct wire_failure failure = {.error = QO_INTERNAL}, read;
    (void)state;
    /* 199 bytes, and a character of two bytes at the limit of 200. */
    memset(longer, 'x', sizeof longer);
    memcpy(longer + 199, "\xc3\xa9", 2);
    failure.message = bytes_make(longer, sizeof longer);
    wire_put_failure(&buf, &failure, 4);
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_failure(&reader, &arena, &read));
    assert_int_equal(read.message.size, 199);
    failure = everything;
    failure.error = QO_INVALID_MACHINE;
    failure.why = bytes_make(longer, sizeof longer);
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    wire_failure_sentence(&failure, sentence);
    assert_true(strlen(sentence) >= 197 && wire_is_text(bytes_text(sentence)));
    buf_free(&buf);
}

static void
a_reused_request_id_names_the_other_request(void **state)
{
    const struct wire_failure failure = {.error = QO_REQUEST_ID_REUSED,
                                         .event = text("pay"),
                                         .at = INT64_C(1767225660123456),
                                         .seq = 42};
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    (void)state;
    wire_failure_sentence(&failure, sentence);
    assert_string_equal(sentence, "The request id was used for another request: `pay` at "
                                  "2026-01-01T00:01:00Z, seq 42.");
}

static void
reads_pages_element_by_element(void **state)
{
    struct buf buf = {0};
    struct wire_page page, element;
    struct wire_failure failure;
    struct wire_receipt receipt = {.id = text("i"), .seq = 3};
    (void)state;
    struct wire_list list = wire_begin_list(&buf, WIRE_LIST_BATCH);
    for (int i = 0; i < 20; i++) {
        wire_put_batch_receipt(&buf, &receipt);
        wire_list_added(&list);
        wire_put_batch_error(
            &buf, &(struct wire_failure){.error = QO_INVALID_TRANSITION, .allowed = {names, 6}});
        wire_list_added(&list);
    }
    wire_end_list(&list, (struct wire_page){0});
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_page(&reader, &page) && wire_reader_done(&reader));
    assert_int_equal(page.count, 40);
    reader = wire_reader_of(page.elements);
    for (uint32_t i = 0; i < page.count; i++) {
        assert_true(wire_read_page(&reader, &element));
        assert_true((element.receipt.data != NULL) == (i % 2 == 0));
        assert_true((element.error.data != NULL) == (i % 2 == 1));
        if (element.error.data != NULL) {
            struct wire_reader inside = wire_reader_of(element.error);
            assert_true(wire_read_failure(&inside, &arena, &failure));
            assert_int_equal(failure.allowed.count, QO_BATCH_ALLOWED_MAX);
        }
    }
    assert_true(wire_reader_done(&reader));
    buf_free(&buf);
}

static void
reads_the_versions_of_machines(void **state)
{
    struct buf buf = {0};
    struct wire_page page, machine;
    struct wire_machine_version version = {.version = 2, .checksum = text("ab"), .at = 5};
    (void)state;
    struct wire_list machines = wire_begin_list(&buf, WIRE_LIST_MACHINES);
    struct wire_list one = wire_begin_machine(&buf, text("m"));
    wire_put_machine_version(&buf, &version);
    wire_list_added(&one);
    wire_end_list(&one, (struct wire_page){0});
    wire_list_added(&machines);
    wire_end_list(&machines, (struct wire_page){0});
    is_object(&buf, "{'machines': [{'machine': 'm', 'versions': "
                    "[{'version': 2, 'checksum': 'ab', 'at': 5}]}]}");
    struct wire_reader reader = wire_reader_of(buf_bytes(&buf));
    assert_true(wire_read_page(&reader, &page) && page.count == 1);
    reader = wire_reader_of(page.elements);
    assert_true(wire_read_page(&reader, &machine) && machine.count == 1);
    is_text(machine.machine, "m");
    buf_free(&buf);
}

static void
splits_responses_and_notifications(void **state)
{
    static const struct {
        const char *text;
        bool right;
        enum wire_answer_kind kind;
    } cases[] = {
        {"[1, 4294967295, nil, {}]", true, WIRE_ANSWER_RESULT},
        {"[1, 4294967295, nil, nil]", true, WIRE_ANSWER_RESULT},
        {"[1, 4294967295, [100, 'x', {}], nil]", true, WIRE_ANSWER_ERROR},
        {"[2, 'feed.events', [{}]]", true, WIRE_ANSWER_NOTIFICATION},
        {"[2, 'feed.events', []]", false, WIRE_ANSWER_RESULT},
        {"[1, 4294967296, nil, {}]", false, WIRE_ANSWER_RESULT},
        {"[1, 5, nil]", false, WIRE_ANSWER_RESULT},
        {"[0, 5, nil, nil]", false, WIRE_ANSWER_RESULT},
        {"[1, 5, nil, {}] 1", false, WIRE_ANSWER_RESULT},
        {"[1, 5, nil, xdd00000005]", false, WIRE_ANSWER_RESULT},
        {"5", false, WIRE_ANSWER_RESULT},
    };
    struct buf buf = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct wire_answer answer;
        buf_clear(&buf);
        notation_put(&buf, cases[i].text);
        bool right = wire_decode_answer(buf_bytes(&buf), &answer);
        if (right != cases[i].right || (right && answer.kind != cases[i].kind)) {
            fail_msg("%s", cases[i].text);
        }
        if (right && answer.kind != WIRE_ANSWER_NOTIFICATION) {
            assert_true(answer.msgid == UINT32_MAX);
        }
    }
    buf_free(&buf);
}

static int
free_all(void **state)
{
    (void)state;
    arena_free(&arena);
    wire_decoder_free(&decoder);
    return 0;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_and_reads_the_same),
        cmocka_unit_test(skips_keys_of_a_newer_node),
        cmocka_unit_test(rejects_results_of_wrong_types),
        cmocka_unit_test(each_error_has_its_own_keys),
        cmocka_unit_test(errors_of_a_batch_have_few_allowed_events),
        cmocka_unit_test(the_sentence_about_a_condition_names_an_absent_attribute),
        cmocka_unit_test(truncates_a_long_sentence_between_characters),
        cmocka_unit_test(a_reused_request_id_names_the_other_request),
        cmocka_unit_test(reads_pages_element_by_element),
        cmocka_unit_test(reads_the_versions_of_machines),
        cmocka_unit_test(splits_responses_and_notifications),
    };
    return cmocka_run_group_tests_name("wire/response", tests, NULL, free_all);
}
