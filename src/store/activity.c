/* See store/activity.h. Thread: the header names it for each function. */
#include "store/activity.h"

#include "common/hash.h"
#include "store/consumer.h"
#include "store_state.h"

/* The index of the open batch is not known yet. This lower bound is enough, because it exceeds the
 * index of every view that does not have the batch. */
static void
stamp_slot(const struct store *store, _Atomic uint64_t *slot)
{
    atomic_store_explicit(slot, store->applied.index + 1, memory_order_release);
}

static size_t
slot_of_name(struct bytes name)
{
    return hash_xxh64(name) % ACTIVITY_CONSUMER_SLOTS;
}

void
store_note_event(struct store *store, uint16_t machine)
{
    stamp_slot(store, &store->machine_activity[machine % ACTIVITY_MACHINE_SLOTS]);
}

void
activity_note_consumer_row(struct store *store, const struct consumer_key *key)
{
    uint8_t kind = key->bytes[0];
    struct bytes rest = bytes_make(key->bytes + 1, key->size - 1);
    if (kind == CONSUMER_MAIN || kind == CONSUMER_SECRET) {
        stamp_slot(store, &store->consumer_activity[slot_of_name(rest)]);
    } else if (kind != CONSUMER_COUNT) {
        stamp_slot(store, &store->consumer_activity[get_be32(rest.data) % ACTIVITY_CONSUMER_SLOTS]);
    }
}

bool
store_has_events_after(const struct store *store, uint64_t machines, uint64_t index)
{
    for (; machines != 0; machines &= machines - 1) {
        if (atomic_load(&store->machine_activity[__builtin_ctzll(machines)]) > index) {
            return true;
        }
    }
    return false;
}

bool
store_consumer_changed_after(const struct store *store, struct bytes name, uint32_t number,
                             uint64_t index)
{
    return atomic_load(&store->consumer_activity[slot_of_name(name)]) > index ||
           atomic_load(&store->consumer_activity[number % ACTIVITY_CONSUMER_SLOTS]) > index;
}
