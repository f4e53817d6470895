/* Keeps a hash of the order's id for each stored refusal. The store has no index of refusals by
 * order, and reading all of them for each repeated order.forget would take too long.
 * Thread: state. */
#include "common/hash.h"
#include "orders/orders.h"
#include "state.h"

struct refused_ids {
    bool has_stored;                  /* Includes the refusals from before this process started. */
    uint32_t hashes[QO_REFUSALS_MAX]; /* By the refusal's number, modulo the size. */
};

static struct refused_ids *
refused_ids_of(struct apply *apply)
{
    if (apply->refused_ids == NULL) {
        apply->refused_ids = mem_zalloc(sizeof *apply->refused_ids);
    }
    return apply->refused_ids;
}

void
refused_ids_note(struct apply *apply, uint64_t number, struct bytes id)
{
    refused_ids_of(apply)->hashes[number % QO_REFUSALS_MAX] = (uint32_t)hash_xxh64(id);
}

/* refusals.c describes the format. */
static void
note_stored_refusal(void *context, uint64_t number, struct bytes refusal)
{
    struct apply *apply = context;
    struct cursor cursor = cursor_of(refusal);
    (void)cursor_le64(&cursor);
    /* The store still shows the refusals that the open batch displaces. */
    if (number + QO_REFUSALS_MAX > apply->refusals) {
        refused_ids_note(apply, number, cursor_bytes8(&cursor));
    }
}

bool
refused_ids_have(struct apply *apply, struct bytes id, uint64_t after)
{
    struct refused_ids *ids = refused_ids_of(apply);
    if (!ids->has_stored) {
        store_each_refusal(apply->store, note_stored_refusal, apply);
        ids->has_stored = true;
    }
    const uint32_t hash = (uint32_t)hash_xxh64(id);
    const uint64_t last = apply->refusals;
    for (uint64_t number = last; number > after && last - number < QO_REFUSALS_MAX; number--) {
        if (ids->hashes[number % QO_REFUSALS_MAX] == hash) {
            return true;
        }
    }
    return false;
}
