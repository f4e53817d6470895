/* The simulated disk that holds a member's log. See disk.h. Thread: the simulator has only one. */
#include "media/disk.h"

#include <errno.h>

#include "common/assert.h"
#include "events.h"
#include "member.h"
#include "story.h"

/* Makes the next operation fail with a torn write. */
static void
fail_next_write(struct disk *disk)
{
    disk->fails = false;
    disk->sim.error = EIO;
    story->counts.storage_failures++;
    member_expect_end(disk->id);
    story_add(disk->id, "a write to its disk fails");
}

static int64_t
draw_duration_us(const struct disk *disk)
{
    int64_t stall_us = disk->stalled_until_us - events_now_us();
    return (stall_us > 0 ? stall_us : 0) + chance_between(disk->sync_us_min, disk->sync_us_max);
}

/* -- Blocking operations: creation, opening, term and vote ------------------------------------- */

static int
write_now(void *context, int file, uint64_t offset, const uint8_t *data, size_t size)
{
    struct disk *disk = context;
    if (!member_running()) {
        return disk->sim.table.write(&disk->sim, file, offset, data, size);
    }
    if (member_is_to_die(disk->id)) {
        disk->sim.crash_in = 0;
        (void)disk->sim.table.write(&disk->sim, file, offset, data, size);
        member_die("in the middle of a write");
    }
    if (disk->fails) {
        fail_next_write(disk);
    }
    /* The member does nothing else until the write has ended. */
    member_stop(disk->id, draw_duration_us(disk));
    return disk->sim.table.write(&disk->sim, file, offset, data, size);
}

/* -- Background operations --------------------------------------------------------------------- */

static void plan_completion(struct disk *disk, enum log_lane lane);

static void
complete_operation(struct disk *disk, enum log_lane lane)
{
    const struct log_io *io = disk->sim.queues[lane][0];
    if (disk->hangs) {
        if (lane == LOG_LANE_APPEND && disk->hangs_since_us == 0) {
            disk->hangs_since_us = events_now_us();
        }
        return; /* A hanging disk completes nothing until the member's process ends. */
    }
    disk->planned[lane] = false;
    if (disk->fails && io->kind != LOG_IO_REMOVE) {
        fail_next_write(disk);
    } else if (disk->full && io->kind == LOG_IO_CREATE) {
        disk->sim.error = ENOSPC;
        story->counts.no_room++;
    }
    if (lane == LOG_LANE_APPEND && io->kind == LOG_IO_WRITE && disk->sim.error == 0) {
        disk->before = disk->last;
        disk->last = (struct disk_place){io->file, io->offset, io->size};
    }
    (void)sim_step_lane(&disk->sim, lane);
    plan_completion(disk, lane);
}

static void
append_done(void *context)
{
    complete_operation(context, LOG_LANE_APPEND);
}

static void
metadata_done(void *context)
{
    complete_operation(context, LOG_LANE_METADATA);
}

static void
segments_done(void *context)
{
    complete_operation(context, LOG_LANE_SEGMENTS);
}

/* Schedules the completion of the first operation in a lane. A lane is a queue of operations that
 * run one after the other (log/log_disk.h). */
static void
plan_completion(struct disk *disk, enum log_lane lane)
{
    static void (*const done[LOG_LANES])(void *context) = {[LOG_LANE_APPEND] = append_done,
                                                           [LOG_LANE_METADATA] = metadata_done,
                                                           [LOG_LANE_SEGMENTS] = segments_done};
    if (disk->sim.counts[lane] > 0 && !disk->planned[lane]) {
        disk->planned[lane] = true;
        event_plan(draw_duration_us(disk), disk->id, done[lane], disk);
    }
}

static void
submit_operation(void *context, struct log_io *io)
{
    struct disk *disk = context;
    disk->sim.table.submit(&disk->sim, io);
    plan_completion(disk, io->lane);
}

/* -- The whole disk ---------------------------------------------------------------------------- */

void
disk_init(struct disk *disk, unsigned id)
{
    *disk = (struct disk){.id = id, .sync_us_min = 100, .sync_us_max = 400};
    sim_init(&disk->sim, events_chance());
    disk->sim.tears_failures = true;
    disk->table = disk->sim.table;
    disk->table.write = write_now;
    disk->table.submit = submit_operation;
}

bool
disk_idle(const struct disk *disk)
{
    return disk->sim.counts[LOG_LANE_APPEND] == 0 && disk->sim.counts[LOG_LANE_METADATA] == 0 &&
           disk->sim.counts[LOG_LANE_SEGMENTS] == 0 && !disk->full;
}

void
disk_crash(struct disk *disk)
{
    disk->hangs = false;
    disk->hangs_since_us = 0;
    for (unsigned lane = 0; lane < LOG_LANES; lane++) {
        disk->planned[lane] = false;
        story->counts.torn += disk->sim.counts[lane] > 0;
    }
    sim_restart(&disk->sim);
}

void
disk_replace(struct disk *disk, struct disk *by)
{
    sim_free(&disk->sim);
    if (by == NULL) {
        sim_init(&disk->sim, events_chance());
    } else {
        sim_clone(&disk->sim, &by->sim, events_chance());
        sim_free(&by->sim);
        sim_init(&by->sim, events_chance());
    }
    disk->sim.tears_failures = true;
    disk->last = disk->before = (struct disk_place){0};
}

void
disk_copy(struct disk *copy, const struct disk *disk)
{
    disk_init(copy, disk->id);
    sim_clone(&copy->sim, &disk->sim, events_chance());
}

void
disk_free(struct disk *disk)
{
    sim_free(&disk->sim);
}

static struct disk_place
choose_place(const struct disk *disk)
{
    enum { FIRST_FILES = 256 }; /* Few simulated disks have more files than this. */
    unsigned file;
    do {
        file = (unsigned)chance_below(FIRST_FILES);
    } while (!disk->sim.files[file].exists || disk->sim.files[file].size == 0);
    return (struct disk_place){(int)file, 0, disk->sim.files[file].size};
}

bool
disk_flip(struct disk *disk, bool marked)
{
    struct disk_place place = !marked                ? disk->before
                              : chance_permille(300) ? disk->last
                                                     : choose_place(disk);
    if (place.size == 0 || !disk->sim.files[place.file].exists) {
        return false;
    }
    struct sim_file *file = &disk->sim.files[place.file];
    uint64_t at = place.offset + chance_below(place.size);
    if (!marked || chance_permille(700)) {
        /* Most of a disk is zeros, so look for a byte that is not zero. */
        for (unsigned tries = 0; tries < 1000 && file->data[at] == 0; tries++) {
            at = place.offset + chance_below(place.size);
        }
    }
    file->data[at] ^= (uint8_t)(1u << chance_below(8));
    story->counts.flips++;
    story_add(disk->id, "a bit of its file %s flips at offset %llu", file->name,
              (unsigned long long)at);
    return true;
}
