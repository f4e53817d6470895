/*
 * Goal: the cache of readers never changes what a view reads, whatever the age of the view.
 * Method: the cache alone, too small for its records, against a history of all versions. Then a
 * real store with several open views, whose cached reads are compared with uncached ones while
 * orders are changed and deleted, and the same with reader threads.
 */
#include "support/test.h"

#include <pthread.h>
#include <stdatomic.h>

#include "common/hash.h"
#include "read_cache.h"
#include "store/keep.h"
#include "world.h"

enum { ORDERS = 40, INDEXES = 2000, VIEWS = 4, COMMITS = 300, READERS = 2, ID_SIZE = 16 };

static struct bytes
make_id(uint64_t order, char out[ID_SIZE])
{
    (void)snprintf(out, ID_SIZE, "o-%u", (unsigned)order);
    return bytes_text(out);
}

/* The record that `index` has written. Some are too large for the cache of the first test. */
static struct bytes
make_record(uint64_t order, uint64_t index, struct buf *out)
{
    buf_clear(out);
    for (uint64_t i = 0; i <= (order + index) % 12; i++) {
        buf_put_le64(out, (index * ORDERS) + order);
    }
    return buf_bytes(out);
}

static void
a_hit_is_the_record_of_the_snapshot(void **state)
{
    static uint64_t written[INDEXES][ORDERS]; /* For each snapshot: the last write of an order. */
    uint64_t prng = seed_init();
    struct read_cache *cache = read_cache_open(QO_KIB(16u), QO_KIB(12u));
    struct buf want = {0}, got = {0};
    char text[ID_SIZE];
    uint32_t hits = 0;
    (void)state;
    for (uint64_t index = 1; index < INDEXES; index++) {
        uint64_t changed = seed_below(&prng, ORDERS);
        memcpy(written[index], written[index - 1], sizeof written[0]);
        written[index][changed] = index;
        read_cache_changes(cache, hash_xxh64(make_id(changed, text)), index);
        for (uint32_t i = 0; i < 20; i++) {
            uint64_t order = seed_below(&prng, ORDERS);
            struct bytes id = make_id(order, text);
            uint64_t age = seed_below(&prng, index < 10 ? index : 10);
            enum read_cache_use use = (enum read_cache_use)seed_below(&prng, READ_CACHE_USES);
            const struct read_cache_key key = {id, hash_xxh64(id), index - age, use};
            struct bytes record = make_record(order, written[key.index][order], &want);
            buf_clear(&got);
            if (read_cache_get(cache, &key, &got)) {
                assert_true(bytes_equal(buf_bytes(&got), record));
                hits++;
            } else {
                read_cache_put(cache, &key, record);
            }
        }
    }
    assert_true(hits > INDEXES);
    read_cache_close(cache);
    buf_free(&want);
    buf_free(&got);
}

/* Writes or deletes a few orders in one commit. */
static void
commit_changes(struct store *store, uint64_t *prng)
{
    struct applied_point applied = *store_applied(store);
    struct buf record = {0};
    char text[ID_SIZE];
    applied.index += 1 + seed_below(prng, 3);
    uint64_t first = seed_below(prng, ORDERS - 2);
    for (uint64_t order = first; order < first + 3; order++) {
        struct bytes id = make_id(order, text);
        if (seed_below(prng, 4) == 0) {
            store_delete_order(store, id, hash_shard(id, WORLD_SHARDS), 0, false);
        } else {
            store_put_order(store, id, hash_xxh64(id), make_record(order, applied.index, &record));
        }
    }
    store_commit(store, &applied);
    buf_free(&record);
}

static bool
reads_the_same(struct store_view *view)
{
    struct buf want = {0}, got = {0};
    char text[ID_SIZE];
    bool is_same = true;
    for (uint64_t order = 0; order < ORDERS && is_same; order++) {
        struct bytes id = make_id(order, text);
        buf_clear(&want);
        buf_clear(&got);
        is_same =
            store_view_get_order_cached(view, id, &got) == store_view_get_order(view, id, &want) &&
            bytes_equal(buf_bytes(&got), buf_bytes(&want));
    }
    buf_free(&want);
    buf_free(&got);
    return is_same;
}

static void
old_and_new_views_read_their_own_records(void **state)
{
    uint64_t prng = seed_init();
    struct world *world = world_open(prng, 0);
    struct store_view *views[VIEWS];
    (void)state;
    for (uint32_t i = 0; i < VIEWS; i++) {
        views[i] = store_view_begin(world->store);
    }
    for (uint32_t commit = 0; commit < COMMITS; commit++) {
        uint64_t renewed = seed_below(&prng, VIEWS);
        commit_changes(world->store, &prng);
        store_view_end(views[renewed]);
        views[renewed] = store_view_begin(world->store);
        for (uint32_t i = 0; i < VIEWS; i++) {
            assert_true(reads_the_same(views[seed_below(&prng, VIEWS)]));
        }
    }
    for (uint32_t i = 0; i < VIEWS; i++) {
        store_view_end(views[i]);
    }
    world_close(world);
}

struct race {
    struct store *store;
    _Atomic uint32_t views, wrong;
};

static void *
read_in_race(void *context)
{
    struct race *race = context;
    while (atomic_fetch_add(&race->views, 1) < COMMITS) {
        struct store_view *view = store_view_begin(race->store);
        atomic_fetch_add(&race->wrong, reads_the_same(view) ? 0 : 1);
        store_view_end(view);
    }
    return NULL;
}

static void
readers_run_during_commits(void **state)
{
    uint64_t prng = seed_init();
    struct world *world = world_open(prng, 0);
    struct race race = {.store = world->store};
    pthread_t threads[READERS];
    (void)state;
    for (uint32_t i = 0; i < READERS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, read_in_race, &race), 0);
    }
    for (uint32_t i = 0; i < 100 * COMMITS && atomic_load(&race.views) < COMMITS; i++) {
        commit_changes(world->store, &prng);
    }
    for (uint32_t i = 0; i < READERS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(atomic_load(&race.wrong), 0);
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hit_is_the_record_of_the_snapshot),
        cmocka_unit_test(old_and_new_views_read_their_own_records),
        cmocka_unit_test(readers_run_during_commits),
    };
    return cmocka_run_group_tests_name("store/read_cache", tests, NULL, NULL);
}
