/*
 * Goal: appends use the kernel's asynchronous I/O. If the kernel rejects an append, or takes long
 * for it, the log's thread for appends (log_disk.h) does the next QO_LOG_THREAD_APPENDS appends.
 * Method: appends to a file on the real disk. The linker (--wrap) replaces io_submit(), pwrite()
 * and uv_hrtime() by functions of this test. They count the calls, can reject a write in place of
 * the kernel, and set the clock, so that the measured duration of an append does not depend on the
 * load of the host.
 */
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <libaio.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>
#include <uv.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "log/log_disk.h"
#include "log_meta.h"

enum { FILE_BLOCKS = 64, TRIES = 20 };

/* -- Redirected functions ---------------------------------------------------------------- */

int __real_io_submit(io_context_t context, long count, struct iocb **requests);
int __wrap_io_submit(io_context_t context, long count, struct iocb **requests);
ssize_t __real_pwrite(int file, const void *data, size_t size, off_t offset);
ssize_t __wrap_pwrite(int file, const void *data, size_t size, off_t offset);
uint64_t __wrap_uv_hrtime(void);

static unsigned asked;        /* Calls of io_submit(). */
static bool refuses;          /* The next call fails. */
static atomic_uint by_thread; /* Writes by another thread than the loop's. */
static pthread_t loop_thread;
static uint64_t now_ns;

int
__wrap_io_submit(io_context_t context, long count, struct iocb **requests)
{
    asked++;
    if (refuses) {
        refuses = false;
        return -EAGAIN;
    }
    return __real_io_submit(context, count, requests);
}

ssize_t
__wrap_pwrite(int file, const void *data, size_t size, off_t offset)
{
    if (pthread_equal(pthread_self(), loop_thread) == 0) {
        atomic_fetch_add(&by_thread, 1);
    }
    return __real_pwrite(file, data, size, offset);
}

uint64_t
__wrap_uv_hrtime(void)
{
    return now_ns;
}

/* -- Support ----------------------------------------------------------------------------------- */

struct world {
    uv_loop_t loop;
    char directory[32];
    struct log_disk_real *real;
    const struct log_disk *disk;
    int file;
    bool direct;  /* O_DIRECT works. Otherwise appends never use the kernel's asynchronous I/O. */
    bool at_once; /* The kernel can write blocks of this file without blocking. */
    void *memory;
    uint8_t *block;
    unsigned appends, done;
};

/* Sets `direct` and `at_once`, which depend on the file system. */
static void
probe(struct world *world)
{
    char path[64];
    (void)snprintf(path, sizeof path, "%s/file", world->directory);
    int file = open(path, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
    struct iovec piece = {world->block, LOG_BLOCK};
    world->direct = file >= 0;
    world->at_once = file >= 0 && pwritev2(file, &piece, 1, 0, RWF_NOWAIT) == LOG_BLOCK;
    assert_true(file < 0 || close(file) == 0);
}

static int
start(void **state)
{
    struct world *world = mem_zalloc(sizeof *world);
    loop_thread = pthread_self();
    assert_int_equal(uv_loop_init(&world->loop), 0);
    (void)snprintf(world->directory, sizeof world->directory, "log-lane-test-XXXXXX");
    assert_non_null(mkdtemp(world->directory));
    world->real = log_disk_open(world->directory, &world->loop);
    assert_non_null(world->real);
    world->disk = log_disk_table(world->real);
    assert_int_equal(world->disk->create(world->disk->context, "file",
                                         FILE_BLOCKS * (uint64_t)LOG_BLOCK, &world->file),
                     0);
    world->block = log_blocks_alloc(LOG_BLOCK, &world->memory);
    probe(world);
    asked = 0;
    refuses = false;
    atomic_store(&by_thread, 0);
    *state = world;
    return 0;
}

static int
stop(void **state)
{
    struct world *world = *state;
    assert_int_equal(world->disk->remove(world->disk->context, "file", world->file), 0);
    log_disk_close(world->real, NULL, NULL);
    while (uv_run(&world->loop, UV_RUN_DEFAULT) != 0) {
    }
    assert_int_equal(uv_loop_close(&world->loop), 0);
    assert_int_equal(rmdir(world->directory), 0);
    mem_free(world->memory);
    mem_free(world);
    return 0;
}

static void
done(struct log_io *io)
{
    struct world *world = io->owner;
    world->done++;
}

/* Does an append that takes `ms` on the test's clock. Returns whether the log's thread for appends
 * did it. */
static bool
append(struct world *world, uint64_t ms)
{
    unsigned before = atomic_load(&by_thread), asked_before = asked;
    struct log_io io = {
        .kind = LOG_IO_WRITE,
        .lane = LOG_LANE_APPEND,
        .file = world->file,
        .offset = world->appends % FILE_BLOCKS * (uint64_t)LOG_BLOCK,
        .data = world->block,
        .size = LOG_BLOCK,
        .error = -1,
        .done = done,
        .owner = world,
    };
    world->appends++;
    put_le64(world->block, world->appends);
    world->disk->submit(world->disk->context, &io);
    assert_int_equal(asked, asked_before); /* The append starts at the end of the loop iteration. */
    now_ns += ms * 1000000;
    while (world->done < world->appends) {
        (void)uv_run(&world->loop, UV_RUN_ONCE);
    }
    assert_int_equal(world->done, world->appends);
    assert_int_equal(io.error, 0);
    memset(world->block, 0, LOG_BLOCK);
    assert_int_equal(
        world->disk->read(world->disk->context, io.file, io.offset, world->block, LOG_BLOCK), 0);
    assert_int_equal(get_le64(world->block), world->appends);
    unsigned writes = atomic_load(&by_thread) - before;
    assert_in_range(writes, 0, 1);
    return writes == 1;
}

/* Checks that the thread does the next `count` appends, without a call of io_submit(). */
static void
the_thread_appends(struct world *world, unsigned count)
{
    unsigned before = asked;
    for (unsigned i = 0; i < count; i++) {
        assert_true(append(world, 0));
        assert_int_equal(asked, before);
    }
}

/* Appends until the kernel has done one of them, which takes `ms`. */
static void
the_kernel_appends(struct world *world, uint64_t ms)
{
    for (unsigned tries = 0;; tries++) {
        unsigned before = asked;
        bool thread = append(world, ms);
        assert_int_equal(asked, before + 1);
        if (!thread) {
            return;
        }
        assert_true(tries < TRIES);
        the_thread_appends(world, QO_LOG_THREAD_APPENDS);
    }
}

static void
skip_unless(bool can, const char *what)
{
    if (!can) {
        print_message("this file system has no %s\n", what);
        skip();
    }
}

/* -- Tests ------------------------------------------------------------------------------------- */

static void
appends_use_asynchronous_io(void **state)
{
    struct world *world = *state;
    skip_unless(world->at_once, "writes that begin without waiting");
    for (unsigned i = 0; i < 10; i++) {
        the_kernel_appends(world, i % 2 == 0 ? 0 : QO_LOG_SLOW_APPEND_MS);
    }
}

static void
the_thread_appends_after_a_rejected_write(void **state)
{
    struct world *world = *state;
    skip_unless(world->direct, "writes past the page cache");
    for (unsigned round = 1; round <= 3; round++) {
        refuses = true;
        assert_true(append(world, 0));
        assert_int_equal(asked, round);
        the_thread_appends(world, QO_LOG_THREAD_APPENDS);
    }
    (void)append(world, 0);
    assert_int_equal(asked, 4);
}

/* An asynchronous write would block if pages of the file are in the cache, so the kernel rejects
 * it. The test reads the file to put a page there. */
static void
the_kernel_rejects_writes_to_cached_pages(void **state)
{
    struct world *world = *state;
    char path[64], byte;
    skip_unless(world->at_once, "writes that begin without waiting");
    (void)snprintf(path, sizeof path, "%s/file", world->directory);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(file >= 0);
    assert_int_equal(pread(file, &byte, 1, 0), 1);
    assert_int_equal(close(file), 0);
    bool thread = append(world, 0);
    assert_int_equal(asked, 1);
    skip_unless(thread, "write that waits for a page");
    the_thread_appends(world, QO_LOG_THREAD_APPENDS);
    (void)append(world, 0);
    assert_int_equal(asked, 2);
}

static void
the_thread_appends_after_a_slow_write(void **state)
{
    struct world *world = *state;
    skip_unless(world->at_once, "writes that begin without waiting");
    the_kernel_appends(world, QO_LOG_SLOW_APPEND_MS + 1);
    the_thread_appends(world, QO_LOG_THREAD_APPENDS);
    the_kernel_appends(world, 0);
}

static void
a_slow_write_of_the_thread_starts_the_count_again(void **state)
{
    struct world *world = *state;
    skip_unless(world->direct, "writes past the page cache");
    refuses = true;
    assert_true(append(world, 0));
    the_thread_appends(world, QO_LOG_THREAD_APPENDS - 1);
    assert_true(append(world, QO_LOG_SLOW_APPEND_MS + 1));
    assert_int_equal(asked, 1);
    the_thread_appends(world, QO_LOG_THREAD_APPENDS);
    (void)append(world, 0);
    assert_int_equal(asked, 2);
}

static struct log_io
io_of(struct world *world, void (*told)(struct log_io *io))
{
    return (struct log_io){.kind = LOG_IO_WRITE,
                           .lane = LOG_LANE_APPEND,
                           .file = world->file,
                           .data = world->block,
                           .size = LOG_BLOCK,
                           .done = told,
                           .owner = world};
}

static struct log_io second;

static void
submit_second(struct log_io *io)
{
    struct world *world = io->owner;
    unsigned before = asked;
    world->done++;
    second = io_of(world, done);
    world->disk->submit(world->disk->context, &second);
    assert_int_equal(asked, before + 1);
}

static void
a_waiting_append_starts_immediately(void **state)
{
    struct world *world = *state;
    skip_unless(world->at_once, "writes that begin without waiting");
    the_kernel_appends(world, 0);
    unsigned before = world->done;
    struct log_io first = io_of(world, submit_second);
    world->disk->submit(world->disk->context, &first);
    while (world->done < before + 2) {
        (void)uv_run(&world->loop, UV_RUN_ONCE);
    }
}

/* Closes the disk before an append has started, and before the callback of an append has run. */
static void
no_callback_after_closing(void **state)
{
    struct world *world = *state;
    for (unsigned turns = 0; turns < 2; turns++) {
        struct log_io io = io_of(world, done);
        refuses = true;
        world->disk->submit(world->disk->context, &io);
        if (turns > 0) { /* Starts the append. A later iteration receives its result. */
            (void)uv_run(&world->loop, UV_RUN_NOWAIT);
        }
        unsigned told = world->done;
        log_disk_close(world->real, NULL, NULL);
        while (uv_run(&world->loop, UV_RUN_DEFAULT) != 0) {
        }
        assert_int_equal(world->done, told);
        world->real = log_disk_open(world->directory, &world->loop);
        world->disk = log_disk_table(world->real);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(appends_use_asynchronous_io, start, stop),
        cmocka_unit_test_setup_teardown(the_thread_appends_after_a_rejected_write, start, stop),
        cmocka_unit_test_setup_teardown(the_kernel_rejects_writes_to_cached_pages, start, stop),
        cmocka_unit_test_setup_teardown(the_thread_appends_after_a_slow_write, start, stop),
        cmocka_unit_test_setup_teardown(a_slow_write_of_the_thread_starts_the_count_again, start,
                                        stop),
        cmocka_unit_test_setup_teardown(a_waiting_append_starts_immediately, start, stop),
        cmocka_unit_test_setup_teardown(no_callback_after_closing, start, stop),
    };
    return cmocka_run_group_tests_name("consensus/log/log_lane", tests, NULL, NULL);
}
