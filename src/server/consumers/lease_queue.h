/*
 * lease_queue: queues the consumer.take requests with which workers ask for a lease. Each consumer
 * has its own queue. A lease gives one worker the events of one shard for a limited time. A shard
 * is a fixed subset of all orders (store/consumer.h).
 *
 * On the leader, a reader thread chooses the events. It serves the requests of a consumer one at a
 * time, so that two workers do not get the same shard. If there are no events, a request waits for
 * them on the node to which its worker is connected (leases.h).
 *
 * Limit: QO_REQUESTS_MAX requests. Each request that may wait keeps a copy of its message, which is
 * short.
 *
 * Thread: loop.
 */
#ifndef SERVER_CONSUMERS_LEASE_QUEUE_H
#define SERVER_CONSUMERS_LEASE_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

struct request;

struct leasing_list {
    struct leasing *first, *last;
};

struct shard_set {
    uint64_t bits[QO_SHARDS_MAX / 64];
};

/* The additional state of a consumer.take request. It is freed with the request. */
struct leasing {
    struct lease_queue *queue;
    struct buf message; /* The worker's message. It is sent to the leader when events are found. */
    char request_id[QO_REQUEST_ID_MAX + 1], actor[QO_ACTOR_MAX + 1];
    uint32_t limit;
    int64_t until_us; /* When the worker stops waiting. */
    bool choosing;    /* A reader thread is choosing events for this request. */
    bool reserves;    /* `shard` is in queue->reserved. */
    /* The commands that were proposed for this request begin with a lease of `shard`. If false,
     * they only update the consumer's state (consumers/choose.h). */
    bool leases;
    uint8_t shard;
    struct buf events; /* The events of the proposed lease, encoded one after the other. */
    uint32_t events_count;
    /* The following fields are set while this struct is in a list, and are NULL otherwise. */
    struct leasing_list *list;
    struct request *request;
    struct leasing *next, *previous;
};

/* The requests for one consumer. */
struct lease_queue {
    struct lease_queues *all;
    char name[QO_NAME_MAX + 1];
    uint32_t users;              /* The number of requests that point to this queue. */
    struct leasing_list arrived; /* On the leader: requests that need a lease. */
    struct leasing_list waiting; /* Requests that wait for events. */
    bool choosing;               /* A reader looks for events for a request of `arrived`. */
    bool looking;                /* A reader checks whether there are events for `waiting`. */
    struct shard_set reserved;   /* Shards that a request of this queue is about to lease. */
    uint64_t seen_index;         /* The applied index when a search last found no events. */
    /* Normally, the next search for events starts when an entry after `seen_index` was executed. At
     * this time it starts anyway, for example because the retry of a failed event is due. 0 if no
     * such search is planned. */
    int64_t due_us;
    int64_t look_us; /* No search for `waiting` before this time. */
    struct lease_queue *next, *previous;
};

struct lease_queues {
    struct lease_queue *first;
};

struct leasing *leasing_new(struct lease_queues *queues, struct bytes name);
void leasing_free(struct leasing *leasing);
/* Frees the queue if no request and no reader thread uses it any more. */
void lease_queue_release(struct lease_queue *queue);

void leasing_join(struct leasing *leasing, struct leasing_list *list, struct request *request);
/* Removes `leasing` from its list and returns its request. */
struct request *leasing_leave(struct leasing *leasing);

void leasing_reserve(struct leasing *leasing, uint8_t shard);
void leasing_release_shard(struct leasing *leasing);

#endif
