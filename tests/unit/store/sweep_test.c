/*
 * Goal: when an order leaves a state, its row in the list of this state becomes stale. The store
 * deletes stale rows and keeps all others, whether it has counted them or not.
 * Method: orders that move through states for about 100,000 events while another thread, the
 * sweeper, deletes stale rows; then the rows on disk are compared with a model. The store counts
 * rows in blocks of SWEEP_BLOCK_SEQS events, with a counter for each list (lists/sweep.h). Restarts
 * lose all counters. If there are more lists than counters, the store drops some counters.
 */
#include "support/test.h"

#include <pthread.h>
#include <stdatomic.h>

#include <rocksdb/c.h>

#include "common/assert.h"
#include "common/log.h"
#include "lists/runs.h"
#include "rocks/rocks_private.h"
#include "store_state.h"
#include "world.h"

enum { ORDERS = 300, STATES = 3, PER_ENTRY = 128 };

/* A store and its model: the current state of each order. All orders use the first definition. */
struct lists {
    struct store *store;
    uint64_t prng;
    struct applied_point applied;
    struct {
        uint16_t state;
        uint64_t entered_seq; /* 0: not created. */
    } orders[ORDERS];
};

static struct bytes
order_id(uint32_t order, char out[16])
{
    snprintf(out, 16, "o%u", order);
    return bytes_text(out);
}

static void
move_order(struct lists *lists, uint32_t order, uint16_t state)
{
    char text[16];
    struct bytes id = order_id(order, text);
    uint64_t seq = ++lists->applied.seq;
    world_put_record(lists->store, id, seq, state, 0);
    const struct definition *definition =
        registry_get(store_registry(lists->store), REGISTRY_STATE, 0);
    store_put_list(lists->store, 0, definition->state_numbers[state], seq, id);
    if (lists->orders[order].entered_seq > 0) {
        store_leave_list(lists->store, 0, definition->state_numbers[lists->orders[order].state],
                         lists->orders[order].entered_seq);
    }
    lists->orders[order].state = state;
    lists->orders[order].entered_seq = seq;
}

static void
commit(struct lists *lists)
{
    lists->applied.index++;
    store_commit(lists->store, &lists->applied);
}

/* Moves orders until event `seq`. A third of the orders stays in the last state. */
static void
move_until(struct lists *lists, uint64_t seq)
{
    while (lists->applied.seq < seq) {
        for (uint32_t i = 0; i < PER_ENTRY; i++) {
            uint32_t order = (uint32_t)seed_below(&lists->prng, ORDERS);
            bool rests = order % 3 == 0;
            if (rests && lists->orders[order].entered_seq > 0) {
                continue;
            }
            uint16_t state = rests ? STATES - 1 : (uint16_t)seed_below(&lists->prng, STATES);
            move_order(lists, order, state);
        }
        commit(lists);
    }
}

static void
lists_open(struct lists *lists, const char *directory)
{
    lists->store = world_store(directory, 0);
    lists->applied = *store_applied(lists->store);
    if (lists->applied.index == 0) {
        (void)world_put_definition(lists->store);
    }
}

struct rows {
    uint64_t live, stale, stale_old; /* `stale_old`: stale rows up to the seq `old_to`. */
};

/* Counts the rows on disk. A row is live if it has the seq of the event with which its order
 * entered its state in the model. */
static struct rows
rows_on_disk(struct lists *lists, uint64_t old_to)
{
    struct rows rows = {0};
    struct key first = key_list(0, 0, 0), end = key_list(UINT16_MAX, 0, 0);
    struct rocks_walk *runs =
        rocks_walk(lists->store->rocks, &(struct rocks_range){.family = FAMILY_INDEX, .end = &end});
    for (bool stands = rocks_seek(runs, &first); stands; stands = rocks_next(runs)) {
        struct list_key row;
        struct cursor run = run_open(rocks_row(runs).value);
        struct bytes id;
        uint32_t delta;
        assert_true(key_list_decode(rocks_row(runs).key, &row));
        while (run_next_listed(&run, &delta, &id)) {
            char text[16] = {0};
            uint64_t entered_seq = row.entered_seq + delta;
            memcpy(text, id.data + 1, id.size - 1); /* The number after the 'o'. */
            uint32_t order = (uint32_t)strtoul(text, NULL, 10);
            bool live = lists->orders[order].entered_seq == entered_seq;
            rows.live += live;
            rows.stale += !live;
            rows.stale_old += !live && entered_seq <= old_to;
        }
    }
    rocks_walk_end(runs);
    return rows;
}

/* Each order is in the list of its state exactly once. */
static void
check_lists(struct lists *lists)
{
    struct store_view *view = store_view_begin(lists->store);
    const struct definition *definition =
        registry_get(store_registry(lists->store), REGISTRY_PUBLISHED, 0);
    uint32_t expected = 0, listed = 0;
    for (uint32_t i = 0; i < ORDERS; i++) {
        expected += lists->orders[i].entered_seq > 0;
    }
    for (uint16_t state = 0; state < STATES; state++) {
        uint64_t position = 0;
        for (bool end = false; !end;) {
            struct bytes id, bytes;
            struct store_list *list =
                store_list_begin(view, 0, definition->state_numbers[state], position);
            while (store_list_next(list, &id, &bytes)) {
                char text[16] = {0};
                memcpy(text, id.data + 1, id.size - 1);
                assert_int_equal(lists->orders[strtoul(text, NULL, 10)].state, state);
                listed++;
            }
            position = store_list_position(list, &end);
            store_list_end(list);
        }
    }
    assert_int_equal(listed, expected);
    store_view_end(view);
}

/* Lists the orders in all states, page by page. A page ends after the store has examined
 * QO_LIST_LOOK_MAX rows. Nothing has been swept, so every seq has a row, and each page advances the
 * position by that many seqs. */
static void
check_pages(struct lists *lists)
{
    struct store_view *view = store_view_begin(lists->store);
    struct bytes id, bytes;
    uint64_t position = 0;
    uint32_t listed = 0, pages = 0;
    for (bool end = false; !end; pages++) {
        struct store_list *list = store_list_begin(view, 0, RECORD_NONE, position);
        while (store_list_next(list, &id, &bytes)) {
            listed++;
        }
        uint64_t looked = lists->applied.seq - position;
        looked = looked < QO_LIST_LOOK_MAX ? looked : QO_LIST_LOOK_MAX;
        assert_int_equal(store_list_position(list, &end), position + looked);
        position += looked;
        store_list_end(list);
    }
    assert_true(pages > 1);
    assert_int_equal(listed, ORDERS);
    store_view_end(view);
}

/* Sweeps in small steps until nothing is left to do. */
static uint64_t
sweep_all(struct store *store, uint64_t rows_max)
{
    uint64_t removed = 0;
    do {
        removed += store_sweep(store, rows_max);
    } while (sweep_backlog_count(store) > 0 || store->sweeper.walking ||
             store->sweeper.next < store->sweeper.count);
    return removed;
}

struct sweeping {
    struct store *store;
    atomic_bool stop;
    uint64_t removed;
};

static void *
run_sweeper_thread(void *arg)
{
    struct sweeping *sweeping = arg;
    while (!atomic_load(&sweeping->stop)) {
        sweeping->removed += store_sweep(sweeping->store, 500);
    }
    return NULL;
}

/* Stale rows may remain only in the last block, where rows are still added, and in earlier blocks
 * with few rows. */
static void
assert_swept(struct lists *lists, uint64_t old_to)
{
    struct rows rows = rows_on_disk(lists, old_to);
    uint64_t blocks = (lists->applied.seq >> SWEEP_BLOCK_SHIFT) + 1;
    uint64_t created = 0;
    for (uint32_t i = 0; i < ORDERS; i++) {
        created += lists->orders[i].entered_seq > 0;
    }
    assert_int_equal(rows.live, created);
    assert_true(rows.stale <= SWEEP_BLOCK_SEQS + blocks * STATES * SWEEP_LOOKED_ROWS_MIN);
    assert_int_equal(rows.stale_old, 0);
}

static void
deletes_stale_rows_and_keeps_valid_ones(void **state)
{
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    pthread_t thread;
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    struct sweeping sweeping = {.store = lists.store};
    assert_int_equal(pthread_create(&thread, NULL, run_sweeper_thread, &sweeping), 0);
    move_until(&lists, 9 * SWEEP_BLOCK_SEQS / 2);
    check_lists(&lists);
    atomic_store(&sweeping.stop, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    uint64_t removed = sweeping.removed + sweep_all(lists.store, 500);
    check_lists(&lists);
    assert_swept(&lists, 0);
    assert_true(removed > 2 * SWEEP_BLOCK_SEQS);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* The orders that rest entered their state in the first block, so this block must be read. It has
 * thousands of list rows, but in at most one row of RocksDB for each entry. */
static void
sweeps_a_counted_block_without_reading_records(void **state)
{
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    move_until(&lists, SWEEP_BLOCK_SEQS);
    uint64_t entries = lists.applied.index;
    move_until(&lists, SWEEP_PATIENCE_BLOCKS * SWEEP_BLOCK_SEQS);
    (void)store_sweep(lists.store, entries + 1);
    check_lists(&lists);
    assert_swept(&lists, SWEEP_BLOCK_SEQS - 1);
    store_close(lists.store);
    world_copy(directory, NULL);
}

static void
finds_stale_rows_from_before_a_restart(void **state)
{
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    move_until(&lists, 5 * SWEEP_BLOCK_SEQS / 2);
    uint64_t old_to = lists.applied.seq;
    store_close(lists.store);

    lists_open(&lists, directory);
    assert_int_equal(lists.applied.seq, old_to);
    check_pages(&lists);
    assert_int_equal(rows_on_disk(&lists, old_to).stale_old,
                     old_to - rows_on_disk(&lists, old_to).live);
    uint64_t removed = sweep_all(lists.store, 700);
    struct rows swept = rows_on_disk(&lists, old_to);
    assert_int_equal(swept.live, ORDERS);
    assert_int_equal(removed + swept.stale, old_to - ORDERS);
    /* Where most rows are valid, the walk checks only a sample (sweep.h). */
    assert_true(swept.stale <= STATES * 2 * SWEEP_GAP_MAX);
    /* The block in which the restart happened has no counter, later ones do. */
    move_until(&lists, old_to + 5 * SWEEP_BLOCK_SEQS / 2);
    check_lists(&lists);
    assert_true(sweep_all(lists.store, 700) > SWEEP_BLOCK_SEQS / 2);
    check_lists(&lists);
    struct rows rows = rows_on_disk(&lists, 0);
    assert_true(rows.stale < 2 * SWEEP_BLOCK_SEQS + 5000);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* One order enters another list at every event, so most lists have one row in a block. */
static void
works_with_more_lists_than_counters(void **state)
{
    enum { LISTS = 20000, BLOCKS = 9 };
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    struct sweep_counters *counters = &lists.store->sweep_counters;
    uint32_t count_max = 0;
    move_order(&lists, 0, 0);
    for (uint64_t left = 3; lists.applied.seq < BLOCKS * SWEEP_BLOCK_SEQS;) {
        char text[16];
        for (uint32_t i = 0; i < PER_ENTRY; i++) {
            uint64_t seq = ++lists.applied.seq;
            store_put_list(lists.store, 1, (uint16_t)(seq % LISTS), seq, order_id(0, text));
            /* Each row with an odd seq is reported as stale at the next event. Rows with even
             * seqs are never reported, so their blocks cannot be passed to the sweeper. */
            if (seq % 2 == 0 && left < seq) {
                store_leave_list(lists.store, 1, (uint16_t)(left % LISTS), left);
                left += 2;
            }
        }
        commit(&lists);
        count_max = counters->count > count_max ? counters->count : count_max;
        assert_true(counters->count <= QO_SWEEP_COUNTERS_MAX);
    }
    assert_int_equal(count_max, QO_SWEEP_COUNTERS_MAX);
    /* Only the row of the order in the model is valid. The sweep must not delete it. */
    sweep_all(lists.store, 5000);
    struct rows rows = rows_on_disk(&lists, 0);
    assert_int_equal(rows.live, 1);
    /* `counters->count` must equal the number of slots in use. */
    uint32_t found = 0;
    for (uint32_t slot = 0; slot < SWEEP_SLOTS; slot++) {
        found += counters->slots[slot].put > 0;
    }
    assert_int_equal(found, counters->count);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* -- Removed orders ------------------------------------------------------------------------ */

/* Adds a machine whose orders end in state 0. */
static void
put_ending_machine(struct store *store)
{
    struct buf compiled = {0};
    struct machine_error error;
    struct bytes source = bytes_text("machine: job\nversion: 1\ninitial: NEW\n"
                                     "states:\n  DONE: {final: true}\n  NEW: {}\n"
                                     "events:\n  end: {from: NEW, to: DONE}\n");
    assert_int_equal(machine_compile(source, &compiled, &error), QO_OK);
    store_put_definition(store,
                         registry_add(store_registry(store), buf_bytes(&compiled), source, 1));
    buf_free(&compiled);
}

static void
end_orders(struct lists *lists, uint64_t last)
{
    while (lists->applied.seq < last) {
        for (uint32_t i = 0; i < PER_ENTRY; i++) {
            char text[16];
            uint64_t seq = ++lists->applied.seq;
            struct bytes id = order_id((uint32_t)seq, text);
            world_put_record(lists->store, id, seq, 0, 0);
            store_put_list(lists->store, 0, 0, seq, id);
        }
        commit(lists);
    }
}

/* Removes the orders with the numbers `from` to `first` - 1, as apply/retention/keep.c does. */
static void
remove_orders(struct lists *lists, uint64_t from, uint64_t first)
{
    struct store_keep keep;
    store_get_keep(lists->store, &keep);
    for (uint64_t seq = from; seq < first; seq++) {
        char text[16];
        struct bytes id = order_id((uint32_t)seq, text);
        store_delete_order(lists->store, id, hash_shard(id, WORLD_SHARDS), 0, false);
        store_remove_listed(lists->store, 0, 0, seq);
    }
    keep_set_first(&keep, 0, first);
    store_put_keep(lists->store, &keep);
    commit(lists);
    keep_free(&keep);
}

/* Returns the number of list rows. `first_out` gets the seq of the first one. */
static uint64_t
count_rows(struct store *store, uint64_t *first_out)
{
    uint64_t count = 0;
    struct key first = key_list(0, 0, 0), end = key_list(UINT16_MAX, 0, 0);
    struct rocks_walk *runs =
        rocks_walk(store->rocks, &(struct rocks_range){.family = FAMILY_INDEX, .end = &end});
    *first_out = 0;
    for (bool stands = rocks_seek(runs, &first); stands; stands = rocks_next(runs)) {
        struct list_key row;
        struct cursor run = run_open(rocks_row(runs).value);
        struct bytes id;
        uint32_t delta;
        assert_true(key_list_decode(rocks_row(runs).key, &row));
        *first_out = count == 0 ? row.entered_seq : *first_out;
        while (run_next_listed(&run, &delta, &id)) {
            count++;
        }
    }
    rocks_walk_end(runs);
    return count;
}

static void
deletes_rows_of_removed_orders_in_blocks(void **state)
{
    enum { BLOCKS = 4, FIRST = 5 * SWEEP_BLOCK_SEQS / 2 };
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    (void)state;
    world_directory(directory);
    lists.store = world_store(directory, 0);
    put_ending_machine(lists.store);
    end_orders(&lists, BLOCKS * SWEEP_BLOCK_SEQS);
    uint64_t last = lists.applied.seq, first_row;
    for (uint64_t from = 1; from < FIRST; from += SWEEP_BLOCK_SEQS / 2) {
        remove_orders(&lists, from,
                      from + SWEEP_BLOCK_SEQS / 2 < FIRST ? from + SWEEP_BLOCK_SEQS / 2 : FIRST);
        /* The rows of removed orders are deleted in whole blocks. So no block waits to be read row
         * by row, even if most of its rows are stale. */
        (void)store_sweep(lists.store, 0);
        assert_int_equal(sweep_backlog_count(lists.store), 0);
    }
    assert_int_equal(count_rows(lists.store, &first_row), last - 2 * SWEEP_BLOCK_SEQS + 1);
    assert_int_equal(first_row, 2 * SWEEP_BLOCK_SEQS);
    store_close(lists.store);

    /* A block is also deleted if some of its orders were removed before a restart, and the others
     * after it. */
    lists.store = world_store(directory, 0);
    remove_orders(&lists, FIRST, 3 * SWEEP_BLOCK_SEQS);
    (void)store_sweep(lists.store, 0);
    assert_int_equal(count_rows(lists.store, &first_row), last - 3 * SWEEP_BLOCK_SEQS + 1);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* Releases up to 0.9.0 deleted blocks like this. The rows stay in an older file. */
static void
delete_first_block_as_range(struct store *store)
{
    const struct key from = key_list(0, 0, 0), end = key_list(0, 0, SWEEP_BLOCK_SEQS);
    char *error = NULL;
    store_flush(store);
    rocksdb_delete_range_cf(store->rocks->db, store->rocks->write,
                            store->rocks->families[FAMILY_INDEX], (const char *)from.bytes,
                            from.size, (const char *)end.bytes, end.size, &error);
    assert_null(error);
}

/* Returns the seq of the first order in state 0, which must be on the first page. */
static uint64_t
first_listed(struct store *store, uint64_t *first_row_out)
{
    struct store_view *view = store_view_begin(store);
    struct store_list *list = store_list_begin(view, 0, 0, 0);
    struct store_listed row;
    struct bytes id, record;
    bool is_end;
    assert_true(store_list_next_row(list, &row));
    *first_row_out = row.entered_seq;
    store_list_end(list);
    list = store_list_begin(view, 0, 0, 0);
    assert_true(store_list_next(list, &id, &record));
    uint64_t seq = store_list_position(list, &is_end);
    store_list_end(list);
    store_view_end(view);
    return seq;
}

/* Makes the rows of the orders `from` to `end` - 1 stale. A restart forgets that they are. */
static void
leave_rows(struct lists *lists, uint32_t from, uint32_t end)
{
    for (uint32_t order = from; order < end; order++) {
        char text[16];
        world_put_record(lists->store, order_id(order, text), order, 1, 0);
    }
    commit(lists);
}

/* Walks see these rows again. Their orders have either left the state, or were removed. */
static void
skips_and_sweeps_ranges_that_an_earlier_release_has_deleted(void **state)
{
    (void)state;
    for (int is_removed = 0; is_removed <= 1; is_removed++) {
        char directory[256];
        struct lists lists = {0};
        uint64_t first_row;
        world_directory(directory);
        lists.store = world_store(directory, 0);
        if (is_removed) {
            put_ending_machine(lists.store);
        } else {
            (void)world_put_definition(lists.store);
        }
        end_orders(&lists, SWEEP_BLOCK_SEQS + PER_ENTRY);
        if (is_removed) {
            remove_orders(&lists, 1, SWEEP_BLOCK_SEQS);
        } else {
            leave_rows(&lists, 1, SWEEP_BLOCK_SEQS);
        }
        delete_first_block_as_range(lists.store);
        store_close(lists.store);

        lists.store = world_store(directory, 0);
        assert_int_equal(count_rows(lists.store, &first_row), lists.applied.seq);
        assert_int_equal(first_listed(lists.store, &first_row), SWEEP_BLOCK_SEQS);
        assert_int_equal(first_row, is_removed ? SWEEP_BLOCK_SEQS : 1);
        (void)sweep_all(lists.store, 5000);
        assert_int_equal(count_rows(lists.store, &first_row), PER_ENTRY + 1);
        store_close(lists.store);
        world_copy(directory, NULL);
    }
}

/* The table of left.h does not record removals, so the sweeper must not trust it for these rows. */
static void
a_walk_deletes_rows_of_removed_orders(void **state)
{
    enum { FIRST = SWEEP_BLOCK_SEQS / 4 };
    char directory[256];
    struct lists lists = {.prng = seed_init()};
    uint64_t first_row;
    (void)state;
    world_directory(directory);
    lists.store = world_store(directory, 0);
    put_ending_machine(lists.store);
    end_orders(&lists, SWEEP_BLOCK_SEQS / 2);
    remove_orders(&lists, 1, FIRST);
    lists.store->sweep_backlog.walk = true;
    lists.store->sweep_backlog.walk_to = lists.applied.seq;
    (void)sweep_all(lists.store, 500);
    assert_int_equal(count_rows(lists.store, &first_row), lists.applied.seq - FIRST + 1);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* -- Cost ---------------------------------------------------------------------------------- */

static void
a_walk_samples_valid_rows_and_finds_stale_stretches(void **state)
{
    enum { ROWS = 4 * SWEEP_BLOCK_SEQS, HEAD = 100, MIDDLE = 3 * SWEEP_BLOCK_SEQS, STRETCH = 2000 };
    char directory[256];
    struct lists lists = {0};
    uint64_t first_row;
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    end_orders(&lists, ROWS);
    leave_rows(&lists, 1, 1 + HEAD);
    leave_rows(&lists, MIDDLE, MIDDLE + STRETCH);
    store_close(lists.store);

    lists_open(&lists, directory);
    uint64_t removed = store_sweep(lists.store, HEAD + STRETCH + ROWS / 50);
    assert_false(lists.store->sweeper.walking);
    assert_in_range(removed, HEAD + STRETCH - 2 * SWEEP_GAP_MAX, HEAD + STRETCH);
    assert_int_equal(count_rows(lists.store, &first_row), ROWS - removed);
    store_close(lists.store);
    world_copy(directory, NULL);
}

/* The journal's rows sort directly before the lists, and a busy store deletes them all the time. */
static void
a_list_steps_over_no_deleted_rows_outside_its_range(void **state)
{
    enum { DELETED = 1000 };
    char directory[256];
    struct lists lists = {0};
    struct batch batch = {0};
    (void)state;
    world_directory(directory);
    lists_open(&lists, directory);
    commit(&lists);
    for (uint64_t i = 1; i <= DELETED; i++) {
        const struct key journal = key_journal(i), earlier_block = key_list(0, 0, i);
        batch_delete(&batch, FAMILY_INDEX, &journal);
        batch_delete(&batch, FAMILY_INDEX, &earlier_block);
    }
    rocks_write(lists.store->rocks, &batch);
    batch_free(&batch);

    struct store_view *view = store_view_begin(lists.store);
    const struct store_listing newest_first = {
        .states = &(uint16_t){1}, .states_count = 1, .descending = true, .behind_seq = UINT64_MAX};
    rocksdb_perfcontext_t *counts = rocksdb_perfcontext_create();
    rocksdb_set_perf_level(rocksdb_enable_count);
    rocksdb_perfcontext_reset(counts);
    store_list_end(store_list_begin(view, 0, 0, SWEEP_BLOCK_SEQS));
    store_list_end(store_list_open(view, &newest_first));
    assert_int_equal(rocksdb_perfcontext_metric(counts, rocksdb_internal_delete_skipped_count), 0);
    store_list_end(store_list_begin(view, 0, 0, 0));
    assert_in_range(rocksdb_perfcontext_metric(counts, rocksdb_internal_delete_skipped_count),
                    DELETED, DELETED + 1);
    rocksdb_perfcontext_destroy(counts);
    store_view_end(view);
    store_close(lists.store);
    world_copy(directory, NULL);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deletes_stale_rows_and_keeps_valid_ones),
        cmocka_unit_test(sweeps_a_counted_block_without_reading_records),
        cmocka_unit_test(finds_stale_rows_from_before_a_restart),
        cmocka_unit_test(works_with_more_lists_than_counters),
        cmocka_unit_test(deletes_rows_of_removed_orders_in_blocks),
        cmocka_unit_test(skips_and_sweeps_ranges_that_an_earlier_release_has_deleted),
        cmocka_unit_test(a_walk_deletes_rows_of_removed_orders),
        cmocka_unit_test(a_walk_samples_valid_rows_and_finds_stale_stretches),
        cmocka_unit_test(a_list_steps_over_no_deleted_rows_outside_its_range),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/sweep", tests, NULL, NULL);
}
