/*
 * temporary: the process of a node for tests (`quorderd --dev --temporary`).
 *
 * Its directory is in $TMPDIR, or in /tmp. When standard input closes, or on SIGTERM, SIGINT or
 * SIGHUP, the process removes the directory and exits with status 0. After a fatal error the
 * directory remains, as evidence. Nothing is synced, because the data is never read again.
 *
 * Thread: main, before any other thread starts. A thread of this module waits for the end.
 */
#ifndef SERVER_PROCESS_TEMPORARY_H
#define SERVER_PROCESS_TEMPORARY_H

#include <stdint.h>

/* The last time of a manual clock, in microseconds: the end of the year 9999. */
#define TEMPORARY_CLOCK_MAX INT64_C(253402300799999999)

/* Makes this process temporary, and returns the path of its new, empty directory. Returns NULL and
 * sets errno if the directory cannot be created. */
const char *temporary_begin(void);

#endif
