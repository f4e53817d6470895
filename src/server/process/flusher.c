/* See flusher.h. Thread: loop; flush_if_due() on a thread of libuv's pool. */
#include "flusher.h"

#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "state_thread.h"

enum { CHECK_EVERY_MS = QO_UNFLUSHED_WORK_MS / 8 };

/* Exactly one node runs in a process. Times are those of state_thread_work_ms(). */
static struct {
    uv_work_t work;
    bool is_busy; /* The pool's thread owns the other fields. */
    uint64_t checked_ms, flushed_ms;
    uint64_t flushes;
} flusher;

/* RocksDB's C API has no callback for flushes, so their number is polled. */
static void
notice_flush(void *context, const char *name, uint64_t value)
{
    (void)context;
    if (strcmp(name, "flushes") == 0 && value != flusher.flushes) {
        flusher.flushes = value;
        flusher.flushed_ms = flusher.checked_ms;
    }
}

static void
flush_if_due(uv_work_t *work)
{
    const struct node *node = work->data;
    uint64_t times = node->options.memtable_bytes / QO_MEMTABLE_BYTES_DEFAULT;
    store_sizes(node->store, notice_flush, NULL);
    if (flusher.checked_ms - flusher.flushed_ms >= QO_UNFLUSHED_WORK_MS * (times > 1 ? times : 1)) {
        flusher.flushed_ms = flusher.checked_ms;
        store_flush_early(node->store);
        store_sizes(node->store, notice_flush, NULL); /* Not to be mistaken for a later flush. */
    }
}

static void
end_check(uv_work_t *work, int status)
{
    (void)work;
    (void)status;
    flusher.is_busy = false;
}

void
flusher_tick(struct node *node)
{
    if (flusher.is_busy || node->disk_low || node->options.is_temporary) {
        return;
    }
    uint64_t work_ms = state_thread_work_ms();
    if (work_ms - flusher.checked_ms >= CHECK_EVERY_MS) {
        flusher.is_busy = true;
        flusher.checked_ms = work_ms;
        flusher.work.data = node;
        int failed = uv_queue_work(&node->loop, &flusher.work, flush_if_due, end_check);
        QO_ASSERT(failed == 0);
    }
}
