/* See store/forget.h. Thread: the header names it for each function.
 *
 * To forget an order means to erase its personal data. The table shows the key and the value of two
 * kinds of rows: 'G' 0 for an order that waits to be forgotten, and 'G' 1 for a forgotten order.
 * Each value begins with a format byte (keys.h), which is not shown.
 *
 *   'G' 0 id   next_version:le64 actor:bytes16 reason:bytes16
 *   'G' 1 id   version:le64 seq:le64 at:le64 refusals:le64
 *   'G' 2      next_seq:le64 end_seq:le64 (struct store_repair)
 */
#include "store/forget.h"

#include <stdlib.h>

#include "bounds.h"
#include "common/assert.h"
#include "forget_commit.h"
#include "lists/runs.h"
#include "rows.h"
#include "store_state.h"

/* -- Replacing events ---------------------------------------------------------------------- */

/* An item of store->replaced: an event that is being replaced. Its new bytes are in
 * store->replaced_bytes, from offset `at` on. */
struct replaced_event {
    uint64_t seq;
    size_t at, size;
};

uint32_t
store_replaced_max(void)
{
    return REPLACED_MAX;
}

void
store_replace_event(struct store *store, uint64_t seq, struct bytes event)
{
    QO_PRE(seq >= 1 && seq <= store->applied.seq);
    const struct replaced_event replaced = {seq, store->replaced_bytes.size, event.size};
    buf_append(&store->replaced_bytes, event.data, event.size);
    buf_append(&store->replaced, &replaced, sizeof replaced);
}

/* Sorts by seq. If an event is replaced several times, only its last replacement must be written.
 * take_replacement() uses the first one that it finds, so the last replacement is sorted first. */
static int
compare_replaced(const void *left, const void *right)
{
    const struct replaced_event *a = left, *b = right;
    return a->seq != b->seq ? (a->seq < b->seq ? -1 : 1) : (a->at < b->at) - (a->at > b->at);
}

struct replacing {
    const struct replaced_event *next, *end;
    const uint8_t *bytes;
};

/* Returns the new bytes of event `seq`, or BYTES_NONE if it is not replaced. */
static struct bytes
take_replacement(struct replacing *replacing, uint64_t seq)
{
    struct bytes found = BYTES_NONE;
    while (replacing->next < replacing->end && replacing->next->seq <= seq) {
        if (replacing->next->seq == seq && found.data == NULL) {
            found = bytes_make(replacing->bytes + replacing->next->at, replacing->next->size);
        }
        replacing->next++;
    }
    return found;
}

/* Rewrites the row that contains the next event to be replaced. One row stores several consecutive
 * events, and is called a run (lists/runs.h). */
static void
rewrite_run(struct store *store, struct rocks_walk *events, struct replacing *replacing)
{
    struct key at = key_event(replacing->next->seq), first = {.size = 0};
    uint64_t seq;
    struct bytes event;
    if (!rocks_seek_back(events, &at) || !key_event_decode(rocks_row(events).key, &seq)) {
        qo_fatal(FATAL_CORRUPT, "event %llu is missing", (unsigned long long)replacing->next->seq);
    }
    first = key_event(seq);
    /* A cleaning that covers a later event than the newest committed one covers this commit. */
    struct key block = key_rewritten(seq / REWRITTEN_BLOCK_EVENTS);
    batch_put_number(&store->batch, &block, store->applied.seq + 1);
    struct cursor run = run_open(rocks_row(events).value);
    run_begin(&store->event_run);
    while (run_next_event(&run, &event)) {
        struct bytes replacement = take_replacement(replacing, seq++);
        run_add_event(&store->event_run, replacement.data == NULL ? event : replacement);
    }
    row_put(store, FAMILY_EVENTS, &first, buf_bytes(&store->event_run));
}

void
replaced_events_commit(struct store *store)
{
    QO_PRE(store->event_run_count == 0);
    size_t count = store->replaced.size / sizeof(struct replaced_event);
    union {
        uint8_t *bytes;
        struct replaced_event *events;
    } replaced = {.bytes = store->replaced.data};
    qsort(replaced.events, count, sizeof *replaced.events, compare_replaced);
    struct replacing replacing = {replaced.events, replaced.events + count,
                                  store->replaced_bytes.data};
    struct rocks_walk *events =
        rocks_walk(store->rocks, &(struct rocks_range){.family = FAMILY_EVENTS});
    while (replacing.next < replacing.end) {
        const struct replaced_event *before = replacing.next;
        rewrite_run(store, events, &replacing);
        QO_ASSERT(replacing.next > before); /* The run contains the event. */
    }
    rocks_walk_end(events);
    buf_clear(&store->replaced);
    buf_clear(&store->replaced_bytes);
}

void
store_write_indexed(struct store *store, const struct store_indexed *row)
{
    static const uint8_t format = KEY_FORMAT;
    struct key key = key_indexed(row);
    row_put(store, FAMILY_INDEX, &key, bytes_make(&format, 1));
}

/* -- Rows ---------------------------------------------------------------------------------- */

void
store_put_waiting(struct store *store, struct bytes id, const struct store_waiting *waiting)
{
    QO_PRE(waiting->next_version >= 1);
    struct key key = key_forget(STORE_WAITING, id);
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    buf_put_le64(&store->scratch, waiting->next_version);
    buf_put_bytes16(&store->scratch, waiting->actor);
    buf_put_bytes16(&store->scratch, waiting->reason);
    row_put(store, FAMILY_INDEX, &key, buf_bytes(&store->scratch));
}

void
store_delete_waiting(struct store *store, struct bytes id)
{
    struct key key = key_forget(STORE_WAITING, id);
    row_delete(store, &key);
}

static void
check_decoded(const struct cursor *cursor, struct bytes id)
{
    if (!cursor_done(cursor)) {
        qo_fatal(FATAL_CORRUPT, "store: the row of forgotten order '%.*s' does not decode",
                 BYTES_FORMAT(id));
    }
}

bool
store_get_waiting(struct store *store, struct bytes id, struct buf *bytes,
                  struct store_waiting *waiting)
{
    struct key key = key_forget(STORE_WAITING, id);
    buf_clear(bytes);
    if (!row_get(store->rocks, NULL, FAMILY_INDEX, &key, bytes)) {
        return false;
    }
    struct cursor cursor = cursor_of(buf_bytes(bytes));
    waiting->next_version = cursor_le64(&cursor);
    waiting->actor = cursor_bytes16(&cursor);
    waiting->reason = cursor_bytes16(&cursor);
    if (waiting->actor.size == 0) {
        waiting->actor = BYTES_NONE;
    }
    check_decoded(&cursor, id);
    return true;
}

bool
store_view_is_waiting(struct store_view *view, struct bytes id)
{
    struct key key = key_forget(STORE_WAITING, id);
    struct buf bytes = {0};
    bool found = row_get(view->store->rocks, view->snapshot, FAMILY_INDEX, &key, &bytes);
    buf_free(&bytes);
    return found;
}

void
store_put_forgotten(struct store *store, struct bytes id, const struct store_forgotten *forgotten)
{
    store->erases = true;
    struct key key = key_forget(STORE_FORGOTTEN, id);
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    buf_put_le64(&store->scratch, forgotten->version);
    buf_put_le64(&store->scratch, forgotten->seq);
    buf_put_le64(&store->scratch, (uint64_t)forgotten->at);
    buf_put_le64(&store->scratch, forgotten->refusals);
    row_put(store, FAMILY_INDEX, &key, buf_bytes(&store->scratch));
}

void
store_delete_forgotten(struct store *store, struct bytes id)
{
    struct key key = key_forget(STORE_FORGOTTEN, id);
    row_delete(store, &key);
    store_needs_cleaning(store); /* The id is still in the files. */
}

void
store_needs_cleaning(struct store *store)
{
    store->removes_more = true; /* Unlike `erases`, this is stored with the commit. */
}

static bool
get_forgotten(struct store *store, const struct rocks_snapshot *snapshot, struct bytes id,
              struct store_forgotten *forgotten)
{
    struct key key = key_forget(STORE_FORGOTTEN, id);
    struct buf bytes = {0};
    bool found = row_get(store->rocks, snapshot, FAMILY_INDEX, &key, &bytes);
    if (found) {
        struct cursor cursor = cursor_of(buf_bytes(&bytes));
        forgotten->version = cursor_le64(&cursor);
        forgotten->seq = cursor_le64(&cursor);
        forgotten->at = (int64_t)cursor_le64(&cursor);
        forgotten->refusals = cursor_le64(&cursor);
        check_decoded(&cursor, id);
    }
    buf_free(&bytes);
    return found;
}

bool
store_get_forgotten(struct store *store, struct bytes id, struct store_forgotten *forgotten)
{
    return get_forgotten(store, NULL, id, forgotten);
}

bool
store_view_get_forgotten(struct store_view *view, struct bytes id,
                         struct store_forgotten *forgotten)
{
    return get_forgotten(view->store, view->snapshot, id, forgotten);
}

/* -- The repair ---------------------------------------------------------------------------- */

enum { ROW_REPAIR = STORE_FORGOTTEN + 1 };

void
store_put_forget_mark(struct store *store, uint16_t machine, const struct store_forget_mark *mark)
{
    struct key key = key_forget_mark(machine);
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    buf_put_le64(&store->scratch, mark->next_seq);
    buf_put_le32(&store->scratch, mark->reclassified);
    row_put(store, FAMILY_META, &key, buf_bytes(&store->scratch));
}

struct store_forget_mark
store_view_forget_mark(struct store_view *view, uint16_t machine)
{
    struct key key = key_forget_mark(machine);
    struct store_forget_mark mark = {0, 0};
    struct buf value = {0};
    if (row_get(view->store->rocks, view->snapshot, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        mark.next_seq = cursor_le64(&cursor);
        mark.reclassified = cursor_le32(&cursor);
        if (!cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "store: the mark of machine %u does not decode", machine);
        }
    }
    buf_free(&value);
    return mark;
}

void
store_put_repair(struct store *store, const struct store_repair *repair)
{
    struct key key = key_forget(ROW_REPAIR, BYTES_NONE);
    uint8_t value[1 + 8 + 8] = {KEY_FORMAT};
    if (repair->next_seq >= repair->end_seq) {
        row_delete(store, &key);
        return;
    }
    put_le64(value + 1, repair->next_seq);
    put_le64(value + 9, repair->end_seq);
    row_put(store, FAMILY_INDEX, &key, bytes_make(value, sizeof value));
}

bool
store_get_repair(struct store *store, struct store_view *view, struct store_repair *repair)
{
    struct key key = key_forget(ROW_REPAIR, BYTES_NONE);
    struct buf bytes = {0};
    bool found =
        row_get(store->rocks, view == NULL ? NULL : view->snapshot, FAMILY_INDEX, &key, &bytes);
    if (found) {
        struct cursor cursor = cursor_of(buf_bytes(&bytes));
        repair->next_seq = cursor_le64(&cursor);
        repair->end_seq = cursor_le64(&cursor);
        if (!cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "store: the row of the repair does not decode");
        }
    }
    buf_free(&bytes);
    return found;
}

void
store_put_digest_base(struct store *store, uint64_t seq)
{
    struct key key = key_meta(META_DIGEST_BASE);
    batch_put_number(&store->batch, &key, seq);
}

uint64_t
store_get_digest_base(struct store *store)
{
    struct key key = key_meta(META_DIGEST_BASE);
    return row_get_number(store->rocks, NULL, &key);
}

/* -- All rows of a kind -------------------------------------------------------------------- */

struct store_forgets {
    struct rocks_walk *rows;
    bool at_row; /* The iterator `rows` is at a row. */
    bool given;  /* The caller already has the id of this row. */
};

struct store_forgets *
store_forgets_begin(struct store_view *view, enum store_forget_kind kind, struct bytes after)
{
    struct store_forgets *forgets = mem_zalloc(sizeof *forgets);
    struct key first = key_forget((uint8_t)kind, after),
               end = key_behind_prefix(&first, KEY_FORGET_ID);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .end = &end};
    forgets->rows = rocks_walk(view->store->rocks, &range);
    forgets->at_row = rocks_seek(forgets->rows, &first);
    forgets->given = forgets->at_row && after.data != NULL &&
                     bytes_equal(rocks_row(forgets->rows).key, bytes_make(first.bytes, first.size));
    return forgets;
}

bool
store_forgets_next(struct store_forgets *forgets, struct bytes *id_out)
{
    /* The previous call did not advance the iterator, so that the id it returned stayed valid. */
    if (forgets->given) {
        forgets->at_row = rocks_next(forgets->rows);
    }
    forgets->given = forgets->at_row;
    if (forgets->at_row) {
        struct bytes key = rocks_row(forgets->rows).key;
        *id_out = bytes_make(key.data + KEY_FORGET_ID, key.size - KEY_FORGET_ID);
    }
    return forgets->at_row;
}

void
store_forgets_end(struct store_forgets *forgets)
{
    rocks_walk_end(forgets->rows);
    mem_free(forgets);
}
