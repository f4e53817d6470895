/* See scrubber.h. Thread: loop; run_step() on a thread of libuv's pool. */
#include "scrubber.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"
#include "files/checked.h"
#include "rebuild/pace.h"
#include "store/damage.h"

#define RECORD_NAME "scrub"
#define RECORD_MAGIC 0x31524353u /* "SCR1" */
/* The pause between two passes, and a pass of 2.9 TB, fit into a week. */
#define PAUSE_US (24 * INT64_C(3600000000))
#define SCRUB_BYTES_PER_S QO_MIB(6u)

enum {
    STEP_BYTES = QO_REBUILD_PIECE_BYTES, /* The unit of rebuild/pace.h. */
    IDLE_STEP_US = 1000000,
    /* The progress is saved at the end of a table, but only after this many steps. */
    UNSAVED_STEPS = 64,
};

/* The content of the file, as three le64. */
struct scrub_record {
    int64_t completed_us; /* Wall clock. */
    uint64_t next, last;  /* The numbers of the tables that remain. `next` is 0 between passes. */
};

/* Exactly one node runs in a process. */
static struct {
    int64_t completed_us; /* The loop's copy. */
    uint64_t paced_us;
    uv_work_t work;
    bool is_busy; /* The pool's thread owns the following fields. */
    char directory[QO_PATH_MAX + 8];
    struct scrub_record record;
    bool is_unsaved;   /* The file is missing or outdated, because the disk is full. */
    bool has_failed;   /* The last step must be repeated. */
    uint32_t steps;    /* Since the last save. */
    struct buf tables; /* From store_list_tables(); empty before the first step of a pass. */
    size_t at;         /* A position in `tables`. */
    uint64_t offset;
    struct table_check check;
} scrubber;

static void
save_record(void)
{
    uint8_t bytes[24];
    put_le64(bytes, (uint64_t)scrubber.record.completed_us);
    put_le64(bytes + 8, scrubber.record.next);
    put_le64(bytes + 16, scrubber.record.last);
    scrubber.steps = 0;
    scrubber.is_unsaved = !checked_write(scrubber.directory, RECORD_NAME, RECORD_MAGIC,
                                         bytes_make(bytes, sizeof bytes));
}

/* Without an intact file, a pass begins. */
static void
load_record(void)
{
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes content;
    struct scrub_record *record = &scrubber.record;
    if (!checked_read(scrubber.directory, RECORD_NAME, RECORD_MAGIC, file, &content)) {
        record->next = 1;
        record->last = UINT64_MAX;
        return;
    }
    struct cursor cursor = cursor_of(content);
    record->completed_us = (int64_t)cursor_le64(&cursor);
    record->next = cursor_le64(&cursor);
    record->last = cursor_le64(&cursor);
}

static void
await_pass(void)
{
    struct scrub_record *record = &scrubber.record;
    if (!scrubber.is_unsaved) {
        load_record();
    }
    /* A clock that was ahead must not postpone the pass. */
    if (record->next == 0 && llabs(clock_wall_us() - record->completed_us) >= PAUSE_US) {
        record->next = 1;
        record->last = UINT64_MAX;
    }
}

static void
end_pass(void)
{
    scrubber.record = (struct scrub_record){.completed_us = clock_wall_us()};
    save_record();
    buf_free(&scrubber.tables);
    table_check_free(&scrubber.check);
    log_line(LOG_INFO, "store_scrubbed", "tables=%zu", scrubber.at);
    scrubber.at = 0;
}

static void
continue_pass(struct store *store)
{
    struct scrub_record *record = &scrubber.record;
    if (scrubber.tables.size == 0) {
        store_list_tables(store, &scrubber.tables);
    }
    const uint64_t *tables = (const uint64_t *)(const void *)scrubber.tables.data;
    const size_t count = scrubber.tables.size / sizeof *tables;
    if (count > 0 && record->last == UINT64_MAX) {
        record->last = tables[count - 1];
        save_record(); /* The age of a first pass must survive restarts too. */
    }
    while (scrubber.at < count && tables[scrubber.at] < record->next) {
        scrubber.at++;
    }
    if (scrubber.at == count || tables[scrubber.at] > record->last) {
        end_pass();
        return;
    }
    const uint64_t table = tables[scrubber.at];
    bool fails = !store_scrub_part(store, &scrubber.check, table, &scrubber.offset, STEP_BYTES);
    if (fails && !scrubber.has_failed) {
        log_line(LOG_WARN, "scrub_failed", "file=" STORE_TABLE_FORMAT " error=\"%s\"", table,
                 strerror(errno));
    }
    scrubber.has_failed = fails;
    scrubber.steps++;
    if (!fails && scrubber.offset == 0) {
        record->next = table + 1;
        if (scrubber.steps >= UNSAVED_STEPS) {
            save_record();
        }
    }
}

static void
run_step(uv_work_t *work)
{
    struct store *store = work->data;
    if (scrubber.record.next == 0) {
        await_pass();
    } else {
        continue_pass(store);
    }
    if (scrubber.offset == 0 && store_damage(store) != 0) {
        store_review_damage(store);
    }
}

static void
end_step(uv_work_t *work, int status)
{
    (void)work;
    (void)status;
    scrubber.is_busy = false;
    scrubber.completed_us = scrubber.record.completed_us;
}

void
scrubber_open(struct node *node)
{
    (void)snprintf(scrubber.directory, sizeof scrubber.directory, "%s/store",
                   node->options.directory);
    scrubber.record.completed_us = clock_wall_us();
    load_record();
    scrubber.completed_us = scrubber.record.completed_us;
    consensus_set_damaged(node->consensus, store_damage(node->store) != 0);
}

void
scrubber_tick(struct node *node)
{
    consensus_set_damaged(node->consensus, store_damage(node->store) != 0);
    if (scrubber.is_busy || node->options.is_temporary) {
        return;
    }
    bool is_idle = scrubber.record.next == 0 || scrubber.has_failed;
    uint64_t step_us = is_idle ? IDLE_STEP_US : pace_piece_us(SCRUB_BYTES_PER_S);
    if (pace_allows(&scrubber.paced_us, step_us, (uint64_t)node_now_us(node) / 1000)) {
        scrubber.is_busy = true;
        scrubber.work.data = node->store;
        int failed = uv_queue_work(&node->loop, &scrubber.work, run_step, end_step);
        QO_ASSERT(failed == 0);
    }
}

int64_t
scrubber_age_us(void)
{
    int64_t age_us = clock_wall_us() - scrubber.completed_us;
    return age_us > 0 ? age_us : 0;
}
