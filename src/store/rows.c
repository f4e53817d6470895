/* See rows.h. Thread: any. */
#include "rows.h"

#include "common/assert.h"
#include "common/level.h"
#include "common/thread.h"
#include "lists/runs.h"
#include "store_state.h"

/* Ends the process. The message is "the value of key <key> <problem>". */
static _Noreturn void
end_for_value(const struct key *key, const char *problem)
{
    char hex[2 * KEY_MAX + 1];
    hash_hex(bytes_make(key->bytes, key->size), hex);
    qo_fatal(FATAL_CORRUPT, "store: the value of key %s %s", hex, problem);
}

/* Checks and removes the format byte of the value that begins at `from`. */
static void
remove_format(const struct key *key, struct buf *out, size_t from)
{
    if (out->size == from || out->data[from] != KEY_FORMAT) {
        end_for_value(key, "has an unknown format");
    }
    out->size--;
    memmove(out->data + from, out->data + from + 1, out->size - from);
}

bool
row_get(struct rocks *rocks, const struct rocks_snapshot *snapshot, enum family family,
        const struct key *key, struct buf *out)
{
    size_t from = out->size;
    bool found = rocks_get(rocks, snapshot, family, key, out);
    if (found) {
        remove_format(key, out, from);
    }
    return found;
}

bool
row_get_durable(struct rocks *rocks, enum family family, const struct key *key, struct buf *out)
{
    size_t from = out->size;
    bool found = rocks_get_durable(rocks, family, key, out);
    if (found) {
        remove_format(key, out, from);
    }
    return found;
}

uint64_t
row_get_number(struct rocks *rocks, const struct rocks_snapshot *snapshot, const struct key *key)
{
    struct buf value = {0};
    uint64_t number = 0;
    if (row_get(rocks, snapshot, FAMILY_META, key, &value)) {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        number = cursor_le64(&cursor);
        if (!cursor_done(&cursor)) {
            end_for_value(key, "is not a number");
        }
    }
    buf_free(&value);
    return number;
}

void
row_get_applied(struct rocks *rocks, const struct rocks_snapshot *snapshot, uint32_t shards,
                struct applied_point *applied)
{
    struct key key = key_meta(META_APPLIED);
    struct buf value = {0};
    if (!row_get(rocks, snapshot, FAMILY_META, &key, &value)) {
        *applied = (struct applied_point){0};
    } else {
        struct cursor cursor = cursor_of(buf_bytes(&value));
        applied->index = cursor_le64(&cursor);
        applied->term = cursor_le64(&cursor);
        applied->entry_index = cursor_le64(&cursor);
        applied->seq = cursor_le64(&cursor);
        applied->time = (int64_t)cursor_le64(&cursor);
        applied->epoch = cursor_le32(&cursor);
        struct bytes digest = cursor_bytes(&cursor, sizeof applied->digest);
        struct bytes digests = cursor_bytes(&cursor, shards * sizeof applied->shards[0]);
        if (cursor.end - cursor.at >= 2 && cursor.at[1] == APPLIED_IS_CLOSED) {
            (void)cursor_bytes(&cursor, 2);
        }
        applied->level = cursor_done(&cursor) ? LEVEL_1 : cursor_u8(&cursor);
        if (applied->level > LEVEL_NEWEST) {
            qo_fatal(FATAL_LEVEL,
                     "the store has level %u, but this release only supports level %u: install the "
                     "newer release",
                     applied->level, LEVEL_NEWEST);
        }
        bool is_known = (applied->level < FEATURE_GUARDED_STORE ||
                         cursor_u8(&cursor) == APPLIED_CHECKS_LEVEL) &&
                        (cursor_done(&cursor) || cursor_u8(&cursor) == APPLIED_HAS_JOURNAL);
        if (!is_known || !cursor_done(&cursor) || digest.data == NULL || digests.data == NULL) {
            qo_fatal(FATAL_CORRUPT, "store: the applied point does not decode");
        }
        memcpy(applied->digest.bytes, digest.data, digest.size);
        memcpy(applied->shards, digests.data, digests.size);
    }
    buf_free(&value);
}

bool
row_find_event(struct rocks_walk *events, uint64_t seq, struct buf *out)
{
    struct key key = key_event(seq);
    uint64_t at;
    struct bytes event;
    if (!rocks_seek_back(events, &key)) {
        return false;
    }
    struct rocks_row row = rocks_row(events);
    if (!key_event_decode(row.key, &at)) {
        qo_fatal(FATAL_CORRUPT, "store: an event's key does not decode");
    }
    struct cursor run = run_open(row.value);
    while (run_next_event(&run, &event)) {
        if (at++ == seq) {
            buf_append(out, event.data, event.size);
            return event.size > 0; /* Otherwise the event was removed. */
        }
    }
    return false;
}

void
row_put(struct store *store, enum family family, const struct key *key, struct bytes value)
{
    QO_PRE(thread_is(THREAD_STATE));
    batch_put(&store->batch, family, key, value);
    store->counters.puts++;
    store->counters.bytes += key->size + value.size;
}

void
row_put_value(struct store *store, enum family family, const struct key *key, struct bytes value)
{
    buf_clear(&store->scratch);
    buf_put_u8(&store->scratch, KEY_FORMAT);
    buf_append(&store->scratch, value.data, value.size);
    row_put(store, family, key, buf_bytes(&store->scratch));
}

void
row_delete(struct store *store, const struct key *key)
{
    QO_PRE(thread_is(THREAD_STATE));
    batch_delete(&store->batch, FAMILY_INDEX, key);
    store->counters.deletes++;
    store->counters.bytes += key->size;
}
