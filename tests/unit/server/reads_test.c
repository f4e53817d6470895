/*
 * Goal: lists and counts contain exactly the matching orders, sorted, on any number of pages.
 * Method: random orders and transitions, executed on a real store. Requests are answered like on a
 * reader thread, and the answers are compared with an array.
 */
#include "support/test.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/level.h"
#include "support/seed.h"
#include "unit/apply/support.h"

#include "requests/handler.h"
#include "requests/reading.h"
#include "wire/response.h"

enum { ORDERS = 150, MOVES = 400, ZONES = 4, SIZES = 3, QUESTIONS = 200, ANY = -1 };

static const char *const source = "machine: parcel\n"
                                  "version: 1\n"
                                  "initial: HERE\n"
                                  "attributes:\n"
                                  "  zone: {type: integer, indexed: true}\n"
                                  "  size: {type: integer, indexed: true}\n"
                                  "  code: {type: string, unique: true}\n"
                                  "states:\n"
                                  "  HERE: {}\n"
                                  "  SENT: {}\n"
                                  "  GONE: {final: true}\n"
                                  "events:\n"
                                  "  send: {from: HERE, to: SENT}\n"
                                  "  return: {from: SENT, to: HERE}\n"
                                  "  lose: {from: [HERE, SENT], to: GONE}\n";
enum { GONE, HERE, SENT, STATES }; /* In the sequence in which order.count lists them. */
static const char *const state_names[STATES] = {"GONE", "HERE", "SENT"};

static struct {
    struct world world;
    struct {
        int state, zone, size;
        int64_t entered_at;
        uint64_t entered_seq;
    } orders[ORDERS]; /* Sorted by creation. */
} test;

static void
id_of(int order, char out[16])
{
    (void)snprintf(out, 16, "o-%03d", order);
}

static int
order_of_id(struct bytes id)
{
    const uint8_t *digits = id.data + 2;
    assert_int_equal(id.size, 5);
    return (digits[0] - '0') * 100 + (digits[1] - '0') * 10 + digits[2] - '0';
}

/* -- The orders -------------------------------------------------------------------------------- */

static void
enter_state(int order, int state, const struct outcome *outcome)
{
    assert_applied(outcome);
    test.orders[order].state = state;
    test.orders[order].entered_at = test.world.time;
    test.orders[order].entered_seq = outcome->receipt.seq;
}

static void
move_order(int order, uint64_t *prng)
{
    char id[16];
    id_of(order, id);
    test.world.time += (int64_t)seed_below(prng, 2); /* Often the time stays the same. */
    int state = test.orders[order].state;
    if (state == GONE) {
        return;
    }
    if (seed_below(prng, 8) == 0) {
        enter_state(order, GONE, world_send(&test.world, id, "lose", "", NULL));
    } else if (state == HERE) {
        enter_state(order, SENT, world_send(&test.world, id, "send", "", NULL));
    } else {
        enter_state(order, HERE, world_send(&test.world, id, "return", "", NULL));
    }
}

static int
make_orders(void **state)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    uint64_t prng = seed_init();
    (void)state;
    world_open(&test.world, 0);
    assert_true(world_outcome(&test.world, &raise)->changed);
    assert_true(world_define(&test.world, source)->changed);
    for (int i = 0; i < ORDERS; i++) {
        char id[16], attributes[64];
        id_of(i, id);
        test.orders[i].zone = (int)seed_below(&prng, ZONES);
        test.orders[i].size = (int)seed_below(&prng, SIZES);
        (void)snprintf(attributes, sizeof attributes, "code=c%d size=%d zone=%d", i,
                       test.orders[i].size, test.orders[i].zone);
        test.world.time++;
        enter_state(i, HERE, world_create(&test.world, id, "parcel", attributes, NULL));
    }
    for (int i = 0; i < MOVES; i++) {
        move_order((int)seed_below(&prng, ORDERS), &prng);
    }
    return 0;
}

static int
remove_orders(void **state)
{
    (void)state;
    world_close(&test.world);
    return 0;
}

/* -- Requests ---------------------------------------------------------------------------------- */

/* Runs a request as a reader does. The answer is valid until the next call. */
static struct wire_answer
read_answer(const struct wire_request *request)
{
    static struct read_job job;
    struct wire_answer answer;
    arena_reset(&job.arena);
    buf_clear(&job.message);
    buf_clear(&job.out);
    wire_encode_request(&job.message, request);
    struct store_view *view = store_view_begin(test.world.store);
    job.run = request->method == WIRE_ORDER_LIST ? WIRE_ORDER_LIST_HANDLER.read
                                                 : WIRE_ORDER_COUNT_HANDLER.read;
    reading_run(&job, test.world.store, view);
    store_view_end(view);
    assert_true(wire_decode_answer(buf_bytes(&job.out), &answer));
    return answer;
}

/* The conditions of a list or a count. */
struct question {
    int state, zone, size; /* ANY: no condition. */
    int code;              /* The order with this unique value, or ANY. */
    bool has_after, has_before;
    int64_t after, before;
    bool descending;
    struct arena arena;
};

static bool
matches(const struct question *question, int order)
{
    return (question->state == ANY || test.orders[order].state == question->state) &&
           (question->zone == ANY || test.orders[order].zone == question->zone) &&
           (question->size == ANY || test.orders[order].size == question->size) &&
           (question->code == ANY || order == question->code) &&
           (!question->has_after || test.orders[order].entered_at > question->after) &&
           (!question->has_before || test.orders[order].entered_at < question->before);
}

static struct wire_request
request_of_question(struct question *question, enum wire_method method)
{
    char match[64] = "";
    struct wire_request request = {.method = method,
                                   .machine = bytes_text("parcel"),
                                   .descending = question->descending,
                                   .has_entered_after = question->has_after,
                                   .has_entered_before = question->has_before,
                                   .entered_after = question->after,
                                   .entered_before = question->before};
    if (question->code != ANY) {
        (void)snprintf(match + strlen(match), 20, " code=c%d", question->code);
    }
    if (question->size != ANY) {
        (void)snprintf(match + strlen(match), 20, " size=%d", question->size);
    }
    if (question->zone != ANY) {
        (void)snprintf(match + strlen(match), 20, " zone=%d", question->zone);
    }
    if (match[0] != '\0') {
        request.match = list_of(&question->arena, match + 1);
    }
    if (question->state != ANY) {
        request.state = bytes_text(state_names[question->state]);
    }
    return request;
}

/* Reads all pages of a list. Returns the number of orders. */
static int
read_list_pages(struct question *question, uint32_t limit, int orders_out[ORDERS])
{
    struct wire_request request = request_of_question(question, WIRE_ORDER_LIST);
    struct arena arena = {0};
    int count = 0;
    request.limit = limit;
    do {
        struct wire_page page;
        struct wire_answer answer = read_answer(&request);
        assert_int_equal(answer.kind, WIRE_ANSWER_RESULT);
        struct wire_reader reader = wire_reader_of(answer.body);
        assert_true(wire_read_page(&reader, &page) && page.count <= limit);
        struct wire_reader elements = wire_reader_of(page.elements);
        for (uint32_t i = 0; i < page.count; i++) {
            struct wire_order order;
            assert_true(count < ORDERS && wire_read_order(&elements, &arena, &order));
            orders_out[count++] = order_of_id(order.id);
        }
        request.cursor =
            page.cursor.data == NULL ? BYTES_NONE : arena_copy(&question->arena, page.cursor);
    } while (request.cursor.data != NULL);
    arena_free(&arena);
    return count;
}

/* -- Tests ------------------------------------------------------------------------------------- */

/* Returns the position of an order in a list. Lists that are filtered by attributes (`match`) are
 * sorted by creation. Other lists are sorted by the seq at which each order entered its state. */
static uint64_t
position(bool by_creation, int order)
{
    return by_creation ? (uint64_t)order : test.orders[order].entered_seq;
}

static void
assert_list(struct question *question, uint32_t limit)
{
    int found[ORDERS], expected = 0;
    bool by_creation = question->zone != ANY || question->size != ANY || question->code != ANY;
    int count = read_list_pages(question, limit, found);
    for (int i = 0; i < ORDERS; i++) {
        expected += matches(question, i);
    }
    assert_int_equal(count, expected);
    for (int i = 0; i < count; i++) {
        assert_true(matches(question, found[i]));
        if (i > 0) { /* Positions only rise or only fall, so no order appears twice. */
            bool rises = position(by_creation, found[i]) > position(by_creation, found[i - 1]);
            assert_int_equal(rises, !question->descending);
        }
    }
}

static struct question
make_question(uint64_t *prng)
{
    int64_t first = test.orders[0].entered_at - 2, all = test.world.time - first + 2;
    struct question question = {.zone = ANY, .size = ANY, .code = ANY};
    question.state = (int)seed_below(prng, STATES + 1) - 1;
    question.descending = seed_below(prng, 2) == 0;
    question.has_after = seed_below(prng, 3) == 0;
    question.has_before = seed_below(prng, 3) == 0;
    question.after = first + (int64_t)seed_below(prng, (uint64_t)all);
    question.before = first + (int64_t)seed_below(prng, (uint64_t)all);
    return question;
}

static void
lists_orders_by_state_and_time(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    for (int i = 0; i < QUESTIONS; i++) {
        struct question question = make_question(&prng);
        assert_list(&question, 1 + (uint32_t)seed_below(&prng, 40));
        arena_free(&question.arena);
    }
}

static void
lists_orders_by_attributes(void **state)
{
    uint64_t prng = seed_init();
    (void)state;
    for (int i = 0; i < QUESTIONS; i++) {
        struct question question = make_question(&prng);
        question.zone = (int)seed_below(&prng, ZONES + 1) - 1;
        question.size = (int)seed_below(&prng, SIZES + 1) - 1;
        if (question.zone == ANY && question.size == ANY) {
            do { /* An order has its unique value only until it enters a final state. */
                question.code = (int)seed_below(&prng, ORDERS);
            } while (test.orders[question.code].state == GONE);
        }
        assert_list(&question, 1 + (uint32_t)seed_below(&prng, 40));
        arena_free(&question.arena);
    }
}

static void
counts_orders_by_state(void **state)
{
    (void)state;
    for (int zone = ANY; zone < ZONES; zone++) {
        struct question question = {.state = ANY, .zone = zone, .size = ANY, .code = ANY};
        struct wire_request request = request_of_question(&question, WIRE_ORDER_COUNT);
        struct wire_answer answer = read_answer(&request);
        assert_int_equal(answer.kind, WIRE_ANSWER_RESULT);
        struct buf expected = {0};
        struct wire_state_count counts[STATES];
        struct wire_counts all = {.states = counts, .complete = true};
        for (question.state = 0; question.state < STATES; question.state++) {
            uint64_t count = 0;
            for (int i = 0; i < ORDERS; i++) {
                count += matches(&question, i);
            }
            if (count > 0) {
                counts[all.states_count++] =
                    (struct wire_state_count){bytes_text(state_names[question.state]), count};
            }
        }
        wire_put_result(&expected, 0);
        wire_put_counts(&expected, &all, store_applied(test.world.store)->seq);
        struct wire_answer wanted;
        assert_true(wire_decode_answer(buf_bytes(&expected), &wanted));
        assert_true(bytes_equal(answer.body, wanted.body));
        buf_free(&expected);
        arena_free(&question.arena);
    }
}

static void
rejects_cursors_of_other_origin(void **state)
{
    static const char *const cursors[] = {"x", "e", "e 1", "e+1", "e01", "eG", "1", "e1."};
    (void)state;
    for (size_t i = 0; i < sizeof cursors / sizeof cursors[0]; i++) {
        struct question question = {.state = ANY, .zone = i % 2 == 0 ? ANY : 1};
        question.size = question.code = ANY;
        struct wire_request request = request_of_question(&question, WIRE_ORDER_LIST);
        request.cursor = bytes_text(cursors[i]);
        struct wire_answer answer = read_answer(&request);
        struct wire_failure failure;
        struct wire_reader reader = wire_reader_of(answer.body);
        if (answer.kind != WIRE_ANSWER_ERROR ||
            !wire_read_failure(&reader, &question.arena, &failure) ||
            failure.error != QO_BAD_REQUEST || !bytes_equal(failure.field, bytes_text("cursor"))) {
            fail_msg("cursor '%s' is accepted", cursors[i]);
        }
        arena_free(&question.arena);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_orders_by_state_and_time),
        cmocka_unit_test(lists_orders_by_attributes),
        cmocka_unit_test(counts_orders_by_state),
        cmocka_unit_test(rejects_cursors_of_other_origin),
    };
    return cmocka_run_group_tests_name("server/reads", tests, make_orders, remove_orders);
}
