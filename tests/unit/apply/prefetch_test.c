/*
 * Goal: reads in advance are limited by bytes, with any number of threads. An order that was not
 *     read in advance is still found.
 * Method: a store with maximal orders is reopened, so that the cache is empty.
 */
#include "support/test.h"

#include "common/level.h"
#include "fetchers.h"
#include "store_state.h"
#include "support.h"
#include "wire/writer.h"

enum { ORDERS = 400, GROUP_MAX = 145, NOTE_BYTES = QO_ATTRIBUTES_MAX - 9 };
enum { FETCHED_MIN = QO_FETCH_BYTES_MAX / (QO_ATTRIBUTES_MAX + 1024) };
enum { FETCHED_MAX = QO_FETCH_BYTES_MAX / NOTE_BYTES + QO_FETCH_ORDERS_MAX + 2 };

static struct world world;
static char ids[ORDERS][16];

static int
create_orders(void **state)
{
    static char text[NOTE_BYTES];
    struct buf note = {0}, list = {0};
    (void)state;
    memset(text, 'x', sizeof text);
    wire_put_text(&note, bytes_make(text, sizeof text));
    struct attributes_builder builder = attributes_build(&list);
    attributes_append(&builder, bytes_text("note"), VALUE_TEXT, buf_bytes(&note));
    world_open(&world, 0);
    (void)world_outcome(&world, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_13});
    (void)world_define(&world, "machine: crate\nversion: 1\ninitial: NEW\n"
                               "attributes: {note: {type: string}}\n"
                               "states: {NEW: {}, SENT: {final: true}}\n"
                               "events: {send: {from: NEW, to: SENT}}\n");
    for (uint32_t i = 0; i < ORDERS; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "o-%u", i);
        struct operation create = create_of(ids[i], "crate", attributes_built(&builder));
        assert_false(submit_group(&world, &create, 1, NULL).failed);
    }
    buf_free(&note);
    buf_free(&list);
    world_reopen(&world);
    return 0;
}

static int
close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

static void
fetchers_read_only_the_first_large_orders(void **state)
{
    struct store_order_key keys[ORDERS];
    (void)state;
    for (uint32_t i = 0; i < ORDERS; i++) {
        struct bytes id = bytes_text(ids[i]);
        keys[i] = (struct store_order_key){id, hash_shard(id, world.store->shards)};
    }
    for (uint32_t threads = 0; threads <= QO_FETCHERS_MAX; threads++) {
        struct fetchers *fetchers = fetchers_open(world.store->rocks, threads);
        struct bytes records[ORDERS] = {{0}};
        struct arena arena = {0};
        uint32_t count = fetchers_read(fetchers, keys, ORDERS, &arena, records);
        assert_in_range(count, FETCHED_MIN, FETCHED_MAX);
        for (uint32_t i = 0; i < ORDERS; i++) {
            assert_int_equal(records[i].size > NOTE_BYTES, i < count);
        }
        arena_free(&arena);
        fetchers_close(fetchers);
    }
}

static void
a_group_finds_the_orders_that_were_not_prefetched(void **state)
{
    struct operation sends[ORDERS];
    (void)state;
    for (uint32_t i = 0; i < ORDERS; i++) {
        sends[i] = transition_of(ids[i], "send", BYTES_NONE);
    }
    /* The search for the request id reads all orders, but the cost ends the group early. */
    assert_string_equal(submit_group(&world, sends, ORDERS, "all").outcomes->field, "cost");
    world_reopen(&world);
    assert_false(submit_group(&world, sends, GROUP_MAX, "first").failed);
    assert_int_equal(world_numbers(&world, ids[GROUP_MAX - 1]).version, 2);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fetchers_read_only_the_first_large_orders),
        cmocka_unit_test(a_group_finds_the_orders_that_were_not_prefetched),
    };
    return cmocka_run_group_tests_name("apply/prefetch", tests, create_orders, close_world);
}
