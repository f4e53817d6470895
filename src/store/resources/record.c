/* See store/resource.h. Thread: any; pure.
 *
 *   record    capacity:le64 held:le64 count:u8 (holder:bytes8)* history?
 *   history   link capacity put_at     varints (varint.h); `link` is 2 * seq + is_cut
 *   idle row  history
 *
 * `count` is the number of holders. A resource has either its own capacity or that of its kind. In
 * the second case, `capacity` contains a placeholder, the initial capacity: 0 if orders hold the
 * kind in quantities (3 mugs), and 1 if they hold it by name (driver d-7). A resource's own
 * capacity may happen to equal the placeholder. The highest bit of `count` is then set, to show
 * that `capacity` is a real value. Below LEVEL_6, this is done only if the kind has a different
 * capacity.
 */
#include "store/resource.h"

#include "common/assert.h"
#include "common/hash.h"
#include "varint.h"

enum { OWN_CAPACITY = 0x80, IDLE_KIND = 0x8000 };
static_assert(QO_CLUSTER_KINDS_MAX < IDLE_KIND, "no kind has the number of idle rows");
static_assert(QO_RESOURCE_HOLDERS_MAX < OWN_CAPACITY, "the highest bit of the count is free");

/* Returns the capacity that a kind has as long as no other one is stored for it. */
static int64_t
initial_capacity(const struct resource_kind *kind)
{
    return kind->counts ? 0 : 1;
}

bool
resource_kind_decode(struct bytes row, struct resource_kind *kind)
{
    struct resource_record record;
    kind->capacity = initial_capacity(kind);
    bool decodes = resource_record_decode(row, kind, &record);
    kind->capacity = record.capacity;
    return decodes;
}

void
resource_history_encode(const struct resource_history *history, struct buf *out)
{
    uint8_t *at = buf_reserve(out, 3 * (size_t)VARINT_MAX);
    at = varint_put(at, history->seq << 1 | history->is_cut);
    at = varint_put(at, (uint64_t)history->capacity);
    at = varint_put(at, (uint64_t)history->put_at);
    out->size = (size_t)(at - out->data);
}

static void
read_history(struct cursor *cursor, struct resource_history *history)
{
    uint64_t link = varint_read(cursor);
    history->is_present = true;
    history->is_cut = (link & 1) != 0;
    history->seq = link >> 1;
    history->capacity = (int64_t)varint_read(cursor);
    history->put_at = (int64_t)varint_read(cursor);
}

void
resource_record_encode(const struct resource_record *record, const struct resource_kind *kind,
                       struct buf *out)
{
    const int64_t initial = initial_capacity(kind);
    int64_t capacity = record->has_own_capacity ? record->capacity : initial;
    bool marked = record->has_own_capacity && capacity == initial &&
                  (kind->keeps_own_capacity || kind->capacity != initial);
    QO_PRE(record->capacity >= 0 && record->held >= 0);
    QO_PRE(record->holders_count <= QO_RESOURCE_HOLDERS_MAX);
    if (record->held == 0 && capacity == initial && !marked) {
        return;
    }
    buf_put_le64(out, (uint64_t)capacity);
    buf_put_le64(out, (uint64_t)record->held);
    buf_put_u8(out, (uint8_t)(record->holders_count | (marked ? OWN_CAPACITY : 0)));
    for (uint32_t i = 0; i < record->holders_count; i++) {
        buf_put_bytes8(out, record->holders[i]);
    }
    if (record->history.is_present) {
        resource_history_encode(&record->history, out);
    }
}

bool
resource_record_decode(struct bytes encoded, const struct resource_kind *kind,
                       struct resource_record *record)
{
    /* The array of holders stays uninitialised, because it is large and usually empty. */
    record->has_row = encoded.data != NULL;
    record->history = (struct resource_history){.is_present = false};
    record->capacity = kind->capacity;
    record->has_own_capacity = false;
    record->held = 0;
    record->holders_count = 0;
    if (encoded.data == NULL) {
        return true;
    }
    struct cursor cursor = cursor_of(encoded);
    int64_t capacity = (int64_t)cursor_le64(&cursor);
    record->held = (int64_t)cursor_le64(&cursor);
    uint8_t count = cursor_u8(&cursor);
    record->holders_count = count & (OWN_CAPACITY - 1);
    if ((count & OWN_CAPACITY) != 0 || capacity != initial_capacity(kind)) {
        record->has_own_capacity = true;
        record->capacity = capacity;
    }
    if (cursor.failed || record->holders_count > QO_RESOURCE_HOLDERS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < record->holders_count; i++) {
        record->holders[i] = cursor_bytes8(&cursor);
    }
    if (kind->counts && !cursor_done(&cursor)) {
        read_history(&cursor, &record->history);
    }
    return cursor_done(&cursor) && record->capacity >= 0 && record->held >= 0;
}

/* -- Finding the history ------------------------------------------------------------------- */

struct resource_idle_key
resource_idle_key(uint16_t kind, struct bytes name)
{
    struct resource_idle_key key = {.kind = kind | IDLE_KIND};
    const struct sha256 hash = hash_sha256(name);
    memcpy(key.name, hash.bytes, sizeof key.name);
    return key;
}

/* Leaves `history` unchanged if the resource has no idle row. */
static void
load_idle_history(uint16_t kind, struct bytes name, const struct resource_rows *rows,
                  struct resource_history *history)
{
    const struct resource_idle_key key = resource_idle_key(kind, name);
    struct bytes row = rows->read(rows->context, key.kind, bytes_make(key.name, sizeof key.name));
    if (row.data != NULL) {
        struct cursor cursor = cursor_of(row);
        read_history(&cursor, history);
        if (!cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "the idle row of a resource does not decode");
        }
    }
}

/* Returns the history of the default capacity, which has only puts. */
static struct resource_history
load_default_history(uint16_t kind, const struct resource_rows *rows)
{
    const struct resource_kind initial = {.counts = true};
    struct resource_record record;
    if (!resource_record_decode(rows->read(rows->context, kind, BYTES_NONE), &initial, &record)) {
        qo_fatal(FATAL_CORRUPT, "the row of a kind of resources does not decode");
    }
    return record.history.is_present ? record.history
                                     : (struct resource_history){.is_present = true,
                                                                 .is_cut = record.has_row,
                                                                 .capacity = record.capacity};
}

void
resource_history_load(struct resource_record *record, uint16_t kind, struct bytes name,
                      const struct resource_rows *rows)
{
    struct resource_history *history = &record->history;
    if (!record->has_row && name.size > 0) {
        load_idle_history(kind, name, rows, history);
    }
    if (!history->is_present && record->has_own_capacity) {
        *history = (struct resource_history){
            .is_present = true, .is_cut = true, .capacity = record->capacity};
    } else if (!history->is_present) {
        *history = load_default_history(kind, rows);
        history->is_cut = history->is_cut || record->has_row;
    } else if (!record->has_own_capacity && history->capacity != record->capacity) {
        history->put_at = load_default_history(kind, rows).put_at;
    }
}
