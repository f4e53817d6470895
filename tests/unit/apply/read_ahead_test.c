/*
 * Goal: apply_read_ahead() reads each existing order of the expected entries once, so that their
 *     execution reads nothing. It never replaces a newer record, and it leaves most of the cache to
 *     other orders.
 * Method: a store with some orders is reopened, so that the cache is empty. The counter of cache
 *     misses shows the reads.
 */
#include "support/test.h"

#include "support.h"

enum { ORDERS = 200, LARGE_CACHE = 1024 * 1024 };

struct backlog {
    struct world world;
    char ids[ORDERS][16];
    struct buf entries[2 * ORDERS];
    uint32_t count;
};

static struct backlog *
restart(uint64_t cache_bytes)
{
    struct backlog *backlog = mem_zalloc(sizeof *backlog);
    backlog->world = world_with_machines();
    for (uint32_t order = 0; order < ORDERS; order++) {
        (void)snprintf(backlog->ids[order], sizeof backlog->ids[order], "o-%u", order);
        assert_applied(world_create(&backlog->world, backlog->ids[order], "loop", "", NULL));
    }
    backlog->world.cache_bytes = cache_bytes;
    world_reopen(&backlog->world);
    return backlog;
}

static void
finish(struct backlog *backlog)
{
    for (uint32_t i = 0; i < backlog->count; i++) {
        buf_free(&backlog->entries[i]);
    }
    world_close(&backlog->world);
    mem_free(backlog);
}

/* Returns the result of apply_expect() for an entry that sends `go` to the order. */
static bool
expect_go(struct backlog *backlog, const char *id)
{
    struct operation operation = transition_of(id, "go", BYTES_NONE);
    const struct command command = command_of(&operation, 1, NULL);
    struct buf *entry = &backlog->entries[backlog->count++];
    world_encode(&backlog->world, entry, &command, 1);
    return apply_expect(backlog->world.apply, buf_bytes(entry));
}

static uint64_t
count_reads(const struct backlog *backlog)
{
    return apply_counters(backlog->world.apply).cache_misses;
}

static void
reads_each_order_once(void **state)
{
    struct backlog *backlog = restart(LARGE_CACHE);
    struct world *world = &backlog->world;
    (void)state;
    assert_false(apply_has_missed(world->apply));
    assert_applied(world_send(world, backlog->ids[0], "go", "", NULL));
    assert_true(apply_has_missed(world->apply));
    for (uint32_t i = 0; i < ORDERS + ORDERS / 2; i++) {
        assert_true(expect_go(backlog, backlog->ids[i % ORDERS]));
    }
    assert_true(expect_go(backlog, "no-such-order"));
    assert_true(apply_expect(world->apply, BYTES_NONE));
    assert_true(apply_expect(world->apply, bytes_text("not an entry")));
    apply_read_ahead(world->apply);
    assert_int_equal(count_reads(backlog), ORDERS);

    for (uint32_t order = 0; order < ORDERS; order++) {
        assert_applied(
            world_send(world, backlog->ids[order], order == 0 ? "back" : "go", "", NULL));
        assert_false(apply_has_missed(world->apply));
    }
    assert_int_equal(count_reads(backlog), ORDERS);
    finish(backlog);
}

static void
expects_only_a_share_of_a_small_cache(void **state)
{
    struct backlog *backlog = restart(ORDERS * 200);
    uint32_t order = 0;
    (void)state;
    while (expect_go(backlog, backlog->ids[order])) {
        assert_true(++order < ORDERS);
    }
    assert_in_range(order, ORDERS / QO_READ_AHEAD_CACHE_SHARE / 2, ORDERS / 2);
    apply_read_ahead(backlog->world.apply);
    assert_int_equal(count_reads(backlog), order + 1);
    finish(backlog);
}

static void
expects_a_limited_number_of_orders(void **state)
{
    struct backlog *backlog = restart(UINT64_C(1) << 30);
    uint32_t count = 1;
    (void)state;
    for (bool more = expect_go(backlog, backlog->ids[0]); more; count++) {
        assert_true(count < QO_READ_AHEAD_ORDERS_MAX);
        more = apply_expect(backlog->world.apply, buf_bytes(&backlog->entries[0]));
    }
    assert_int_equal(count, QO_READ_AHEAD_ORDERS_MAX);
    finish(backlog);
}

/* The first step of the read-ahead already fills more than its share of the cache. */
static void
stops_reading_large_orders(void **state)
{
    enum { STEP = QO_ENTRY_OPERATIONS_MAX, COUNT = STEP + 100, NOTE_BYTES = 500 };
    static char ids[COUNT][16];
    static struct operation operations[COUNT];
    static struct command commands[COUNT];
    /* A MessagePack string with a length of two bytes. */
    uint8_t note[3 + NOTE_BYTES] = {0xda, NOTE_BYTES >> 8, NOTE_BYTES & 0xff};
    struct buf list = {0};
    struct backlog *backlog = restart(LARGE_CACHE);
    struct world *world = &backlog->world;
    (void)state;
    memset(note + 3, 'x', NOTE_BYTES);
    struct attributes_builder builder = attributes_build(&list);
    attributes_append(&builder, bytes_text("note"), VALUE_TEXT, bytes_make(note, sizeof note));
    struct bytes attributes = attributes_built(&builder);
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "large-%u", i);
        struct operation creation = create_of(ids[i], "loop", attributes);
        const struct command create = command_of(&creation, 1, NULL);
        assert_applied(world_outcome(world, &create));
        operations[i] = transition_of(ids[i], "go", BYTES_NONE);
        commands[i] = command_of(&operations[i], 1, NULL);
    }
    world_reopen(world);
    for (uint32_t from = 0; from < COUNT; from += COUNT / 2) {
        struct buf *entry = &backlog->entries[backlog->count++];
        world_encode(world, entry, commands + from, COUNT / 2);
        assert_true(apply_expect(world->apply, buf_bytes(entry)));
    }
    apply_read_ahead(world->apply);
    assert_int_equal(count_reads(backlog), STEP);
    buf_free(&list);
    finish(backlog);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_each_order_once),
        cmocka_unit_test(expects_only_a_share_of_a_small_cache),
        cmocka_unit_test(expects_a_limited_number_of_orders),
        cmocka_unit_test(stops_reading_large_orders),
    };
    return cmocka_run_group_tests_name("apply/read_ahead", tests, NULL, NULL);
}
