/* See reach.h. Thread: any. */
#include "reach.h"

#include "common/assert.h"
#include "common/limits.h"

enum { STATE_WORDS = QO_STATES_MAX / 64 };
static_assert(QO_STATES_MAX % 64 == 0, "a set of states is whole words");

struct state_set {
    uint64_t bits[STATE_WORDS];
};

struct reach {
    struct state_set *sets; /* For each state, the states that an order can reach from it. */
    uint16_t count;
};

struct reach *
reach_make(struct arena *arena, uint16_t count)
{
    struct reach *reach = arena_zalloc(arena, sizeof *reach);
    reach->sets = arena_zalloc(arena, count * sizeof reach->sets[0]);
    reach->count = count;
    for (uint16_t i = 0; i < count; i++) {
        reach->sets[i].bits[i / 64] |= UINT64_C(1) << (i % 64);
    }
    return reach;
}

bool
reach_leads(const struct reach *reach, uint16_t from, uint16_t to)
{
    QO_PRE(from < reach->count && to < reach->count);
    return (reach->sets[from].bits[to / 64] >> (to % 64) & 1) != 0;
}

/* Every state that leads to `from` now also leads to all states that `to` leads to. */
void
reach_add(struct reach *reach, uint16_t from, uint16_t to)
{
    if (reach_leads(reach, from, to)) {
        return;
    }
    for (uint16_t i = 0; i < reach->count; i++) {
        if (reach_leads(reach, i, from)) {
            for (uint32_t word = 0; word < STATE_WORDS; word++) {
                reach->sets[i].bits[word] |= reach->sets[to].bits[word];
            }
        }
    }
}
