/* Appends and truncates entries. All waiting appends are merged into one disk write. log.h explains
 * records and segments. Thread: the loop. */
#include <string.h>

#include "log_record.h"
#include "log_state.h"

/* The size of a write that contains the next `records` waiting entries. */
struct plan {
    uint32_t records;
    uint64_t bytes; /* Whole blocks. */
};

static struct plan
plan_write(const struct log *log, uint64_t room)
{
    struct plan plan = {0, 0};
    uint64_t bytes = 0;
    for (const struct log_append *request = log->waiting; request != NULL;
         request = request->next) {
        for (size_t i = request->written; i < request->count; i++) {
            uint64_t more = log_record_bytes(request->entries[i].data.size);
            if (log_round_up(bytes + more) > room) {
                plan.bytes = log_round_up(bytes);
                return plan;
            }
            bytes += more;
            plan.records++;
        }
    }
    plan.bytes = log_round_up(bytes);
    return plan;
}

/* Encodes `plan.records` records. When all entries of a request are encoded, moves the request from
 * the list log->waiting to log->written. */
static void
encode_write(struct log *log, struct plan plan)
{
    uint32_t seed = log_seed(log, &log->segments[log->active]);
    uint64_t at = 0;
    for (uint32_t left = plan.records; left > 0; left--) {
        struct log_append *request = log->waiting;
        QO_ASSERT(request != NULL);
        const struct log_entry *entry = &request->entries[request->written];
        uint64_t index = request->first_index + request->written;
        struct log_record record = {
            .previous = log->chain,
            .sequence = log->sequence + 1,
            .index = index,
            .term = entry->term,
            .durable = log->durable,
            .type = entry->type,
            .flags = index <= log->index ? LOG_TRUNCATES : 0,
            .data = entry->data,
        };
        QO_ASSERT(index <= log->index + 1);
        QO_ASSERT(index > log->root.base_index);
        log_record_encode(seed, &record, log->write_buffer + at);
        if (left == plan.records) {
            log->write_first_index = index;
        }
        at += log_record_bytes(entry->data.size);
        log->sequence = record.sequence;
        log->index = index;
        log->chain = record.checksum;
        request->written++;
        if (request->written == request->count) {
            log->waiting = request->next;
            if (log->waiting == NULL) {
                log->waiting_end = &log->waiting;
            }
            request->next = NULL;
            *log->written_end = request;
            log->written_end = &request->next;
        }
    }
    memset(log->write_buffer + at, 0, plan.bytes - at);
}

/* Calls `done` for `request` and all requests after it. Their entries are durable. A callback may
 * append more. */
static void
complete_appends(struct log *log, struct log_append *request)
{
    while (request != NULL && !log->stopped) {
        struct log_append *next = request->next; /* `done` may free the request. */
        QO_ASSERT(request->written == request->count && request->number == log->stored + 1);
        log->stored = request->number;
        request->done(request);
        request = next;
    }
}

/* Called when all encoded records are durable. Returns the requests that are finished now. */
static struct log_append *
end_write(struct log *log, uint64_t bytes)
{
    struct log_segment *active = &log->segments[log->active];
    struct log_append *finished = log->written;
    log->position += bytes;
    log->durable = log->sequence;
    if (active->first_index == 0) {
        active->first_index = log->write_first_index;
    }
    log->written = NULL;
    log->written_end = &log->written;
    return finished;
}

static void
write_done(struct log_io *io)
{
    struct log *log = io->owner;
    if (log->stopped) {
        return;
    }
    if (io->error != 0) {
        char name[LOG_NAME_MAX];
        log_segment_name(log->segments[log->active].number, name);
        log_stop(log, FATAL_STORAGE, "cannot write the log (%s at %llu): %s", name,
                 (unsigned long long)io->offset, strerror(io->error));
        return;
    }
    log->writing = false;
    log->writes++;
    struct log_append *finished = end_write(log, io->size);
    log_pump(log); /* Before the callbacks, so that the disk does not wait for them. */
    complete_appends(log, finished);
    log_publish_work(log);
}

/* Makes the next segment the active one. Returns false if fewer than two segments after the active
 * one are ready for writes, or if the next one is still being overwritten with zeros. */
static bool
start_next_segment(struct log *log)
{
    if (log_segments_ahead(log) < 2 || log->segments[log->active + 1].serial == log->emptying) {
        return false; /* log_segment_work_done() will call log_pump(). */
    }
    log->active++;
    log->position = LOG_BLOCK;
    log_segments_release(log);
    return true;
}

void
log_pump(struct log *log)
{
    if (log->stopped || log->writing || log->waiting == NULL) {
        return;
    }
    log_segments_work(log);
    if (log_segments_ahead(log) < 1) {
        log->disk->hurry(log->disk->context);
        return; /* log_segment_work_done() will call this function again. */
    }
    if (log_seal_due(log)) {
        (void)start_next_segment(log);
    }
    uint64_t room = log->root.segment_bytes - log->position;
    uint64_t bound = log->write_max;
    struct plan plan = plan_write(log, room < bound ? room : bound);
    if (plan.records == 0) {
        if (!start_next_segment(log)) {
            log->disk->hurry(log->disk->context);
            return;
        }
        room = log->root.segment_bytes - log->position;
        plan = plan_write(log, room < bound ? room : bound);
    }
    QO_ASSERT(plan.records > 0); /* log_append() has checked that each entry fits a segment. */
    encode_write(log, plan);
    log->writing = true;
    log->write_io = (struct log_io){
        .kind = LOG_IO_WRITE,
        .lane = LOG_LANE_APPEND,
        .file = log->segments[log->active].file,
        .offset = log->position,
        .data = log->write_buffer,
        .size = plan.bytes,
        .done = write_done,
        .owner = log,
    };
    log->disk->submit(log->disk->context, &log->write_io);
}

void
log_append(struct log *log, struct log_append *request, const struct log_entry *entries,
           size_t count, void (*done)(struct log_append *request))
{
    QO_PRE(count > 0);
    for (size_t i = 0; i < count; i++) {
        QO_PRE(log_record_bytes(entries[i].data.size) <= log->root.segment_bytes - LOG_BLOCK);
    }
    request->entries = entries;
    request->count = count;
    request->written = 0;
    request->first_index = log->next_index;
    request->number = ++log->appended;
    request->done = done;
    request->next = NULL;
    *log->waiting_end = request;
    log->waiting_end = &request->next;
    log->next_index += count;
    log_pump(log);
}

bool
log_append_now(struct log *log, const struct log_entry *entry)
{
    struct log_append request = {.entries = entry, .count = 1, .first_index = log->next_index};
    uint64_t bytes = log_round_up(log_record_bytes(entry->data.size));
    QO_PRE(log->appended == 0 && !log->writing);
    QO_PRE(bytes <= log->root.segment_bytes - LOG_BLOCK);
    log->no_room = true; /* Prevents background work, because the loop does not run yet. */
    if (log->root.segment_bytes - log->position < bytes && !start_next_segment(log)) {
        return false;
    }
    log->next_index++;
    log->waiting = &request;
    log->waiting_end = &request.next;
    encode_write(log, (struct plan){.records = 1, .bytes = bytes});
    int error = log->disk->write(log->disk->context, log->segments[log->active].file, log->position,
                                 log->write_buffer, (size_t)bytes);
    (void)end_write(log, bytes);
    return error == 0;
}

void
log_truncate(struct log *log, uint64_t index)
{
    QO_PRE(index > log->root.snapshot_index);
    QO_PRE(QO_IMPLIES(log->publish != NULL, index > log->publish_root.snapshot_index));
    QO_PRE(index <= log->next_index);
    log->next_index = index;
}
