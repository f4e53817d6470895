/* Reads the newest record of an order, and changes the deadline of an order's timeout without
 * recording an event. Thread: state. */
#include "orders/orders.h"
#include "state.h"

#include "common/assert.h"
#include "light.h"

static void
decode_order(struct bytes id, struct bytes encoded, struct order_record *record_out)
{
    if (!order_record_decode(encoded, record_out)) {
        qo_fatal(FATAL_CORRUPT, "the record of order %.*s does not decode", BYTES_FORMAT(id));
    }
}

static bool
load_from_view(struct apply *apply, struct bytes id, struct order_record *record_out)
{
    struct bytes encoded;
    if (!overlay_get(&apply->group_orders, id, &encoded)) {
        buf_clear(&apply->fetched);
        if (!store_view_get_order(apply->view, id, &apply->fetched)) {
            return false;
        }
        encoded = arena_copy(&apply->scratch, buf_bytes(&apply->fetched));
    }
    apply->orders_read++;
    decode_order(id, encoded, record_out);
    return true;
}

bool
order_load(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
           struct order_record *record_out)
{
    struct bytes encoded;
    if (apply->view != NULL) {
        return load_from_view(apply, id, record_out);
    }
    if (!overlay_get(&apply->group_orders, id, &encoded) &&
        !cache_get(apply->cache, id, prepared->hash, &encoded)) {
        if (prepared->absent) {
            return false; /* If this entry had created the order, it would be in the cache. */
        }
        if (light_is_active(apply)) {
            if (!store_lacks_order(apply->store, id, prepared->shard)) {
                light_needs_disk(apply);
            }
            return false;
        }
        buf_clear(&apply->fetched);
        if (!store_get_order(apply->store, id, prepared->shard, &apply->fetched)) {
            return false;
        }
        encoded = buf_bytes(&apply->fetched);
        apply->loaded_bytes += encoded.size;
        cache_put(apply->cache, id, prepared->hash, encoded);
        bool cached = cache_get(apply->cache, id, prepared->hash, &encoded);
        QO_ASSERT(cached);
    }
    decode_order(id, encoded, record_out);
    return true;
}

bool
order_peek(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
           struct order_record *record_out)
{
    struct bytes encoded;
    if (!cache_get(apply->cache, id, prepared->hash, &encoded)) {
        buf_clear(&apply->fetched);
        if (!store_get_order(apply->store, id, prepared->shard, &apply->fetched)) {
            return false;
        }
        encoded = buf_bytes(&apply->fetched);
    }
    decode_order(id, encoded, record_out);
    return true;
}

const struct definition *
order_definition(const struct apply *apply, const struct order_record *record)
{
    const struct definition *definition =
        registry_get(apply->registry, apply_definitions(apply), record->definition);
    if (definition == NULL || record->state >= machine_state_count(definition->machine)) {
        qo_fatal(FATAL_CORRUPT, "a record refers to definition %u, state %u, which do not exist",
                 record->definition, record->state);
    }
    return definition;
}

int64_t
order_deadline_given_at(const struct machine *machine, const struct order_record *record)
{
    int64_t after_us;
    uint16_t event;
    QO_PRE(record->deadline != 0);
    if (machine_has_rules(machine)) {
        /* The deadline may have been set after the order entered its state. That does not matter:
         * the result is allowed to be too early (orders.h). */
        return record->entered_at;
    }
    bool has = machine_state_timeout(machine, record->state, &after_us, &event);
    QO_ASSERT(has);
    /* If machine_deadline() has capped the deadline at INT64_MAX, this result is too early, which
     * is also allowed. */
    return record->deadline - after_us;
}

void
order_move_deadline(struct apply *apply, struct bytes id, const struct prepared_operation *prepared,
                    struct order_record *record, int64_t deadline)
{
    QO_PRE(record->deadline != 0 && (deadline == 0 || deadline >= apply->applied.time));
    /* order_load() looks in `group_orders` first, so a record there would hide the new one. */
    QO_PRE(apply->group_orders.count == 0);
    const struct machine *machine = order_definition(apply, record)->machine;
    /* The deadline stays the same if another timeout of the state is due at the same time. It still
     * gets a new row, because the leader's scan may have passed the old one. */
    store_leave_deadline(apply->store, record->deadline, order_deadline_given_at(machine, record));
    record->deadline = deadline;
    if (deadline != 0) {
        store_put_deadline(apply->store, deadline, id, prepared->shard, record->entered_version);
    }
    buf_clear(&apply->encoded);
    order_encode(apply, record, &apply->encoded);
    store_put_order(apply->store, id, prepared->hash, buf_bytes(&apply->encoded));
    cache_put(apply->cache, id, prepared->hash, buf_bytes(&apply->encoded));
}
