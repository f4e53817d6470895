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
/* Sleeps for `ms` milliseconds, or until a signal arrives. The signal stays pending, so
 * signals_arrived() reports it. */
void signals_sleep(uint32_t ms);

#endif
