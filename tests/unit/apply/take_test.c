/*
 * Goal: a *take* uses a state as a queue: it sends an event to the orders that have been in this
 *     state longest. No order is taken twice, and orders that refuse the event are skipped. Two
 *     optimisations must not change the result. First, store_sweep() deletes orders that have left
 *     a state from the store's list of that state. Second, struct queue_front remembers how far
 *     the start of that list contains only such orders, so that a take can skip them.
 * Method: scenarios on a real store; then the same random commands on two stores, one of which is
 *     reopened and swept repeatedly. Their digests must be equal after each entry.
 */
#include "support/test.h"

#include "state.h"
#include "support.h"
#include "support/seed.h"

static const char *const task_source =
    "machine: task\n"
    "version: 1\n"
    "initial: OPEN\n"
    "attributes:\n"
    "  place: {type: string}\n"
    "  size: {type: integer}\n"
    "  worker: {type: string}\n"
    "states:\n"
    "  OPEN: {}\n"
    "  TAKEN: {timeout: {after: 1m, event: lose}}\n"
    "  DONE: {final: true}\n"
    "events:\n"
    "  take: {from: OPEN, to: TAKEN, when: size < 5, set: {worker: actor}}\n"
    "  lose: {from: TAKEN, to: OPEN}\n"
    "  finish: {from: TAKEN, to: DONE}\n";

static struct command_result
take_from(struct world *world, const char *state, const char *event, struct bytes match,
          uint32_t limit)
{
    const struct take take = {.machine = bytes_text("task"),
                              .state = bytes_text(state),
                              .event = bytes_text(event),
                              .match = match,
                              .actor = bytes_text("eva"),
                              .limit = limit};
    const struct command command = {.kind = COMMAND_TAKE, .take = &take};
    return world_submit(world, &command, 1).commands[0];
}

static void
assert_took(const struct command_result *result, const char *const *ids, uint32_t count)
{
    assert_false(result->failed);
    assert_int_equal(result->outcomes_count, count);
    for (uint32_t i = 0; i < count; i++) {
        struct order_record record;
        assert_true(bytes_equal(result->outcomes[i].receipt.id, bytes_text(ids[i])));
        assert_true(order_record_decode(result->outcomes[i].record, &record));
        assert_int_equal(record.version, result->outcomes[i].receipt.version);
    }
}
#define ASSERT_TOOK(result_, ...)                                                                  \
    do {                                                                                           \
        struct command_result took_ = (result_);                                                   \
        const char *const ids_[] = {__VA_ARGS__};                                                  \
        assert_took(&took_, ids_, sizeof ids_ / sizeof ids_[0]);                                   \
    } while (0)

static void
takes_the_oldest_orders_that_accept_the_event(void **state)
{
    struct world world;
    struct arena arena = {0};
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, task_source)->changed);
    assert_applied(world_create(&world, "t1", "task", "place=graz,size=1", NULL));
    assert_applied(world_create(&world, "t2", "task", "place=linz,size=9", NULL));
    assert_applied(world_create(&world, "t3", "task", "place=linz,size=1", NULL));
    assert_applied(world_create(&world, "t4", "task", "place=graz,size=1", NULL));
    struct bytes linz = list_of(&arena, "place=linz");
    ASSERT_TOOK(take_from(&world, "OPEN", "take", linz, 5), "t3");
    ASSERT_TOOK(take_from(&world, "OPEN", "take", BYTES_NONE, 1), "t1");
    ASSERT_TOOK(take_from(&world, "OPEN", "take", BYTES_NONE, 9), "t4");
    assert_int_equal(take_from(&world, "OPEN", "take", BYTES_NONE, 1).outcomes_count, 0);
    /* An order that returns to the state is last in the queue. */
    assert_applied(world_send(&world, "t4", "lose", "", NULL));
    assert_applied(world_send(&world, "t1", "lose", "", NULL));
    ASSERT_TOOK(take_from(&world, "OPEN", "take", BYTES_NONE, 2), "t4", "t1");
    arena_free(&arena);
    world_close(&world);
}

static void
misspelt_names_are_not_found(void **state)
{
    static const char *const words[][3] = {
        {"OPN", "take", "state"}, {"OPEN", "tkae", "event"}, {"DONE", "take", NULL}};
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, task_source)->changed);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        struct command_result result = take_from(&world, words[i][0], words[i][1], BYTES_NONE, 1);
        assert_int_equal(result.failed, words[i][2] != NULL);
        if (result.failed) {
            assert_string_equal(result.outcomes[0].what, words[i][2]);
        }
    }
    struct arena arena = {0};
    struct command_result result =
        take_from(&world, "OPEN", "take", list_of(&arena, "plcae=graz"), 1);
    assert_true(result.failed);
    assert_string_equal(result.outcomes[0].what, "attribute");
    arena_free(&arena);
    world_close(&world);
}

/* Taking t1 triggers the same event on t2 and on an order that does not exist. So the take of t1 is
 * refused, and its change of t2 must be undone. t2 is then taken as the next order in the queue. */
static void
a_refused_take_moves_no_order(void **state)
{
    static const char source[] =
        "machine: task\n"
        "version: 1\n"
        "initial: OPEN\n"
        "attributes:\n"
        "  first: {type: string}\n"
        "  second: {type: string}\n"
        "states: {OPEN: {}, TAKEN: {final: true}}\n"
        "events:\n"
        "  take:\n"
        "    from: OPEN\n"
        "    to: TAKEN\n"
        "    then: [{order: first, event: take}, {order: second, event: take}]\n";
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, source)->changed);
    assert_applied(world_create(&world, "t1", "task", "first=t2,second=none", NULL));
    assert_applied(world_create(&world, "t2", "task", "", NULL));
    ASSERT_TOOK(take_from(&world, "OPEN", "take", BYTES_NONE, 2), "t2");
    world_close(&world);
}

/* Returns a list of one attribute with nearly the maximum length. */
static struct bytes
long_list(struct arena *arena)
{
    enum { SIZE = 15000 };
    struct buf value = {0}, buf = {0};
    buf_put_u8(&value, 0xda); /* The head of a MessagePack string with a 16-bit length. */
    buf_put_u8(&value, SIZE >> 8);
    buf_put_u8(&value, SIZE & 0xff);
    memset(buf_reserve(&value, SIZE), 'x', SIZE);
    value.size += SIZE;
    struct attributes_builder builder = attributes_build(&buf);
    attributes_append(&builder, bytes_text("place"), VALUE_TEXT, buf_bytes(&value));
    struct bytes list = arena_copy(arena, attributes_built(&builder));
    buf_free(&value);
    buf_free(&buf);
    return list;
}

/* The answer must contain every order that was taken, so its maximum size limits their number. */
static void
takes_no_more_than_one_answer_can_hold(void **state)
{
    enum { ORDERS = 60 };
    struct world world;
    struct arena arena = {0};
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, task_source)->changed);
    for (uint32_t i = 0; i < ORDERS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "t%u", i);
        struct operation create = create_of(id, "task", long_list(&arena));
        const struct command command = command_of(&create, 1, NULL);
        assert_applied(world_outcome(&world, &command));
    }
    uint32_t first = take_from(&world, "OPEN", "take", BYTES_NONE, 100).outcomes_count;
    assert_true(first > 30 && first < ORDERS);
    assert_int_equal(take_from(&world, "OPEN", "take", BYTES_NONE, 100).outcomes_count,
                     ORDERS - first);
    arena_free(&arena);
    world_close(&world);
}

/* Submits a random command. */
static void
submit_some(struct world *world, uint64_t *prng, uint32_t *made)
{
    char id[16], attributes[32];
    (void)snprintf(id, sizeof id, "t%u", (unsigned)seed_below(prng, *made + 1));
    switch (seed_below(prng, 6)) {
    case 0:
    case 1:
        (void)snprintf(id, sizeof id, "t%u", (unsigned)++*made);
        (void)snprintf(attributes, sizeof attributes, "size=%u", (unsigned)seed_below(prng, 6));
        (void)world_create(world, id, "task", attributes, NULL);
        break;
    case 2:
        (void)world_send(world, id, "lose", "", NULL);
        break;
    case 3:
        (void)world_send(world, id, "finish", "", NULL);
        break;
    default:
        (void)take_from(world, "OPEN", "take", BYTES_NONE, (uint32_t)(1 + seed_below(prng, 4)));
        break;
    }
}

static void
sweeping_does_not_change_the_result(void **state)
{
    enum { ENTRIES = 1500, REOPEN_EVERY = 97 };
    uint64_t seed = seed_init(), one_prng = seed, other_prng = seed;
    struct world one, other;
    uint32_t one_made = 0, other_made = 0;
    (void)state;
    world_open(&one, 0);
    world_open(&other, 0);
    assert_true(world_define(&one, task_source)->changed);
    assert_true(world_define(&other, task_source)->changed);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        submit_some(&one, &one_prng, &one_made);
        submit_some(&other, &other_prng, &other_made);
        if (i % REOPEN_EVERY == 0) {
            struct applied_point point;
            store_checkpoint(other.store, &point);
            (void)store_sweep(other.store, 100000);
            world_reopen(&other);
        }
        struct digest a = apply_digest(one.apply), b = apply_digest(other.apply);
        assert_memory_equal(&a, &b, sizeof a);
    }
    world_close(&one);
    world_close(&other);
}

/* One entry has many takes, each of which tries many orders in vain. Memory must not grow with the
 * number of attempts. Half of the orders fail the event's condition. The other half need a
 * resource, the saw, that another order holds. The first attempt caches that resource in the
 * entry's scratch memory, and later attempts read it from there. */
static void
refused_attempts_keep_no_memory(void **state)
{
    enum { ORDERS = 200, TAKES = 100 };
    static const char *const source =
        "machine: task\n"
        "version: 1\n"
        "initial: OPEN\n"
        "attributes: {size: {type: integer}, tool: {type: string}}\n"
        "resources: {tool: tool}\n"
        "states: {OPEN: {}, TAKEN: {holds: [tool]}, DONE: {final: true}}\n"
        "events:\n"
        "  take: {from: OPEN, to: TAKEN, when: size < 5}\n"
        "  finish: {from: TAKEN, to: DONE}\n";
    const struct take take = {.machine = bytes_text("task"),
                              .state = bytes_text("OPEN"),
                              .event = bytes_text("take"),
                              .limit = 1};
    struct command takes[TAKES];
    struct world world;
    (void)state;
    world_open(&world, 0);
    assert_true(world_define(&world, source)->changed);
    assert_applied(world_create(&world, "first", "task", "size=1,tool=saw", NULL));
    assert_applied(world_send(&world, "first", "take", "", NULL));
    for (uint32_t i = 0; i < ORDERS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "t%u", i);
        assert_applied(
            world_create(&world, id, "task", i % 2 == 0 ? "size=9" : "size=1,tool=saw", NULL));
    }
    assert_applied(world_create(&world, "last", "task", "size=1,tool=axe", NULL));
    for (uint32_t i = 0; i < TAKES; i++) {
        takes[i] = (struct command){.kind = COMMAND_TAKE, .take = &take};
    }
    struct apply_results results = world_submit(&world, takes, TAKES);
    ASSERT_TOOK(results.commands[0], "last");
    for (uint32_t i = 1; i < TAKES; i++) {
        assert_int_equal(results.commands[i].outcomes_count, 0);
    }
    assert_in_range(arena_capacity(&world.apply->scratch), 1, QO_KIB(128u));
    assert_in_range(arena_capacity(&world.arena), 1, QO_KIB(128u));
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(takes_the_oldest_orders_that_accept_the_event),
        cmocka_unit_test(misspelt_names_are_not_found),
        cmocka_unit_test(a_refused_take_moves_no_order),
        cmocka_unit_test(takes_no_more_than_one_answer_can_hold),
        cmocka_unit_test(sweeping_does_not_change_the_result),
        cmocka_unit_test(refused_attempts_keep_no_memory),
    };
    return cmocka_run_group_tests_name("apply/take", tests, NULL, NULL);
}
