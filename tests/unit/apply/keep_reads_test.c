/*
 * Goal: with cold caches, a backlog of `keep` or `forget` makes no log entry wait for many disk
 * reads, and a count of expired orders can stop early without claiming to be complete.
 * Method: reopens a real store, and counts the system calls with which this thread reads files.
 */
#include "support/test.h"

#include "apply/forget_due.h"
#include "fetchers.h"
#include "keep_support.h"
#include "store_state.h"

enum { ORDERS = 2 * KEEP_RANGE_ORDERS + 10, EVENTS = 6, TEXT_BYTES = 4000, FEW_READS = 10 };

static uint32_t fetched_orders;

/* NOLINTNEXTLINE(readability-identifier-naming): the linker prescribes the name. */
uint32_t __real_fetchers_read(struct fetchers *fetchers, const struct store_order_key *keys,
                              uint32_t count, struct arena *arena, struct bytes *records_out);
uint32_t __wrap_fetchers_read(struct fetchers *fetchers, const struct store_order_key *keys,
                              uint32_t count, struct arena *arena, struct bytes *records_out);

uint32_t
__wrap_fetchers_read(struct fetchers *fetchers, const struct store_order_key *keys, uint32_t count,
                     struct arena *arena, struct bytes *records_out)
{
    fetched_orders += count;
    return __real_fetchers_read(fetchers, keys, count, arena, records_out);
}

static uint64_t
count_reads(void)
{
    char text[256] = "";
    FILE *file = fopen("/proc/thread-self/io", "r");
    assert_non_null(file);
    assert_true(fread(text, 1, sizeof text - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    const char *field = strstr(text, "syscr:");
    assert_non_null(field);
    return strtoull(field + strlen("syscr:"), NULL, 10);
}

/* Stores ORDERS expired orders. They take turns, so that the events of each are far apart. */
static void
open_backlog(struct world *world)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    uint8_t text[3 + TEXT_BYTES] = {0xda, TEXT_BYTES >> 8, TEXT_BYTES & 0xff}; /* MessagePack */
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    memset(text + 3, 'x', TEXT_BYTES);
    attributes_append(&builder, bytes_text("text"), VALUE_TEXT, bytes_make(text, sizeof text));
    const struct bytes attributes = attributes_built(&builder);
    world_open(world, 0);
    assert_true(world_outcome(world, &raise)->changed);
    assert_true(world_define(world, "machine: job\nversion: 1\nkeep: 10s\nforget: 5s\n"
                                    "initial: OPEN\n"
                                    "attributes: {text: {type: string, personal: true}}\n"
                                    "states: {OPEN: {}, DONE: {final: true}}\n"
                                    "events:\n"
                                    "  note: {from: OPEN, accepts: [text]}\n"
                                    "  finish: {from: OPEN, to: DONE}\n")
                    ->changed);
    for (unsigned i = 0; i < EVENTS * ORDERS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "o%u", i % ORDERS);
        struct operation operation = i < ORDERS ? create_of(id, "job", attributes)
                                     : i < (EVENTS - 1) * ORDERS
                                         ? transition_of(id, "note", attributes)
                                         : transition_of(id, "finish", BYTES_NONE);
        const struct command command = command_of(&operation, 1, NULL);
        assert_applied(world_outcome(world, &command));
    }
    buf_free(&list);
    world->time += 11 * SECOND;
    /* Otherwise a later compaction could replace the files whose blocks a search has loaded. */
    const struct key no_limit = {.size = 0};
    for (enum family family = 0; family < FAMILIES; family++) {
        assert_true(rocks_compact(world->store->rocks, family, &no_limit, &no_limit));
    }
    world_reopen(world);
}

/* Executes the commands in one entry, and returns its number of reads. */
static uint64_t
execute(struct world *world, const struct keep *keeps, uint32_t count)
{
    struct command commands[QO_FORGETS_PER_ENTRY_MAX];
    for (uint32_t i = 0; i < count; i++) {
        commands[i] = (struct command){.kind = COMMAND_KEEP, .keep = &keeps[i]};
    }
    uint64_t before = count_reads();
    (void)world_submit(world, commands, count);
    return count_reads() - before;
}

static uint64_t
remove_before(struct world *world, uint64_t end)
{
    const struct keep keep = {
        .action = KEEP_REMOVE, .machine = bytes_text("job"), .has_seq = true, .seq = end};
    return execute(world, &keep, 1);
}

static void
a_removal_reads_one_range(void **state)
{
    const uint64_t first_ending = (EVENTS - 1) * ORDERS + 1, end = first_ending + ORDERS;
    struct world world;
    uint64_t ends[4];
    (void)state;
    open_backlog(&world);
    struct store_view *view = store_view_begin(world.store);
    assert_int_equal(keep_split_ended(view, 0, first_ending, ends, 4), 1);
    assert_int_equal(ends[0], first_ending);
    assert_int_equal(keep_split_ended(view, 0, first_ending + KEEP_RANGE_ORDERS, ends, 4), 1);
    assert_int_equal(keep_split_ended(view, 0, end, ends, 1), 1);
    assert_int_equal(ends[0], first_ending + KEEP_RANGE_ORDERS);
    assert_int_equal(keep_split_ended(view, 0, end, ends, 4), 3);
    assert_int_equal(ends[2], end);
    store_view_end(view);

    /* The leader's search has loaded the orders. */
    assert_in_range(remove_before(&world, ends[0]), 0, FEW_READS);
    assert_int_equal(apply_counters(world.apply).removed, KEEP_RANGE_ORDERS);

    /* A follower has not, so it passes them to its fetchers. */
    world_reopen(&world);
    fetched_orders = 0;
    assert_true(remove_before(&world, ends[1]) > KEEP_RANGE_ORDERS / 4);
    assert_int_equal(fetched_orders, KEEP_RANGE_ORDERS);
    assert_int_equal(apply_counters(world.apply).removed, KEEP_RANGE_ORDERS);
    world_close(&world);
}

static void
the_search_for_forget_loads_the_events(void **state)
{
    struct world world;
    struct keep keeps[QO_FORGETS_PER_ENTRY_MAX];
    (void)state;
    open_backlog(&world);
    for (uint32_t forgotten = 0; forgotten < ORDERS;) {
        struct forget_search search = {.now = world.time,
                                       .looks = QO_REPAIR_LOOK_MAX,
                                       .commands = keeps,
                                       .room = QO_FORGETS_PER_ENTRY_MAX};
        struct store_view *view = store_view_begin(world.store);
        forget_find_due(view, 0, &search);
        store_view_end(view);
        assert_true(search.count > 0);
        forgotten += search.count;
        assert_int_equal(search.has_backlog, forgotten < ORDERS);
        assert_in_range(execute(&world, keeps, search.count), 0, FEW_READS);
        assert_int_equal(store_applied(world.store)->seq, EVENTS * ORDERS + forgotten);
    }
    world_close(&world);
}

static void
a_count_stops_at_its_limits(void **state)
{
    struct world world;
    bool complete = false;
    (void)state;
    open_backlog(&world);
    struct store_view *view = store_view_begin(world.store);
    uint64_t end = store_view_applied(view)->seq + 1;
    assert_in_range(keep_count_ended(view, 0, end, ORDERS, 0, &complete), 1, 16);
    assert_false(complete);
    assert_int_equal(keep_count_ended(view, 0, end, ORDERS - 1, INT64_MAX, &complete), ORDERS - 1);
    assert_false(complete);
    assert_int_equal(keep_count_ended(view, 0, end - 1, ORDERS - 1, INT64_MAX, &complete),
                     ORDERS - 1);
    assert_true(complete);
    assert_int_equal(keep_count_ended(view, 0, end, ORDERS + 1, INT64_MAX, &complete), ORDERS);
    assert_true(complete);
    store_view_end(view);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removal_reads_one_range),
        cmocka_unit_test(the_search_for_forget_loads_the_events),
        cmocka_unit_test(a_count_stops_at_its_limits),
    };
    return cmocka_run_group_tests_name("apply/keep_reads", tests, NULL, NULL);
}
