/* Stores audit records by series and serial: see store/principals.h. Thread: the header names it
 * for each function. */
#include "bounds.h"
#include "common/assert.h"
#include "rows.h"
#include "store/principals.h"
#include "store_state.h"

/* The highest byte of the number in a key is the series, and the rest is the serial. */
#define SERIAL_BITS 56u
#define SERIAL_MAX ((UINT64_C(1) << SERIAL_BITS) - 1)

static struct key
record_key(enum audit_series series, uint64_t serial)
{
    return key_audit((uint64_t)series << SERIAL_BITS | (serial < SERIAL_MAX ? serial : SERIAL_MAX));
}

void
store_put_audit(struct store *store, enum audit_series series, uint64_t serial, struct bytes record)
{
    QO_PRE(serial > 0 && serial < SERIAL_MAX);
    struct key key = record_key(series, serial);
    row_put_value(store, FAMILY_INDEX, &key, record);
    if (serial > AUDIT_MAX) {
        key = record_key(series, serial - AUDIT_MAX);
        row_delete(store, &key);
    }
}

/* If the current row is a record of the series, appends the record to `out` and returns its serial.
 * Otherwise returns 0. */
static uint64_t
read_record(struct rocks_walk *rows, enum audit_series series, struct buf *out)
{
    struct key key = record_key(series, 0);
    struct rocks_row row = rocks_row(rows);
    if (row.key.size != key.size || memcmp(row.key.data, key.bytes, 2) != 0) {
        return 0;
    }
    uint64_t serial = get_be64(row.key.data + 1) & SERIAL_MAX;
    if (row.value.size < 1 || row.value.data[0] != KEY_FORMAT) {
        qo_fatal(FATAL_CORRUPT, "store: audit record %llu does not decode",
                 (unsigned long long)serial);
    }
    buf_append(out, row.value.data + 1, row.value.size - 1);
    return serial;
}

uint64_t
store_last_audit(struct store *store, enum audit_series series)
{
    struct buf record = {0};
    struct key last = record_key(series, SERIAL_MAX);
    const struct rocks_range range = {.family = FAMILY_INDEX};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    uint64_t serial = rocks_seek_back(rows, &last) ? read_record(rows, series, &record) : 0;
    rocks_walk_end(rows);
    buf_free(&record);
    return serial;
}

uint64_t
store_view_get_audit(struct store_view *view, enum audit_series series, uint64_t from,
                     struct buf *out)
{
    /* Without the bound, a seek past the newest record would visit the deleted rows that follow. */
    struct key first = record_key(series, from), end = record_key(series, SERIAL_MAX);
    const struct rocks_range range = {
        .family = FAMILY_INDEX, .snapshot = view->snapshot, .end = &end};
    struct rocks_walk *rows = rocks_walk(view->store->rocks, &range);
    uint64_t serial = rocks_seek(rows, &first) ? read_record(rows, series, out) : 0;
    rocks_walk_end(rows);
    return serial;
}
