/* See heap.h, which names the threads. */
#include "heap.h"

#include <malloc.h>
#include <stdatomic.h>

#include "gate_limits.h"

static _Atomic int connections;
static _Atomic int peak; /* Since memory was last returned. */

void
heap_count_bodies(int64_t change)
{
    static _Thread_local int64_t unused_bytes;
    unused_bytes = unused_bytes > change ? unused_bytes - change : 0;
    if (unused_bytes > GATE_HEAP_KEPT_BYTES) {
        unused_bytes = 0;
        (void)malloc_trim(0);
    }
}

void
heap_count_connection(int change)
{
    int count = atomic_fetch_add(&connections, change) + change;
    if (count > atomic_load(&peak)) {
        atomic_store(&peak, count); /* If another thread wins the race, it is only a little low. */
    }
}

int
heap_connections(void)
{
    return atomic_load(&connections);
}

/* malloc_trim() visits every free block and delays allocations meanwhile. So it runs only after a
 * quarter of the connections has closed, and not while new ones replace them. */
void
heap_tick(void)
{
    int count = atomic_load(&connections);
    int closed = atomic_load(&peak) - count;
    if (closed >= GATE_TRIM_CONNECTIONS && closed >= count / 3) {
        atomic_store(&peak, count);
        (void)malloc_trim(0);
    }
}
