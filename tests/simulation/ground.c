/* Provides the clocks, timers, thread pool and log that the consensus module of a simulated member
 * uses. See ground.h. Thread: the simulator has only one. */
#include "ground.h"

#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "events.h"
#include "faults/network.h"
#include "member.h"
#include "story.h"

enum { SALT = 4711, MANIFEST_BYTES_MAX = 16 * 1024 };

/* Implements struct host (consensus/host.h) for one life of a member. A life lasts from a start to
 * the next crash. */
struct ground {
    unsigned id;
    struct host host;
    unsigned tick_ms;
    void (*ticked)(void *owner);
    void *tick_owner;
    void (*rang)(void *owner); /* NULL if the alarm is not set. */
    void *alarm_owner;
    int64_t alarm_us; /* In simulated time. */
};

/* A job for the simulated thread pool. */
struct work {
    struct ground *ground;
    struct host_work *work;
};

const char *
ground_address(unsigned id)
{
    static const char *const addresses[MEMBERS_MAX + 1] = {"",           "sim-1:7000", "sim-2:7000",
                                                           "sim-3:7000", "sim-4:7000", "sim-5:7000",
                                                           "sim-6:7000", "sim-7:7000"};
    QO_PRE(id >= 1 && id <= MEMBERS_MAX);
    return addresses[id];
}

struct log_shape
ground_shape(unsigned id, uint32_t segment_bytes)
{
    return (struct log_shape){.salt = SALT + id,
                              .segment_bytes = segment_bytes,
                              .manifest_bytes_max = MANIFEST_BYTES_MAX};
}

void
ground_create_log(struct disk *disk, unsigned members_count, uint32_t segment_bytes)
{
    struct raft_configuration configuration;
    struct log_failure failure;
    const struct log_shape shape = ground_shape(disk->id, segment_bytes);
    raft_configuration_init(&configuration);
    for (unsigned id = 1; id <= members_count; id++) {
        int status = raft_configuration_add(&configuration, id, ground_address(id),
                                            member_votes(id) ? RAFT_VOTER : RAFT_STANDBY);
        QO_ASSERT(status == 0);
    }
    bool created = io_create(&disk->table, &shape, &configuration, &failure);
    EXPECT(created, "cannot create the log of member %u: %s", disk->id, failure.text);
    raft_configuration_close(&configuration);
}

/* -- The host ---------------------------------------------------------------------------------- */

static uint64_t
now_ms(void *context)
{
    const struct ground *ground = context;
    return (uint64_t)(member_monotonic_us(ground->id) / 1000);
}

static void
freshen(void *context)
{
    (void)context; /* The simulated clock stands still while a callback runs. */
}

static int64_t
wall_us(void *context)
{
    const struct ground *ground = context;
    return member_wall_us(ground->id);
}

static int64_t
monotonic_us(void *context)
{
    const struct ground *ground = context;
    return member_monotonic_us(ground->id);
}

static int
chance_of(void *context, int min, int max)
{
    (void)context;
    return min + (int)chance_below((uint64_t)(max - min));
}

static void
ticked(void *context)
{
    struct ground *ground = context;
    event_plan(member_true_us(ground->id, (int64_t)ground->tick_ms * 1000), ground->id, ticked,
               ground);
    ground->ticked(ground->tick_owner);
}

static void
begin_ticks(void *context, unsigned every_ms, void (*each)(void *owner), void *owner)
{
    struct ground *ground = context;
    ground->tick_ms = every_ms;
    ground->ticked = each;
    ground->tick_owner = owner;
    event_plan(chance_between(1, (int64_t)every_ms * 1000), ground->id, ticked, ground);
}

/* Events cannot be cancelled, so this one may belong to an earlier alarm. */
static void
check_alarm(void *context)
{
    struct ground *ground = context;
    void (*rang)(void *owner) = ground->rang;
    if (rang == NULL || events_now_us() < ground->alarm_us) {
        member_skip_turn();
        return;
    }
    ground->rang = NULL;
    rang(ground->alarm_owner);
}

static void
set_alarm(void *context, unsigned after_ms, void (*rang)(void *owner), void *owner)
{
    struct ground *ground = context;
    int64_t after_us = member_true_us(ground->id, (int64_t)after_ms * 1000 -
                                                      member_monotonic_us(ground->id) % 1000);
    ground->rang = rang;
    ground->alarm_owner = owner;
    ground->alarm_us = events_now_us() + after_us;
    event_plan(after_us, ground->id, check_alarm, ground);
}

static void
cancel_alarm(void *context)
{
    struct ground *ground = context;
    ground->rang = NULL;
}

static void
work_done(void *context)
{
    struct work work = *(struct work *)context;
    mem_free(context);
    work.work->done(work.work);
}

static void
work_run(void *context)
{
    struct work *work = context;
    work->work->run(work->work);
    event_plan(chance_between(100, 50000), work->ground->id, work_done, work);
}

static void
begin_work(void *context, struct host_work *given)
{
    struct ground *ground = context;
    struct work *work = mem_alloc(sizeof *work);
    *work = (struct work){ground, given};
    event_plan(chance_between(100, 20000), ground->id, work_run, work);
}

/* -- One life ---------------------------------------------------------------------------------- */

static void
stop_node(void *context, enum fatal_reason reason, const char *text)
{
    (void)context;
    qo_fatal(reason, "%s", text);
}

const struct host *
ground_host(unsigned id)
{
    struct ground *ground = mem_zalloc(sizeof *ground);
    ground->id = id;
    ground->host = (struct host){
        .context = ground,
        .now_ms = now_ms,
        .freshen = freshen,
        .wall_us = wall_us,
        .monotonic_us = monotonic_us,
        .uptime_us = monotonic_us,
        .chance = chance_of,
        .tick = begin_ticks,
        .set_alarm = set_alarm,
        .cancel_alarm = cancel_alarm,
        .work = begin_work,
    };
    return &ground->host;
}

struct io *
ground_open(const struct ground_options *options, struct log_failure *failure_out)
{
    const struct io_options io_options = {
        .log = {.disk = &options->disk->table,
                .keep_bytes = options->keep_bytes,
                .without = options->without,
                .stop = stop_node},
        .salt = SALT + options->id,
        .transport = network_transport(options->id),
        .host = options->host,
    };
    return io_open(&io_options, failure_out);
}
