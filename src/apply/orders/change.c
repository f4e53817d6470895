/* A change is the result of one accepted operation (state.h). This file adds a change to the
 * store's write batch. It also puts the change into the cache of orders and into the overlays,
 * which are maps in memory (overlay.h), so that later commands of the same log entry see it.
 * Thread: state. */
#include "orders/orders.h"
#include "request_ids/request_ids.h"
#include "resources/resources.h"
#include "state.h"

#include "common/assert.h"
#include "store/activity.h"
#include "store/imports.h"

static void
write_list(struct apply *apply, const struct change *change)
{
    const struct definition *definition = change->definition;
    if (change->left_state != RECORD_NONE) {
        store_leave_list(apply->store, definition->machine_number,
                         change->left->state_numbers[change->left_state], change->left_entered_seq);
    }
    if (change->entered) {
        store_put_list(apply->store, definition->machine_number,
                       definition->state_numbers[change->state], change->seq, change->id);
    } else if (change->renames_state) {
        store_rename_listed(apply->store, definition->machine_number,
                            change->left->state_numbers[change->from],
                            definition->state_numbers[change->state], change->seq);
    }
    if (change->imported) {
        store_put_imported(apply->store, change->seq, definition->machine_number,
                           change->entered_at);
    }
}

static void
write_deadline(struct apply *apply, const struct change *change)
{
    if (change->deadline_left != 0) {
        store_leave_deadline(apply->store, change->deadline_left, change->left_given_at);
    }
    if (change->deadline_put != 0) {
        store_put_deadline(apply->store, change->deadline_put, change->id, change->shard,
                           change->entered_version);
    }
}

static void
write_uniques(struct apply *apply, const struct change *change)
{
    uint16_t machine = change->definition->machine_number;
    for (uint32_t i = 0; i < change->uniques_count; i++) {
        const struct unique_write *unique = &change->uniques[i];
        if (unique->frees) {
            store_delete_unique(apply->store, machine, unique->attribute, unique->value);
            overlay_put(&apply->unique, unique->key, BYTES_NONE);
        } else {
            store_put_unique(apply->store, machine, unique->attribute, unique->value, change->id);
            overlay_put(&apply->unique, unique->key, change->id);
        }
    }
}

static void
write_resources(struct apply *apply, const struct change *change)
{
    for (uint32_t i = 0; i < change->resources_count; i++) {
        resource_write(apply, change->resources[i].key, change->resources[i].record);
    }
}

void
change_receipt(struct apply *apply, const struct change *change, uint16_t event,
               struct receipt *receipt)
{
    receipt->id = arena_copy(apply->results, change->id);
    receipt->definition = change->definition;
    receipt->left = change->renames_state ? change->definition : change->left;
    receipt->event = event;
    receipt->from = change->renames_state ? change->state : change->from;
    receipt->to = change->state;
    receipt->version = change->version;
    receipt->seq = change->seq;
    receipt->at = apply->applied.time;
    receipt->stayed_us = change->stayed_us;
    receipt->epoch = apply->applied.epoch;
    receipt->replayed = false;
}

void
change_write(struct apply *apply, const struct change *change)
{
    QO_PRE(change->seq == apply->applied.seq + 1 && change->seq < apply->next_seq);
    struct event_place place = apply->places[change->seq - apply->first_seq];
    store_put_event(apply->store, change->seq,
                    bytes_make(apply->events.data + place.at, place.size));
    store_note_event(apply->store, change->definition->machine_number);
    store_put_order(apply->store, change->id, change->hash, change->record);
    write_list(apply, change);
    write_deadline(apply, change);
    write_uniques(apply, change);
    write_resources(apply, change);
    if (change->reindexed) {
        indexes_write(apply, change);
    }
    request_id_spill(apply, change);
    cache_put(apply->cache, change->id, change->hash, change->record);

    digest_add_change(apply, change);
    apply->applied.seq = change->seq;
    apply->counters.events++;
}
