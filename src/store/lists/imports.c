/*
 * See store/imports.h. Thread: the header names it for each function.
 *
 * Rows of `meta`:
 *   'T'                         the seq of the last import
 *   'T' 0 machine:be16 day:be64 the batches of imports that are dated on this day, in UTC
 *   'T' 1                       the seq of the last import that a row of batches includes
 *   'T' 2                       the batches of imports whose machines and dates are unknown
 * A batch is first_seq:le64 last_seq:le64 earliest:le64 latest:le64. No row has an id or a value of
 * an order. Retention removes none, because a live order can outlast its events.
 *
 * Releases up to 0.7.0 write only 'T', and may do so again after a rollback. So if 'T' is above
 * 'T' 1, the seqs in between can have imports of any machine and date.
 */
#include "store/imports.h"

#include <stdlib.h>

#include "common/assert.h"
#include "rows.h"
#include "store_state.h"

#define DAY_US (INT64_C(24) * 60 * 60 * 1000 * 1000)

enum {
    ROW_BATCHES_MAX = 8, /* With more, the two closest batches become one. */
    BATCH_GAP_MAX = 64,  /* An import joins a batch that has ended at most this many seqs before. */
    BATCH_BYTES = 4 * 8,
};

/* Neighbouring imports: the range of their seqs, and that of their times. */
struct import_batch {
    struct store_span seqs;
    int64_t earliest, latest;
};

struct import_row {
    struct import_batch batches[ROW_BATCHES_MAX + 1]; /* Sorted by seq. */
    uint32_t count;
};

/* An item of store->imported. */
struct import {
    uint64_t seq;
    int64_t entered_at;
    uint16_t machine;
};

static uint64_t
day_of(int64_t time)
{
    return time < 0 ? 0 : (uint64_t)(time / DAY_US);
}

/* `value` has no format byte. */
static struct import_row
decode_row(struct bytes value)
{
    struct import_row row = {.count = (uint32_t)(value.size / BATCH_BYTES)};
    if (value.size % BATCH_BYTES != 0 || value.size / BATCH_BYTES > ROW_BATCHES_MAX) {
        qo_fatal(FATAL_CORRUPT, "store: a row of imports does not decode");
    }
    for (size_t i = 0; i < row.count; i++) {
        const uint8_t *at = value.data + i * BATCH_BYTES;
        row.batches[i] = (struct import_batch){.seqs = {get_le64(at), get_le64(at + 8)},
                                               .earliest = (int64_t)get_le64(at + 16),
                                               .latest = (int64_t)get_le64(at + 24)};
    }
    return row;
}

static struct import_row
read_row(struct store *store, const struct rocks_snapshot *snapshot, const struct key *key)
{
    struct buf value = {0};
    (void)row_get(store->rocks, snapshot, FAMILY_META, key, &value);
    const struct import_row row = decode_row(buf_bytes(&value));
    buf_free(&value);
    return row;
}

static void
write_row(struct store *store, const struct key *key, const struct import_row *row)
{
    uint8_t value[ROW_BATCHES_MAX * BATCH_BYTES];
    QO_PRE(row->count <= ROW_BATCHES_MAX);
    for (size_t i = 0; i < row->count; i++) {
        uint8_t *at = value + i * BATCH_BYTES;
        put_le64(at, row->batches[i].seqs.first);
        put_le64(at + 8, row->batches[i].seqs.last);
        put_le64(at + 16, (uint64_t)row->batches[i].earliest);
        put_le64(at + 24, (uint64_t)row->batches[i].latest);
    }
    row_put_value(store, FAMILY_META, key, bytes_make(value, (size_t)row->count * BATCH_BYTES));
}

static uint64_t
gap_before(const struct import_row *row, uint32_t index)
{
    return row->batches[index].seqs.first - row->batches[index - 1].seqs.last;
}

static void
join_with_previous(struct import_row *row, uint32_t index)
{
    struct import_batch *joined = &row->batches[index - 1];
    const struct import_batch later = row->batches[index];
    joined->seqs.last = later.seqs.last;
    joined->earliest = later.earliest < joined->earliest ? later.earliest : joined->earliest;
    joined->latest = later.latest > joined->latest ? later.latest : joined->latest;
    row->count--;
    memmove(&row->batches[index], &row->batches[index + 1], (row->count - index) * sizeof later);
}

/* `batch` must follow all batches of the row. */
static void
append_batch(struct import_row *row, struct import_batch batch)
{
    QO_PRE(row->count == 0 || row->batches[row->count - 1].seqs.last < batch.seqs.first);
    uint32_t closest = row->count++;
    row->batches[closest] = batch;
    if (closest > 0 && gap_before(row, closest) <= BATCH_GAP_MAX) {
        join_with_previous(row, closest);
    } else if (row->count > ROW_BATCHES_MAX) {
        for (uint32_t i = 1; i < row->count; i++) {
            closest = gap_before(row, i) < gap_before(row, closest) ? i : closest;
        }
        join_with_previous(row, closest);
    }
}

/* Returns false if no earlier release has executed an import since this one has recorded its last
 * import. */
static bool
find_unrecorded(struct store *store, const struct rocks_snapshot *snapshot,
                struct import_batch *batch_out)
{
    const struct key last = key_meta(META_LAST_IMPORTED), recorded = key_imports(IMPORTS_RECORDED);
    *batch_out =
        (struct import_batch){.seqs = {row_get_number(store->rocks, snapshot, &recorded) + 1,
                                       row_get_number(store->rocks, snapshot, &last)},
                              .earliest = INT64_MIN,
                              .latest = INT64_MAX};
    return batch_out->seqs.first <= batch_out->seqs.last;
}

/* -- Writing ------------------------------------------------------------------------------- */

void
store_put_imported(struct store *store, uint64_t seq, uint16_t machine, int64_t entered_at)
{
    const struct import import = {.seq = seq, .entered_at = entered_at, .machine = machine};
    buf_append(&store->imported, &import, sizeof import);
}

static int
compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int
compare_rows(const struct import *a, const struct import *b)
{
    return a->machine != b->machine ? compare_numbers(a->machine, b->machine)
                                    : compare_numbers(day_of(a->entered_at), day_of(b->entered_at));
}

static int
compare_imports(const void *left, const void *right)
{
    const struct import *a = left, *b = right;
    int order = compare_rows(a, b);
    return order != 0 ? order : compare_numbers(a->seq, b->seq);
}

/* Adds the first of the sorted imports to its row, and all others of that row. Returns their
 * number. */
static size_t
record_day(struct store *store, const struct import *imports, size_t count)
{
    const struct key key = key_imports_of_day(imports->machine, day_of(imports->entered_at));
    struct import_row row = read_row(store, NULL, &key);
    size_t done = 0;
    for (; done < count && compare_rows(imports, &imports[done]) == 0; done++) {
        const struct import *one = &imports[done];
        append_batch(&row,
                     (struct import_batch){{one->seq, one->seq}, one->entered_at, one->entered_at});
    }
    write_row(store, &key, &row);
    return done;
}

static void
record_last_import(struct store *store, uint64_t seq)
{
    struct import_batch unrecorded;
    if (find_unrecorded(store, NULL, &unrecorded)) {
        const struct key key = key_imports(IMPORTS_UNDATED);
        struct import_row row = read_row(store, NULL, &key);
        append_batch(&row, unrecorded);
        write_row(store, &key, &row);
    }
    const struct key last = key_meta(META_LAST_IMPORTED), recorded = key_imports(IMPORTS_RECORDED);
    batch_put_number(&store->batch, &last, seq);
    batch_put_number(&store->batch, &recorded, seq);
}

void
imports_commit(struct store *store)
{
    struct import *imports = (void *)store->imported.data;
    size_t count = store->imported.size / sizeof *imports;
    if (count == 0) {
        return;
    }
    record_last_import(store, imports[count - 1].seq);
    qsort(imports, count, sizeof *imports, compare_imports);
    for (size_t done = 0; done < count;) {
        done += record_day(store, imports + done, count - done);
    }
    buf_clear(&store->imported);
}

/* -- Reading ------------------------------------------------------------------------------- */

uint64_t
store_view_last_imported(struct store_view *view)
{
    struct key key = key_meta(META_LAST_IMPORTED);
    return row_get_number(view->store->rocks, view->snapshot, &key);
}

/* Appends the seqs of a batch to `spans` if it can have imports of the period. An import is never
 * dated later than its event, so none of them precedes the period's events. */
static void
select_batch(const struct import_batch *batch, const struct store_period *period, struct buf *spans)
{
    struct store_span seqs = batch->seqs;
    seqs.first = seqs.first > period->events.first ? seqs.first : period->events.first;
    if (batch->earliest <= period->to && batch->latest >= period->from && seqs.first <= seqs.last) {
        buf_append(spans, &seqs, sizeof seqs);
    }
}

static void
select_batches(const struct import_row *row, const struct store_period *period, struct buf *spans)
{
    for (uint32_t i = 0; i < row->count; i++) {
        select_batch(&row->batches[i], period, spans);
    }
}

static void
select_dated(struct store_view *view, const struct store_period *period, struct buf *spans)
{
    const struct key first = key_imports_of_day(period->machine, day_of(period->from));
    const struct key end = key_imports_of_day(period->machine, day_of(period->to) + 1);
    const struct rocks_range range = {
        .family = FAMILY_META, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *days = rocks_walk(view->store->rocks, &range);
    for (bool found = rocks_seek(days, &first); found; found = rocks_next(days)) {
        struct bytes value = rocks_row(days).value;
        if (value.size == 0 || value.data[0] != KEY_FORMAT) {
            qo_fatal(FATAL_CORRUPT, "store: a row of imports has an unknown format");
        }
        const struct import_row row = decode_row(bytes_make(value.data + 1, value.size - 1));
        select_batches(&row, period, spans);
    }
    rocks_walk_end(days);
}

static void
select_undated(struct store_view *view, const struct store_period *period, struct buf *spans)
{
    const struct key key = key_imports(IMPORTS_UNDATED);
    const struct import_row row = read_row(view->store, view->snapshot, &key);
    struct import_batch unrecorded;
    select_batches(&row, period, spans);
    if (find_unrecorded(view->store, view->snapshot, &unrecorded)) {
        select_batch(&unrecorded, period, spans);
    }
}

static int
compare_spans(const void *left, const void *right)
{
    const struct store_span *a = left, *b = right;
    return compare_numbers(a->first, b->first);
}

/* Sorts the spans, and joins those that overlap or exceed the limit. Returns their new number. */
static uint32_t
join_spans(struct store_span *spans, size_t count)
{
    uint32_t kept = 1;
    qsort(spans, count, sizeof *spans, compare_spans);
    for (size_t i = 1; i < count; i++) {
        struct store_span *previous = &spans[kept - 1];
        if (spans[i].first > previous->last && kept < STORE_PERIOD_SPANS_MAX) {
            spans[kept++] = spans[i];
        } else if (spans[i].last > previous->last) {
            previous->last = spans[i].last;
        }
    }
    return kept;
}

struct store_spans
store_find_period(struct store_view *view, const struct store_period *period, struct arena *arena)
{
    struct store_spans result = {.count = 0};
    struct buf spans = {0};
    if (period->from > period->to) {
        return result;
    }
    if (period->events.first <= period->events.last) {
        buf_append(&spans, &period->events, sizeof period->events);
    }
    if (period->events.last < store_view_last_imported(view)) {
        select_dated(view, period, &spans);
        select_undated(view, period, &spans);
    }
    if (spans.size > 0) {
        result.count = join_spans((void *)spans.data, spans.size / sizeof *result.items);
        size_t size = result.count * sizeof *result.items;
        result.items = memcpy(arena_alloc(arena, size), spans.data, size);
    }
    buf_free(&spans);
    return result;
}
