/*
 * Goal: the store contains the results of all executed log entries, also after a restart. After a
 *     crash, it contains those up to some entry, and never a part of an entry. Readers use *views*,
 *     which are snapshots of the store.
 * Method: random entries, compared with a model in memory (world.h); a killed process; a checkpoint
 *     that replaces a store; a reader with views while another thread commits.
 */
#include "support/test.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>

#include "common/assert.h"
#include "common/level.h"
#include "common/log.h"
#include "store/files.h"
#include "world.h"

enum { MIB = 1024 * 1024, SMALL_MEMTABLE = 256 * 1024, CHILD_SECONDS_MAX = 600 };

/* Returns a model, without a store, after log entry `index`. */
static struct world *
model_until(uint64_t seed, uint64_t index, struct registry *registry)
{
    struct world *world = world_begin(seed, NULL, registry);
    while (world->applied.index < index) {
        world_entry(world);
    }
    return world;
}

static void
check_against_model(uint64_t seed, struct store *store)
{
    struct registry *registry = registry_open();
    struct world *model = model_until(seed, store_applied(store)->index, registry);
    assert_int_equal(registry_count(store_registry(store), REGISTRY_PUBLISHED),
                     registry_count(registry, REGISTRY_STATE));
    world_check(model, store);
    world_end(model);
    registry_close(registry);
}

static void
agrees_with_a_model_also_after_a_restart(void **state)
{
    (void)state;
    struct world *world = world_open(seed_init(), 0);
    struct store *store = world->store;
    for (uint32_t round = 0; round < 4; round++) {
        for (uint32_t i = 0; i < 40; i++) {
            world_entry(world);
        }
        world_check(world, store);
        store_close(store);
        store = world_store(world->directory, 0);
        world->store = store;
        world->registry = store_registry(store);
        world_check(world, store);
    }
    struct store_counters counters = store_counters(store);
    assert_int_equal(counters.commits, 0);
    world_entry(world);
    counters = store_counters(store);
    assert_int_equal(counters.commits, 1);
    assert_true(counters.puts >= 3 && counters.bytes > 300);
    world_close(world);
}

static void
reads_many_orders_at_once(void **state)
{
    uint64_t seed = seed_init();
    struct arena arena = {0};
    (void)state;
    struct world *world = world_open(seed, 0);
    struct store *store = world->store;
    for (uint32_t i = 0; i < 60; i++) {
        world_entry(world);
    }
    enum { KEYS = 3 * WORLD_ORDERS_MAX };
    struct store_order_key keys[KEYS];
    struct bytes records[KEYS];
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct world_order *order = &world->orders[i % world->orders_count];
        keys[i] = (struct store_order_key){.id = world_id(order), .shard = order->shard};
        if (i % 5 == 0) {
            keys[i].id = bytes_text("nobody");
        }
    }
    store_get_orders(store, keys, KEYS, &arena, records);
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct world_order *order = &world->orders[i % world->orders_count];
        if (i % 5 == 0) {
            assert_null(records[i].data);
        } else {
            world_same(order->id, records[i], buf_bytes(&order->record_bytes));
        }
    }
    store_get_orders(store, keys, 0, &arena, records);
    arena_free(&arena);
    world_close(world);
}

/* Commits entries, and then kills its own process. The memtables are so small that RocksDB flushes
 * all the time. */
_Noreturn static void
commit_until_killed(const char *directory, uint64_t seed)
{
    alarm(CHILD_SECONDS_MAX); /* If the process hangs, SIGALRM ends it, and the test fails. */
    struct store *store = world_store(directory, SMALL_MEMTABLE);
    struct world *world = world_begin(seed, store, store_registry(store));
    for (;;) {
        world_entry(world);
        if (world->applied.index % 16 == 0) {
            store_sweep(store, 1000);
        }
        if (world->applied.seq >= 6000) {
            raise(SIGKILL);
        }
    }
}

static void
a_killed_process_leaves_whole_entries(void **state)
{
    enum { CHILDREN = 3 };
    uint64_t seed = seed_init();
    char directories[CHILDREN][256];
    pid_t children[CHILDREN];
    uint32_t kept = 0;
    (void)state;
    for (uint32_t i = 0; i < CHILDREN; i++) {
        world_directory(directories[i]);
        children[i] = fork();
        assert_true(children[i] >= 0);
        if (children[i] == 0) {
            commit_until_killed(directories[i], seed + i);
        }
    }
    for (uint32_t i = 0; i < CHILDREN; i++) {
        int status;
        assert_int_equal(waitpid(children[i], &status, 0), children[i]);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    }
    for (uint32_t i = 0; i < CHILDREN; i++) {
        struct store *store = world_store(directories[i], SMALL_MEMTABLE);
        kept += store_applied(store)->index > 0;
        check_against_model(seed + i, store);
        store_close(store);
        world_copy(directories[i], NULL);
    }
    assert_true(kept > 0); /* Otherwise nothing was flushed, and the test proves nothing. */
}

static uint32_t
count_checkpoints(const char *directory)
{
    char path[600];
    uint32_t found = 0;
    snprintf(path, sizeof path, "%s/checkpoints", directory);
    DIR *checkpoints = opendir(path);
    assert_non_null(checkpoints);
    for (struct dirent *entry; (entry = readdir(checkpoints)) != NULL;) {
        found += entry->d_name[0] != '.';
    }
    closedir(checkpoints);
    return found;
}

static void
a_checkpoint_is_a_complete_store(void **state)
{
    uint64_t seed = seed_init();
    char directory[256], copy[256], path[QO_PATH_MAX + 1], database[600];
    struct applied_point point;
    (void)state;
    world_directory(directory);
    world_directory(copy);
    struct store *store = world_store(directory, 0);
    struct world *world = world_begin(seed, store, store_registry(store));
    for (uint32_t i = 0; i < 4; i++) {
        for (uint32_t n = 0; n < 25; n++) {
            world_entry(world);
        }
        store_checkpoint(store, &point);
        world_check_applied(world, &point);
        store_checkpoint(store, &point); /* Again, without a new entry. */
        world_check_applied(world, &point);
        assert_int_equal(count_checkpoints(directory), 0);
    }
    store_checkpoint_for(store, STORE_FOR_BACKUP, &point, path);
    world_entry(world);
    world_end(world);
    store_close(store);

    snprintf(database, sizeof database, "%s/" STORE_DATABASE, copy);
    world_copy(path, database);
    store = world_store(copy, 0);
    assert_int_equal(store_applied(store)->index, point.index);
    check_against_model(seed, store);
    store_close(store);

    /* Releases up to 0.7.0 have left two. */
    for (uint64_t index = point.index - 1; index <= point.index; index++) {
        snprintf(path, sizeof path, "%s/checkpoints/%llu", directory, (unsigned long long)index);
        world_copy(database, path);
    }
    assert_int_equal(count_checkpoints(directory), 2);
    store_close(world_store(directory, 0));
    assert_int_equal(count_checkpoints(directory), 0);
    world_copy(directory, NULL);
    world_copy(copy, NULL);
}

/* The exit status of a process that opens a store with these options, commits some entries, and
 * closes it. */
static int
status_of_opening(const struct store_options *options, uint32_t entries)
{
    int status;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        alarm(CHILD_SECONDS_MAX);
        struct store *store = store_open(options);
        struct world *world = world_begin(1, store, store_registry(store));
        for (uint32_t i = 0; i < entries; i++) {
            world_entry(world);
        }
        store_close(store);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void
rejects_the_directory_of_another_store(void **state)
{
    char directory[256];
    (void)state;
    world_directory(directory);
    struct store_options options = {
        .directory = directory, .cluster_id = "test-cluster", .shards = WORLD_SHARDS};
    assert_int_equal(status_of_opening(&options, 30), 0);
    assert_int_equal(status_of_opening(&options, 0), 0);
    options.shards = WORLD_SHARDS + 1;
    assert_int_equal(status_of_opening(&options, 0), FATAL_DIRECTORY);
    options.shards = WORLD_SHARDS;
    snprintf(options.cluster_id, sizeof options.cluster_id, "test-cluster-2");
    assert_int_equal(status_of_opening(&options, 0), FATAL_DIRECTORY);
    world_copy(directory, NULL);
}

/* Raises the level in a process that ends without closing the store. */
static void
upgrade_and_crash(const struct store_options *options, uint8_t level)
{
    int status;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        alarm(CHILD_SECONDS_MAX);
        struct store *store = store_open(options);
        store_commit(store,
                     &(struct applied_point){.index = 1, .entry_index = 1, .level = LEVEL_7});
        store_commit(store, &(struct applied_point){.index = 2, .entry_index = 2, .level = level});
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void
rejects_a_higher_level_even_after_a_crash(void **state)
{
    (void)state;
    for (uint8_t level = LEVEL_NEWEST; level <= LEVEL_NEWEST + 1; level++) {
        char directory[256];
        world_directory(directory);
        const struct store_options options = {
            .directory = directory, .cluster_id = "test-cluster", .shards = WORLD_SHARDS};
        upgrade_and_crash(&options, level);
        assert_int_equal(status_of_opening(&options, 0), level > LEVEL_NEWEST ? FATAL_LEVEL : 0);
        world_copy(directory, NULL);
    }
}

static void
a_damaged_file_ends_the_node(void **state)
{
    char directory[256], path[600];
    (void)state;
    world_directory(directory);
    struct store_options options = {
        .directory = directory, .cluster_id = "test-cluster", .shards = WORLD_SHARDS};
    assert_int_equal(status_of_opening(&options, 30), 0);
    /* Overwrites some bytes near the start of every table file of the database. */
    snprintf(path, sizeof path, "%s/" STORE_DATABASE, directory);
    DIR *database = opendir(path);
    assert_non_null(database);
    uint32_t damaged = 0;
    for (struct dirent *entry; (entry = readdir(database)) != NULL;) {
        if (strstr(entry->d_name, ".sst") != NULL) {
            char file[900];
            snprintf(file, sizeof file, "%s/%s", path, entry->d_name);
            FILE *table = fopen(file, "r+b");
            assert_non_null(table);
            for (long at = 8; at < 64; at++) {
                fseek(table, at, SEEK_SET);
                fputc(0x5a, table);
            }
            fclose(table);
            damaged++;
        }
    }
    closedir(database);
    assert_true(damaged > 0);
    assert_int_equal(status_of_opening(&options, 0), FATAL_CORRUPT);
    world_copy(directory, NULL);
}

/* A reader thread. It counts failures, and the main thread asserts that there are none. */
struct beside {
    struct store *store;
    atomic_bool stop;
    uint64_t views, wrong;
};

static bool
view_is_whole(struct store_view *view)
{
    const struct applied_point *applied = store_view_applied(view);
    const struct registry *registry = store_registry(store_view_store(view));
    uint64_t seq = applied->seq;
    struct buf buf = {0};
    struct event_record event;
    struct order_record record;
    struct bytes bytes;
    /* The view has its last event, and not the next one. */
    bool right = !store_view_get_event(view, seq + 1, &buf);
    if (seq == 0) {
        buf_free(&buf);
        return right;
    }
    right = right && store_view_get_event(view, seq, &buf) &&
            event_record_decode(seq, buf_bytes(&buf), &event) && event.at <= applied->time;
    /* The order's record matches the event, and its definition exists. */
    struct buf order = {0};
    right = right && store_view_get_order(view, event.id, &order) &&
            order_record_decode(buf_bytes(&order), &record) && record.seq == seq &&
            registry_get(registry, REGISTRY_PUBLISHED, record.definition) != NULL;
    /* The feed has no gap before this event, and ends with it. */
    uint64_t from = seq > 50 ? seq - 50 : 1, next = from, given;
    struct store_events *events = store_events_begin(view, from, false);
    while (store_events_next(events, &given, &bytes)) {
        right = right && given == next && event_record_decode(given, bytes, &event);
        next++;
    }
    store_events_end(events);
    buf_free(&order);
    buf_free(&buf);
    return right && next == seq + 1;
}

static void *
look_at_views(void *arg)
{
    struct beside *beside = arg;
    uint64_t last = 0;
    while (!atomic_load(&beside->stop)) {
        struct store_view *view = store_view_begin(beside->store);
        uint64_t index = store_view_applied(view)->index;
        beside->wrong += index < last || !view_is_whole(view);
        last = index;
        store_view_end(view);
        beside->views++;
    }
    return NULL;
}

static void
views_show_whole_entries_while_a_writer_commits(void **state)
{
    (void)state;
    struct world *world = world_open(seed_init(), MIB);
    struct store *store = world->store;
    struct beside readers[2] = {{.store = store}, {.store = store}};
    pthread_t threads[2];
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, look_at_views, &readers[i]), 0);
    }
    while (world->applied.seq < 6000) {
        world_entry(world);
    }
    for (uint32_t i = 0; i < 2; i++) {
        atomic_store(&readers[i].stop, true);
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    for (uint32_t i = 0; i < 2; i++) {
        assert_true(readers[i].views > 0);
        assert_int_equal(readers[i].wrong, 0);
    }
    world_check(world, store);
    world_close(world);
}

static void
a_view_never_changes(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    struct world *world = world_open(seed, 0);
    struct store *store = world->store;
    for (uint32_t i = 0; i < 30; i++) {
        world_entry(world);
    }
    struct store_view *view = store_view_begin(store);
    struct registry *registry = registry_open();
    struct world *model = model_until(seed, world->applied.index, registry);
    for (uint32_t i = 0; i < 30; i++) {
        world_entry(world);
        store_sweep(store, 1000);
    }
    world_check_applied(model, store_view_applied(view));
    world_check_lists(model, view);
    store_view_end(view);
    world_end(model);
    registry_close(registry);
    world_close(world);
}

static void
note_size(void *context, const char *name, uint64_t bytes)
{
    uint32_t *seen = context;
    *seen += strcmp(name, "sst") == 0 && bytes > 0 ? 1 : 0;
    *seen += strcmp(name, "memtables") == 0 && bytes > 0 ? 1 : 0;
    *seen += strcmp(name, "sweep_backlog") == 0 ? 1 : 0;
}

static void
reports_its_sizes(void **state)
{
    struct applied_point applied;
    uint32_t seen = 0;
    (void)state;
    struct world *world = world_open(seed_init(), 0);
    struct store *store = world->store;
    world_entry(world);
    store_checkpoint(store, &applied);
    store_sizes(store, note_size, &seen);
    assert_int_equal(seen, 3);
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        /* Tests that fork come first: a child process has none of the threads that RocksDB has
         * started in its parent. */
        cmocka_unit_test(rejects_the_directory_of_another_store),
        cmocka_unit_test(rejects_a_higher_level_even_after_a_crash),
        cmocka_unit_test(a_damaged_file_ends_the_node),
        cmocka_unit_test(a_killed_process_leaves_whole_entries),
        cmocka_unit_test(agrees_with_a_model_also_after_a_restart),
        cmocka_unit_test(reads_many_orders_at_once),
        cmocka_unit_test(a_checkpoint_is_a_complete_store),
        cmocka_unit_test(views_show_whole_entries_while_a_writer_commits),
        cmocka_unit_test(a_view_never_changes),
        cmocka_unit_test(reports_its_sizes),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/store", tests, NULL, NULL);
}
