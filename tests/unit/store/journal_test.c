/*
 * Goal: every reader sees the resources as of its own view, whether their newest records are in
 *     memory, in the journal or in their rows. The same holds after a restart. Memory and the
 *     journal stay within their limits.
 * Method: random changes go to a store and to a model. Views stay open across commits and merges,
 *     and are compared with copies of the model.
 */
#include "support/test.h"

#include <pthread.h>

#include "common/level.h"
#include "common/log.h"
#include "rows.h"
#include "store/forget.h"
#include "store/resource.h"
#include "store_state.h"
#include "world.h"

enum { KINDS = 2, NAMES = 40, NAME_SIZE = 16, VIEWS = 4, COMMITS = SEED_ROUNDS(3000) };

/* Each record is a number, repeated a few times. 0 means that the resource has no row. */
struct model {
    uint64_t numbers[KINDS][NAMES];
};

static struct {
    uint64_t seed;
    struct world *world;
    struct store *store;
    struct applied_point applied;
    struct model model;
    struct buf record, expected;
} test;

/* Resource 0 is the kind's own row. */
static struct bytes
name_of(uint32_t resource, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "r%07u", resource);
    return resource == 0 ? BYTES_NONE : bytes_text(out);
}

static struct bytes
record_of(uint64_t number)
{
    buf_clear(&test.expected);
    for (uint64_t i = 0; number != 0 && i <= number % 5; i++) {
        buf_put_le64(&test.expected, number);
    }
    return buf_bytes(&test.expected);
}

static void
assert_record(struct bytes record, uint64_t number)
{
    struct bytes expected = record_of(number);
    assert_int_equal(record.size, expected.size);
    assert_true(record.size == 0 || bytes_equal(record, expected));
}

static void
put_number(uint16_t kind, uint32_t resource, uint64_t number)
{
    char name[NAME_SIZE];
    if (number == 0) {
        store_delete_resource(test.store, kind, name_of(resource, name));
    } else {
        store_put_resource(test.store, kind, name_of(resource, name), record_of(number));
    }
}

static void
commit(void)
{
    test.applied.index += 1 + seed_below(&test.seed, 2);
    store_commit(test.store, &test.applied);
}

static void
restart(void)
{
    store_close(test.store);
    test.store = test.world->store = world_store(test.world->directory, 0);
}

static void
assert_newest(uint16_t kind, uint32_t resource, uint64_t number)
{
    char name[NAME_SIZE];
    buf_clear(&test.record);
    assert_int_equal(store_get_resource(test.store, kind, name_of(resource, name), &test.record),
                     number != 0);
    assert_record(buf_bytes(&test.record), number);
}

static void
assert_in_view(struct store_view *view, uint16_t kind, uint32_t resource, uint64_t number)
{
    char name[NAME_SIZE];
    buf_clear(&test.record);
    assert_int_equal(store_view_get_resource(view, kind, name_of(resource, name), &test.record),
                     number != 0);
    assert_record(buf_bytes(&test.record), number);
}

static void
check_view(struct store_view *view, const struct model *model)
{
    char text[NAME_SIZE];
    struct bytes name, record;
    uint16_t kind = (uint16_t)seed_below(&test.seed, KINDS);
    uint32_t after = (uint32_t)seed_below(&test.seed, NAMES);
    for (uint32_t resource = 0; resource < NAMES; resource++) {
        assert_in_view(view, kind, resource, model->numbers[kind][resource]);
    }
    struct store_resources *all = store_resources_begin(view, kind, name_of(after, text));
    for (uint32_t resource = after + 1; resource < NAMES; resource++) {
        if (model->numbers[kind][resource] != 0) {
            assert_true(store_resources_next(all, &name, &record));
            assert_true(bytes_equal(name, name_of(resource, text)));
            assert_record(record, model->numbers[kind][resource]);
        }
    }
    assert_false(store_resources_next(all, &name, &record));
    store_resources_end(all);
}

static uint32_t
count_journal_rows(void)
{
    const struct key first = key_journal(UINT64_MAX), end = key_behind_prefix(&first, 1);
    struct rocks_walk *rows =
        rocks_walk(test.store->rocks, &(struct rocks_range){.family = FAMILY_INDEX, .end = &end});
    uint32_t count = 0;
    for (bool found = rocks_seek(rows, &first); found; found = rocks_next(rows)) {
        count++;
    }
    rocks_walk_end(rows);
    return count;
}

static void
change_at_random(void)
{
    for (uint64_t left = seed_below(&test.seed, 4); left > 0; left--) {
        uint16_t kind = (uint16_t)seed_below(&test.seed, KINDS);
        uint32_t resource = (uint32_t)seed_below(&test.seed, NAMES);
        uint64_t *number = &test.model.numbers[kind][resource];
        assert_newest(kind, resource, *number);
        *number = seed_below(&test.seed, 3) == 0 ? 0 : seed_below(&test.seed, UINT32_MAX);
        put_number(kind, resource, *number);
    }
    if (seed_below(&test.seed, 150) == 0) {
        store_needs_cleaning(test.store);
    }
}

static void
views_show_their_own_state(void **state)
{
    (void)state;
    enum { COMMITS_PER_START = 500, COMMITS_PER_VIEW = 20 };
    struct store_view *views[VIEWS] = {NULL};
    struct model models[VIEWS];
    for (uint32_t step = 1; step <= COMMITS; step++) {
        test.applied.level = step < COMMITS_PER_START / 2 ? LEVEL_5 : LEVEL_6;
        change_at_random();
        bool restarts = step % COMMITS_PER_START == 0 || step == COMMITS;
        uint64_t renewed = seed_below(&test.seed, (uint64_t)VIEWS * COMMITS_PER_VIEW);
        for (uint32_t i = 0; i < VIEWS; i++) {
            if (views[i] != NULL && (i == renewed || restarts)) {
                check_view(views[i], &models[i]); /* The open batch has changes, too. */
                store_view_end(views[i]);
                views[i] = NULL;
            }
        }
        commit();
        if (restarts) {
            restart();
        }
        if (renewed < VIEWS && !restarts) {
            views[renewed] = store_view_begin(test.store);
            models[renewed] = test.model;
        }
        if (renewed < VIEWS || restarts) {
            struct store_view *view = store_view_begin(test.store);
            check_view(view, &test.model);
            store_view_end(view);
        }
    }
}

/* Releases up to 2556c6c0 reject an applied point that has a byte after the level. */
static uint8_t
last_byte_of_applied_point(void)
{
    const struct key key = key_meta(META_APPLIED);
    buf_clear(&test.record);
    assert_true(row_get(test.store->rocks, NULL, FAMILY_META, &key, &test.record));
    return test.record.data[test.record.size - 1];
}

static void
journal_begins_at_level_6(void **state)
{
    (void)state;
    test.applied.level = LEVEL_5;
    put_number(0, 1, 1);
    commit();
    assert_int_equal(count_journal_rows(), 0);
    assert_int_equal(last_byte_of_applied_point(), LEVEL_5);
    test.applied.level = LEVEL_6;
    put_number(0, 1, 2);
    commit();
    assert_int_equal(count_journal_rows(), 1);
    restart();
    commit();
    assert_int_equal(last_byte_of_applied_point(), APPLIED_HAS_JOURNAL);
}

static void
a_commit_writes_one_row_for_all_resources(void **state)
{
    (void)state;
    for (uint64_t round = 1; round <= JOURNAL_ROWS_MAX; round++) {
        uint64_t puts = store_counters(test.store).puts;
        put_number(0, 1, round);
        put_number(0, 2, round);
        put_number(0, 1, round + 1);
        commit();
        assert_int_equal(store_counters(test.store).puts - puts, 2); /* And the applied point. */
    }
    restart();
    assert_int_equal(count_journal_rows(), JOURNAL_ROWS_MAX);
    put_number(0, 3, 7);
    commit();
    assert_in_range(count_journal_rows(), JOURNAL_ROWS_MAX * 7 / 8, JOURNAL_ROWS_MAX - 1);
    restart();
    assert_newest(0, 1, JOURNAL_ROWS_MAX + 1);
    assert_newest(0, 3, 7);
}

static void
no_commit_merges_much_of_the_journal(void **state)
{
    (void)state;
    enum { COMMITS_OF_TEST = 3 * JOURNAL_ROWS_MAX, PART = JOURNAL_ROWS_MAX / JOURNAL_MERGE_PARTS };
    for (uint32_t round = 1; round <= COMMITS_OF_TEST; round++) {
        uint64_t puts = store_counters(test.store).puts;
        put_number(0, round, round);
        put_number(1, 1, round);
        commit();
        assert_in_range(store_counters(test.store).puts - puts, 2, PART + 5);
    }
    const struct key busy = key_resource(1, bytes_text("r0000001"));
    assert_false(row_get(test.store->rocks, NULL, FAMILY_INDEX, &busy, &test.record));
    restart();
    for (uint32_t round = 1; round <= COMMITS_OF_TEST; round++) {
        assert_newest(0, round, round);
    }
    assert_newest(1, 1, COMMITS_OF_TEST);
}

static void
memory_and_journal_are_bounded(void **state)
{
    (void)state;
    enum { PER_COMMIT = 1000, LONG_NUMBER = 4, RESOURCES = RESOURCE_CACHE_BYTES / 128 };
    const struct resource_journal *journal = &test.store->journal;
    put_number(1, 1, 1);
    commit();
    struct store_view *old = store_view_begin(test.store);
    for (uint32_t resource = 1; resource <= RESOURCES; resource++) {
        put_number(0, resource, LONG_NUMBER + 5 * (uint64_t)resource);
        if (resource % PER_COMMIT == 0 || resource == RESOURCES) {
            commit();
            assert_true(journal->table.bytes <= RESOURCE_CACHE_BYTES);
            assert_true(journal->table.dirty_count <= JOURNAL_RESOURCES_MAX);
        }
    }
    for (uint32_t round = 0; round < 10; round++) { /* Few resources fill the journal, too. */
        for (uint32_t resource = 2; resource < PER_COMMIT; resource++) {
            put_number(1, resource, LONG_NUMBER);
        }
        commit();
        assert_true(journal->bytes <= JOURNAL_BYTES_MAX);
    }
    /* The old view has this record only in its journal, even after the table has evicted it. */
    const struct key key = key_resource(1, bytes_text("r0000001"));
    for (uint32_t resource = RESOURCES;
         resource_table_find(&journal->table, bytes_make(key.bytes, key.size)) != NULL;) {
        for (uint32_t i = 0; i < PER_COMMIT; i++) {
            assert_newest(0, ++resource, 0);
        }
        commit();
        assert_true(journal->table.bytes <= RESOURCE_CACHE_BYTES);
    }
    assert_in_view(old, 1, 1, 1);
    store_view_end(old);
    for (uint32_t resource = 1; resource <= RESOURCES; resource += 97) {
        assert_newest(0, resource, LONG_NUMBER + 5 * (uint64_t)resource);
    }
}

/* Reads a resource whose record is the log index of its commit. Returns NULL if it always was. */
static void *
read_until_last_commit(void *store)
{
    struct buf record = {0};
    bool is_right = true;
    for (uint64_t index = 0; is_right && index < COMMITS;) {
        struct store_view *view = store_view_begin(store);
        index = store_view_applied(view)->index;
        buf_clear(&record);
        bool found = store_view_get_resource(view, 0, bytes_text("r0000001"), &record);
        is_right = found ? get_le64(record.data) == index : index == 0;
        store_view_end(view);
    }
    buf_free(&record);
    return is_right ? NULL : store;
}

static void
another_thread_reads_during_commits(void **state)
{
    (void)state;
    pthread_t reader;
    void *failed;
    assert_int_equal(pthread_create(&reader, NULL, read_until_last_commit, test.store), 0);
    while (test.applied.index < COMMITS) {
        put_number(0, 1, ++test.applied.index);
        store_commit(test.store, &test.applied);
    }
    assert_int_equal(pthread_join(reader, &failed), 0);
    assert_null(failed);
}

static int
open_store(void **state)
{
    (void)state;
    memset(&test, 0, sizeof test);
    test.seed = seed_init();
    test.world = world_open(test.seed, 0);
    test.store = test.world->store;
    test.applied = (struct applied_point){.level = LEVEL_6, .time = 1};
    return 0;
}

static int
close_store(void **state)
{
    (void)state;
    world_close(test.world);
    buf_free(&test.record);
    buf_free(&test.expected);
    return 0;
}

#define WITH_STORE(function) cmocka_unit_test_setup_teardown(function, open_store, close_store)

int
main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_STORE(views_show_their_own_state),
        WITH_STORE(journal_begins_at_level_6),
        WITH_STORE(a_commit_writes_one_row_for_all_resources),
        WITH_STORE(no_commit_merges_much_of_the_journal),
        WITH_STORE(memory_and_journal_are_bounded),
        WITH_STORE(another_thread_reads_during_commits),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/journal", tests, NULL, NULL);
}
