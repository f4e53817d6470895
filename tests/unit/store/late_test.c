/*
 * Goal: while commits are small, delayed index rows are written in small groups, so that no commit
 *     pauses the state thread for long. Searches and counts read few events, whatever was written.
 * Method: adds one row with each commit, and looks for the rows in RocksDB. Commits events of
 *     several sizes, and counts those after the census.
 */
#include "support/test.h"

#include "common/level.h"
#include "common/log.h"
#include "rows.h"
#include "store/index.h"
#include "store_state.h"
#include "world.h"

static struct store_indexed
row_at(uint32_t number)
{
    return (struct store_indexed){
        .value = bytes_text("value"), .created_at = number, .id = bytes_text("o-1")};
}

static bool
is_written(struct store *store, uint32_t number)
{
    struct buf value = {0};
    const struct store_indexed row = row_at(number);
    const struct key key = key_indexed(&row);
    bool found = row_get(store->rocks, NULL, FAMILY_INDEX, &key, &value);
    buf_free(&value);
    return found;
}

static void
rows_wait_for_a_limited_number_of_commits(void **state)
{
    (void)state;
    struct world *world = world_open(1, 0);
    struct applied_point applied = {.level = LEVEL_NEWEST, .time = 1};
    for (uint32_t number = 1; number <= 2 * LATE_COMMITS_MAX; number++) {
        const struct store_indexed row = row_at(number);
        store_put_indexed(world->store, &row);
        applied.index++;
        store_commit(world->store, &applied);
        assert_int_equal(is_written(world->store, number), number % LATE_COMMITS_MAX == 0);
        assert_int_equal(is_written(world->store, 1), number >= LATE_COMMITS_MAX);
    }
    world_close(world);
}

static void
commit_event(struct store *store, size_t size)
{
    static const uint8_t event[LATE_EVENT_BYTES];
    struct applied_point applied = *store_applied(store);
    applied.index++;
    applied.seq++;
    store_put_event(store, applied.seq, bytes_make(event, size));
    store_commit(store, &applied);
}

static uint64_t
count_events_after_census(struct store *store)
{
    struct store_view *view = store_view_begin(store);
    uint64_t count = store_view_applied(view)->seq - census_seq(view);
    store_view_end(view);
    return count;
}

static void
assert_census_every(uint32_t commits, size_t event_size)
{
    struct world *world = world_open(1, 0);
    for (uint32_t number = 1; number <= 2 * commits; number++) {
        commit_event(world->store, event_size);
        assert_int_equal(count_events_after_census(world->store), number % commits);
    }
    world_close(world);
}

static void
readers_scan_a_limited_number_of_commits_and_bytes(void **state)
{
    (void)state;
    assert_census_every(LATE_COMMITS_MAX, 100);
    assert_census_every(16, LATE_EVENT_BYTES / 16);
    assert_census_every(1, LATE_EVENT_BYTES);
}

static void
events_before_a_restart_count_too(void **state)
{
    (void)state;
    struct world *world = world_open(1, 0);
    size_t written = 0;
    while (world->applied.seq < 10) {
        world_entry(world);
    }
    for (uint64_t i = 0; i < world->applied.seq; i++) {
        written += world->events[i].size;
    }
    store_close(world->store);
    world->store = world_store(world->directory, 0);
    commit_event(world->store, LATE_EVENT_BYTES - written - 1);
    assert_int_equal(count_events_after_census(world->store), world->applied.seq + 1);
    commit_event(world->store, 1);
    assert_int_equal(count_events_after_census(world->store), 0);
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_wait_for_a_limited_number_of_commits),
        cmocka_unit_test(readers_scan_a_limited_number_of_commits_and_bytes),
        cmocka_unit_test(events_before_a_restart_count_too),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/late", tests, NULL, NULL);
}
