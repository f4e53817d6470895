/* See left.h. Thread: the state thread writes, all threads read. */
#include "left.h"

#include "common/assert.h"
#include "common/bytes.h"

enum { SLOTS = LEFT_SEQS / LEFT_GROUP };

/* The highest seq that fits into a slot. Commits with a higher seq are not recorded. */
static const uint64_t seq_max = UINT64_MAX >> LEFT_GROUP;

void
left_open(struct left *left, uint64_t seq)
{
    left->slots = mem_zalloc(SLOTS * sizeof left->slots[0]);
    left->opened_seq = seq;
}

void
left_close(struct left *left)
{
    mem_free(left->slots);
}

static _Atomic uint64_t *
slot_of(const struct left *left, uint64_t entered_seq)
{
    return &left->slots[entered_seq / LEFT_GROUP % SLOTS];
}

static uint64_t
bit_of(uint64_t entered_seq)
{
    return UINT64_C(1) << entered_seq % LEFT_GROUP;
}

static uint64_t
group_start(uint64_t entered_seq)
{
    return entered_seq - entered_seq % LEFT_GROUP;
}

/* Reports whether the row's group owns its slot at the time of event `seq`. Exactly one group owns
 * a slot at any time, so the commit in a slot also shows which group the bits belong to. */
static bool
owns_slot(uint64_t entered_seq, uint64_t seq)
{
    uint64_t start = group_start(entered_seq);
    return seq >= start && seq - start < LEFT_SEQS && seq <= seq_max;
}

void
left_expect(const struct left *left, uint64_t entered_seq)
{
    __builtin_prefetch(slot_of(left, entered_seq), 1);
}

void
left_put(struct left *left, uint64_t entered_seq, uint64_t committed_seq)
{
    QO_PRE(entered_seq <= committed_seq);
    if (!owns_slot(entered_seq, committed_seq)) {
        return;
    }
    _Atomic uint64_t *slot = slot_of(left, entered_seq);
    uint64_t before = atomic_load_explicit(slot, memory_order_relaxed);
    uint64_t bits = owns_slot(entered_seq, before >> LEFT_GROUP) ? before % (1u << LEFT_GROUP) : 0;
    atomic_store_explicit(slot, committed_seq << LEFT_GROUP | bits | bit_of(entered_seq),
                          memory_order_relaxed);
}

bool
left_known_stale(const struct left *left, uint64_t entered_seq, uint64_t view_seq)
{
    uint64_t slot = atomic_load_explicit(slot_of(left, entered_seq), memory_order_relaxed);
    uint64_t committed_seq = slot >> LEFT_GROUP;
    return (slot & bit_of(entered_seq)) != 0 && owns_slot(entered_seq, committed_seq) &&
           committed_seq <= view_seq;
}

bool
left_known_valid(const struct left *left, uint64_t entered_seq, uint64_t view_seq)
{
    if (entered_seq <= left->opened_seq || !owns_slot(entered_seq, view_seq)) {
        return false;
    }
    uint64_t slot = atomic_load_explicit(slot_of(left, entered_seq), memory_order_relaxed);
    uint64_t committed_seq = slot >> LEFT_GROUP;
    bool group_untouched = committed_seq < group_start(entered_seq);
    return group_untouched ||
           (owns_slot(entered_seq, committed_seq) && (slot & bit_of(entered_seq)) == 0);
}
