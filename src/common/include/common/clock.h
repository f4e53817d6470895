/*
 * clock: the clocks of the operating system. The replicated state machine never reads them: it uses
 * the time that the leader has written into each log entry. Thread: any.
 */
#ifndef COMMON_CLOCK_H
#define COMMON_CLOCK_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

/* Microseconds since the Unix epoch, UTC. May jump. */
int64_t clock_wall_us(void);
/* Microseconds of a clock that never goes back and continues while the host is suspended. */
int64_t clock_monotonic_us(void);
/* Converts a time of clock_monotonic_us() to a deadline for a condition variable that uses
 * CLOCK_MONOTONIC. Unlike clock_monotonic_us(), that clock stops while the host is suspended, so
 * a suspension makes the wait end late. */
struct timespec clock_condition_until(int64_t at_us);
/* CPU time of this process or of one running thread, in microseconds. */
int64_t clock_cpu_us(void);
int64_t clock_thread_cpu_us(pthread_t thread);

#endif
