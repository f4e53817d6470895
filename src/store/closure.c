/* See store/closure.h. Thread: state.
 *
 *   META_CLOSURE   id:le64 term:le64 pauses_retention:u8
 *
 * Every pause also suspends retention, so the last field is written as 1, and never read.
 */
#include "store/closure.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "rows.h"
#include "store_state.h"

void
closure_to_text(uint64_t id, char out[CLOSURE_TEXT_SIZE])
{
    (void)snprintf(out, CLOSURE_TEXT_SIZE, "%016" PRIx64, id);
}

void
closure_load(struct store *store)
{
    struct key key = key_meta(META_CLOSURE);
    struct buf value = {0};
    if (row_get(store->rocks, NULL, FAMILY_META, &key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        store->closure.id = cursor_le64(&cursor);
        store->closure.term = cursor_le64(&cursor);
        (void)cursor_u8(&cursor);
        if (!cursor_done(&cursor)) {
            qo_fatal(FATAL_CORRUPT, "store: the closure does not decode");
        }
    }
    buf_free(&value);
    key = key_meta(META_LINEAGE);
    store->lineage = (uint32_t)row_get_number(store->rocks, NULL, &key);
}

struct closure
store_closure(const struct store *store)
{
    return store->closure;
}

void
store_put_closure(struct store *store, struct closure closure)
{
    struct key key = key_meta(META_CLOSURE);
    uint8_t value[8 + 8 + 1];
    put_le64(value, closure.id);
    put_le64(value + 8, closure.term);
    value[16] = 1;
    row_put_value(store, FAMILY_META, &key, bytes_make(value, sizeof value));
    store->opens = store->opens || (store->closure.term != 0 && closure.term == 0);
    store->closure = closure;
}

void
store_start_paused(struct store *store, uint64_t term)
{
    QO_PRE(term > 0);
    store_put_closure(store, store->closure);
    store_put_pause(store, term);
    rocks_write(store->rocks, &store->batch);
}

void
store_start_closed(struct store *store, uint64_t term, uint64_t id)
{
    QO_PRE(id != 0);
    store->closure = (struct closure){.id = id, .term = term};
    if (store->applied.index > 0) {
        store_put_applied(store, &store->applied);
    }
    store_start_paused(store, term);
}

uint32_t
store_lineage(const struct store *store)
{
    return store->lineage;
}

void
store_put_lineage(struct store *store, uint32_t epoch)
{
    struct key key = key_meta(META_LINEAGE);
    batch_put_number(&store->batch, &key, epoch);
    store->lineage = epoch;
}
