/* See rewrite.h. Thread: as described there. */
#include "rewrite.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "checkpoint.h"
#include "common/assert.h"
#include "rows.h"
#include "store_state.h"
#include "tables.h"

enum {
    /* RocksDB deletes no file that is written during a compaction until the compaction has ended
     * (its issue 10533). So a step is a small share of the free space, to leave room for the
     * flushes and merges of the writes that arrive meanwhile. */
    SPARE_BYTES_PER_STEP_BYTE = 8,
    /* A step also rewrites the neighbours that share a compaction with its files. In a step of this
     * many compactions, they are a small part. */
    STEP_COMPACTIONS = 8,
    /* While a copy keeps the old files, a quarter of their size stays free for new writes. */
    HELD_BYTES_PER_FREE_BYTE = 4,
};

struct rewriting {
    struct store *store;
    struct rewrite *rewrite;
    struct store_clean_room *room;
    struct buf blocks; /* See find_blocks(). */
    /* The removed events that are dropped next, or NULL in other parts. */
    const struct key *removed_first, *removed_end;
};

static struct bytes
bytes_of_key(const struct key *key)
{
    return bytes_make(key->bytes, key->size);
}

/* -- The events that order.forget has changed ---------------------------------------------- */

/* Lists the numbers (uint64_t) of the blocks of events in which order.forget has rewritten a run
 * since the last cleaning, in ascending order. See key_rewritten(). */
static void
find_blocks(struct rewriting *rewriting)
{
    struct store *store = rewriting->store;
    struct store_view *view = store_view_begin(store);
    struct key first = key_rewritten(0), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {
        .family = FAMILY_META, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    for (bool more = rocks_seek(rows, &first); more; more = rocks_next(rows)) {
        struct key key = key_copy(rocks_row(rows).key);
        if (row_get_number(store->rocks, view->snapshot, &key) > rewriting->rewrite->clean_seq) {
            uint64_t block = get_be64(key.bytes + 1);
            buf_append(&rewriting->blocks, &block, sizeof block);
        }
    }
    rocks_walk_end(rows);
    store_view_end(view);
}

static size_t
count_blocks(const struct rewriting *rewriting)
{
    return rewriting->blocks.size / sizeof(uint64_t);
}

static uint64_t
block_at(const struct rewriting *rewriting, size_t position)
{
    uint64_t block;
    memcpy(&block, rewriting->blocks.data + position * sizeof block, sizeof block);
    return block;
}

static struct key
start_of_block(uint64_t block)
{
    return key_event(block * REWRITTEN_BLOCK_EVENTS);
}

/* Returns the position of the first block that ends after `key`, or count_blocks(). */
static size_t
find_block_from(const struct rewriting *rewriting, struct bytes key)
{
    size_t low = 0, high = count_blocks(rewriting);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct key end = start_of_block(block_at(rewriting, middle) + 1);
        if (bytes_compare(bytes_of_key(&end), key) > 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static bool
has_block(const struct rewriting *rewriting, const struct table *table)
{
    size_t position = find_block_from(rewriting, table->first);
    if (position == count_blocks(rewriting)) {
        return false;
    }
    const struct key start = start_of_block(block_at(rewriting, position));
    return bytes_compare(bytes_of_key(&start), table->last) <= 0;
}

/* Advances to the next block, and returns the end of the blocks that follow it without a gap.
 * Returns false if no block is left. */
static bool
advance_to_blocks(struct rewriting *rewriting, struct key *end_out)
{
    struct key *from = &rewriting->rewrite->from;
    size_t position = find_block_from(rewriting, bytes_of_key(from));
    if (position == count_blocks(rewriting)) {
        return false;
    }
    uint64_t block = block_at(rewriting, position);
    const struct key start = start_of_block(block);
    if (bytes_compare(bytes_of_key(&start), bytes_of_key(from)) > 0) {
        *from = start;
    }
    while (++position < count_blocks(rewriting) && block_at(rewriting, position) == block + 1) {
        block++;
    }
    *end_out = start_of_block(block + 1);
    return true;
}

/* -- Disk space ---------------------------------------------------------------------------- */

bool
rewrite_has_copy(const struct store *store, enum store_receiver receiver)
{
    /* In the sequence in which a checkpoint has these names, so that no renaming hides it. */
    static const char *const names[][2] = {
        [STORE_FOR_MEMBER] = {CHECKPOINT_FOR_MEMBER ".tmp", CHECKPOINT_FOR_MEMBER},
        [STORE_FOR_BACKUP] = {CHECKPOINT_FOR_BACKUP ".tmp", CHECKPOINT_FOR_BACKUP}};
    char path[CHECKPOINT_PATH_MAX];
    struct stat status;
    bool exists = false;
    for (size_t i = 0; i < sizeof names[0] / sizeof names[0][0]; i++) {
        checkpoint_path(path, store->directory, names[receiver][i]);
        exists = exists || stat(path, &status) == 0;
    }
    return exists;
}

bool
rewrite_has_any_copy(const struct store *store)
{
    return rewrite_has_copy(store, STORE_FOR_MEMBER) || rewrite_has_copy(store, STORE_FOR_BACKUP);
}

static void
measure_free_space(struct rewriting *rewriting)
{
    struct statvfs disk;
    const char *directory = rewriting->store->directory;
    if (statvfs(directory, &disk) != 0) {
        qo_fatal(FATAL_STORAGE, "statvfs of %s: %s", directory, strerror(errno));
    }
    rewriting->room->free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
}

static uint64_t
lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t
higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Steps are sized to stay above the reserve if they can, so that writes are not rejected. */
static uint64_t
step_bytes_max(const struct rewriting *rewriting)
{
    const struct store_clean_room *room = rewriting->room;
    uint64_t compaction =
        rocks_file_scale(rewriting->store->rocks->memtable_bytes) * COMPACTION_MEMTABLES;
    uint64_t kept = room->free_bytes > room->reserve_bytes ? room->reserve_bytes : room->kept_bytes;
    uint64_t spare = room->free_bytes - lower(kept + compaction, room->free_bytes);
    return lower(spare / SPARE_BYTES_PER_STEP_BYTE, compaction * STEP_COMPACTIONS);
}

/* A compaction also rewrites neighbours of the step's files. For events, its limit leaves room for
 * only half a file of them, but it can have two files even if the step has one. */
static uint64_t
largest_compaction_bytes(const struct rocks *rocks, enum family family, const struct tables *tables,
                         const struct tables_step *step)
{
    uint64_t scale = rocks_file_scale(rocks->memtable_bytes);
    if (family != FAMILY_EVENTS) {
        return higher(step->bytes + scale * COMPACTION_MEMTABLES,
                      tables_widest_merge_bytes(tables));
    }
    uint64_t file = scale * EVENTS_MEMTABLES_PER_FILE;
    uint64_t neighbours = scale * EVENTS_COMPACTION_MEMTABLES - file;
    return higher(step->bytes, 2 * file) + neighbours;
}

/* Returns the space that a step needs until it has deleted the files that it replaces. While writes
 * are rejected, a cleaning is the only remedy, and dropping events may need far less than this
 * estimate. So room for a copy of the orders and indexes is then enough to try. */
static uint64_t
needed_bytes(const struct rewriting *rewriting, enum family family, const struct tables *tables,
             const struct tables_step *step)
{
    struct rocks *rocks = rewriting->store->rocks;
    uint64_t bytes = lower(higher(largest_compaction_bytes(rocks, family, tables, step),
                                  tables_first_level_bytes(tables)),
                           rocks_family_bytes(rocks, family));
    uint64_t copy =
        rocks_family_bytes(rocks, FAMILY_ORDERS) + rocks_family_bytes(rocks, FAMILY_INDEX);
    return rewriting->room->rejects_writes ? lower(bytes, copy) : bytes;
}

/* Orders have the largest files. An operator who frees space should not be asked again for them. */
static uint64_t
needed_bytes_of_orders(const struct rewriting *rewriting)
{
    struct tables tables = tables_open(rewriting->store->rocks, FAMILY_ORDERS);
    const struct tables_step step = tables_step(&tables, BYTES_NONE, BYTES_NONE, 0);
    uint64_t bytes = needed_bytes(rewriting, FAMILY_ORDERS, &tables, &step);
    tables_close(&tables);
    return bytes;
}

/* Of the removed events, only the next range counts. */
static bool
is_remaining(const struct rewriting *rewriting, const struct table *table)
{
    const struct rewrite *rewrite = rewriting->rewrite;
    if (rewriting->removed_first != NULL &&
        bytes_compare(table->last, bytes_of_key(rewriting->removed_first)) >= 0 &&
        bytes_compare(table->first, bytes_of_key(rewriting->removed_end)) < 0) {
        return true;
    }
    return bytes_compare(table->last, bytes_of_key(&rewrite->from)) >= 0 &&
           (rewrite->part > REWRITE_FORGOTTEN || rewrite->all_events ||
            has_block(rewriting, table));
}

/* Returns the size of all files that are still to be rewritten. `tables` is the current family. */
static uint64_t
remaining_bytes(const struct rewriting *rewriting, const struct tables *tables)
{
    enum rewrite_part part = rewriting->rewrite->part;
    struct rocks *rocks = rewriting->store->rocks;
    uint64_t bytes = (part < REWRITE_INDEX ? rocks_family_bytes(rocks, FAMILY_INDEX) : 0) +
                     (part < REWRITE_ORDERS ? rocks_family_bytes(rocks, FAMILY_ORDERS) : 0);
    for (uint32_t i = 0; i < tables->count; i++) {
        bytes += is_remaining(rewriting, &tables->list[i]) ? tables->list[i].bytes : 0;
    }
    return bytes;
}

/* Reports whether a step that needs `step_bytes` fits. If not, records the reason in `room`. */
static bool
has_room(struct rewriting *rewriting, const struct tables *tables, uint64_t step_bytes)
{
    struct store_clean_room *room = rewriting->room;
    if (room->kept_bytes + step_bytes > room->free_bytes) {
        room->needed_bytes =
            room->kept_bytes + higher(step_bytes, needed_bytes_of_orders(rewriting));
        return false;
    }
    if (rewrite_has_any_copy(rewriting->store)) {
        uint64_t held = remaining_bytes(rewriting, tables);
        uint64_t needed = room->reserve_bytes + step_bytes + held + held / HELD_BYTES_PER_FREE_BYTE;
        room->waits_for_copy = needed > room->free_bytes;
        room->needed_bytes = room->waits_for_copy ? needed : 0;
    }
    return !room->waits_for_copy;
}

/* -- Steps --------------------------------------------------------------------------------- */

/* Rewrites the next files before `end`. After the family's last file, `from` is empty again. */
static bool
take_step(struct rewriting *rewriting, enum family family, const struct key *end)
{
    struct rocks *rocks = rewriting->store->rocks;
    struct key *from = &rewriting->rewrite->from;
    measure_free_space(rewriting);
    struct tables tables = tables_open(rocks, family);
    const struct tables_step step =
        tables_step(&tables, bytes_of_key(from), bytes_of_key(end), step_bytes_max(rewriting));
    bool fits = has_room(rewriting, &tables, needed_bytes(rewriting, family, &tables, &step));
    tables_close(&tables);
    /* RocksDB includes the end of a range, and would also rewrite the next step's first file. */
    const struct key last = step.next.size > 0 ? key_before(&step.next) : step.next;
    if (!fits || !rocks_compact(rocks, family, from, &last)) {
        return false;
    }
    *from = step.next;
    return true;
}

static bool
rewrite_family(struct rewriting *rewriting, enum family family)
{
    const struct key no_end = {.size = 0};
    bool succeeded;
    do {
        succeeded = take_step(rewriting, family, &no_end);
    } while (succeeded && rewriting->rewrite->from.size > 0);
    return succeeded;
}

static bool
rewrite_forgotten_events(struct rewriting *rewriting)
{
    if (rewriting->rewrite->all_events) {
        return rewrite_family(rewriting, FAMILY_EVENTS);
    }
    for (struct key end; advance_to_blocks(rewriting, &end);) {
        if (!take_step(rewriting, FAMILY_EVENTS, &end)) {
            return false;
        }
        if (rewriting->rewrite->from.size == 0) {
            break;
        }
    }
    return true;
}

/* Erased values are in many kinds of rows of the family `index`: in indexes, unique values,
 * resources, refusals and the errors of consumers. So the whole family is rewritten. */
static bool
rewrite_index(struct rewriting *rewriting)
{
#if defined(QO_MUTANT_MARKER_ABOVE_LAST_LEVEL)
    bool succeeded = true;
    for (const char *kind = "CFUVW"; *kind != '\0'; kind++) {
        const struct key from = {{(uint8_t)*kind}, 1}, end = key_behind_prefix(&from, 1);
        succeeded = succeeded && rocks_compact(rewriting->store->rocks, FAMILY_INDEX, &from, &end);
    }
    return succeeded;
#endif
    return rewrite_family(rewriting, FAMILY_INDEX);
}

/* The files of removed events also have those of other machines, which are written again. */
static bool
has_room_for_removal(void *context, const struct key *first, const struct key *end)
{
    struct rewriting rewriting = *(const struct rewriting *)context;
    struct rocks *rocks = rewriting.store->rocks;
    rewriting.removed_first = first;
    rewriting.removed_end = end;
    measure_free_space(&rewriting);
    struct tables tables = tables_open(rocks, FAMILY_EVENTS);
    const struct tables_step step = tables_step(&tables, bytes_of_key(first), bytes_of_key(end), 0);
    bool fits =
        has_room(&rewriting, &tables, needed_bytes(&rewriting, FAMILY_EVENTS, &tables, &step));
    tables_close(&tables);
    return fits;
}

static bool
rewrite_part(struct rewriting *rewriting)
{
    switch (rewriting->rewrite->part) {
    case REWRITE_REMOVED:
        return atomic_load(&rewriting->store->removed.since) == 0 ||
               removal_clean(rewriting->store, has_room_for_removal, rewriting);
    case REWRITE_FORGOTTEN:
        return rewrite_forgotten_events(rewriting);
    case REWRITE_INDEX:
        return rewrite_index(rewriting);
    case REWRITE_ORDERS:
        /* Keys are hashes, so a day's erasures touch every file. */
        return rewrite_family(rewriting, FAMILY_ORDERS);
    case REWRITE_END:
        break;
    }
    return false;
}

bool
rewrite_continue(struct store *store, struct rewrite *rewrite, struct store_clean_room *room)
{
    struct rewriting rewriting = {.store = store, .rewrite = rewrite, .room = room};
    find_blocks(&rewriting);
    while (rewrite_part(&rewriting)) {
        rewrite->part++;
        rewrite->from.size = 0;
    }
    buf_free(&rewriting.blocks);
    return rewrite->part == REWRITE_END;
}
