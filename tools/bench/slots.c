/* See slots.h. Thread: main. */
#include "slots.h"

#include "common/assert.h"

enum { PICKS_MAX = 64 };

void
slot_queue(struct load *load, const struct connection *connection, const struct slot *slot)
{
    QO_PRE(slot->state == SLOT_FREE && load->free_count < load->slots_count);
    uint32_t last = (load->first_free + load->free_count) % load->slots_count;
    load->free_slots[last] =
        connection->index * load->options->outstanding + (uint32_t)(slot - connection->slots);
    load->free_count++;
}

static enum op_kind
pick_kind(struct load *load)
{
    if (load->options->mix[OP_TRANSITION] == 100) {
        return OP_TRANSITION;
    }
    uint32_t percent = (uint32_t)(op_random(&load->random) % 100);
    uint32_t kind = 0;
    while (percent >= load->options->mix[kind]) {
        percent -= load->options->mix[kind];
        kind++;
    }
    return (enum op_kind)kind;
}

/* Picks a random order without a request in flight. load_open() requires two orders for each slot,
 * so normally at most half of the orders are busy, and a few attempts are enough. After PICKS_MAX
 * attempts, falls back to a linear search. */
static uint32_t
pick_order(struct load *load)
{
    struct orders *orders = load->world->orders;
    uint32_t order = 0;
    for (uint32_t i = 0; i < PICKS_MAX; i++) {
        order = (uint32_t)(((op_random(&load->random) >> 32) * orders->count) >> 32);
        if (!orders->items[order].is_busy) {
            return order;
        }
    }
    while (orders->items[order].is_busy) {
        order = (order + 1) % orders->count;
    }
    return order;
}

void
slot_send(struct load *load, struct connection *connection, struct slot *slot)
{
    uint32_t index = (uint32_t)(slot - connection->slots);
    slot->generation++;
    slot->op.copies++;
    slot->sent_ns = load->now_ns;
    slot->state = SLOT_SENT;
    op_encode(load->world, &slot->op, slot->generation << SLOT_BITS | index, &connection->out);
}

void
slot_start(struct load *load, struct connection *connection, struct slot *slot,
           uint64_t intended_ns)
{
    QO_PRE(slot->state == SLOT_FREE);
    enum op_kind kind = pick_kind(load);
    slot->op = (struct op){.number = load->next_number++, .kind = (uint8_t)kind};
    if (kind != OP_CREATE) {
        slot->op.order = pick_order(load);
        load->world->orders->items[slot->op.order].is_busy = true;
    }
    slot->intended_ns = intended_ns;
    load->in_flight++;
    load->started++;
    slot_send(load, connection, slot);
}

void
slot_send_later(struct load *load, struct connection *connection, struct slot *slot,
                uint64_t delay_ms)
{
    QO_PRE(slot->state == SLOT_SENT);
    slot->state = SLOT_WAITING;
    slot->due_ns = load->now_ns + delay_ms * 1000000;
    connection->waiting++;
}

void
slot_finish(struct load *load, struct connection *connection, struct slot *slot)
{
    QO_PRE(slot->state == SLOT_SENT && load->in_flight > 0);
    if (slot->op.kind != OP_CREATE) {
        load->world->orders->items[slot->op.order].is_busy = false;
    }
    slot->state = SLOT_FREE;
    load->in_flight--;
    if (load->options->rate > 0) {
        slot_queue(load, connection, slot);
    } else if (load->phase != PHASE_ENDING) {
        slot_start(load, connection, slot, load->now_ns);
    }
}
