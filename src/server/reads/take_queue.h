/*
 * take_queue: requests of workers (order.take) that wait until orders enter a state. Each of these
 * requests has a `taker`. There is one queue for each state for which a worker has ever waited, and
 * one queue for all states that this node does not know yet. Such a state may still exist, because
 * the leader may have executed a definition that this node has not.
 *
 * Limit: the messages of all takers together have at most QO_READS_BYTES_MAX bytes.
 *
 * Thread: loop.
 */
#ifndef SERVER_READS_TAKE_QUEUE_H
#define SERVER_READS_TAKE_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct request;

/* The part of a request that only a waiting order.take needs. Belongs to the request, and is freed
 * with it. */
struct taker {
    struct buf message; /* The client's message, to send it to the leader again. */
    int64_t until_us;   /* When the worker stops waiting. */
    uint64_t seen;      /* How many orders had entered the state when the leader was last asked. */
    bool last_look;     /* The leader was asked once more after `until_us`. */
    struct take_queue *queue;
    /* The names of the machine and the state. Used only while the taker belongs to the queue for
     * unknown states. */
    struct buf names;
    /* Set while the taker is in the queue, otherwise NULL: */
    struct request *request;
    struct taker *next, *previous;
};

/* The `machine` and `state` of the queue for unknown states. */
enum { TAKE_UNKNOWN = UINT16_MAX };

struct take_queue {
    struct take_queues *all;
    uint16_t machine, state;
    /* The number of orders that had entered the state when the queue was last checked. For
     * TAKE_UNKNOWN: the number of definitions that this node knew then. */
    uint64_t seen;
    /* The state may have orders that the waiting workers could not take, for example because a
     * condition of the event was false. A new event or a changed capacity of a resource may make
     * these orders available, so the workers' requests are then sent to the leader again.
     * `retried_us` is the time of the last check for such changes. `retried_changes` is their total
     * number at the last retry. */
    int64_t retried_us;
    uint64_t retried_changes;
    struct taker *first, *last;
    struct take_queue *next;
};

struct take_queues {
    struct take_queue *first;
    uint32_t waiting; /* Takers in all queues. */
    uint64_t bytes;   /* Total size of the messages of all takers, waiting or not. */
};

/* Returns the queue of a state, and creates the queue if necessary. `entered` is the number of
 * orders that have entered the state so far. */
struct take_queue *take_queue_get(struct take_queues *queues, uint16_t machine, uint16_t state,
                                  uint64_t entered);

/* Returns a taker that is not in the queue yet, or NULL if its message would exceed
 * QO_READS_BYTES_MAX. */
struct taker *taker_new(struct take_queue *queue, struct bytes message, int64_t until_us,
                        uint64_t entered);
/* Setter and getter for `taker->names`. */
void taker_set_names(struct taker *taker, struct bytes machine, struct bytes state);
void taker_names(const struct taker *taker, struct bytes *machine_out, struct bytes *state_out);
/* The taker must not be in the queue. */
void taker_free(struct taker *taker);

/* Appends the taker to its queue, with the request that waits. */
void taker_join(struct taker *taker, struct request *request);
/* Removes the taker from its queue and returns the request that waited. */
struct request *taker_leave(struct taker *taker);

#endif
