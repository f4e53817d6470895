/*
 * client: the state of one client, with its options, its I/O thread, and the parts that this thread
 * runs.
 *
 * The files call each other in one direction only, from the top down:
 *
 *   client.c    opens and closes clients; the loop of the I/O thread
 *   callers.c   functions with which the program's threads start calls and feeds
 *   call, feed  one call; one feed
 *   nodes/      connections, leader discovery, and the choice of a node
 *   results/    answers as structs of the API
 *   requests/   requests of the API, ready to be sent
 *   judge, late, inbox, address, list: used by the files above
 *
 * A call may send several copies of its request, one at a time. This is its path:
 *
 *   call.c             call_new() on the caller's thread copies, encodes and measures the
 *                      request.
 *   callers.c, inbox.c count the call against `calls_max` and `bytes_max`, and leave it for the
 *                      I/O thread.
 *   call.c             call_dispatch() keeps the call in a queue until cluster_choose() finds a
 *                      node that is ready and has room, then sends a copy.
 *   nodes/node.c       receives the answers, in any order, and matches each to its call.
 *   results/result.c   turns the answer into a result, and judge.c decides whether the call ends,
 *                      or waits and sends another copy.
 *   late.c             remembers the request id of a call that ended with an unknown outcome, as
 *                      long as a node may still execute a copy.
 *
 * Binary compatibility: callers allocate struct qo_request and index arrays of struct qo_order, so
 * these structs can never get new fields. Structs that callers only access through a pointer, such
 * as struct qo_receipt, can grow at their end. So can struct qo_options, because qo_client_open()
 * passes the size that the caller was compiled with. Methods, parameters and result keys that have
 * no place in these structs are identified by strings instead (requests/named.c, results/body.c).
 */
#ifndef CLIENT_CLIENT_H
#define CLIENT_CLIENT_H

#include <pthread.h>
#include <stdbool.h>
#include <sys/types.h>
#include <unistd.h>

#include "call.h"
#include "feed.h"
#include "inbox.h"
#include "nodes/cluster.h"
#include "requests/request.h"

struct qo_client {
    pid_t process;    /* The process that opened the client. */
    pthread_t thread; /* The I/O thread. */
    struct request_defaults defaults;
    struct inbox inbox;

    /* Only the I/O thread uses these. */
    struct cluster cluster;
    struct calls calls;
    struct feeds feeds;
};

/* Returns whether this process is a child of the one that opened the client. A child must not use
 * the client: fork() does not copy the I/O thread, and the inbox may be locked by a thread that
 * does not exist in the child. */
static inline bool
client_is_forked(const struct qo_client *client)
{
    return client->process != getpid();
}

#endif
