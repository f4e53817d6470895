/*
 * signals: delays SIGINT and SIGTERM until a worker (`order take`, `consumer run`) has finished its
 * current order or event. If a signal interrupted a request, the cluster might have given the
 * worker an order without the worker ever learning of it.
 *
 * Thread: main.
 */
#ifndef CTL_QUEUE_SIGNALS_H
#define CTL_QUEUE_SIGNALS_H

#include <stdbool.h>
#include <stdint.h>

/* Blocks both signals until the process ends. This works only if every thread blocks them. Threads
 * that are created later inherit the signal mask, and libquorder's threads always block all
 * signals. */
void signals_block(void);
/* Returns whether a signal has arrived. */
bool signals_arrived(void);
/* Returns whether SIGINT or a second signal has arrived. The worker then no longer waits for the
 * cluster to complete its order. */
bool signals_are_urgent(void);
/* Sleeps for `ms` milliseconds, unless a signal arrives or has arrived. */
void signals_sleep(uint32_t ms);

#endif
