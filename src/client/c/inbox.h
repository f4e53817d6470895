/*
 * inbox: passes calls and feeds from the program's threads to the client's I/O thread.
 *
 * A call is one request of the program, and a feed is a subscription to events (feed.h). The
 * program's threads add both to the inbox. The I/O thread takes all of them once per iteration of
 * its loop; a pipe wakes it from poll() when something was added. The inbox also counts calls and
 * feeds until they have ended, and so enforces the client's limits.
 *
 * Thread: any, except as noted. One mutex guards everything below `lock`. It is held for a few
 * instructions, never during a callback or a system call that blocks. A thread that needs both this
 * mutex and `lookups_lock` of nodes/resolve.c locks `lookups_lock` first.
 */
#ifndef CLIENT_INBOX_H
#define CLIENT_INBOX_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "list.h"
#include "quorder.h"

struct inbox {
    uint32_t calls_max;
    size_t bytes_max;
    int wake_read, wake_write; /* The pipe. */

    pthread_mutex_t lock;
    pthread_cond_t changed;   /* There is room again, a feed was closed, or a caller has left. */
    bool woken;               /* A byte is in the pipe. */
    bool closing;             /* The inbox accepts no more calls. */
    struct link calls, feeds; /* Added, but not yet taken by the I/O thread. */
    struct buf cancelled;     /* The contexts of qo_cancel_wait(), as pointers. */
    uint32_t calls_count;     /* Calls that have not ended. */
    size_t bytes_count;       /* Their encoded size. */
    uint32_t feeds_count;     /* Feeds that have not been released. */
    uint32_t callers;         /* Threads inside qo_call() or qo_consume(). */
    uint32_t room_waiters;    /* Threads inside qo_call() that wait for room. */
};

/* Returns false with errno set if no pipe could be created. */
bool inbox_open(struct inbox *inbox, uint32_t calls_max, size_t bytes_max);
/* Frees the inbox. All calls must have ended, and no thread may still use the inbox. */
void inbox_free(struct inbox *inbox);
void inbox_lock(struct inbox *inbox);
void inbox_unlock(struct inbox *inbox);
/* Wakes the I/O thread from poll(). The caller holds the lock. */
void inbox_wake(struct inbox *inbox);

/* -- Callers ----------------------------------------------------------------------------------- */

/* Adds a call whose encoded size is `bytes`. Returns QO_CODE_OK, QO_CODE_LOCAL_OVERLOADED or
 * QO_CODE_CLOSED. After an error, the caller still owns the call. The caller holds the lock, and
 * wakes the I/O thread. */
enum qo_code inbox_add_call(struct inbox *inbox, struct link *call, size_t bytes);
/* Like inbox_add_call(), but waits for room until `until_us` (monotonic), and wakes the thread. */
enum qo_code inbox_add_call_when_room(struct inbox *inbox, struct link *call, size_t bytes,
                                      int64_t until_us);
/* Returns false if the client has the maximum number of feeds. */
bool inbox_add_feed(struct inbox *inbox, struct link *feed);
/* Locks the inbox, and registers the thread as a caller that may wait. The inbox is not freed until
 * this thread calls inbox_leave(). */
void inbox_enter(struct inbox *inbox);
/* Undoes inbox_enter() and unlocks the inbox. From then on, the inbox may be freed at any
 * moment. */
void inbox_leave(struct inbox *inbox);
/* Rejects calls from now on and makes inbox_take() return false. */
void inbox_close(struct inbox *inbox);
/* Reports whether inbox_close() was called. */
bool inbox_is_closing(struct inbox *inbox);
/* Waits until no thread is inside qo_call() or qo_consume(). */
void inbox_wait_for_callers(struct inbox *inbox);

/* -- The I/O thread ---------------------------------------------------------------------------- */

/* Moves all new calls and feeds to the two lists, and the contexts of qo_cancel_wait() to
 * `cancelled`, which the caller frees. Returns false if the client is closing. */
bool inbox_take(struct inbox *inbox, struct link *calls, struct link *feeds, struct buf *cancelled);
/* Records that a call of `bytes` encoded bytes has ended, which makes room for another call. */
void inbox_end_call(struct inbox *inbox, size_t bytes);
/* Makes room for another feed. */
void inbox_end_feed(struct inbox *inbox);
/* `*done_inout` points to a flag for which another thread waits. Sets the flag, wakes that thread,
 * and sets `*done_inout` to NULL. Does nothing if `*done_inout` is already NULL. */
void inbox_set_done(struct inbox *inbox, bool **done_inout);

#endif
