/* See common/assert.h. Thread: any. */
#include "common/assert.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "log_private.h"

static void (*corruption_handler)(void);
static _Thread_local struct log_position position;
static _Thread_local volatile struct log_position *position_mirror;

void
assert_set_log_index(unsigned long long index)
{
    assert_set_command(0);
    position.index = index;
    if (position_mirror != NULL) {
        position_mirror->index = index;
    }
}

void
assert_set_command(unsigned command)
{
    position.command = command;
    if (position_mirror != NULL) {
        position_mirror->command = command;
    }
}

struct log_position
assert_position(void)
{
    return position;
}

void
assert_mirror_position(volatile struct log_position *mirror)
{
    position_mirror = mirror;
}

void
assert_failed(const char *kind, const char *cond, const char *file, int line)
{
    log_mute_other_threads();
    log_line(LOG_ERROR, "assert_failed",
             "kind=%s condition=\"%s\" at=%s:%d log_index=%llu command=%u", kind, cond, file, line,
             position.index, position.command);
    abort();
}

static const char *
fatal_reason_text(enum fatal_reason reason)
{
    switch (reason) {
#define X(name, status, text)                                                                      \
    case name:                                                                                     \
        return text;
        QO_FATAL_MAP(X)
#undef X
    }
    return "unknown";
}

void
fatal_handle_corruption(void (*handler)(void))
{
    corruption_handler = handler;
}

void
qo_fatal(enum fatal_reason reason, const char *format, ...)
{
    char text[1024], quoted[1536];
    va_list arguments;
    if (reason == FATAL_CORRUPT && corruption_handler != NULL) {
        corruption_handler();
    }
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    log_quote_string(text, quoted, sizeof quoted);
    log_mute_other_threads();
    log_line(LOG_ERROR, "fatal", "reason=\"%s\" status=%d log_index=%llu command=%u why=%s",
             fatal_reason_text(reason), (int)reason, position.index, position.command, quoted);
    _exit((int)reason);
}
