/* Loads all orders from the store into the cache in one scan, for example after a restart. See
 * apply_warm() in apply/apply.h. Thread: state. */
#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "state.h"
#include "store/damage.h"

static uint64_t
count_orders(const struct apply *apply)
{
    uint64_t count = 0;
    uint32_t machines = registry_machines_count(apply->registry, REGISTRY_STATE);
    for (uint32_t machine = 0; machine < machines; machine++) {
        uint32_t states = registry_states_count(apply->registry, REGISTRY_STATE, (uint16_t)machine);
        for (uint32_t state = 0; state < states; state++) {
            count += (uint64_t)store_state_count(apply->store, (uint16_t)machine, (uint16_t)state);
        }
    }
    return count;
}

/* Returns false if the cache is full. */
static bool
load_order(void *context, struct bytes id, struct bytes record)
{
    struct apply *apply = context;
    cache_put(apply->cache, id, hash_xxh64(id), record);
    return !cache_full(apply->cache);
}

bool
apply_warm(struct apply *apply)
{
    QO_PRE(thread_is(THREAD_STATE) && apply->applied.index == store_applied(apply->store)->index);
    uint64_t orders = count_orders(apply);
    if (apply->orders_read < orders / QO_WARM_SHARE) {
        return false;
    }
    if (orders <= cache_usual_count(apply->cache) && store_damage(apply->store) == 0) {
        store_each_order(apply->store, load_order, apply);
        log_line(LOG_INFO, "orders_loaded", "orders=%llu cache_bytes=%llu",
                 (unsigned long long)orders, (unsigned long long)cache_bytes(apply->cache));
    }
    return true;
}
