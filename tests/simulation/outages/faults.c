/* See faults.h. Thread: the simulator has only one. */
#include "outages/faults.h"

#include "distance/distance.h"
#include "faults/network.h"
#include "media/disk.h"
#include "node.h"
#include "node/real_node.h"
#include "story.h"

static struct victim {
    unsigned id;
    enum outage_fault fault;
    bool is_failing;
} victims[MEMBERS_MAX + 1];

const char *
outage_fault_name(enum outage_fault fault)
{
    static const char *const names[OUTAGE_FAULTS] = {"freeze",       "kill",      "partition",
                                                     "stalled disk", "full disk", "stalled store"};
    return names[fault];
}

static bool
is_partitioned(unsigned id)
{
    return victims[id].is_failing && victims[id].fault == OUTAGE_PARTITIONED;
}

static void
update_partition(unsigned id)
{
    for (unsigned other = 1; other <= members_count(); other++) {
        ways[id][other].cut = ways[other][id].cut = is_partitioned(id) || is_partitioned(other);
    }
}

static void
update_disk_space(void *context)
{
    const struct victim *victim = context;
    engine_set_disk_low(real_node_of(victim->id)->engine, victim->is_failing, false);
}

static void
repair_member(void *context)
{
    struct victim *victim = context;
    story_add(victim->id, "the %s ends", outage_fault_name(victim->fault));
    victim->is_failing = false;
    if (victim->fault == OUTAGE_KILLED) {
        member_start(victim->id);
        network_renew_links();
    } else if (victim->fault == OUTAGE_PARTITIONED) {
        update_partition(victim->id);
    } else if (victim->fault == OUTAGE_FULL_DISK) {
        member_run(victim->id, update_disk_space, victim);
    } else if (victim->fault == OUTAGE_STALLED_STORE) {
        server_slow_state(victim->id, 0, 0);
    }
}

void
outage_inject(enum outage_fault fault, unsigned id, int64_t for_us)
{
    QO_PRE(!victims[id].is_failing);
    story_add(id, "a %s of %lld ms begins", outage_fault_name(fault), (long long)for_us / 1000);
    victims[id] = (struct victim){id, fault, true};
    event_plan(for_us, 0, repair_member, &victims[id]);
    if (fault == OUTAGE_FROZEN) {
        member_stop(id, for_us);
    } else if (fault == OUTAGE_KILLED) {
        member_crash(id, "it is killed");
    } else if (fault == OUTAGE_PARTITIONED) {
        update_partition(id);
    } else if (fault == OUTAGE_STALLED_DISK) {
        member_disk(id)->stalled_until_us = events_now_us() + for_us;
    } else if (fault == OUTAGE_FULL_DISK) {
        member_run(id, update_disk_space, &victims[id]);
    } else {
        server_slow_state(id, for_us, for_us);
        /* The loop may execute a transition itself, but not behind a definition. */
        distance_ask((struct request){.kind = REQUEST_DEFINE}, NULL, NULL);
    }
}

void
outage_begin(enum outage_fault fault, int64_t for_us)
{
    if (fault == OUTAGE_STALLED_STORE) {
        outage_inject(fault, distance_leader(), for_us);
        return;
    }
    /* In half of the outages, the leader is spared if that is possible. */
    const bool spares_leader = chance_permille(500);
    const unsigned count = members_count(), majority = count / 2 + 1;
    const unsigned first = spares_leader ? distance_leader() : (unsigned)chance_below(count);
    const int64_t hit = fault == OUTAGE_FULL_DISK ? count /* Any member with space would lead. */
                        : spares_leader           ? majority
                                                  : chance_between(majority, count);
    for (unsigned i = 0; i < hit; i++) {
        bool returns_early = i >= majority && fault != OUTAGE_FULL_DISK;
        outage_inject(fault, 1 + (first + i) % count,
                      returns_early ? chance_between(1, for_us) : for_us);
    }
}
