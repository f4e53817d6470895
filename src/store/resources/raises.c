/* See store_note_raise() in store/resource.h. Thread: see there. */
#include "store/resource.h"

#include "store_state.h"

void
store_note_raise(struct store *store, uint16_t kind, struct bytes name, uint64_t index)
{
    if (name.data != NULL) {
        atomic_store(&store->raises[resource_hash(kind, name) % RAISE_SLOTS], index);
    } else {
        for (uint32_t i = 0; i < RAISE_SLOTS; i++) {
            atomic_store(&store->raises[i], index);
        }
    }
    atomic_store(&store->last_raise, index);
}

uint64_t
store_last_raise(const struct store *store)
{
    return atomic_load(&store->last_raise);
}

uint64_t
store_last_raise_of(const struct store *store, uint64_t hash)
{
    return atomic_load(&store->raises[hash % RAISE_SLOTS]);
}
