/*
 * Goal: while commits are small, delayed index rows are written in small groups, so that no commit
 *     pauses the state thread for long.
 * Method: adds one row with each commit, and looks for the rows in RocksDB.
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

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rows_wait_for_a_limited_number_of_commits)};
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/late", tests, NULL, NULL);
}
