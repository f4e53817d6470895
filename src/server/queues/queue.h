/*
 * queue: the takes of each state on this node. It decides when a reader runs the next slice of the
 * state's search (queues/search.h): at once for a new take or a new order, and otherwise at most
 * once per tick. A queue has one slice at a time. A parked take stays in the search, so that the
 * loop visits it only when it changes or has a result.
 *
 * Limit: the caches of all searches share 1/64 of `memory_bytes`, from the budget's reserve.
 * Thread: loop.
 */
#ifndef SERVER_QUEUES_QUEUE_H
#define SERVER_QUEUES_QUEUE_H

#include "queues/taker.h"

/* Receives the result of a slice for a take that is still parked. */
typedef void queue_result_fn(struct node *node, struct taker *taker, enum search_result result);

struct takes *queues_open(queue_result_fn *on_result);
void queues_progress(struct node *node);
void queues_tick(struct node *node);

/* Takes ownership of a new taker. Returns false, and frees it, if the messages of the takes that
 * may wait, or of the others, would exceed node_reads_bytes_max(). */
bool queues_add(struct node *node, struct taker *taker);
void queues_remove(struct node *node, struct taker *taker);
/* Sets `taker->queue`, and returns true, if this node knows the state by now. */
bool queues_locate(struct node *node, struct taker *taker);

/* Makes the next slice look at the take again. Must be called when it is parked or unparked. */
void queues_note_change(struct taker *taker);

/* These accept NULL, which is an empty queue. */
void queue_search_again(struct queue *queue);
bool queue_is_empty(const struct node *node, const struct queue *queue);

/* Records a delivery for the metric `quorder_queue_attempts`. */
void queue_note_attempt(struct node *node, struct queue *queue, uint32_t attempt);
typedef void queue_attempts_fn(const void *context, struct bytes machine, struct bytes state,
                               uint32_t attempts);
void queues_each_attempts(const struct node *node, queue_attempts_fn *each, const void *context);

#endif
