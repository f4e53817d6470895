/*
 * state_thread: the thread on which the engine executes entries, and the functions that wake it and
 * the loop.
 *
 * Thread: loop.
 */
#ifndef SERVER_PROCESS_STATE_THREAD_H
#define SERVER_PROCESS_STATE_THREAD_H

#include <uv.h>

#include "engine/engine.h"

/* Returns the `worker` option for engine_make(). The engine may use it only after
 * state_thread_start(). */
struct engine_worker state_thread_worker(void);
/* Starts the thread. `executed` is called on the loop when the thread has executed entries and
 * their results are ready for engine_take_executed(). */
void state_thread_start(uv_loop_t *loop, struct engine *engine, void (*executed)(void));

/* Returns the processor time that the state thread has used. */
uint64_t state_thread_work_ms(void);

#endif
