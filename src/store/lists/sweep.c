/* Deletes stale rows from the lists of the orders in each state. sweep.h explains the terms: stale
 * row, closed block, counter, backlog and walk. Thread: the state thread updates the counters. Any
 * thread may call store_sweep(), but only one at a time. */
#include "sweep.h"

#include <stddef.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/probing.h"
#include "common/thread.h"
#include "runs.h"
#include "store_state.h"

/* The state thread's commit may have to wait for a write of the sweeper, so these writes are
 * small. */
enum { DELETES_PER_WRITE = 1024, BYTES_PER_WRITE = 256 * 1024 };
/* The runs that one call deletes without reading any record. A node writes fewer in a second. */
enum { BULK_DELETES_MAX = 128 * 1024 };

void
sweep_open(struct store *store)
{
    struct sweep_counters *counters = &store->sweep_counters;
    uint64_t seq = store->applied.seq;
    counters->slots = mem_zalloc(SWEEP_SLOTS * sizeof counters->slots[0]);
    counters->open_block = seq >> SWEEP_BLOCK_SHIFT;
    /* Counting starts with the first block that has no rows yet. In an empty store, this is block
     * 0. */
#if !defined(QO_MUTANT_SWEEP_TRUSTS_OLD_BLOCK)
    counters->tracked_from = seq == 0 ? 0 : (seq + SWEEP_BLOCK_SEQS) >> SWEEP_BLOCK_SHIFT;
#endif

    left_open(&store->left, seq);
    struct sweep_backlog *backlog = &store->sweep_backlog;
    int failed = pthread_mutex_init(&backlog->lock, NULL);
    QO_ASSERT(failed == 0);
    backlog->blocks = mem_alloc(SWEEP_BACKLOG_MAX * sizeof backlog->blocks[0]);
    backlog->walk = seq > 0;
    backlog->walk_to = seq;
    store->sweeper.blocks = mem_alloc(SWEEP_BACKLOG_MAX * sizeof store->sweeper.blocks[0]);
}

void
sweep_close(struct store *store)
{
    pthread_mutex_destroy(&store->sweep_backlog.lock);
    left_close(&store->left);
    mem_free(store->sweep_counters.slots);
    buf_free(&store->sweep_counters.left);
    mem_free(store->sweep_backlog.blocks);
    mem_free(store->sweeper.blocks);
    buf_free(&store->sweeper.record);
    buf_free(&store->sweeper.kept);
}

/* -- Counting: the state thread ------------------------------------------------------------ */

static uint64_t
hash_counter(const void *slot)
{
    const struct sweep_counter *key = slot;
    return probing_spread(key->block << 32 ^ (uint64_t)key->machine << 16 ^ key->state);
}

static const struct probing probing = {sizeof(struct sweep_counter),
                                       offsetof(struct sweep_counter, put), hash_counter};

/* Returns the counter of a block, or the free slot for it. */
static struct sweep_counter *
counter_find(struct sweep_counters *counters, uint16_t machine, uint16_t state, uint64_t block)
{
    const struct sweep_counter key = {.block = block, .machine = machine, .state = state};
    return probing_find(&probing, counters->slots, SWEEP_SLOTS, &key);
}

static void
counter_remove(struct sweep_counters *counters, struct sweep_counter *counter)
{
    QO_ASSERT(counters->count > 0);
    probing_remove(&probing, counters->slots, SWEEP_SLOTS, counter);
    counters->count--;
}

/* Frees a slot. Looks at the next LOOKED_AT slots and, among their counters of closed blocks,
 * removes the one with the smallest share of stale rows. Returns false if there is no such counter.
 */
static bool
counter_evict(struct sweep_counters *counters)
{
    enum { LOOKED_AT = 256 };
    struct sweep_counter *least = NULL;
    for (uint32_t i = 0; i < LOOKED_AT; i++) {
        struct sweep_counter *counter = &counters->slots[counters->hand];
        counters->hand = (counters->hand + 1) & (SWEEP_SLOTS - 1);
        if (counter->put > 0 && counter->block < counters->open_block &&
            (least == NULL ||
             (uint32_t)counter->stale * least->put < (uint32_t)least->stale * counter->put)) {
            least = counter;
        }
    }
    if (least == NULL) {
        return false;
    }
    if (least->stale > 0) {
        uint64_t last = ((least->block + 1) << SWEEP_BLOCK_SHIFT) - 1;
        counters->unknown += least->stale;
        counters->unknown_seq = last > counters->unknown_seq ? last : counters->unknown_seq;
    }
    counter_remove(counters, least);
    return true;
}

void
sweep_put(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq)
{
    struct sweep_counters *counters = &store->sweep_counters;
    uint64_t block = entered_seq >> SWEEP_BLOCK_SHIFT;
    struct sweep_counter *counter = counter_find(counters, machine, state, block);
    if (counter->put == 0) {
        if (block < counters->tracked_from) {
            return;
        }
        if (counters->count == SWEEP_COUNTERS_MAX) {
            if (!counter_evict(counters)) {
                /* There is no room to count this row. If the block got a counter later, that
                 * counter would miss the row, so the block must never get one. */
                counters->tracked_from = block + 1;
                return;
            }
            counter = counter_find(counters, machine, state, block);
        }
        *counter = (struct sweep_counter){.block = block, .machine = machine, .state = state};
        counters->count++;
    }
    counter->put++;
    QO_ASSERT(counter->put <= SWEEP_BLOCK_SEQS);
}

void
sweep_leave(struct store *store, uint16_t machine, uint16_t state, uint64_t entered_seq)
{
    struct list_key left = {.entered_seq = entered_seq, .machine = machine, .state = state};
    buf_append(&store->sweep_counters.left, &left, sizeof left);
    left_expect(&store->left, entered_seq);
}

static bool
backlog_push(struct sweep_backlog *backlog, struct sweep_block block)
{
    pthread_mutex_lock(&backlog->lock);
    bool room = backlog->count < SWEEP_BACKLOG_MAX;
    if (room) {
        backlog->blocks[backlog->count++] = block;
    }
    pthread_mutex_unlock(&backlog->lock);
    return room;
}

/* Passes a closed block to the sweeper if enough of its rows are stale. Returns whether its counter
 * was removed. */
static bool
counter_offer(struct store *store, struct sweep_counter *counter)
{
    QO_ASSERT(counter->stale <= counter->put);
    struct sweep_block block = {
        .block = counter->block,
        .machine = counter->machine,
        .state = counter->state,
        .rows = counter->stale,
        .all_stale = counter->stale == counter->put,
    };
    if (block.all_stale) {
        if (backlog_push(&store->sweep_backlog, block)) {
            counter_remove(&store->sweep_counters, counter);
            return true;
        }
    } else if (counter->put >= SWEEP_LOOKED_ROWS_MIN &&
               store->sweep_counters.open_block - counter->block >= SWEEP_PATIENCE_BLOCKS &&
               (uint32_t)counter->stale * 100 >= (uint32_t)counter->put * SWEEP_STALE_PERCENT &&
               backlog_push(&store->sweep_backlog, block)) {
        counter->put = (uint16_t)(counter->put - counter->stale);
        counter->stale = 0;
    }
    return false;
}

/* Offers all closed blocks to the sweeper. This scans the whole table of counters (1 MiB), but
 * happens only once every SWEEP_BLOCK_SEQS events. */
static void
offer_closed_blocks(struct store *store)
{
    struct sweep_counters *counters = &store->sweep_counters;
    for (uint32_t slot = 0; slot < SWEEP_SLOTS && counters->count > 0;) {
        struct sweep_counter *counter = &counters->slots[slot];
        bool closed = counter->put > 0 && counter->block < counters->open_block;
        /* After a removal, another counter may be in this slot. */
        if (!closed || !counter_offer(store, counter)) {
            slot++;
        }
    }
}

static void
request_walk(struct store *store)
{
    struct sweep_counters *counters = &store->sweep_counters;
    struct sweep_backlog *backlog = &store->sweep_backlog;
    pthread_mutex_lock(&backlog->lock);
    backlog->walk_to = backlog->walk && backlog->walk_to > counters->unknown_seq
                           ? backlog->walk_to
                           : counters->unknown_seq;
    backlog->walk = true;
    pthread_mutex_unlock(&backlog->lock);
    counters->unknown = 0;
    counters->unknown_seq = 0;
}

void
sweep_committed(struct store *store)
{
    struct sweep_counters *counters = &store->sweep_counters;
    for (size_t at = 0; at < counters->left.size; at += sizeof(struct list_key)) {
        struct list_key left;
        memcpy(&left, counters->left.data + at, sizeof left);
        left_put(&store->left, left.entered_seq, store->applied.seq);
        uint64_t block = left.entered_seq >> SWEEP_BLOCK_SHIFT;
        struct sweep_counter *counter = counter_find(counters, left.machine, left.state, block);
        if (counter->put == 0) {
            counters->unknown++;
            counters->unknown_seq =
                left.entered_seq > counters->unknown_seq ? left.entered_seq : counters->unknown_seq;
            continue;
        }
        counter->stale++;
        QO_ASSERT(counter->stale <= counter->put);
        if (block < counters->open_block) {
            counter_offer(store, counter);
        }
    }
    buf_clear(&counters->left);
    uint64_t open_block = store->applied.seq >> SWEEP_BLOCK_SHIFT;
    if (open_block != counters->open_block) {
        counters->open_block = open_block;
        offer_closed_blocks(store);
    }
    if (counters->unknown >= SWEEP_UNKNOWN_MAX) {
        request_walk(store);
    }
}

uint64_t
sweep_backlog_count(struct store *store)
{
    struct sweep_backlog *backlog = &store->sweep_backlog;
    pthread_mutex_lock(&backlog->lock);
    uint64_t count = (uint64_t)backlog->count + (backlog->walk ? 1 : 0);
    pthread_mutex_unlock(&backlog->lock);
    return count;
}

/* -- Sweeping: one background thread ------------------------------------------------------- */

/* The state of one call of store_sweep(). */
struct sweep_run {
    struct store *store;
    struct store_view *view;
    struct batch batch;
    size_t put_bytes; /* The size of the values in `batch`. */
    /* The remaining reads, each of an order's record or of a run of list rows (runs.h). A busy
     * cluster writes longer runs, so the sweeper's speed rises with the load. */
    uint64_t looks_left;
    uint32_t bulk_deletes; /* See BULK_DELETES_MAX. */
    uint64_t removed;
    struct sweep_sample *sample; /* NULL: checks every row. */
};

static void
run_write(struct sweep_run *run)
{
    if (batch_count(&run->batch) > 0) {
        rocks_write(run->store->rocks, &run->batch);
    }
    run->put_bytes = 0;
}

static int
block_compare(const void *left, const void *right)
{
    const struct sweep_block *a = left, *b = right;
    if (a->machine != b->machine) {
        return a->machine < b->machine ? -1 : 1;
    }
    if (a->state != b->state) {
        return a->state < b->state ? -1 : 1;
    }
    return a->block < b->block ? -1 : a->block > b->block;
}

/* Moves all blocks from the backlog to the sweeper, and sorts them by key, so that the head of
 * each list is swept first. */
static void
collect_backlog(struct store *store)
{
    struct sweeper *sweeper = &store->sweeper;
    struct sweep_backlog *backlog = &store->sweep_backlog;
    QO_PRE(sweeper->next == sweeper->count);
    pthread_mutex_lock(&backlog->lock);
    memcpy(sweeper->blocks, backlog->blocks, backlog->count * sizeof backlog->blocks[0]);
    sweeper->count = backlog->count;
    sweeper->next = 0;
    backlog->count = 0;
    pthread_mutex_unlock(&backlog->lock);
    qsort(sweeper->blocks, sweeper->count, sizeof sweeper->blocks[0], block_compare);
}

static struct list_key
decode_list_key(struct bytes key)
{
    struct list_key row;
    if (!key_list_decode(key, &row)) {
        qo_fatal(FATAL_CORRUPT, "store: a list row's key does not decode");
    }
    return row;
}

/* Deletes all rows of a list in the blocks from `first` up to `end`, exclusive. Returns the first
 * block that remains, which is below `end` after BULK_DELETES_MAX, but never `first`. */
static uint64_t
delete_blocks(struct sweep_run *run, uint16_t machine, uint16_t state, uint64_t first, uint64_t end)
{
    const struct key from = key_list(machine, state, first << SWEEP_BLOCK_SHIFT);
    const struct key bound = key_list(machine, state, end << SWEEP_BLOCK_SHIFT);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &bound, .passing = true};
    struct rocks_walk *runs = rocks_walk(run->store->rocks, &range);
    uint64_t current = first;
    for (bool at_row = rocks_seek(runs, &from); at_row; at_row = rocks_next(runs)) {
        const struct bytes key = rocks_row(runs).key;
        uint64_t block = decode_list_key(key).entered_seq >> SWEEP_BLOCK_SHIFT;
        if (block != current && run->bulk_deletes >= BULK_DELETES_MAX) {
            end = block;
            break;
        }
        current = block;
        const struct key copy = key_copy(key);
        batch_delete(&run->batch, FAMILY_INDEX, &copy);
        run->bulk_deletes++;
        if (batch_count(&run->batch) >= DELETES_PER_WRITE) {
            run_write(run);
        }
    }
    rocks_walk_end(runs);
    return end;
}

static void
count_look(struct sweep_run *run)
{
    run->looks_left -= run->looks_left > 0 ? 1 : 0;
}

/* See `Sample` in sweep.h. */
static bool
sample_skips(struct sweep_sample *sample, const struct list_key *row)
{
    if (sample->machine != row->machine || sample->state != row->state) {
        *sample = (struct sweep_sample){.machine = row->machine, .state = row->state};
    }
    return sample->gap >= SWEEP_GAP_MIN && sample->skipped++ < sample->gap;
}

static void
sample_record(struct sweep_sample *sample, bool is_stale)
{
    sample->gap = is_stale ? sample->gap / 2 : sample->gap + (sample->gap < SWEEP_GAP_MAX);
    sample->skipped = 0;
}

/* Reads the order's record only if the table of left.h does not have the answer. */
static bool
is_row_stale(struct sweep_run *run, const struct list_key *row, struct bytes id)
{
    struct store *store = run->store;
    if (left_known_stale(&store->left, row->entered_seq, run->view->applied.seq)) {
        return true;
    }
    /* Retention removes orders without recording that in the table (`Removed` in sweep.h). */
    if (row->entered_seq >= keep_first(store_view_keep(run->view), row->machine) &&
        left_known_valid(&store->left, row->entered_seq, run->view->applied.seq)) {
        return false;
    }
    if (run->sample != NULL && sample_skips(run->sample, row)) {
        return false;
    }
    count_look(run);
    bool is_stale = !list_row_alive(run->view, row, id, &store->sweeper.record);
    if (run->sample != NULL) {
        sample_record(run->sample, is_stale);
    }
    return is_stale;
}

/* `value` is one row of RocksDB that holds several list rows, which runs.h calls a run (unrelated
 * to struct sweep_run). Writes it again without the stale list rows, or deletes it if all are
 * stale. No other thread writes this row of RocksDB. */
static void
sweep_row_run(struct sweep_run *run, const struct list_key *first, struct bytes value)
{
    struct sweeper *sweeper = &run->store->sweeper;
    struct key key = key_list(first->machine, first->state, first->entered_seq);
    struct cursor items = run_open(value);
    struct bytes id;
    uint32_t delta, alive = 0, stale = 0;
    run_begin(&sweeper->kept);
    while (run_next_listed(&items, &delta, &id)) {
        struct list_key row = *first;
        row.entered_seq += delta;
        if (!is_row_stale(run, &row, id)) {
            run_add_listed(&sweeper->kept, delta, id);
            alive++;
        } else {
            stale++;
        }
    }
    count_look(run);
    if (alive == 0) {
        batch_delete(&run->batch, FAMILY_INDEX, &key);
    } else if (stale > 0) {
        batch_put(&run->batch, FAMILY_INDEX, &key, buf_bytes(&sweeper->kept));
        run->put_bytes += sweeper->kept.size;
    }
    run->removed += stale;
    if (batch_count(&run->batch) >= DELETES_PER_WRITE || run->put_bytes >= BYTES_PER_WRITE) {
        run_write(run);
    }
}

/* Reads the rows from `at` to `bound` whose `entered_seq` is at most `seq_to`, and deletes stale
 * ones. If `run->looks_left` reaches 0 first, sets `at` to the next row and returns false. */
static bool
sweep_rows(struct sweep_run *run, struct key *at, const struct key *bound, uint64_t seq_to)
{
    struct store *store = run->store;
    if (run->view == NULL) {
        run->view = store_view_begin(store);
    }
    const struct rocks_range range = {
        .family = FAMILY_INDEX,
        .snapshot = run->view->snapshot,
        .end = bound,
        .passing = true, /* These old rows must not evict newer ones from RocksDB's cache. */
    };
    struct rocks_walk *runs = rocks_walk(store->rocks, &range);
    bool at_row = rocks_seek(runs, at);
    while (at_row) {
        struct rocks_row row = rocks_row(runs);
        struct list_key first = decode_list_key(row.key);
        if (run->looks_left == 0) {
            *at = key_list(first.machine, first.state, first.entered_seq);
            break;
        }
        if (first.entered_seq > seq_to) {
            struct key next = key_list(first.machine, first.state, 0);
            /* The first row of the next state. */
            next = key_behind_prefix(&next, KEY_LIST_SIZE - 8);
            at_row = rocks_seek(runs, &next);
        } else {
            sweep_row_run(run, &first, row.value);
            at_row = rocks_next(runs);
        }
    }
    rocks_walk_end(runs);
    return !at_row;
}

/* Reads the rows of the block at `sweeper->next`, and deletes the stale ones. */
static void
sweep_block_rows(struct sweep_run *run)
{
    struct sweeper *sweeper = &run->store->sweeper;
    const struct sweep_block *block = &sweeper->blocks[sweeper->next];
    uint64_t first = block->block << SWEEP_BLOCK_SHIFT;
    struct key at = key_list(block->machine, block->state,
                             sweeper->resume_seq > first ? sweeper->resume_seq : first);
    struct key bound = key_list(block->machine, block->state, first + SWEEP_BLOCK_SEQS);
    if (sweep_rows(run, &at, &bound, UINT64_MAX)) {
        sweeper->resume_seq = 0;
        sweeper->next++;
    } else {
        sweeper->resume_seq = get_be64(at.bytes + KEY_LIST_SIZE - 8);
    }
}

/* Continues a walk through all lists, or begins one that was requested. */
static void
continue_walk(struct sweep_run *run)
{
    struct sweeper *sweeper = &run->store->sweeper;
    struct sweep_backlog *backlog = &run->store->sweep_backlog;
    if (!sweeper->walking) {
        pthread_mutex_lock(&backlog->lock);
        sweeper->walking = backlog->walk;
        sweeper->walk_to = backlog->walk_to;
        backlog->walk = false;
        pthread_mutex_unlock(&backlog->lock);
        sweeper->walk_at = key_list(0, 0, 0);
        sweeper->sample = (struct sweep_sample){0};
    }
    if (sweeper->walking) {
        struct key bound = key_list(UINT16_MAX, UINT16_MAX, UINT64_MAX);
        run->sample = &sweeper->sample;
        sweeper->walking = !sweep_rows(run, &sweeper->walk_at, &bound, sweeper->walk_to);
    }
}

/* Deletes the rows of orders that retention has removed. For each machine, these are the rows in
 * the lists of final states below the seq `keep->first` (store/keep.h). The block that contains
 * this seq is not deleted yet, because one row of RocksDB in it may hold list rows of both removed
 * and kept orders. */
static void
delete_removed(struct sweep_run *run)
{
    struct store *store = run->store;
    const struct store_keep *keep = store_view_keep(run->view);
    for (uint32_t i = 0; i < keep->machines_count; i++) {
        uint16_t machine = (uint16_t)i;
        uint64_t from = store->sweeper.removed[machine];
        uint64_t end = keep->first[machine] >> SWEEP_BLOCK_SHIFT;
        uint32_t states = registry_states_count(store->registry, REGISTRY_PUBLISHED, machine);
        for (uint32_t state = 0; end > from && state < states; state++) {
            if (registry_state_ends(store->registry, REGISTRY_PUBLISHED, machine,
                                    (uint16_t)state)) {
                end = delete_blocks(run, machine, (uint16_t)state, from, end);
            }
        }
        store->sweeper.removed[machine] = end;
    }
}

uint64_t
store_sweep(struct store *store, uint64_t rows_max)
{
    struct sweeper *sweeper = &store->sweeper;
    struct sweep_run run = {.store = store, .looks_left = rows_max};
    if (atomic_load(&store->removes)) {
        run.view = store_view_begin(store);
        delete_removed(&run);
    }
    if (sweeper->next == sweeper->count) {
        collect_backlog(store);
    }
    while (sweeper->next < sweeper->count && run.looks_left > 0 &&
           run.bulk_deletes < BULK_DELETES_MAX) {
        const struct sweep_block *block = &sweeper->blocks[sweeper->next];
        if (block->all_stale) {
            (void)delete_blocks(&run, block->machine, block->state, block->block, block->block + 1);
            run.removed += block->rows;
            sweeper->next++;
        } else {
            sweep_block_rows(&run);
        }
    }
    if (run.looks_left > 0) {
        continue_walk(&run);
    }
    if (run.view == NULL) {
        run.view = store_view_begin(store);
    }
    /* Under load, the lists may use up `rows_max` in every call. The rows of deadlines get an extra
     * allowance, so that they are swept even then. */
    uint64_t looks_left = run.looks_left + rows_max / 4 + 1;
    run.removed += deadlines_sweep(run.view, &run.batch, &sweeper->deadline_from, &looks_left);
    run_write(&run);
    store_view_end(run.view);
    batch_free(&run.batch);
    return run.removed;
}
