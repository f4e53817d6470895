/* See tables/seen.h. Thread: one at a time. */
#include "tables/seen.h"

#include "common/assert.h"
#include "common/probing.h"

struct seen_id {
    struct digest id;
    uint64_t line; /* 0 if the slot is free. */
};

static uint64_t
hash_of_id(const void *id)
{
    return get_le64(id);
}

static const struct probing probing = {sizeof(struct seen_id), sizeof(struct digest), hash_of_id};

uint64_t
seen_add(struct seen *seen, const char *id, uint64_t line)
{
    QO_PRE(line > 0);
    struct digest digest = hash_digest((struct digest){{0}}, bytes_text(id));
    if (seen->count * 2 >= seen->capacity) {
        uint64_t capacity = seen->capacity > 0 ? seen->capacity * 2 : 1024;
        seen->slots = probing_grow(&probing, seen->slots, seen->capacity, capacity);
        seen->capacity = capacity;
    }
    struct seen_id *slot = probing_find(&probing, seen->slots, seen->capacity, &digest);
    if (slot->line != 0) {
        return slot->line;
    }
    *slot = (struct seen_id){.id = digest, .line = line};
    seen->count++;
    QO_POST(seen->count < seen->capacity); /* A search for a new id ends only at a free slot. */
    return 0;
}

uint64_t
seen_find(const struct seen *seen, const char *id)
{
    struct digest digest = hash_digest((struct digest){{0}}, bytes_text(id));
    if (seen->capacity == 0) {
        return 0;
    }
    const struct seen_id *slot = probing_find(&probing, seen->slots, seen->capacity, &digest);
    return slot->line;
}

void
seen_free(struct seen *seen)
{
    mem_free(seen->slots);
    *seen = (struct seen){.slots = NULL};
}
