/* See state_thread.h. Thread: loop, except that state_thread_main() runs on the state thread.
 * wake_loop() is safe to call from any thread. */
#include "state_thread.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/ring.h"
#include "common/thread.h"
#include "crash.h"

/* Exactly one node runs in a process. */
static struct {
    struct engine *engine;
    pthread_t thread;
    _Atomic(uint32_t) entries; /* Entries to execute that the thread has not noticed yet. */
    sem_t work;                /* Posted when `entries` rises from 0. */
    uv_async_t wake_loop;
    void (*executed)(void);
} state;

static void
wake_thread(void *context, uint32_t count)
{
    (void)context;
    QO_PRE(state.engine != NULL && count > 0);
    if (atomic_fetch_add(&state.entries, count) == 0) {
        sem_post(&state.work);
    }
}

static void
wake_loop(void *context)
{
    (void)context;
    ring_fence();
    uv_async_send(&state.wake_loop);
}

static void
on_loop_woken(uv_async_t *async)
{
    (void)async;
    ring_fence();
    state.executed();
}

static void *
state_thread_main(void *argument)
{
    (void)argument;
    thread_declare(THREAD_STATE, "qo-state");
    crash_record_thread();
    for (;;) {
        while (sem_wait(&state.work) != 0) {
            /* Interrupted by a signal. */
        }
        for (uint32_t count = atomic_exchange(&state.entries, 0); count > 0; count--) {
            engine_execute(state.engine);
        }
    }
    return NULL;
}

struct engine_worker
state_thread_worker(void)
{
    return (struct engine_worker){.wake = wake_thread, .wake_loop = wake_loop};
}

void
state_thread_start(uv_loop_t *loop, struct engine *engine, void (*executed)(void))
{
    QO_PRE(state.engine == NULL && executed != NULL);
    state.engine = engine;
    state.executed = executed;
    int failed = uv_async_init(loop, &state.wake_loop, on_loop_woken);
    QO_ASSERT(failed == 0);
    failed = sem_init(&state.work, 0, 0);
    QO_ASSERT(failed == 0);
    failed = pthread_create(&state.thread, NULL, state_thread_main, NULL);
    QO_ASSERT(failed == 0);
}

uint64_t
state_thread_work_ms(void)
{
    return (uint64_t)clock_thread_cpu_us(state.thread) / 1000;
}
