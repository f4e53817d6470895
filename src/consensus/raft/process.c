/* See consensus/consensus.h: prepares a process for libuv and libraft. Thread: main, before other
 * threads exist. */
#include <pthread.h>
#include <raft.h>
#include <signal.h>
#include <stdlib.h>
#include <uv.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "consensus/consensus.h"
#include "log/log_disk.h"
#include "state.h"

/* The minimum size of libuv's pool. A checkpoint occupies one thread while it flushes the store,
 * and must not delay name lookups or the periodic scans of the store. */
enum { POOL_THREADS_MIN = 8 };

/* Returns zeroed memory, because libraft does not initialize the 8 bytes of a barrier entry before
 * it writes them to the log. */
static void *
heap_malloc(void *data, size_t size)
{
    (void)data;
    return mem_zalloc(size);
}

static void
heap_free(void *data, void *memory)
{
    (void)data;
    mem_free(memory);
}

static void *
heap_calloc(void *data, size_t count, size_t size)
{
    (void)data;
    return size != 0 && count > SIZE_MAX / size ? NULL : mem_zalloc(count * size);
}

static void *
heap_realloc(void *data, void *memory, size_t size)
{
    (void)data;
    return mem_realloc(memory, size);
}

static void
do_no_work(uv_work_t *work)
{
    (void)work;
}

static void
end_no_work(uv_work_t *work, int status)
{
    (void)work;
    (void)status;
}

/* Starts the threads of libuv's pool with all signals blocked, because a signal that interrupts a
 * write would look like a failed disk. libuv creates the threads when the first job is queued, and
 * they inherit the caller's signal mask. So this function blocks all signals and queues an empty
 * job. */
static void
start_pool(void)
{
    uv_loop_t loop;
    uv_work_t work;
    sigset_t all, before;
    const char *configured = getenv("UV_THREADPOOL_SIZE");
    if (configured == NULL || strtol(configured, NULL, 10) < POOL_THREADS_MIN) {
        (void)setenv("UV_THREADPOOL_SIZE", "8", 1);
    }
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    if (uv_loop_init(&loop) != 0 || uv_queue_work(&loop, &work, do_no_work, end_no_work) != 0) {
        qo_fatal(FATAL_MEMORY, "cannot start libuv's threads");
    }
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&loop);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void
process_set_heap(void)
{
    static struct raft_heap heap = {
        .malloc = heap_malloc,
        .free = heap_free,
        .calloc = heap_calloc,
        .realloc = heap_realloc,
    };
    raft_heap_set(&heap);
}

void
consensus_prepare_process(void)
{
    static bool prepared;
    if (!prepared) {
        prepared = true;
        process_set_heap();
        (void)signal(SIGPIPE, SIG_IGN); /* Writing to a closed connection just fails. */
        start_pool();
    }
}

void
consensus_skip_syncs(void)
{
    log_disk_skip_syncs();
}
