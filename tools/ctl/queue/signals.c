/* See queue/signals.h. Thread: main. */
#include "queue/signals.h"

#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>

static _Atomic bool has_arrived, is_urgent;

static sigset_t
make_signal_set(void)
{
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGTERM);
    return signals;
}

void
signals_block(void)
{
    const sigset_t signals = make_signal_set();
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
}

static void
receive_signal(uint32_t wait_ms)
{
    const sigset_t signals = make_signal_set();
    const struct timespec time = {.tv_sec = wait_ms / 1000,
                                  .tv_nsec = (long)(wait_ms % 1000) * 1000000};
    int signal = sigtimedwait(&signals, NULL, &time);
    if (signal > 0 && (atomic_exchange(&has_arrived, true) || signal == SIGINT)) {
        is_urgent = true;
    }
}

bool
signals_arrived(void)
{
    receive_signal(0);
    return has_arrived;
}

bool
signals_are_urgent(void)
{
    receive_signal(0);
    return is_urgent;
}

void
signals_sleep(uint32_t ms)
{
    receive_signal(has_arrived ? 0 : ms);
}
