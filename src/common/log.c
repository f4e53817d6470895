/* See common/log.h. Thread: any; a line is one write(2). */
#include "common/log.h"

#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "log_private.h"

enum { LINE_MAX_BYTES = 2048 };

static enum log_level level_min = LOG_INFO;
static uint32_t node;
static bool has_priorities;
static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;
static _Atomic uint32_t dropped; /* Lines that were dropped since the last written one. */
static _Atomic bool is_muted;
static _Thread_local bool has_muted; /* This thread still writes. */

void
log_set_level(enum log_level level)
{
    level_min = level;
}

bool
log_shows(enum log_level level)
{
    return level >= level_min;
}

void
log_find_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM"); /* device:inode, see systemd.exec(5). */
    char own[64];
    struct stat file;
    if (stream != NULL && fstat(STDERR_FILENO, &file) == 0) {
        (void)snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)file.st_dev,
                       (unsigned long long)file.st_ino);
        has_priorities = strcmp(own, stream) == 0;
    }
}

void
log_set_node(uint32_t node_id)
{
    node = node_id;
}

void
log_mute_other_threads(void)
{
    has_muted = true;
    atomic_store(&is_muted, true);
}

/* Writes a line. Returns false instead if the write would block: a pipe whose reader hangs must not
 * stop the node. Errors are ignored, because there is no place to report them. */
static bool
write_bytes(const char *line, size_t size)
{
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
    pthread_mutex_lock(&writing); /* No other thread may fill the pipe before write(). */
    bool has_room = poll(&log, 1, 0) == 1 && (log.revents & POLLOUT) != 0;
    if (has_room && (has_muted || !atomic_load(&is_muted))) {
        ssize_t written = write(STDERR_FILENO, line, size);
        (void)written;
    }
    pthread_mutex_unlock(&writing);
    return has_room;
}

static void write_line(enum log_level level, const char *event, uint32_t left_out,
                       const char *format, va_list arguments) __attribute__((format(printf, 4, 0)));

static void
write_line(enum log_level level, const char *event, uint32_t left_out, const char *format,
           va_list arguments)
{
    static const char *const names[] = {"debug", "info", "warn", "error"};
    static const char *const priorities[] = {"<7>", "<6>", "<4>", "<3>"}; /* syslog's */
    char line[LINE_MAX_BYTES];
    int64_t now_us = clock_wall_us();
    time_t now_s = (time_t)(now_us / 1000000);
    struct tm utc;
    (void)gmtime_r(&now_s, &utc);
    left_out += atomic_exchange(&dropped, 0);
    size_t size = 0;
    if (has_priorities) {
        size += (size_t)snprintf(line, sizeof line, "%s", priorities[level]);
    }
    size += strftime(line + size, sizeof line - size, "%Y-%m-%dT%H:%M:%S", &utc);
    size += (size_t)snprintf(line + size, sizeof line - size, ".%06dZ %s %s",
                             (int)(now_us % 1000000), names[level], event);
    if (node != 0) {
        size += (size_t)snprintf(line + size, sizeof line - size, " node=%u", node);
    }
    if (left_out != 0) {
        size += (size_t)snprintf(line + size, sizeof line - size, " left_out=%u", left_out);
    }
    line[size++] = ' ';
    int more = vsnprintf(line + size, sizeof line - size - 1, format, arguments);
    if (more > 0) {
        size_t room = sizeof line - size - 2;
        size += (size_t)more < room ? (size_t)more : room;
    }
    line[size++] = '\n';
    if (!write_bytes(line, size)) {
        atomic_fetch_add(&dropped, left_out + 1);
    }
}

void
log_line(enum log_level level, const char *event, const char *format, ...)
{
    if (level < level_min) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    write_line(level, event, 0, format, arguments);
    va_end(arguments);
}

void
log_limited(struct log_limit *limit, enum log_level level, const char *event, const char *format,
            ...)
{
    if (level < level_min) {
        return;
    }
    int64_t now_us = clock_monotonic_us();
    int64_t next_us = atomic_load(&limit->next_us);
    if (now_us < next_us ||
        !atomic_compare_exchange_strong(&limit->next_us, &next_us, now_us + 1000000)) {
        atomic_fetch_add(&limit->left_out, 1);
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    write_line(level, event, atomic_exchange(&limit->left_out, 0), format, arguments);
    va_end(arguments);
}

/* Returns whether the byte belongs to a control character. In addition to the ASCII control
 * characters, terminals interpret U+0080 to U+009F, which have two bytes in UTF-8. */
static bool
is_control(struct bytes text, size_t at)
{
    uint8_t byte = text.data[at];
    uint8_t before = at > 0 ? text.data[at - 1] : 0;
    uint8_t after = at + 1 < text.size ? text.data[at + 1] : 0;
    bool second = before == 0xc2 && byte >= 0x80 && byte < 0xa0;
    bool first = byte == 0xc2 && after >= 0x80 && after < 0xa0;
    return byte < 0x20 || byte == 0x7f || first || second;
}

static void
quote(struct bytes text, char *out, size_t size)
{
    size_t used = 0;
    out[used++] = '"';
    for (size_t i = 0; i < text.size && used + 4 < size - 1; i++) {
        uint8_t byte = text.data[i];
        if (is_control(text, i)) {
            used += (size_t)snprintf(out + used, 5, "\\x%02x", byte);
        } else {
            if (byte == '"' || byte == '\\') {
                out[used++] = '\\';
            }
            out[used++] = (char)byte;
        }
    }
    out[used++] = '"';
    out[used] = '\0';
}

void
log_quote_string(const char *text, char *out, size_t size)
{
    quote((struct bytes){(const uint8_t *)text, strlen(text)}, out, size);
}

struct log_text
log_quote(struct bytes text)
{
    struct log_text quoted;
    quote(text, quoted.text, sizeof quoted.text);
    return quoted;
}
