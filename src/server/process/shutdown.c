/* See shutdown.h. Thread: loop, except flush_store(). */
#include "shutdown.h"

#include <unistd.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/log.h"
#include "store/store.h"

static struct {
    int signal; /* 0 until one arrives. */
    bool flushing;
    uv_work_t flush;
    int64_t flush_until_us;
    int64_t until_us; /* The latest time at which the process ends; 0 during the flush. */
} ending;

static _Noreturn void
exit_process(struct node *node)
{
    consensus_stop(node->consensus);
    log_line(LOG_INFO, "stopped", "signal=%d", ending.signal);
    _exit(0); /* Everything that was acknowledged is durable, so there is nothing to close. */
}

/* Called when a leadership transfer ends. Does nothing: if the transfer has failed,
 * shutdown_continue() tries again in the next loop iteration. */
static void
ignore_transfer_result(void *context, uint32_t leader_id, const char *why)
{
    (void)context;
    (void)leader_id;
    (void)why;
}

/* Runs on a thread of libuv's pool. */
static void
flush_store(uv_work_t *flush)
{
    const struct node *node = flush->data;
    store_flush(node->store);
}

/* Need not call shutdown_continue(), which runs at the end of this loop iteration anyway. */
static void
store_flushed(uv_work_t *flush, int status)
{
    (void)flush;
    (void)status;
    ending.flushing = false;
}

void
shutdown_continue(struct node *node)
{
    int64_t now_us = node_now_us(node);
    if (ending.signal == 0 || (ending.flushing && now_us < ending.flush_until_us)) {
        return;
    }
    if (ending.until_us == 0) {
        ending.until_us = now_us + (int64_t)QO_ENDING_MS * 1000;
    }
    if (now_us >= ending.until_us) {
        exit_process(node);
    }
    enum qo_error error = consensus_transfer(node->consensus, 0, ignore_transfer_result, NULL);
    bool transfers = error == QO_OK || error == QO_OVERLOADED;
    bool answers = error == QO_NOT_LEADER && engine_has_proposed(node->engine);
    if (!transfers && !answers) {
        exit_process(node);
    }
}

void
shutdown_begin(struct node *node, int signal)
{
    bool repeated = ending.signal != 0;
    QO_PRE(signal != 0);
    ending.signal = signal;
    if (repeated) {
        exit_process(node);
    }
    if (!node->disk_low) { /* On a full disk, the flush would fail with a fatal error. */
        ending.flushing = true;
        ending.flush_until_us = node_now_us(node) + (int64_t)QO_ENDING_FLUSH_MS * 1000;
        ending.flush.data = node;
        int failed = uv_queue_work(&node->loop, &ending.flush, flush_store, store_flushed);
        QO_ASSERT(failed == 0);
    }
    shutdown_continue(node);
}
