/* See fitness.h. Thread: the loop. */
#include "fitness.h"

#include <string.h>

#include "common/assert.h"
#include "common/log.h"

/* Returns the median. Sorts `values` as a side effect. */
static uint32_t
median_of(uint32_t *values, uint32_t count)
{
    QO_PRE(count > 0);
    for (uint32_t i = 1; i < count; i++) {
        uint32_t value = values[i], at = i;
        for (; at > 0 && values[at - 1] > value; at--) {
            values[at] = values[at - 1];
        }
        values[at] = value;
    }
    return values[count / 2];
}

/* Returns the median duration of this member's recent appends, in milliseconds. If an append has
 * stalled and has already taken longer than the median, returns its duration so far. The median
 * counts as 0 until there have been enough appends. */
static uint32_t
own_duration(const struct fitness *fitness)
{
    uint32_t sorted[QO_FITNESS_APPENDS];
    if (fitness->appends_count < QO_FITNESS_APPENDS) {
        return fitness->stall_ms;
    }
    memcpy(sorted, fitness->appends_ms, sizeof sorted);
    uint32_t median = median_of(sorted, QO_FITNESS_APPENDS);
    return median > fitness->stall_ms ? median : fitness->stall_ms;
}

static bool
is_fresh(const struct fitness *fitness, const struct fitness_member *member)
{
    return member->id != 0 && fitness->now_ms - member->received_ms <= 4ull * QO_FITNESS_TELL_MS;
}

/* Returns the median of the durations that the other members have reported, or 0 if none has
 * reported recently. */
static uint32_t
others_median(const struct fitness *fitness)
{
    uint32_t sorted[QO_MEMBERS_MAX], count = 0;
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        if (is_fresh(fitness, &fitness->members[i])) {
            sorted[count++] = fitness->members[i].append_ms;
        }
    }
    uint32_t median = count > 0 ? median_of(sorted, count) : 0;
    return count > 0 && median < QO_FITNESS_APPEND_MS_MIN ? QO_FITNESS_APPEND_MS_MIN : median;
}

static void
update_slow(struct fitness *fitness)
{
    uint64_t own = own_duration(fitness), others = others_median(fitness);
    bool slow = fitness->slow ? own * QO_FITNESS_QUICK_SHARE >= others * QO_FITNESS_SLOW_TIMES
                              : own >= others * QO_FITNESS_SLOW_TIMES;
    slow = slow && others != 0;
    fitness->rounds = slow != fitness->slow ? fitness->rounds + 1 : 0;
    if (fitness->rounds >= (fitness->slow ? QO_FITNESS_QUICK_ROUNDS : QO_FITNESS_SLOW_ROUNDS)) {
        fitness->slow = slow;
        fitness->rounds = 0;
        log_line(slow ? LOG_WARN : LOG_INFO, slow ? "log_slow" : "log_quick",
                 "append_ms=%llu others_ms=%llu", (unsigned long long)own,
                 (unsigned long long)others);
    }
}

static uint8_t
own_flags(const struct fitness *fitness)
{
    return (uint8_t)((fitness->disk_low ? FITNESS_DISK_LOW : 0) |
                     (fitness->slow ? FITNESS_SLOW : 0) |
                     (fitness->leads_last ? FITNESS_LEADS_LAST : 0) |
                     (fitness->damaged ? FITNESS_DAMAGED : 0) |
                     (fitness->catches_up ? FITNESS_CATCHES_UP : 0));
}

static const struct fitness_member *
find_note(const struct fitness *fitness, uint32_t id)
{
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        if (fitness->members[i].id == id) {
            return &fitness->members[i];
        }
    }
    return NULL;
}

/* -- Interface --------------------------------------------------------------------------------- */

void
fitness_init(struct fitness *fitness, const struct transport *transport, uint32_t self)
{
    QO_PRE(transport != NULL);
    *fitness = (struct fitness){.transport = transport, .self = self};
}

void
fitness_tick_is_late(struct fitness *fitness, uint64_t ms)
{
    uint64_t earlier_ms = fitness->lag_ms * 7 / 8;
    ms = ms < QO_FITNESS_STALL_MS ? ms : QO_FITNESS_STALL_MS;
    fitness->lag_ms = ms > earlier_ms ? ms : earlier_ms;
}

void
fitness_appended(struct fitness *fitness, uint64_t ms)
{
    ms = ms > 2 * fitness->lag_ms ? ms - 2 * fitness->lag_ms : 0;
    fitness->appends_ms[fitness->appends_count % QO_FITNESS_APPENDS] =
        ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
    fitness->appends_count++;
}

void
fitness_appending(struct fitness *fitness, uint64_t ms)
{
    fitness->stall_ms = ms < QO_FITNESS_STALL_MS ? 0 : ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

void
fitness_receive(struct fitness *fitness, uint32_t from, uint8_t kind, struct bytes body)
{
    QO_PRE(from != fitness->self);
    if (kind != FITNESS_TELL || body.size != FITNESS_BYTES) {
        return;
    }
    /* Uses the slot of `from` or, if it has none, the slot with the oldest report. */
    struct fitness_member *member = &fitness->members[0];
    for (uint32_t i = 0; i < QO_MEMBERS_MAX && member->id != from; i++) {
        struct fitness_member *at = &fitness->members[i];
        member = at->id == from || at->received_ms < member->received_ms ? at : member;
    }
    struct cursor cursor = cursor_of(bytes_make(body.data + 1, body.size - 1));
    uint64_t append_ms = cursor_le64(&cursor);
    *member = (struct fitness_member){.id = from,
                                      .flags = body.data[0],
                                      .append_ms =
                                          append_ms < UINT32_MAX ? (uint32_t)append_ms : UINT32_MAX,
                                      .received_ms = fitness->now_ms};
}

void
fitness_member_gone(struct fitness *fitness, uint32_t id)
{
    for (uint32_t i = 0; i < QO_MEMBERS_MAX; i++) {
        if (fitness->members[i].id == id) {
            fitness->members[i].gone = true;
        }
    }
}

void
fitness_tick(struct fitness *fitness, uint64_t now_ms, const uint32_t *ids, uint32_t count)
{
    const struct transport *transport = fitness->transport;
    uint8_t body[FITNESS_BYTES];
    QO_PRE(now_ms >= fitness->now_ms && count <= QO_MEMBERS_MAX);
    fitness->now_ms = now_ms;
    if (now_ms < fitness->next_ms) {
        return;
    }
    fitness->next_ms = now_ms + QO_FITNESS_TELL_MS;
    update_slow(fitness);
    body[0] = own_flags(fitness);
    put_le64(body + 1, own_duration(fitness));
    for (uint32_t i = 0; i < count; i++) {
        if (ids[i] != fitness->self) {
            transport->note(transport->context, ids[i], FITNESS_TELL,
                            bytes_make(body, sizeof body));
        }
    }
}

bool
fitness_is_gone(const struct fitness *fitness, uint32_t id)
{
    const struct fitness_member *member = find_note(fitness, id);
    return member != NULL && member->gone;
}

uint64_t
fitness_ms_since_note(const struct fitness *fitness, uint32_t id)
{
    const struct fitness_member *member = find_note(fitness, id);
    return member != NULL ? fitness->now_ms - member->received_ms : UINT64_MAX;
}

uint8_t
fitness_flags(const struct fitness *fitness, uint32_t id)
{
    const struct fitness_member *member = find_note(fitness, id);
    return id == fitness->self ? own_flags(fitness) : member != NULL ? member->flags : 0;
}

enum fitness_rank
fitness_rank(const struct fitness *fitness, uint32_t id)
{
    const struct fitness_member *member = find_note(fitness, id);
    if (id != fitness->self && (member == NULL || !is_fresh(fitness, member))) {
        return RANK_UNKNOWN;
    }
    int flags = fitness_flags(fitness, id) & ~FITNESS_CATCHES_UP;
    if ((flags & ~FITNESS_LEADS_LAST) == FITNESS_DAMAGED) {
        return RANK_DAMAGED;
    }
    return flags == 0 ? RANK_GOOD : flags == FITNESS_LEADS_LAST ? RANK_LEADS_LAST : RANK_UNFIT;
}
