/*
 * Goal: the log keeps the rules for failures, order and limits in log.h.
 * Method: one case for each rule on the simulated disk, which does an operation when the test
 * requests it. Cases that end the process run in a child.
 */
#include "support/test.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bytes.h"
#include "log/log.h"
#include "log_sim.h"
#include "support/seed.h"

enum { SEGMENT_BYTES = 8 * LOG_BLOCK, APPENDS_MAX = 64 };

struct world {
    uint64_t prng;
    struct sim_disk sim;
    struct log *log;
    struct log_failure failure;
    struct log_append appends[APPENDS_MAX];
    struct log_publish publish;
    unsigned appended, told, published;
    bool in_order;
    enum fatal_reason stopped;
};

static struct world world;

static uint8_t large[3 * LOG_BLOCK];
static const struct log_entry small_entry = {1, 1, {(const uint8_t *)"small", 5}};
static const struct log_entry large_entry = {1, 1, {large, sizeof large}};

static void
node_stopped(void *context, enum fatal_reason reason, const char *text)
{
    (void)context;
    (void)text;
    world.stopped = reason;
}

static bool
open_log(void)
{
    struct log_options options = {.disk = &world.sim.table, .stop = node_stopped};
    world.log = log_open(&options, &world.failure);
    return world.log != NULL;
}

static int
begin(void **state)
{
    struct log_shape shape = {.salt = 5, .segment_bytes = SEGMENT_BYTES};
    (void)state;
    memset(&world, 0, sizeof world);
    world.prng = 1;
    world.in_order = true;
    shape.manifest_bytes_max = 1000;
    sim_init(&world.sim, &world.prng);
    bool made = log_create(&world.sim.table, &shape, &world.failure) && open_log();
    return made ? 0 : -1;
}

static int
end(void **state)
{
    (void)state;
    if (world.log != NULL) {
        log_free(world.log);
    }
    sim_free(&world.sim);
    return 0;
}

static void
append_completed(struct log_append *request)
{
    world.in_order = world.in_order && request == &world.appends[world.told];
    world.told++;
}

static void
published(struct log_publish *request)
{
    (void)request;
    world.published++;
}

static void
append(const struct log_entry *entry)
{
    log_append(world.log, &world.appends[world.appended++], entry, 1, append_completed);
}

static void
settle(void)
{
    while (sim_step(&world.sim)) {
    }
}

static void
reopen(void)
{
    log_free(world.log);
    sim_restart(&world.sim);
    world.appended = world.told = 0;
    assert_true(open_log());
}

/* -- Failures ---------------------------------------------------------------------------------- */

static void
fail_append(void)
{
    append(&small_entry);
    append(&small_entry);
}

static void
fail_term(void)
{
    log_set_term(world.log, 9);
}

static void
fail_publish(void)
{
    append(&small_entry);
    settle();
    world.told = 0;
    world.sim.error = EIO;
    log_publish(world.log, &world.publish, 1, 1, 0, bytes_text("x"), published);
}

static void
fail_mark(void)
{
    append(&small_entry);
    settle();
    world.told = 0;
    world.sim.error = EIO;
    for (unsigned i = 0; i < QO_LOG_MARK_TICKS; i++) {
        log_tick(world.log);
    }
}

static void
a_failed_write_ends_the_node_before_any_callback(void **state)
{
    static void (*const failures[])(void) = {fail_append, fail_term, fail_publish, fail_mark};
    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
        world.sim.error = EIO;
        failures[i]();
        settle();
        assert_int_equal(world.stopped, FATAL_STORAGE);
        append(&small_entry); /* The log has stopped, so it ignores this append. */
        settle();
        assert_int_equal(world.told + world.published, 0);
        (void)end(state);
        (void)begin(state);
    }
}

static void
a_failed_write_is_exit_status_12(void **state)
{
    int status;
    (void)state;
    pid_t child = fork();
    if (child == 0) {
        struct log_options options = {.disk = &world.sim.table};
        log_free(world.log);
        world.log = log_open(&options, &world.failure);
        world.sim.error = EIO;
        log_set_term(world.log, 2);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), FATAL_STORAGE);
}

static void
appends_wait_for_room_until_a_tick(void **state)
{
    (void)state;
    /* Each entry fills a segment, and the log has four segments at first. It begins to use a
     * segment only if the one after it is prepared too. So the fourth entry needs a new segment. */
    append(&large_entry);
    append(&large_entry);
    append(&large_entry);
    append(&large_entry);
    for (unsigned i = 0; i < 8; i++) {
        append(&large_entry);
    }
    bool full = true;
    do {
        world.sim.error = 0;
        for (unsigned lane = 0; lane < LOG_LANES; lane++) {
            bool creates =
                world.sim.counts[lane] > 0 && world.sim.queues[lane][0]->kind == LOG_IO_CREATE;
            world.sim.error =
                creates && world.sim.counts[LOG_LANE_APPEND] == 0 ? ENOSPC : world.sim.error;
        }
        full = full && sim_step(&world.sim);
    } while (full);
    world.sim.error = 0;
    unsigned before = world.told;
    assert_in_range(before, 1, 11);
    assert_int_equal(world.stopped, 0);
    log_tick(world.log); /* The disk has room again. */
    settle();
    assert_int_equal(world.told, 12);
    assert_true(world.in_order);
}

static void
the_disk_hurries_only_if_an_append_waits_for_a_segment(void **state)
{
    (void)state;
    while (world.sim.hurries == 0) {
        assert_int_equal(world.told, world.appended);
        append(&large_entry);
        (void)sim_step_lane(&world.sim, LOG_LANE_APPEND);
    }
    assert_int_equal(world.told, world.appended - 1);
    assert_int_equal(world.sim.counts[LOG_LANE_SEGMENTS], 1);
    settle();
    assert_int_equal(world.told, world.appended);
}

/* -- Order ------------------------------------------------------------------------------------- */

static void
truncated_requests_complete_in_order(void **state)
{
    (void)state;
    append(&small_entry);
    append(&small_entry); /* Waits for the first write. */
    append(&small_entry);
    log_truncate(world.log, 2);
    append(&small_entry);
    assert_int_equal(world.told, 0);
    settle();
    assert_int_equal(world.told, 4);
    assert_true(world.in_order);
    reopen();
    assert_int_equal(log_loaded(world.log)->count, 2);
}

static void
one_entry_is_durable_at_once(void **state)
{
    (void)state;
    assert_true(log_append_now(world.log, &small_entry));
    reopen();
    assert_int_equal(log_loaded(world.log)->count, 1);
    append(&small_entry);
    settle();
    reopen();
    assert_int_equal(log_loaded(world.log)->count, 2);
}

static void
truncating_entries_of_a_snapshot_is_a_bug(void **state)
{
    int status;
    (void)state;
    append(&small_entry);
    append(&small_entry);
    settle();
    log_publish(world.log, &world.publish, 2, 1, 0, bytes_text("x"), published);
    settle();
    pid_t child = fork();
    if (child == 0) {
        (void)signal(SIGABRT, SIG_DFL);
        log_truncate(world.log, 2);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

/* -- Bounds ------------------------------------------------------------------------------------ */

static void
keeps_segments_up_to_a_limit(void **state)
{
    struct log_status status;
    static const uint64_t keeps[] = {0, UINT64_C(6) * SEGMENT_BYTES};
    for (size_t i = 0; i < sizeof keeps / sizeof keeps[0]; i++) {
        struct log_options options = {.disk = &world.sim.table, .keep_bytes = keeps[i]};
        log_free(world.log);
        world.log = log_open(&options, &world.failure);
        for (unsigned n = 0; n < 40; n++) {
            append(&large_entry);
        }
        settle();
        log_status(world.log, &status);
        assert_in_range(status.live_bytes, 20 * SEGMENT_BYTES, 40 * SEGMENT_BYTES);
        log_publish(world.log, &world.publish, 40, 1, 40, bytes_text("x"), published);
        settle();
        log_status(world.log, &status);
        assert_int_equal(status.live_bytes, keeps[i] == 0 ? SEGMENT_BYTES : keeps[i]);
        /* The log keeps QO_LOG_SEGMENTS_AHEAD empty segments, plus one for each segment that
         * contains entries. It removes all others. */
        assert_int_equal(status.ahead, status.live_bytes / SEGMENT_BYTES + QO_LOG_SEGMENTS_AHEAD);
        assert_int_equal(status.segments, status.live_bytes / SEGMENT_BYTES + status.ahead);
        (void)end(state);
        (void)begin(state);
    }
}

/* -- Outdated files --------------------------------------------------------------------- */

static void
fill_segments(uint8_t letter)
{
    memset(large, letter, sizeof large);
    for (unsigned n = 0; n < 8; n++) {
        append(&large_entry);
    }
    settle();
}

/* An operator copies one segment from a backup. Its records are valid, but belong to another log.
 */
static void
rejects_a_segment_of_another_log(void **state)
{
    struct sim_disk other;
    (void)state;
    fill_segments('a');
    sim_clone(&other, &world.sim, &world.prng); /* The backup ... */
    (void)end(state);
    (void)begin(state); /* ... and a log with the same start, but other entries. */
    fill_segments('b');
    log_free(world.log);
    int from = sim_find(&other, "segment-0001"), to = sim_find(&world.sim, "segment-0001");
    memcpy(world.sim.files[to].data, other.files[from].data, SEGMENT_BYTES);
    assert_false(open_log());
    assert_int_equal(world.failure.reason, FATAL_CORRUPT);
    /* Only the chain of checksums, in which each one depends on the previous one, shows the
     * difference. Without that check, the log opens. */
    struct log_options careless = {.disk = &world.sim.table, .without = LOG_WITHOUT_CHAIN};
    world.log = log_open(&careless, &world.failure);
    assert_non_null(world.log);
    sim_free(&other);
}

static void
rejects_gaps_between_segments(void **state)
{
    (void)state;
    fill_segments('a');
    log_free(world.log);
    world.sim.files[sim_find(&world.sim, "segment-0001")].exists = false;
    assert_false(open_log());
    assert_non_null(strstr(world.failure.text, "missing"));
}

/* A segment has two copies of its header. After a crash, one of them may have an old serial number.
 * Without the repair, later damage to the other copy would bring back the old number, which another
 * segment may have by then. */
static void
repairs_a_damaged_copy_of_a_header(void **state)
{
    (void)state;
    log_free(world.log);
    uint8_t *header = world.sim.files[sim_find(&world.sim, "segment-0002")].data;
    header[16] ^= 1; /* The serial, in the first copy. */
    assert_true(open_log());
    assert_memory_equal(header, header + LOG_BLOCK / 2, 40);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_failed_write_ends_the_node_before_any_callback, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_failed_write_is_exit_status_12, begin, end),
        cmocka_unit_test_setup_teardown(appends_wait_for_room_until_a_tick, begin, end),
        cmocka_unit_test_setup_teardown(the_disk_hurries_only_if_an_append_waits_for_a_segment,
                                        begin, end),
        cmocka_unit_test_setup_teardown(truncated_requests_complete_in_order, begin, end),
        cmocka_unit_test_setup_teardown(one_entry_is_durable_at_once, begin, end),
        cmocka_unit_test_setup_teardown(truncating_entries_of_a_snapshot_is_a_bug, begin, end),
        cmocka_unit_test_setup_teardown(keeps_segments_up_to_a_limit, begin, end),
        cmocka_unit_test_setup_teardown(rejects_a_segment_of_another_log, begin, end),
        cmocka_unit_test_setup_teardown(rejects_gaps_between_segments, begin, end),
        cmocka_unit_test_setup_teardown(repairs_a_damaged_copy_of_a_header, begin, end),
    };
    return cmocka_run_group_tests_name("consensus/log/log_rules", tests, NULL, NULL);
}
