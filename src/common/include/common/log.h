/*
 * log: one line per event on standard error, `time level event key=value ...`.
 *
 *     log_line(LOG_INFO, "leader_elected", "term=%llu", term);
 *
 * The name of the event consists of [a-z_]. A key includes the unit of its value, as in `took_ms`.
 * Lines that may repeat often use log_limited(). Logging never waits: if a pipe or a terminal has
 * no room, the line is dropped, and the next line reports the number of dropped lines as
 * `left_out`.
 *
 * Thread: any; a line is one write(2).
 */
#ifndef COMMON_LOG_H
#define COMMON_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

/* Lines below `level` are dropped. Default LOG_INFO. Call before other threads start. */
void log_set_level(enum log_level level);
/* Returns whether lines of this level are written. */
bool log_shows(enum log_level level);
/* Detects whether standard error is systemd's journal. If so, each line will start with its syslog
 * priority. The journal stores the priority separately, and removes it from the line. Call before
 * other threads start. */
void log_find_journal(void);
/* Adds node=<id> to each line, unless the id is 0. Call before other threads start. */
void log_set_node(uint32_t node_id);

void log_line(enum log_level level, const char *event, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* log_quote() puts a user's string in double quotes, for use as one value in a line. It escapes
 * quotes, backslashes and control characters, so that the string cannot look like another key or
 * another line. A string that does not fit into the result is truncated. */
struct log_text {
    char text[4 * QO_ID_MAX + 3]; /* Enough for any id. */
};
struct log_text log_quote(struct bytes text);
/* Like log_quote(), for longer strings. Writes at most `size` bytes, including the NUL. */
void log_quote_string(const char *text, char *out, size_t size);

/* log_limited() is like log_line(), but writes at most one line per second for each `limit`, which
 * is a zeroed static variable of the caller. The next line reports the number of suppressed lines
 * as `left_out`. */
struct log_limit {
    _Atomic int64_t next_us;
    _Atomic uint32_t left_out;
};
void log_limited(struct log_limit *limit, enum log_level level, const char *event,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));

#endif
