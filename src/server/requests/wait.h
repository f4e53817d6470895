/*
 * wait: parks requests until something happens, such as an order entering a state.
 *
 * A feature parks a request in the queue of a key, with a deadline. The queue owns the request
 * until the feature takes it back, or until this module passes it to `resume`: when the key is
 * woken, when the deadline has passed, or when the client no longer waits. Requests leave in the
 * sequence of their arrival.
 *
 * Limit: a request is in one queue at most, so QO_REQUESTS_MAX bounds the parked requests and the
 * queues in use. Unused queues are freed at the next tick. Thread: loop.
 */
#ifndef SERVER_REQUESTS_WAIT_H
#define SERVER_REQUESTS_WAIT_H

#include "node.h"
#include "requests/request.h"

#define WAIT_FOREVER INT64_MAX

/* One reason to wait. Each kind has its own keys. */
struct wait_kind {
    /* Takes ownership of the request, and may park it again. NULL releases the request, which is
     * right only for a kind that is never woken and has no deadlines. */
    void (*resume)(struct node *node, struct request *request);
    /* If not 0, the size of a struct that begins with a struct wait_queue and has the feature's own
     * data for a key. The struct is zeroed when the queue is created. */
    size_t queue_size;
    /* The wait also ends with wait.cancel, and when the client shuts down its sending side, because
     * it may have died. */
    bool ends_with_input;
};

struct wait_queue {
    const struct engine *engine;
    const struct wait_kind *kind;
    struct bytes key;
    struct list requests; /* Linked by `wait.link`. */
    uint32_t users;       /* Pointers to the queue that the feature keeps beyond the next tick. */
    struct list_link link;
};

/* Returns the queue of a key, and creates it if necessary. The key may be BYTES_NONE. */
struct wait_queue *wait_queue_of(struct node *node, const struct wait_kind *kind, struct bytes key);
void wait_each_queue(struct node *node, const struct wait_kind *kind,
                     void (*visit)(struct node *node, struct wait_queue *queue));

void wait_park(struct wait_queue *queue, struct request *request, int64_t until_us);
/* Returns the request that has waited longest, or NULL. It stays in the queue. */
struct request *wait_first(const struct wait_queue *queue);
/* Removes a request from its queue. The caller owns it again. */
void wait_unpark(struct request *request);
/* Passes all requests of the queue to `resume`. */
void wait_wake(struct node *node, struct wait_queue *queue);

/* Returns whether any request is parked. */
bool wait_has_requests(const struct node *node);
/* Resumes the requests whose wait has ended, and frees unused queues. Called on every tick. */
void wait_tick(struct node *node, int64_t now_us);

#endif
