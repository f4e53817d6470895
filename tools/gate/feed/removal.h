/*
 * removal: deletes events from the gateway's cache, the window (window.h), once the cluster's
 * retention rules have removed them.
 *
 * The cluster does not notify readers of a removal. So while the window has events, the gateway
 * requests the oldest of them once a second. From the response, it learns the first event that the
 * cluster still has.
 *
 * Thread: any that holds the mutex of the window. The response arrives on the thread of the
 * libquorder client.
 */
#ifndef GATE_FEED_REMOVAL_H
#define GATE_FEED_REMOVAL_H

#include <pthread.h>
#include <stdbool.h>

#include "quorder.h"
#include "window.h"

struct removal {
    struct window *window;
    pthread_mutex_t *mutex; /* Protects the window and this struct. */
    bool is_pending;        /* A request has no response yet. */
};

/* Requests the window's oldest event from the cluster, unless such a request is pending. The client
 * must be closed before `removal` is freed. */
void removal_check(struct removal *removal, struct qo_client *client);

#endif
