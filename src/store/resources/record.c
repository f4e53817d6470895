/* See store/resource.h. Thread: any; pure.
 *
 *   record  capacity:le64 held:le64 count:u8 (holder:bytes8)*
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

enum { OWN_CAPACITY = 0x80 };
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
}

bool
resource_record_decode(struct bytes encoded, const struct resource_kind *kind,
                       struct resource_record *record)
{
    /* The array of holders stays uninitialised, because it is large and usually empty. */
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
    return cursor_done(&cursor) && record->capacity >= 0 && record->held >= 0;
}
