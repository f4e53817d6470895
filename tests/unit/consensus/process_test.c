/*
 * Goal: consensus_prepare_process() makes sure that only the main thread receives signals, so that
 * none interrupts a write or an allocation of disk space; that a closed connection does not end the
 * process; and that libraft gets zeroed memory, because it writes uninitialized bytes to the log.
 * Method: the signal masks of all threads in /proc; a write to a closed socket; memory that was
 * used and freed before.
 */
#include "support/test.h"

#include <dirent.h>
#include <errno.h>
#include <raft.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include "consensus/consensus.h"
#include "log/log_disk.h"

enum { THREADS_OF_POOL = 8, THREADS_OF_DISK = LOG_LANES, USED_BYTES = 4096 };

/* Signals that the process could get at any time. */
static const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGALRM, SIGCHLD, SIGUSR1, SIGPROF};

static bool
blocks(const char *task, int number)
{
    char path[300], line[256];
    unsigned long long mask = 0;
    (void)snprintf(path, sizeof path, "/proc/self/task/%s/status", task);
    FILE *status = fopen(path, "r");
    assert_non_null(status);
    while (fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, "SigBlk:", 7) == 0) {
            mask = strtoull(line + 7, NULL, 16);
        }
    }
    (void)fclose(status);
    return (mask >> (number - 1) & 1) != 0;
}

/* Checks the signal masks of all threads. Returns the number of threads besides this one. */
static unsigned
check_signal_masks(void)
{
    unsigned others = 0;
    const struct dirent *task;
    DIR *tasks = opendir("/proc/self/task");
    assert_non_null(tasks);
    while ((task = readdir(tasks)) != NULL) {
        bool own = strtol(task->d_name, NULL, 10) == (long)getpid();
        for (size_t i = 0; task->d_name[0] != '.' && i < sizeof signals / sizeof signals[0]; i++) {
            if (blocks(task->d_name, signals[i]) == own) {
                fail_msg("thread %s: signal %d", own ? "main" : task->d_name, signals[i]);
            }
        }
        others += task->d_name[0] != '.' && !own;
    }
    (void)closedir(tasks);
    return others;
}

static void
lets_signals_interrupt_only_the_main_thread(void **state)
{
    char directory[] = "process-test-XXXXXX";
    uv_loop_t loop;
    (void)state;
    consensus_prepare_process();
    unsigned pool = check_signal_masks();
    assert_true(pool >= THREADS_OF_POOL); /* A sanitizer may have another thread. */
    assert_non_null(mkdtemp(directory));
    assert_int_equal(uv_loop_init(&loop), 0);
    struct log_disk_real *disk = log_disk_open(directory, &loop);
    assert_non_null(disk);
    assert_int_equal(check_signal_masks(), pool + THREADS_OF_DISK);
    log_disk_close(disk, NULL, NULL);
    while (uv_run(&loop, UV_RUN_DEFAULT) != 0) {
    }
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_int_equal(rmdir(directory), 0);
}

static void
survives_a_write_to_a_closed_connection(void **state)
{
    int ends[2];
    (void)state;
    consensus_prepare_process();
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(close(ends[1]), 0);
    assert_int_equal(write(ends[0], "x", 1), -1);
    assert_int_equal(errno, EPIPE);
    assert_int_equal(close(ends[0]), 0);
}

static void
gives_libraft_zeroed_memory(void **state)
{
    static const uint8_t zero[USED_BYTES];
    (void)state;
    consensus_prepare_process();
    for (int i = 0; i < 3; i++) { /* Later rounds most likely get the same memory. */
        uint8_t *memory = raft_malloc(USED_BYTES);
        assert_memory_equal(memory, zero, USED_BYTES);
        memset(memory, 0xa5, USED_BYTES);
        raft_free(memory);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lets_signals_interrupt_only_the_main_thread),
        cmocka_unit_test(survives_a_write_to_a_closed_connection),
        cmocka_unit_test(gives_libraft_zeroed_memory),
    };
    return cmocka_run_group_tests_name("consensus/process", tests, NULL, NULL);
}
