/*
 * Goal: logging never waits for the reader of the log, and a user's string cannot look like another
 * part of the line. The reason for an exit is the last line.
 * Method: standard error is a pipe that is not read until it is full; a table of strings.
 */
#include "support/test.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/log.h"

enum { LINES = 10000, OVERDUE_S = 60 };

static void
does_not_wait_for_a_reader_that_hangs(void **state)
{
    int ends[2], before = dup(STDERR_FILENO);
    static char text[1 << 20];
    (void)state;
    assert_true(before >= 0);
    assert_int_equal(pipe(ends), 0);
    assert_true(dup2(ends[1], STDERR_FILENO) >= 0);
    alarm(OVERDUE_S); /* Ends the test if logging waits. */
    for (int i = 0; i < LINES; i++) {
        log_line(LOG_INFO, "line", "i=%d", i);
    }
    ssize_t size = read(ends[0], text, sizeof text - 1);
    log_line(LOG_INFO, "line", "i=%d", LINES);
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    assert_true(size > 0);
    assert_int_equal(text[size - 1], '\n');
    int written = 0;
    for (ssize_t i = 0; i < size; i++) {
        written += text[i] == '\n';
    }
    assert_in_range(written, 1, LINES - 1);

    /* The next line has the number of lines that were dropped. */
    char expected[64];
    (void)snprintf(expected, sizeof expected, " left_out=%d i=%d\n", LINES - written, LINES);
    size = read(ends[0], text, sizeof text - 1);
    assert_true(size > 0);
    text[size] = '\0';
    assert_non_null(strstr(text, expected));
    close(ends[0]);
    close(ends[1]);
    close(before);
}

static void
quotes_a_string_as_one_value(void **state)
{
    (void)state;
    static const struct {
        const char *text, *quoted;
    } table[] = {
        {"o-1", "\"o-1\""},
        {"", "\"\""},
        {"12 level=error", "\"12 level=error\""},
        {"a\" level=\"error", "\"a\\\" level=\\\"error\""},
        {"a\\", "\"a\\\\\""},
        {"a\nb", "\"a\\x0ab\""},
        {"\x1b[31m", "\"\\x1b[31m\""},
        {"\xc2\x9b"
         "31m",
         "\"\\xc2\\x9b31m\""},
        {"livr\xc3\xa9 \xe2\x82\xac", "\"livr\xc3\xa9 \xe2\x82\xac\""},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        assert_string_equal(log_quote(bytes_text(table[i].text)).text, table[i].quoted);
    }
    char longest[QO_ID_MAX + 1] = "";
    memset(longest, 1, QO_ID_MAX);
    assert_int_equal(strlen(log_quote(bytes_text(longest)).text), 4 * QO_ID_MAX + 2);
}

static void
adds_priorities_for_the_journal_only(void **state)
{
    static const struct {
        enum log_level level;
        const char *begin;
    } lines[] = {{LOG_INFO, "<6>2"}, {LOG_WARN, "<4>2"}, {LOG_ERROR, "<3>2"}};
    char stream[64], text[512];
    int ends[2], before = dup(STDERR_FILENO);
    struct stat file;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_true(dup2(ends[1], STDERR_FILENO) >= 0);
    assert_int_equal(setenv("JOURNAL_STREAM", "1:2", 1), 0); /* Does not match standard error. */
    log_find_journal();
    log_line(LOG_INFO, "line", "%s", "");
    assert_true(read(ends[0], text, sizeof text) > 0);
    assert_int_equal(text[0], '2'); /* The year. */
    assert_int_equal(fstat(STDERR_FILENO, &file), 0);
    (void)snprintf(stream, sizeof stream, "%llu:%llu", (unsigned long long)file.st_dev,
                   (unsigned long long)file.st_ino);
    assert_int_equal(setenv("JOURNAL_STREAM", stream, 1), 0);
    log_find_journal();
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        log_line(lines[i].level, "line", "%s", "");
        assert_true(read(ends[0], text, sizeof text) > 0);
        assert_memory_equal(text, lines[i].begin, strlen(lines[i].begin));
    }
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    log_find_journal();
    close(ends[0]);
    close(ends[1]);
    close(before);
}

static void *
log_late_line(void *unused)
{
    log_line(LOG_WARN, "late", "%s", "");
    return unused;
}

/* Lets another thread log between the reason for an exit and the exit. */
static void
delay_abort(int number)
{
    pthread_t thread;
    (void)number;
    _exit(pthread_create(&thread, NULL, log_late_line, NULL) != 0 ||
          pthread_join(thread, NULL) != 0);
}

static void
ends_with_the_reason_for_an_exit(void **state)
{
    char text[512] = "";
    int ends[2], status = -1;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        (void)dup2(ends[1], STDERR_FILENO);
        (void)sigaction(SIGABRT, &(struct sigaction){.sa_handler = delay_abort}, NULL);
        assert_failed("assert", "false", "log_test.c", 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_true(read(ends[0], text, sizeof text - 1) > 0);
    assert_non_null(strstr(text, " assert_failed "));
    assert_null(strstr(text, " late "));
    close(ends[0]);
    close(ends[1]);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(does_not_wait_for_a_reader_that_hangs),
        cmocka_unit_test(quotes_a_string_as_one_value),
        cmocka_unit_test(adds_priorities_for_the_journal_only),
        cmocka_unit_test(ends_with_the_reason_for_an_exit),
    };
    return cmocka_run_group_tests_name("common/log", tests, NULL, NULL);
}
