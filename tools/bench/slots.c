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
    uint32_t count = op_groups(load->world);
    uint32_t order = 0;
    for (uint32_t i = 0; i < PICKS_MAX; i++) {
        order = (uint32_t)(((op_random(&load->random) >> 32) * count) >> 32);
        if (!orders->items[order].is_busy) {
            return order;
        }
    }
    while (orders->items[order].is_busy) {
        order = (order + 1) % count;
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

/* Puts the next op into a free slot. In the shop workload, slot_finish() has chosen its step. */
static void
assign_op(struct load *load, struct slot *slot, uint64_t intended_ns)
{
    QO_PRE(slot->state == SLOT_FREE);
    struct op op = {.number = load->next_number, .step = slot->op.step};
    load->next_number += op_parts(load->world);
    if (load->world->shop == NULL) {
        op.kind = (uint8_t)pick_kind(load);
        if (op.kind != OP_CREATE) {
            op.order = pick_order(load);
            load->world->orders->items[op.order].is_busy = true;
        }
    } else if (op.step == SHOP_CREATE) {
        op.kind = OP_CREATE;
        op.life = op.number;
    } else {
        op.kind = OP_TRANSITION;
        op.life = slot->op.life;
        op.seq = slot->op.seq;
    }
    slot->op = op;
    slot->intended_ns = intended_ns;
    load->in_flight++;
    load->started++;
}

void
slot_start(struct load *load, struct connection *connection, struct slot *slot,
           uint64_t intended_ns)
{
    assign_op(load, slot, intended_ns);
    slot_send(load, connection, slot);
}

void
slots_complete_lives(struct load *load)
{
    for (uint32_t left = load->free_count; left > 0; left--) {
        uint32_t index = load->free_slots[load->first_free];
        struct connection *connection = &load->connections[index / load->options->outstanding];
        struct slot *slot = &connection->slots[index % load->options->outstanding];
        load->first_free = (load->first_free + 1) % load->slots_count;
        load->free_count--;
        if (slot->op.step == SHOP_CREATE) {
            slot_queue(load, connection, slot);
        } else { /* The connection may be closed, so connection_resume() sends the request. */
            assign_op(load, slot, load->now_ns);
            slot->state = SLOT_WAITING;
            slot->due_ns = load->now_ns;
            connection->waiting++;
        }
    }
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
    if (load->world->shop != NULL) {
        slot->op.step = (uint8_t)((slot->op.step + 1) % SHOP_STEPS);
    } else if (slot->op.kind != OP_CREATE) {
        load->world->orders->items[slot->op.order].is_busy = false;
    }
    slot->state = SLOT_FREE;
    load->in_flight--;
    bool continues =
        load->phase == PHASE_ENDING ? slot->op.step != SHOP_CREATE : load->options->rate == 0;
    if (continues) {
        slot_start(load, connection, slot, load->now_ns);
    } else if (load->options->rate > 0) {
        slot_queue(load, connection, slot);
    }
}
