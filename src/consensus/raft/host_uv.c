/* Implements host.h with clocks, random numbers, ticks and threads from libuv and the kernel.
 * Thread: the loop; run_work(): a thread of the pool. */
#include <uv.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "consensus/host.h"

struct host_uv {
    struct host table;
    uv_loop_t *loop;
    uv_timer_t timer;
    bool ticking;
    void (*ticked)(void *owner);
    void *owner;
    uv_timer_t alarm;
    void (*rang)(void *owner);
    void *alarm_owner;
};

static uint64_t
loop_now_ms(void *context)
{
    const struct host_uv *host = context;
    return uv_now(host->loop);
}

static void
update_now(void *context)
{
    const struct host_uv *host = context;
    uv_update_time(host->loop);
}

static int64_t
wall_us(void *context)
{
    (void)context;
    return clock_wall_us();
}

static int64_t
uptime_us(void *context)
{
    (void)context;
    return clock_monotonic_us();
}

static int64_t
monotonic_us(void *context)
{
    (void)context;
    return (int64_t)(uv_hrtime() / 1000);
}

static int
random_between(void *context, int min, int max)
{
    uint64_t number;
    (void)context;
    QO_PRE(min < max);
    /* This system call is slow, but random numbers are rarely needed, mostly for elections. */
    entropy_fill(&number, sizeof number);
    return min + (int)(number % (uint64_t)(max - min));
}

/* libuv schedules the next tick from now, so ticks that were missed are not repeated. */
static void
timer_fired(uv_timer_t *timer)
{
    const struct host_uv *host = timer->data;
    host->ticked(host->owner);
}

static void
start_ticks(void *context, unsigned every_ms, void (*ticked)(void *owner), void *owner)
{
    struct host_uv *host = context;
    QO_PRE(!host->ticking);
    host->ticking = true;
    host->ticked = ticked;
    host->owner = owner;
    host->timer.data = host;
    int status = uv_timer_init(host->loop, &host->timer);
    QO_ASSERT(status == 0);
    status = uv_timer_start(&host->timer, timer_fired, every_ms, every_ms);
    QO_ASSERT(status == 0);
}

static void
alarm_fired(uv_timer_t *timer)
{
    const struct host_uv *host = timer->data;
    host->rang(host->alarm_owner);
}

static void
set_alarm(void *context, unsigned after_ms, void (*rang)(void *owner), void *owner)
{
    struct host_uv *host = context;
    host->rang = rang;
    host->alarm_owner = owner;
    int status = uv_timer_start(&host->alarm, alarm_fired, after_ms, 0);
    QO_ASSERT(status == 0);
}

static void
cancel_alarm(void *context)
{
    struct host_uv *host = context;
    int status = uv_timer_stop(&host->alarm);
    QO_ASSERT(status == 0);
}

static void
run_work(uv_work_t *below)
{
    struct host_work *work = below->data;
    work->run(work);
}

static void
work_done(uv_work_t *below, int status)
{
    struct host_work *work = below->data;
    QO_ASSERT(status == 0); /* No work is ever cancelled. */
    mem_free(below);
    work->done(work);
}

static void
submit_work(void *context, struct host_work *work)
{
    const struct host_uv *host = context;
    uv_work_t *below = mem_zalloc(sizeof *below);
    below->data = work;
    int status = uv_queue_work(host->loop, below, run_work, work_done);
    QO_ASSERT(status == 0);
}

struct host *
host_uv_open(uv_loop_t *loop)
{
    struct host_uv *host = mem_zalloc(sizeof *host);
    host->loop = loop;
    host->alarm.data = host;
    int status = uv_timer_init(loop, &host->alarm);
    QO_ASSERT(status == 0);
    host->table = (struct host){
        .context = host,
        .now_ms = loop_now_ms,
        .freshen = update_now,
        .wall_us = wall_us,
        .monotonic_us = monotonic_us,
        .uptime_us = uptime_us,
        .chance = random_between,
        .tick = start_ticks,
        .set_alarm = set_alarm,
        .cancel_alarm = cancel_alarm,
        .work = submit_work,
    };
    return &host->table;
}
