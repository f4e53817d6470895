/*
 * Goal: a write by the kernel's asynchronous I/O reports its result once, on the loop and never
 * inside the call. A second write is rejected while one is in progress. Closing waits for the
 * write.
 *
 * Method: real files in the directory of the test. A limit of the file size makes writes fail.
 */
#include "support/test.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>
#include <uv.h>

#include "common/bytes.h"
#include "log_aio.h"
#include "log_meta.h"

enum { FILE_BYTES = 64 * LOG_BLOCK, WRITES = 50 };

struct world {
    uv_loop_t loop;
    struct log_aio *aio;
    int file;
    bool supported; /* Depends on the file system of the test. */
    void *memory;
    uint8_t *blocks; /* FILE_BYTES, aligned. */
    struct log_io io;
    unsigned told;
    struct log_io *last;
    int error;
};

static void
done(void *context, struct log_io *io, int error)
{
    struct world *world = context;
    world->told++;
    world->last = io;
    world->error = error;
}

static int
start(void **state)
{
    char name[] = "log-aio-test-XXXXXX";
    struct world *world = mem_zalloc(sizeof *world);
    assert_int_equal(uv_loop_init(&world->loop), 0);
    world->blocks = log_blocks_alloc(FILE_BYTES, &world->memory);
    memset(world->blocks, 'a', FILE_BYTES);
    int made = mkstemp(name);
    assert_true(made >= 0);
    assert_int_equal(close(made), 0);
    world->file = open(name, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
    world->supported = world->file >= 0;
    if (!world->supported) {
        world->file = open(name, O_RDWR | O_DSYNC | O_CLOEXEC);
    }
    assert_true(world->file >= 0);
    /* Writes the whole file once, which also removes its pages from the cache. Otherwise later
     * writes would block, because of cached pages or blocks that were never written. */
    assert_int_equal(pwrite(world->file, world->blocks, FILE_BYTES, 0), FILE_BYTES);
    struct iovec piece = {world->blocks, LOG_BLOCK};
    world->supported =
        world->supported && pwritev2(world->file, &piece, 1, 0, RWF_NOWAIT) == LOG_BLOCK;
    assert_int_equal(unlink(name), 0);
    world->aio = log_aio_open(&world->loop, done, world);
    assert_non_null(world->aio);
    *state = world;
    return 0;
}

static int
stop(void **state)
{
    struct world *world = *state;
    if (world->aio != NULL) {
        log_aio_close(world->aio);
    }
    while (uv_run(&world->loop, UV_RUN_DEFAULT) != 0) {
    }
    assert_int_equal(uv_loop_close(&world->loop), 0);
    assert_int_equal(close(world->file), 0);
    mem_free(world->memory);
    mem_free(world);
    return 0;
}

/* Starts a write of whole blocks. Returns false if the kernel would block: then the log would use a
 * thread, and the test tries again. */
static bool
begin(struct world *world, uint64_t block, uint64_t count, char content)
{
    memset(world->blocks, content, (size_t)count * LOG_BLOCK);
    world->io = (struct log_io){
        .kind = LOG_IO_WRITE,
        .file = world->file,
        .offset = block * LOG_BLOCK,
        .data = world->blocks,
        .size = count * LOG_BLOCK,
    };
    unsigned told = world->told;
    bool begun = log_aio_write(world->aio, &world->io);
    assert_int_equal(world->told, told); /* No callback inside the call. */
    return begun;
}

/* Skips the test on file systems that cannot begin a write without waiting (overlay, some tmpfs).
 * There the log writes on a thread, which log_disk_test.c tests. */
static void
skip_unless_supported(const struct world *world)
{
    if (!world->supported) {
        print_message("this file system does not begin a write without waiting\n");
        skip();
    }
}

static void
begin_with_retries(struct world *world, uint64_t block, uint64_t count, char content)
{
    for (unsigned tries = 0; !begin(world, block, count, content); tries++) {
        assert_true(tries < 1000);
    }
}

static void
wait_for_callbacks(struct world *world, unsigned told)
{
    while (world->told < told) {
        (void)uv_run(&world->loop, UV_RUN_ONCE);
    }
    assert_int_equal(world->told, told);
    assert_ptr_equal(world->last, &world->io);
}

static void
reports_each_write_once_after_it_is_done(void **state)
{
    struct world *world = *state;
    skip_unless_supported(world);
    for (unsigned i = 0; i < WRITES; i++) {
        uint64_t count = 1 + i % 3;
        char content = (char)('b' + i % 20);
        begin_with_retries(world, i, count, content);
        wait_for_callbacks(world, i + 1);
        assert_int_equal(world->error, 0);
        memset(world->blocks, 0, FILE_BYTES);
        assert_int_equal(pread(world->file, world->blocks, count * LOG_BLOCK, i * LOG_BLOCK),
                         count * LOG_BLOCK);
        for (size_t at = 0; at < count * LOG_BLOCK; at++) {
            assert_int_equal(world->blocks[at], content);
        }
    }
}

static void
accepts_one_write_at_a_time(void **state)
{
    struct world *world = *state;
    struct log_io second;
    skip_unless_supported(world);
    begin_with_retries(world, 0, 8, 'b');
    second = world->io;
    assert_false(log_aio_write(world->aio, &second));
    wait_for_callbacks(world, 1);
    assert_int_equal(world->error, 0);
    begin_with_retries(world, 1, 1, 'c');
    wait_for_callbacks(world, 2);
}

/* If the kernel has written only a part, the result is EAGAIN: a thread must repeat the write, and
 * that write returns the error. */
static void
reports_errors(void **state)
{
    struct world *world = *state;
    struct rlimit before, small;
    skip_unless_supported(world);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = before;
    small.rlim_cur = 2 * LOG_BLOCK;
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    begin_with_retries(world, 2, 1, 'b');
    wait_for_callbacks(world, 1);
    assert_int_equal(world->error, EFBIG);
    begin_with_retries(world, 1, 2, 'b');
    wait_for_callbacks(world, 2);
    assert_int_equal(world->error, EAGAIN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
}

static void
closing_waits_for_the_write(void **state)
{
    struct world *world = *state;
    skip_unless_supported(world);
    begin_with_retries(world, 3, 16, 'z');
    log_aio_close(world->aio);
    world->aio = NULL;
    /* The data is on the disk, although the callback never runs. */
    for (unsigned block = 3; block < 19; block++) {
        memset(world->blocks, 0, LOG_BLOCK);
        assert_int_equal(pread(world->file, world->blocks, LOG_BLOCK, block * LOG_BLOCK),
                         LOG_BLOCK);
        assert_int_equal(world->blocks[LOG_BLOCK - 1], 'z');
    }
    while (uv_run(&world->loop, UV_RUN_DEFAULT) != 0) {
    }
    assert_int_equal(world->told, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(reports_each_write_once_after_it_is_done, start, stop),
        cmocka_unit_test_setup_teardown(accepts_one_write_at_a_time, start, stop),
        cmocka_unit_test_setup_teardown(reports_errors, start, stop),
        cmocka_unit_test_setup_teardown(closing_waits_for_the_write, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
