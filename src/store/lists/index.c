/*
 * See store/index.h. "Late rows" are index rows whose write the store has delayed (late.h).
 *
 * Thread: the header names it for each function.
 *
 * Index rows may be stale: while an index is filled, and until the rows of an earlier release are
 * repaired (repair.h). So readers check the order's record.
 *
 * The thread that fills a new index reads an order's record and then writes its row. In between,
 * the state thread may change, forget or remove the order. Nothing would delete that row later, and
 * its value may be personal data. So the filling thread checks its rows again (correct_rows()).
 *
 * A row in `meta` describes an index that is still being filled:
 *   'X' machine:be16 attribute:be16   next_seq:le64 last_seq:le64
 * Orders created after last_seq get their rows from the state thread.
 */
#include "store/index.h"

#include <stdlib.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "common/level.h"
#include "common/log.h"
#include "late.h"
#include "machine/machine.h"
#include "machine/match.h"
#include "rows.h"
#include "segments.h"
#include "store_state.h"

/* -- Finding orders ------------------------------------------------------------------------ */

struct store_matches {
    struct store_view *view;
    struct rocks_walk *rows;
    struct key first, end; /* The range of all rows with the value. */
    /* The wanted value, and the creation time and id of the last row that was read. */
    struct store_indexed of;
    uint8_t id[QO_ID_MAX];
    const struct machine_index *index;
    struct buf record;
    bool descending, at_row;
    struct late_places late; /* Rows that are not written yet. */
    uint32_t late_taken;
    struct arena arena;              /* Memory of `late`. */
    const struct store_sieve *sieve; /* May be NULL. */
    uint32_t skipped;                /* Rows that did not pass the sieve. */
};

const struct machine_index *
index_of(const struct store *store, uint16_t machine, uint16_t number)
{
    const struct machine_indexes *indexes =
        registry_indexes(store->registry, REGISTRY_PUBLISHED, machine);
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_acquire);
    for (uint32_t i = 0; i < count; i++) {
        if (indexes->items[i].number == number) {
            return &indexes->items[i];
        }
    }
    assert_failed("precondition", "the attribute is indexed", __FILE__, __LINE__);
}

void
index_list_keys(const struct store *store, struct store_indexed row, struct bytes id,
                const struct order_record *record, struct buf *keys_out)
{
    const struct machine_index *index = index_of(store, row.machine, row.attribute);
    struct match_values values;
    match_values_read(index->form, record->attributes, index_name_in(index, record->attributes),
                      &values);
    row.id = id;
    row.created_at = record->created_at;
    for (uint32_t i = 0; i < values.count; i++) {
        row.value = values.of[i];
        const struct key key = key_indexed(&row);
        buf_append(keys_out, &key, sizeof key);
    }
    match_values_free(&values);
}

bool
index_has_key(const struct store *store, struct store_indexed row,
              const struct order_record *record, struct bytes key)
{
    struct buf keys = {0};
    bool is_found = false;
    index_list_keys(store, row, row.id, record, &keys);
    for (size_t at = 0; !is_found && at < keys.size; at += sizeof(struct key)) {
        const struct key *own = (const void *)(keys.data + at);
        is_found = bytes_equal(key, bytes_make(own->bytes, own->size));
    }
    buf_free(&keys);
    return is_found;
}

/* Returns a negative number if `a` comes before `b`. */
static int
compare_match_places(const struct store_matches *matches, const struct late_place *a,
                     const struct late_place *b)
{
    int order = late_compare(a, b);
    return matches->descending ? -order : order;
}

/* Returns the next late row, or NULL if there is none. */
static const struct late_place *
next_late(const struct store_matches *matches)
{
    const struct late_places *late = &matches->late;
    return matches->late_taken == late->count ? NULL
           : matches->descending              ? &late->list[late->count - 1 - matches->late_taken]
                                              : &late->list[matches->late_taken];
}

/* Skips the late rows up to `last`, the last row returned. If no row was returned yet, `last->id`
 * is BYTES_NONE. */
static void
skip_late_rows(struct store_matches *matches, const struct store_indexed *last)
{
    const struct late_place taken = {last->created_at, last->id};
    while (last->id.data != NULL && next_late(matches) != NULL &&
           compare_match_places(matches, next_late(matches), &taken) <= 0) {
        matches->late_taken++;
    }
}

struct store_matches *
store_matches_begin(struct store_view *view, const struct store_indexed *from, bool descending)
{
    struct store_matches *matches = mem_zalloc(sizeof *matches);
    struct store_indexed first = *from;
    first.created_at = 0;
    first.id = BYTES_NONE;
    matches->view = view;
    matches->of = *from;
    matches->index = index_of(view->store, from->machine, from->attribute);
    matches->descending = descending;
    matches->first = key_indexed(&first);
    matches->end = key_behind_prefix(&matches->first, matches->first.size - 8);
    const struct rocks_range range = {.family = FAMILY_INDEX,
                                      .snapshot = view->snapshot,
                                      .begin = &matches->first,
                                      .end = &matches->end};
    matches->rows = rocks_walk(view->store->rocks, &range);
    struct key at = from->id.data != NULL ? key_indexed(from)
                    : descending          ? matches->end
                                          : matches->first;
    if (descending) {
        at = key_before(&at);
        matches->at_row = rocks_seek_back(matches->rows, &at);
    } else {
        matches->at_row = rocks_seek(matches->rows, &at);
        if (matches->at_row && from->id.data != NULL &&
            bytes_equal(rocks_row(matches->rows).key, bytes_make(at.bytes, at.size))) {
            matches->at_row = rocks_next(matches->rows);
        }
    }
    matches->late = late_find(view, &first, matches->index, &matches->arena);
    skip_late_rows(matches, from);
    return matches;
}

/* Reads the current row. Returns false at the end of the rows with the wanted value. */
static bool
read_row_place(struct store_matches *matches, struct late_place *place_out)
{
    size_t prefix = matches->first.size - 8;
    struct bytes key = matches->at_row ? rocks_row(matches->rows).key : BYTES_NONE;
    matches->at_row = matches->at_row && key.size > prefix + 8 &&
                      memcmp(key.data, matches->first.bytes, prefix) == 0;
    if (matches->at_row) {
        place_out->created_at = (int64_t)get_be64(key.data + prefix);
        place_out->id = bytes_make(key.data + prefix + 8, key.size - prefix - 8);
        QO_ASSERT(place_out->id.size <= QO_ID_MAX);
    }
    return matches->at_row;
}

static void
move_to_next_row(struct store_matches *matches)
{
    matches->at_row =
        matches->descending ? rocks_previous(matches->rows) : rocks_next(matches->rows);
}

/* Moves to the next row, written or late. Returns false at the end. */
static bool
next_match_row(struct store_matches *matches)
{
    struct late_place written;
    const struct late_place *late = next_late(matches);
    bool at_row = read_row_place(matches, &written);
    if (!at_row && late == NULL) {
        return false;
    }
    int order = !at_row ? 1 : late == NULL ? -1 : compare_match_places(matches, &written, late);
    const struct late_place *next = order <= 0 ? &written : late;
    QO_ASSERT(next->id.size <= sizeof matches->id);
    memcpy(matches->id, next->id.data, next->id.size);
    matches->of.id = bytes_make(matches->id, next->id.size);
    matches->of.created_at = next->created_at;
    if (order <= 0) {
        move_to_next_row(matches);
    }
    skip_late_rows(matches, &matches->of);
    return true;
}

bool
store_matches_next(struct store_matches *matches, uint32_t *looks, struct bytes *id_out,
                   struct bytes *record_out)
{
    struct order_record record;
    while (*looks > 0 && matches->skipped < STORE_SIEVE_ROWS_MAX && next_match_row(matches)) {
        if (matches->sieve != NULL && !store_sieve_passes(matches->sieve, matches->of.id)) {
            matches->skipped++;
            continue;
        }
        --*looks;
        /* Compares the creation time too, because a new order may reuse the id of a removed one. */
        if (view_find_order(matches->view, matches->of.id, "is in an index", &matches->record,
                            &record) &&
            record.created_at == matches->of.created_at &&
            match_finds(matches->index->form, record.attributes,
                        index_name_in(matches->index, record.attributes), matches->of.value)) {
            *id_out = matches->of.id;
            *record_out = buf_bytes(&matches->record);
            return true;
        }
    }
    return false;
}

void
store_matches_narrow(struct store_matches *matches, const struct store_sieve *sieve)
{
    matches->sieve = sieve;
}

bool
store_matches_place(const struct store_matches *matches, struct store_indexed *place_out)
{
    *place_out = matches->of;
    return matches->at_row || next_late(matches) != NULL;
}

void
store_matches_end(struct store_matches *matches)
{
    rocks_walk_end(matches->rows);
    buf_free(&matches->record);
    arena_free(&matches->arena);
    mem_free(matches);
}

/* -- Filling a new index ------------------------------------------------------------------- */

bool
store_index_complete(struct store_view *view, uint16_t machine, uint16_t attribute)
{
    struct key key = key_filling(machine, attribute);
    struct buf value = {0};
    bool filling = row_get(view->store->rocks, view->snapshot, FAMILY_META, &key, &value);
    buf_free(&value);
    return !filling;
}

static void
put_filling(struct batch *batch, const struct key *key, uint64_t next_seq, uint64_t last_seq)
{
    uint8_t value[1 + 8 + 8] = {KEY_FORMAT};
    put_le64(value + 1, next_seq);
    put_le64(value + 9, last_seq);
    batch_put(batch, FAMILY_META, key, bytes_make(value, sizeof value));
}

static void
check_filling(struct rocks_row row)
{
    if (row.key.size != key_filling(0, 0).size || row.value.size != 17 ||
        row.value.data[0] != KEY_FORMAT) {
        qo_fatal(FATAL_CORRUPT, "store: the state of a new index does not decode");
    }
}

struct store_index_builds
store_index_builds(struct store_view *view)
{
    struct store_index_builds builds = {0};
    struct key first = key_filling(0, 0), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {
        .family = FAMILY_META, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(view->store->rocks, &range);
    for (bool found = rocks_seek(rows, &first); found; found = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        check_filling(row);
        builds.count++;
        builds.backlog += get_le64(row.value.data + 9) + 1 - get_le64(row.value.data + 1);
    }
    rocks_walk_end(rows);
    return builds;
}

void
index_defined(struct store *store, const struct definition *definition)
{
    const struct machine_indexes *indexes = definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    /* Earlier commands of the same log entry may have created orders, too. */
    uint64_t last_seq = store->event_run_count > 0
                            ? store->event_run_seq + store->event_run_count - 1
                            : store->applied.seq;
    for (uint32_t i = 0; i < count; i++) {
        /* The first definition of a machine has no orders yet. */
        if (indexes->items[i].since == definition->number && indexes->first != definition->number) {
            struct key key = key_filling(definition->machine_number, indexes->items[i].number);
            put_filling(&store->batch, &key, 1, last_seq);
        }
    }
}

/* A row that was added to a new index, for correct_rows(). */
struct filled {
    struct key key;
    uint8_t id_size, id[QO_ID_MAX];
};

/* Returns the number of rows. */
static uint32_t
put_index_rows(struct batch *batch, struct buf *filled, struct store_indexed *row,
               const struct machine_index *index, struct bytes id,
               const struct order_record *record)
{
    static const uint8_t format = KEY_FORMAT;
    struct match_values values;
    match_values_read(index->form, record->attributes, index_name_in(index, record->attributes),
                      &values);
    for (uint32_t i = 0; i < values.count; i++) {
        row->value = values.of[i];
        row->created_at = record->created_at;
        row->id = id;
        struct key key = key_indexed(row);
        batch_put(batch, FAMILY_INDEX, &key, bytes_make(&format, 1));
        struct filled one = {.key = key, .id_size = (uint8_t)id.size};
        memcpy(one.id, id.data, id.size);
        buf_append(filled, &one, sizeof one);
    }
    uint32_t count = values.count;
    match_values_free(&values);
    return count;
}

/* An event or an order costs one unit of the budget, or one for each of its rows. */
static void
spend(uint32_t *budget, uint32_t rows)
{
    uint32_t cost = rows > 1 ? rows : 1;
    *budget -= cost < *budget ? cost : *budget;
}

/* Adds the rows of the orders that were created by the events from `next` to `last`. Stops when
 * `*budget` is spent. Returns the seq at which the next call continues. */
static uint64_t
fill_with_events(struct store_view *view, struct batch *batch, struct buf *filled,
                 struct store_indexed *row, uint64_t next, uint64_t last, uint32_t *budget)
{
    struct store_events *events = store_events_begin(view, next, true);
    const struct machine_index *index = index_of(view->store, row->machine, row->attribute);
    struct buf encoded = {0};
    struct event_record event;
    while (*budget > 0 && next <= last) {
        if (!view_next_event(events, &event)) {
            next = last + 1; /* Retention has removed the remaining events. */
            break;
        }
        struct order_record record;
        bool has_rows = event.version == 1 &&
                        registry_get(view->store->registry, REGISTRY_PUBLISHED, event.definition)
                                ->machine_number == row->machine &&
                        view_find_order(view, event.id, "has an event", &encoded, &record);
        spend(budget, has_rows ? put_index_rows(batch, filled, row, index, event.id, &record) : 0);
        next = event.seq + 1;
    }
    store_events_end(events);
    buf_free(&encoded);
    return next;
}

/* Finds the orders in the lists that the store keeps for each state, and adds their index rows. The
 * lists are sorted by the seq at which an order entered its state, so an order that changes its
 * state meanwhile moves to the end. Therefore the filling must continue to the end of the lists,
 * and cannot stop at a fixed seq. It can continue the work of fill_with_events(), because no order
 * enters a state before its creation. */
static uint64_t
fill_with_lists(struct store_view *view, struct batch *batch, struct buf *filled,
                struct store_indexed *row, uint64_t next, uint64_t *last, uint32_t *budget)
{
    struct store_list *list = store_list_begin(view, row->machine, RECORD_NONE, next - 1);
    const struct machine_index *index = index_of(view->store, row->machine, row->attribute);
    struct buf encoded = {0};
    struct list_key listed;
    struct bytes id;
    bool end;
    while (*budget > 0 && list_next_row(list, &listed, &id)) {
        struct order_record record;
        bool has_rows = list_row_alive(view, &listed, id, &encoded);
        bool decoded = !has_rows || order_record_decode(buf_bytes(&encoded), &record);
        QO_ASSERT(decoded);
        spend(budget, has_rows ? put_index_rows(batch, filled, row, index, id, &record) : 0);
    }
    next = store_list_position(list, &end) + 1;
    *last = end ? next - 1 : view->applied.seq;
    store_list_end(list);
    buf_free(&encoded);
    return next;
}

/* The rows that an order should have in an index. */
struct current_rows {
    struct bytes id;
    struct buf record, keys; /* struct key, sorted. */
};

static int
compare_index_keys(const void *a, const void *b)
{
    return segments_compare(a, b);
}

/* Reports whether the order of this row exists and has the row's value. The rows of an order are
 * adjacent, so it is read only once. */
static bool
is_current(struct store_view *view, const struct store_indexed *of, const struct filled *filled,
           struct current_rows *current)
{
    const struct bytes id = bytes_make(filled->id, filled->id_size);
    if (!bytes_equal(id, current->id)) {
        struct order_record record;
        current->id = id;
        buf_clear(&current->record);
        buf_clear(&current->keys);
        if (store_view_get_order(view, id, &current->record) &&
            order_record_decode(buf_bytes(&current->record), &record)) {
            index_list_keys(view->store, *of, id, &record, &current->keys);
        }
        if (current->keys.size > 0) {
            qsort(current->keys.data, current->keys.size / sizeof(struct key), sizeof(struct key),
                  compare_index_keys);
        }
    }
    return current->keys.size > 0 &&
           bsearch(&filled->key, current->keys.data, current->keys.size / sizeof(struct key),
                   sizeof(struct key), compare_index_keys) != NULL;
}

/* Compares the rows in `filled` with the current records. If the rows were just put (`present`),
 * deletes the stale ones. If they were just deleted, restores those whose value has returned. Only
 * the rows that this call has changed remain in `filled`. They need another call, because their
 * orders may have changed again. The state thread maintains all other rows from now on. */
static void
correct_rows(struct store *store, const struct store_indexed *of, struct buf *filled, bool present)
{
    static const uint8_t format = KEY_FORMAT;
    struct store_view *view = store_view_begin(store);
    struct batch batch = {0};
    struct current_rows current = {0};
    struct buf changed = {0};
    for (size_t at = 0; at < filled->size; at += sizeof(struct filled)) {
        const struct filled *one = (const void *)(filled->data + at);
        if (is_current(view, of, one, &current) == present) {
            continue;
        }
        if (present) {
            batch_delete(&batch, FAMILY_INDEX, &one->key);
        } else {
            batch_put(&batch, FAMILY_INDEX, &one->key, bytes_make(&format, 1));
        }
        buf_append(&changed, one, sizeof *one);
    }
    if (changed.size > 0) {
        rocks_write(store->rocks, &batch);
    }
    buf_free(filled);
    *filled = changed;
    batch_free(&batch);
    buf_free(&current.record);
    buf_free(&current.keys);
    store_view_end(view);
}

/* Logs a step from seq `before` to `next` if it is the first or the last, or passes a tenth. */
static void
log_build(const struct store *store, const struct store_indexed *row, uint64_t before,
          uint64_t next, uint64_t last)
{
    const struct machine_index *index = index_of(store, row->machine, row->attribute);
    struct bytes machine =
        machine_name(registry_get(store->registry, REGISTRY_PUBLISHED, index->all->first)->machine);
    if (next > last) {
        log_line(LOG_INFO, "index_built", "machine=%.*s attribute=%.*s", BYTES_FORMAT(machine),
                 BYTES_FORMAT(index->name));
    } else if (before == 1 || (before - 1) * 10 / last != (next - 1) * 10 / last) {
        log_line(LOG_INFO, "index_building", "machine=%.*s attribute=%.*s percent=%llu",
                 BYTES_FORMAT(machine), BYTES_FORMAT(index->name),
                 (unsigned long long)((next - 1) * 100 / last));
    }
}

/* Below FEATURE_INDEX_FROM_LISTS, an earlier release may continue the filling after a rollback. It
 * reads the events unless some were removed, and would miss the orders that were created before the
 * position in the lists, but have entered their state after it. */
static bool
fills_from_lists(struct store_view *view, uint16_t machine)
{
    return view->applied.level >= FEATURE_INDEX_FROM_LISTS ||
           keep_first(store_view_keep(view), machine) > 0;
}

/* Continues to fill the index that a row of `meta` describes. */
static void
fill_index(struct store *store, struct store_view *view, struct key *key, struct bytes value,
           uint32_t *budget)
{
    struct batch batch = {0};
    struct store_indexed row = {.machine = get_be16(key->bytes + 1),
                                .attribute = get_be16(key->bytes + 3)};
    uint64_t next = get_le64(value.data + 1), last = get_le64(value.data + 9);
    const uint64_t before = next;
    struct buf filled = {0};
    next = fills_from_lists(view, row.machine)
               ? fill_with_lists(view, &batch, &filled, &row, next, &last, budget)
               : fill_with_events(view, &batch, &filled, &row, next, last, budget);
    rocks_write(store->rocks, &batch);
    for (uint32_t round = 0; filled.size > 0 && round < QO_INDEX_CORRECTIONS_MAX; round++) {
        correct_rows(store, &row, &filled, true);
        correct_rows(store, &row, &filled, false);
    }
    /* The progress is written last, because a valid row may be missing during the corrections. */
    if (next > last) {
        batch_delete(&batch, FAMILY_META, key);
    } else {
        put_filling(&batch, key, next, last);
    }
    rocks_write(store->rocks, &batch);
    log_build(store, &row, before, next, last);
    buf_free(&filled);
    batch_free(&batch);
}

bool
store_fill_indexes(struct store *store, uint32_t events_max)
{
    struct store_view *view = store_view_begin(store);
    struct key first = key_filling(0, 0), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {
        .family = FAMILY_META, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    uint32_t budget = events_max;
    const bool had_work = rocks_seek(rows, &first);
    for (bool found = had_work; found && budget > 0; found = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        struct key key = {.size = (uint32_t)row.key.size};
        check_filling(row);
        memcpy(key.bytes, row.key.data, row.key.size);
        fill_index(store, view, &key, row.value, &budget);
    }
    rocks_walk_end(rows);
    store_view_end(view);
    return had_work;
}
