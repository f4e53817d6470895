/*
 * thread: the role of the calling thread, so that functions can assert on which thread they run.
 * See "Threads" in src/README.md.
 */
#ifndef COMMON_THREAD_H
#define COMMON_THREAD_H

#include <stdbool.h>

enum thread_role {
    THREAD_ANY,   /* Not declared, as in tests and tools. Every check passes. */
    THREAD_LOOP,  /* libuv, sockets, libraft. */
    THREAD_STATE, /* Executes the log and writes the store. */
    THREAD_READER,
    THREAD_BACKGROUND, /* Waits for disks. */
};

/* Sets the role of the calling thread, and its name for debuggers. Called once, when it starts. */
void thread_declare(enum thread_role role, const char *name);

/* Changes the role of the calling thread temporarily. A thread calls this before it does the work
 * of another thread that is idle. Returns the previous role, to restore it later. */
enum thread_role thread_act(enum thread_role role);

/* Returns whether the calling thread has this role, or has not declared any. */
bool thread_is(enum thread_role role);

#endif
