/* Erases old entries from the disk; see log_clean() in log.h. A segment (a file of the log) is
 * stale if it may contain records that were written before log_clean() was called. New records go
 * to the active segment. Prepared segments wait to be used after it (log_segment.h). They can be
 * stale too, because segments are recycled. Such a segment is emptied by overwriting it with zeros.
 * Thread: the loop. */
#include <string.h>

#include "common/assert.h"
#include "log_record.h"
#include "log_state.h"

/* The most bytes that one write fills with zeros. */
enum { ZEROS_BYTES = 256 * LOG_BLOCK };

void
log_clean(struct log *log)
{
    log->clean_serial = log->segments[log->count - 1].serial + (log->has_blank ? 1 : 0);
    for (uint32_t i = 0; i < log->count; i++) {
        log->segments[i].emptied = false;
    }
    log->blank.emptied = false;
    log_segments_release(log);
}

bool
log_is_stale(const struct log *log, const struct log_segment *segment)
{
    return segment->serial <= log->clean_serial && !segment->emptied;
}

bool
log_is_clean(const struct log *log)
{
    /* A segment whose file is being removed is no longer in `segments`, but counts as stale. */
    bool stale = (log->has_blank && log_is_stale(log, &log->blank)) || log->work == LOG_WORK_REMOVE;
    for (uint32_t i = 0; i < log->count; i++) {
        stale = stale || log_is_stale(log, &log->segments[i]);
    }
    return log->clean_serial == 0 || !stale;
}

/* Returns the last stale segment among the prepared ones, or NULL. */
static struct log_segment *
find_stale_prepared(const struct log *log)
{
    for (uint32_t i = log->count - 1; i > log->active; i--) {
        if (log_is_stale(log, &log->segments[i])) {
            return &log->segments[i];
        }
    }
    return NULL;
}

bool
log_seal_due(const struct log *log)
{
    return log->clean_serial > 0 && log->position > LOG_BLOCK &&
           log_is_stale(log, &log->segments[log->active]) && find_stale_prepared(log) == NULL;
}

static void
submit_zeros(struct log *log, const struct log_segment *segment)
{
    uint64_t left = log->root.segment_bytes - log->emptied_to;
    log->work = LOG_WORK_EMPTY;
    log->work_io = (struct log_io){.kind = LOG_IO_WRITE,
                                   .lane = LOG_LANE_SEGMENTS,
                                   .file = segment->file,
                                   .offset = log->emptied_to,
                                   .data = log->zeros,
                                   .size = left < ZEROS_BYTES ? left : ZEROS_BYTES,
                                   .done = log_segment_work_done,
                                   .owner = log};
    log->disk->submit(log->disk->context, &log->work_io);
}

void
log_empty_prepared(struct log *log)
{
    const struct log_segment *segment = find_stale_prepared(log);
    if (segment == NULL) {
        return;
    }
    if (log->zeros == NULL) {
        log->zeros = log_blocks_alloc(ZEROS_BYTES, &log->zeros_memory);
    }
    log->emptying = segment->serial;
    log->emptied_to = LOG_BLOCK; /* The header stays. */
    submit_zeros(log, segment);
}

/* Called after a write of zeros. start_next_segment() does not use a segment that is being emptied,
 * so the segment is still after the active one. */
void
log_emptied(struct log *log)
{
    uint32_t i = log->active + 1;
    while (log->segments[i].serial != log->emptying) {
        i++;
        QO_ASSERT(i < log->count);
    }
    log->emptied_to += log->work_io.size;
    if (log->emptied_to < log->root.segment_bytes) {
        submit_zeros(log, &log->segments[i]);
        return;
    }
    log->segments[i].emptied = true;
    log->emptying = 0;
}

bool
log_needs_snapshot(const struct log *log)
{
    uint32_t next = log->active + 1; /* The segment after the last stale one. */
    while (next > log->first && !log_is_stale(log, &log->segments[next - 1])) {
        next--;
    }
    return next > log->first && next <= log->active && log->segments[next].first_index != 0 &&
           log->segments[next].first_index > log->root.snapshot_index;
}
