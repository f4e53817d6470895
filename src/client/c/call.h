/*
 * call: the life cycle of one call that the application makes to the cluster, from the inbox
 * (inbox.h) to its result.
 *
 * A call waits in a queue until a suitable node can accept its request. Then it sends the
 * request; each transmission is called a *copy*. The rules in judge.h decide what the answer means:
 * either the call ends, or it *rests* (backs off) for a while and then sends another copy. Thread:
 * the client's I/O thread, except as noted.
 */
#ifndef CLIENT_CALL_H
#define CLIENT_CALL_H

#include "inbox.h"
#include "late.h"
#include "list.h"
#include "nodes/cluster.h"
#include "nodes/new_token.h"
#include "quorder.h"
#include "requests/request.h"

/* All calls of a client that the I/O thread has taken from the inbox. */
struct calls {
    struct cluster *cluster;
    struct inbox *inbox;
    struct link all;
    struct link queue; /* Calls to be sent as soon as their node can accept them. */
    int64_t due_us;    /* Until this time, call_timers() has nothing to do. */
    struct late_copies late;
};

struct call {
    struct calls *calls;
    struct link all;   /* In the inbox, then in calls.all. */
    struct link place; /* In calls.queue. */

    /* Set by the caller's thread. */
    struct prepared request;
    qo_result_fn callback;
    void *context;

    /* The progress of the call, over all copies. */
    int64_t not_before_us; /* When a resting call is sent again. */
    uint32_t attempts;     /* Failed attempts so far: the exponent of the back-off. */
    uint32_t redirects;    /* Consecutive answers that named another node as the leader. */
    uint32_t copies;       /* The number of copies that were sent completely. */
    bool doubt;            /* The effect of some copy is unknown (judge.h). */
    bool is_cancelled;     /* By qo_cancel_wait(): the call sends no further copy. */
    bool has_sent_cancel;
    bool done_in_part;        /* At least one operation of a batch has succeeded. */
    int64_t live_until_us;    /* Until this time, a node may still execute an earlier copy. */
    struct qo_result *result; /* The last answer or failure, or NULL if there is none yet. */
    struct token_retries token_retries;

    /* These fields describe the copy that is in flight. */
    struct node *node; /* NULL if no copy is in flight. */
    uint32_t msgid;
    uint32_t copy_timeout_ms;
    bool sent_live; /* When this copy was sent, a node could still execute an earlier one. */
};

void calls_init(struct calls *calls, struct cluster *cluster, struct inbox *inbox);

/* Creates a call, which does not refer to `request` afterwards. If the request is invalid, the new
 * call has the error in its field `result`. Thread: any. */
struct call *call_new(const struct qo_request *request, const struct request_defaults *defaults);
/* Frees a call that was never added to the inbox. Thread: any. */
void call_free(struct call *call);

/* Marks the takes with this context in a list of calls. Thread: the owner of the list. */
void call_cancel_waits(struct link *all, const void *context);

/* Starts a call that was in the inbox. */
void call_begin(struct calls *calls, struct call *call);
/* Sends the calls in the queue whose node can accept them. */
void call_dispatch(struct calls *calls);
/* Ends the calls whose deadline has passed, and queues those that have finished resting. */
void call_timers(struct calls *calls);
/* Ends all calls, because the client is being closed. */
void call_end_all(struct calls *calls);

#endif
