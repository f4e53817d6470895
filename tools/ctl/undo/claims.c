/* See claims.h. Thread: any; pure. */
#include "undo/claims.h"

#include <stdlib.h>

#include "common/attributes.h"
#include "machine/rules.h"
#include "wire/reader.h"

static void
add_claims(struct claims *claims, struct order_side side, struct machine_uses uses, int64_t sign)
{
    uint16_t count = 0;
    const uint16_t *uniques = machine_uniques(side.machine, &count);
    for (uint16_t i = 0; i < count && !machine_state_final(side.machine, side.state); i++) {
        struct attribute value;
        if (attributes_find(side.attributes, machine_attribute_name(side.machine, uniques[i]),
                            &value)) {
            claims->items[claims->count++] =
                (struct claim_change){CLAIM_UNIQUE, value.name, value.value, sign};
        }
    }
    for (uint32_t i = 0; i < uses.count; i++) {
        const struct machine_use *use = &uses.list[i];
        claims->items[claims->count++] = (struct claim_change){
            machine_kind_counts(side.machine, use->kind) ? CLAIM_COUNTED : CLAIM_NAMED,
            machine_kind_name(side.machine, use->kind), use->name, sign * use->count};
    }
}

static int
compare_claims(const void *one, const void *other)
{
    const struct claim_change *a = one, *b = other;
    int order = (a->type != CLAIM_UNIQUE) - (b->type != CLAIM_UNIQUE);
    order = order != 0 ? order : bytes_compare(a->kind, b->kind);
    return order != 0 ? order : bytes_compare(a->name, b->name);
}

struct claims
claims_between(struct order_side from, struct order_side to, struct arena *arena)
{
    const struct machine_uses before =
                                  machine_holds(from.machine, from.state, from.attributes, arena),
                              after = machine_holds(to.machine, to.state, to.attributes, arena);
    size_t capacity = (size_t)before.count + after.count + attributes_count(from.attributes) +
                      attributes_count(to.attributes);
    struct claims both = {.items = arena_alloc(arena, capacity * sizeof *both.items)};
    add_claims(&both, from, before, -1);
    add_claims(&both, to, after, 1);
    qsort(both.items, both.count, sizeof *both.items, compare_claims);

    struct claims net = {.items = both.items};
    for (uint32_t i = 0; i < both.count; i++) {
        struct claim_change claim = both.items[i];
        if (i + 1 < both.count && compare_claims(&claim, &both.items[i + 1]) == 0) {
            claim.units += both.items[++i].units;
        }
        if (claim.units != 0) {
            net.items[net.count++] = claim;
            net.acquires = net.acquires || claim.units > 0;
        }
    }
    return net;
}

/* Returns the sum of an event's `resources`, modulo 2^64. */
static uint64_t
sum_freed(struct bytes resources)
{
    struct wire_reader reader = wire_reader_of(resources);
    struct wire_token token;
    uint64_t sum = 0;
    while (wire_next(&reader, &token)) {
        sum += token.kind == WIRE_INTEGER ? (uint64_t)token.integer : 0;
    }
    return sum;
}

static bool
changes_capacity(struct bytes levels)
{
    struct wire_reader reader = wire_reader_of(levels);
    struct wire_token token;
    bool is_change = false;
    while (wire_next(&reader, &token)) {
        if (is_change && token.kind == WIRE_INTEGER && token.integer != 0) {
            return true;
        }
        is_change =
            token.kind == WIRE_STR && bytes_equal(token.bytes, bytes_text("capacity_change"));
    }
    return false;
}

bool
claims_revert(struct claims claims, const struct wire_event *events, uint32_t count)
{
    /* Only counted resources have `levels`, and only from level 7 on. So the sums must agree too.
     */
    uint64_t balance = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (events[i].shortened || changes_capacity(events[i].levels)) {
            return false;
        }
        balance += sum_freed(events[i].resources);
    }
    for (uint32_t i = 0; i < claims.count; i++) {
        balance -= claims.items[i].type != CLAIM_UNIQUE ? (uint64_t)claims.items[i].units : 0;
    }
    return balance == 0;
}
