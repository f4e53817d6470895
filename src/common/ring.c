/* See common/ring.h. Thread: one producer and one consumer, without a lock. */
#include "common/ring.h"

#include <stddef.h>

#include "common/assert.h"

static_assert((QO_RING_CAPACITY_MAX & (QO_RING_CAPACITY_MAX - 1)) == 0, "capacity divides 2^32");

void
ring_init(struct ring *ring, void **slots, uint32_t capacity)
{
    QO_PRE(slots != NULL);
    QO_PRE(capacity >= 2 && capacity <= QO_RING_CAPACITY_MAX);
    QO_PRE((capacity & (capacity - 1)) == 0);

    ring->slots = slots;
    ring->capacity = capacity;
    atomic_init(&ring->pushed, 0);
    atomic_init(&ring->popped, 0);
}

bool
ring_push(struct ring *ring, void *item)
{
    QO_PRE(item != NULL); /* ring_pop() returns NULL for an empty ring. */

    /* Relaxed: only this thread writes `pushed`. */
    uint32_t pushed = atomic_load_explicit(&ring->pushed, memory_order_relaxed);
    /* Acquire: the consumer must have read a slot before it is overwritten. */
    uint32_t popped = atomic_load_explicit(&ring->popped, memory_order_acquire);
    uint32_t count = pushed - popped; /* Correct after an overflow too: modulo 2^32. */
    QO_ASSERT(count <= ring->capacity);
    if (count == ring->capacity) {
        return false;
    }
    ring->slots[pushed & (ring->capacity - 1)] = item;
    /* Release: the item must be in its slot before the consumer sees the new count. */
    atomic_store_explicit(&ring->pushed, pushed + 1, memory_order_release);
    return true;
}

uint32_t
ring_count(const struct ring *ring)
{
    return atomic_load_explicit(&ring->pushed, memory_order_relaxed) -
           atomic_load_explicit(&ring->popped, memory_order_relaxed);
}

void *
ring_peek(const struct ring *ring, uint32_t older)
{
    uint32_t popped = atomic_load_explicit(&ring->popped, memory_order_relaxed);
    uint32_t pushed = atomic_load_explicit(&ring->pushed, memory_order_acquire);
    return older < pushed - popped ? ring->slots[(popped + older) & (ring->capacity - 1)] : NULL;
}

void *
ring_pop(struct ring *ring)
{
    uint32_t popped = atomic_load_explicit(&ring->popped, memory_order_relaxed);
    uint32_t pushed = atomic_load_explicit(&ring->pushed, memory_order_acquire);
    if (pushed == popped) {
        return NULL;
    }
    QO_ASSERT(pushed - popped <= ring->capacity);
    void *item = ring->slots[popped & (ring->capacity - 1)];
    QO_POST(item != NULL);
    atomic_store_explicit(&ring->popped, popped + 1, memory_order_release);
    return item;
}

void
ring_fence(void)
{
    atomic_thread_fence(memory_order_seq_cst);
}
