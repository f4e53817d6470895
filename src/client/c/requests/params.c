/* See params.h. Thread: any, one at a time per arena. */
#include "requests/params.h"

#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "wire/reader.h"

struct bytes
params_text(struct arena *arena, const char *text)
{
    return text == NULL ? BYTES_NONE : arena_copy(arena, bytes_text(text));
}

struct wire_names
params_names(struct arena *arena, const char *const *names, size_t count)
{
    count = names == NULL ? 0 : count;
    struct bytes *items = arena_alloc(arena, (count + 1) * sizeof *items);
    for (size_t i = 0; i < count; i++) {
        items[i] = params_text(arena, names[i] == NULL ? "" : names[i]);
    }
    return (struct wire_names){.present = names != NULL, .names = {items, (uint32_t)count}};
}

const char *
params_filter(struct arena *arena, const struct qo_filter *filter, struct wire_request *request)
{
    if (filter == NULL) {
        return NULL;
    }
    if (filter->machines_count > QO_IDS_MAX) {
        return "machines";
    }
    if (filter->states_count > QO_IDS_MAX) {
        return "states";
    }
    request->machines = params_names(arena, filter->machines, filter->machines_count);
    request->states = params_names(arena, filter->states, filter->states_count);
    request->shards.present = filter->shards != NULL;
    for (size_t i = 0; filter->shards != NULL && i < filter->shards_count; i++) {
        uint32_t shard = filter->shards[i];
        if (shard >= QO_SHARDS_MAX || filter->shards_count > QO_SHARDS_MAX) {
            return "shards";
        }
        request->shards.bits[shard / 64] |= UINT64_C(1) << (shard % 64);
    }
    return NULL;
}

bool
params_find(struct bytes pairs, const char *key, struct bytes *value_out, struct bytes *pair_out)
{
    struct wire_reader reader = wire_reader_of(pairs);
    while (reader.at != reader.end) {
        const uint8_t *from = reader.at;
        bool found = bytes_equal(wire_read_text(&reader), bytes_text(key));
        bool valid = wire_skip(&reader, value_out);
        QO_ASSERT(valid); /* The library encoded the pairs itself. */
        if (found) {
            if (pair_out != NULL) {
                *pair_out = bytes_make(from, (size_t)(reader.at - from));
            }
            return true;
        }
    }
    return false;
}
