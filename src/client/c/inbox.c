/* See inbox.h. Thread: callers and I/O, as noted there. */
#include "inbox.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"

void
inbox_lock(struct inbox *inbox)
{
    int error = pthread_mutex_lock(&inbox->lock);
    QO_ASSERT(error == 0);
}

void
inbox_unlock(struct inbox *inbox)
{
    int error = pthread_mutex_unlock(&inbox->lock);
    QO_ASSERT(error == 0);
}

bool
inbox_open(struct inbox *inbox, uint32_t calls_max, size_t bytes_max)
{
    int ends[2];
    if (pipe(ends) != 0) {
        return false;
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC); /* Cannot fail for an open descriptor. */
    (void)fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    *inbox = (struct inbox){.calls_max = calls_max,
                            .bytes_max = bytes_max,
                            .wake_read = ends[0],
                            .wake_write = ends[1]};
    (void)pthread_mutex_init(&inbox->lock, NULL);
    pthread_condattr_t monotonic;
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&inbox->changed, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
    list_init(&inbox->calls);
    list_init(&inbox->feeds);
    return true;
}

void
inbox_free(struct inbox *inbox)
{
    QO_PRE(inbox->calls_count == 0 && inbox->bytes_count == 0 && inbox->callers == 0);
    QO_PRE(list_empty(&inbox->calls) && list_empty(&inbox->feeds));
    buf_free(&inbox->cancelled);
    (void)close(inbox->wake_read);
    (void)close(inbox->wake_write);
    (void)pthread_cond_destroy(&inbox->changed);
    (void)pthread_mutex_destroy(&inbox->lock);
}

void
inbox_wake(struct inbox *inbox)
{
    if (!inbox->woken) {
        inbox->woken = true;
        /* The pipe never holds more than this byte, so write() neither blocks nor returns EINTR. */
        ssize_t wrote = write(inbox->wake_write, "", 1);
        QO_ASSERT(wrote == 1);
    }
}

/* -- Callers ----------------------------------------------------------------------------------- */

/* An empty inbox accepts any call, even one that is larger than `bytes_max`. */
static bool
has_room(const struct inbox *inbox, size_t bytes)
{
    return inbox->calls_count < inbox->calls_max &&
           (inbox->bytes_count == 0 || inbox->bytes_count + bytes <= inbox->bytes_max);
}

enum qo_code
inbox_add_call(struct inbox *inbox, struct link *call, size_t bytes)
{
    if (inbox->closing) {
        return QO_CODE_CLOSED;
    }
    if (!has_room(inbox, bytes)) {
        return QO_CODE_LOCAL_OVERLOADED;
    }
    inbox->calls_count++;
    inbox->bytes_count += bytes;
    list_append(&inbox->calls, call);
    return QO_CODE_OK;
}

enum qo_code
inbox_add_call_when_room(struct inbox *inbox, struct link *call, size_t bytes, int64_t until_us)
{
    enum qo_code code = inbox_add_call(inbox, call, bytes);
    while (code == QO_CODE_LOCAL_OVERLOADED && clock_monotonic_us() < until_us) {
        struct timespec until = clock_condition_until(until_us);
        inbox->room_waiters++;
        (void)pthread_cond_timedwait(&inbox->changed, &inbox->lock, &until);
        inbox->room_waiters--;
        code = inbox_add_call(inbox, call, bytes);
    }
    if (code == QO_CODE_OK) {
        inbox_wake(inbox);
    }
    return code;
}

bool
inbox_add_feed(struct inbox *inbox, struct link *feed)
{
    inbox_lock(inbox);
    bool has_place = inbox->feeds_count < QO_CLIENT_FEEDS_MAX;
    if (has_place) {
        inbox->feeds_count++;
        list_append(&inbox->feeds, feed);
        inbox_wake(inbox);
    }
    inbox_unlock(inbox);
    return has_place;
}

void
inbox_enter(struct inbox *inbox)
{
    inbox_lock(inbox);
    inbox->callers++;
}

void
inbox_leave(struct inbox *inbox)
{
    QO_PRE(inbox->callers > 0);
    inbox->callers--;
    if (inbox->closing) {
        (void)pthread_cond_broadcast(&inbox->changed);
    }
    inbox_unlock(inbox);
}

void
inbox_close(struct inbox *inbox)
{
    inbox_lock(inbox);
    QO_PRE(!inbox->closing);
    inbox->closing = true;
    inbox_wake(inbox);
    (void)pthread_cond_broadcast(&inbox->changed);
    inbox_unlock(inbox);
}

bool
inbox_is_closing(struct inbox *inbox)
{
    inbox_lock(inbox);
    bool closing = inbox->closing;
    inbox_unlock(inbox);
    return closing;
}

void
inbox_wait_for_callers(struct inbox *inbox)
{
    inbox_lock(inbox);
    while (inbox->callers > 0) {
        (void)pthread_cond_wait(&inbox->changed, &inbox->lock);
    }
    inbox_unlock(inbox);
}

/* -- The I/O thread ---------------------------------------------------------------------------- */

bool
inbox_take(struct inbox *inbox, struct link *calls, struct link *feeds, struct buf *cancelled)
{
    inbox_lock(inbox);
    if (inbox->woken) {
        char byte;
        ssize_t got = read(inbox->wake_read, &byte, 1);
        QO_ASSERT(got == 1);
        inbox->woken = false;
    }
    list_append_all(calls, &inbox->calls);
    list_append_all(feeds, &inbox->feeds);
    *cancelled = inbox->cancelled;
    inbox->cancelled = (struct buf){0};
    bool closing = inbox->closing;
    inbox_unlock(inbox);
    return !closing;
}

void
inbox_end_call(struct inbox *inbox, size_t bytes)
{
    inbox_lock(inbox);
    QO_PRE(inbox->calls_count > 0 && inbox->bytes_count >= bytes);
    inbox->calls_count--;
    inbox->bytes_count -= bytes;
    if (inbox->room_waiters > 0) {
        (void)pthread_cond_broadcast(&inbox->changed);
    }
    inbox_unlock(inbox);
}

void
inbox_end_feed(struct inbox *inbox)
{
    inbox_lock(inbox);
    QO_PRE(inbox->feeds_count > 0);
    inbox->feeds_count--;
    inbox_unlock(inbox);
}

void
inbox_set_done(struct inbox *inbox, bool **done_inout)
{
    inbox_lock(inbox);
    if (*done_inout != NULL) {
        **done_inout = true;
        *done_inout = NULL;
        (void)pthread_cond_broadcast(&inbox->changed);
    }
    inbox_unlock(inbox);
}
