/*
 * ring: a bounded queue of pointers from one producer thread to one consumer thread.
 *
 * The loop passes committed entries to the state thread through one ring and receives the results
 * through another. No function waits or allocates.
 *
 * Order       First in, first out.
 * Visibility  After ring_peek() or ring_pop(), the consumer sees everything that the producer wrote
 *             before ring_push().
 * Thread      ring_push(): the producer. ring_pop(): the consumer. ring_init(): before both start.
 * Memory      The caller owns `slots`, which must outlive the ring. The ring owns an item from a
 *             successful push until it is popped.
 */
#ifndef COMMON_RING_H
#define COMMON_RING_H

#include <stdalign.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"

struct ring {
    void **slots;      /* An array with `capacity` elements. */
    uint32_t capacity; /* A power of two, 2 to QO_RING_CAPACITY_MAX. */
    /* Total items pushed and popped, modulo 2^32. Different threads write them, so each has its own
     * cache line. */
    alignas(QO_CACHE_LINE) _Atomic uint32_t pushed;
    alignas(QO_CACHE_LINE) _Atomic uint32_t popped;
};

/* Makes an empty ring. */
void ring_init(struct ring *ring, void **slots, uint32_t capacity);

/* Adds an item, which must not be NULL. Returns false if the ring is full. */
__attribute__((warn_unused_result)) bool ring_push(struct ring *ring, void *item);

/* Returns the number of items. The producer may have added more since. Thread: the consumer. */
uint32_t ring_count(const struct ring *ring);

/* Returns the item that has `older` items before it, without removing it; NULL if there is no such
 * item. Thread: the consumer. */
void *ring_peek(const struct ring *ring, uint32_t older);

/* Removes and returns the oldest item; NULL if the ring is empty. */
void *ring_pop(struct ring *ring);

/* Needed if uv_async_send() wakes the consumer. That function does nothing if its flag is set, and
 * reads the flag without a barrier (libuv's issue 4584). So it can see a flag that the consumer has
 * just cleared, while the consumer does not see the item yet. The producer calls this function
 * before uv_async_send(), and the consumer at the start of its callback. Queues with a mutex do not
 * need it. */
void ring_fence(void);

#endif
