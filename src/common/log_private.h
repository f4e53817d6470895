/* The part of the log that only common/assert.c uses. Thread: any. */
#ifndef COMMON_LOG_PRIVATE_H
#define COMMON_LOG_PRIVATE_H

/* Drops all further lines of other threads. These keep running until the process has ended, and
 * operators expect the reason for an exit in the last line. */
void log_mute_other_threads(void);

#endif
