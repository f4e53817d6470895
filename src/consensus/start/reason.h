/* reason: messages that explain to an operator why a command failed. Thread: any. */
#ifndef CONSENSUS_START_REASON_H
#define CONSENSUS_START_REASON_H

#include <stdbool.h>

/* Writes a message into `text_out` (CONSENSUS_TEXT_MAX bytes). Always returns false, so that a
 * function can fail with `return write_reason(...)`. */
bool write_reason(char *text_out, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
