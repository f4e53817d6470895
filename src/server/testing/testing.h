/*
 * testing: the methods of a temporary node (process/temporary.h), with which tests of a service
 * move the log's time and provoke failures.
 *
 * On any other node, `node->testing` is NULL, none of these functions is called, and the decoder
 * rejects the methods as unknown.
 *
 * Thread: loop.
 */
#ifndef SERVER_TESTING_TESTING_H
#define SERVER_TESTING_TESTING_H

#include "node.h"
#include "sessions/session.h"

enum test_fault { FAULT_NONE, FAULT_LOST_ANSWER, FAULT_UNAVAILABLE };

struct testing {
    enum test_fault fault;       /* For the next write. */
    struct wait_queue *advances; /* Requests of clock.advance. The first one is in progress. */
};

/* Enables test.fault, and clock.advance if the node has a manual clock. Call it before
 * engine_start(). */
struct testing *testing_open(struct node *node);

/* Replaces dispatch_request(): applies the pending fault if the request is a write. */
void testing_dispatch(struct node *node, const struct arrival *arrival,
                      const struct wire_request *wire);

/* Continues clock.advance, and returns whether one is still in progress. Called at the end of each
 * loop iteration, before entries are proposed. */
bool testing_advance_clock(struct node *node);

#endif
