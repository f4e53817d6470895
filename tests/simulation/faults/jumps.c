/* See jumps.h. Thread: the simulator has only one. */
#include "faults/jumps.h"

#include "checks/truth.h"
#include "common/level.h"
#include "engine/engine.h"
#include "member.h"
#include "server.h"
#include "story.h"

enum { OPERATOR_US = 100000, SECOND_US = 1000000 };

static int64_t accepted_time;

void
jumps_move(unsigned first, unsigned count, int64_t by_us)
{
    truth_look_at_clocks();
    for (unsigned i = 0; i < count && i < members_count(); i++) {
        const unsigned id = 1 + (first - 1 + i) % members_count();
        member_jump_wall(id, by_us);
        story_add(id, "its clock jumps by %lld s", (long long)by_us / SECOND_US);
    }
}

static void
correct_year(void *context)
{
    const unsigned *victims = context;
    jumps_move(victims[0], victims[1], -YEAR_US);
}

void
jumps_strike(unsigned id)
{
    const unsigned count = chance_permille(600) ? 1 : chance_permille(400) ? 2 : members_count();
    if (chance_permille(800)) {
        const int64_t seconds_max = chance_permille(500) ? 600 : 36000;
        jumps_move(id, count, chance_between(-seconds_max, seconds_max) * SECOND_US);
        return;
    }
    jumps_move(id, count, YEAR_US);
    if (chance_permille(700)) {
        unsigned *victims = mem_alloc(2 * sizeof *victims);
        victims[0] = id;
        victims[1] = count;
        event_plan(chance_between(0, 10) * SECOND_US, 0, correct_year, victims);
    }
}

static void
accept_time(void *context)
{
    struct engine *engine = context;
    const int64_t time = engine_doubted_time(engine);
    if (time != 0) {
        story_add(member_running(), "an operator accepts the time");
        accepted_time = time > accepted_time ? time : accepted_time;
        engine_accept_time(engine, time);
        engine_write_nothing(engine);
    }
}

void
jumps_accept(unsigned id)
{
    if (member_leads(id)) {
        event_plan(0, id, accept_time, server_engine(server_of(id)));
    }
}

static void
visit_leaders(void *context)
{
    for (unsigned id = 1; id <= members_count(); id++) {
        jumps_accept(id);
    }
    event_plan(OPERATOR_US, 0, visit_leaders, context);
}

void
jumps_start_operator(void)
{
    event_plan(0, 0, visit_leaders, NULL);
}

void
jumps_check_entry(uint64_t index, const struct entry_header *header)
{
    static int64_t time;
    static uint8_t level;
    const int64_t allowed = (time > accepted_time ? time : accepted_time) + YEAR_US / 2;
    EXPECT(level < FEATURE_DAILY_ENTRY || header->time < allowed,
           "entry %llu is a year after its predecessor, but no operator has accepted that",
           (unsigned long long)index);
    time = header->time > time ? header->time : time;
    level = header->level > level ? header->level : level;
}
