/* See waiting.h. Thread: any; waiting_end(): main. */
#include "waiting.h"

#include <pthread.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "gate_limits.h"
#include "tools/endpoints.h"

struct waiting_client {
    struct qo_client *client;
    uint32_t calls;
};

struct waiting {
    struct qo_options options;
    char endpoints[ENDPOINTS_MAX * ENDPOINT_SIZE];
    pthread_mutex_t mutex;
    struct waiting_client items[GATE_WAITING_CLIENTS_MAX];
    uint32_t count;
    bool ending;
};

struct waiting *
waiting_new(const struct qo_options *options)
{
    struct waiting *waiting = mem_zalloc(sizeof *waiting);
    waiting->options = *options;
    (void)snprintf(waiting->endpoints, sizeof waiting->endpoints, "%s", options->endpoints);
    waiting->options.endpoints = waiting->endpoints;
    pthread_mutex_init(&waiting->mutex, NULL);
    return waiting;
}

/* Returns the first client that can take another call. The later clients in the pool are thus used
 * only under load. If all clients are full, opens a new one. Returns NULL if no client can be
 * added. */
static struct waiting_client *
find_room(struct waiting *waiting)
{
    for (uint32_t i = 0; i < waiting->count; i++) {
        if (waiting->items[i].calls < GATE_WAITING_CALLS_MAX) {
            return &waiting->items[i];
        }
    }
    if (waiting->count == GATE_WAITING_CLIENTS_MAX) {
        return NULL;
    }
    struct qo_client *client = qo_client_open(&waiting->options);
    if (client == NULL) {
        return NULL;
    }
    waiting->items[waiting->count] = (struct waiting_client){.client = client};
    return &waiting->items[waiting->count++];
}

struct waiting_client *
waiting_acquire(struct waiting *waiting, struct qo_client **client_out)
{
    pthread_mutex_lock(&waiting->mutex);
    struct waiting_client *found = waiting->ending ? NULL : find_room(waiting);
    if (found != NULL) {
        found->calls++;
    }
    pthread_mutex_unlock(&waiting->mutex);
    *client_out = found != NULL ? found->client : NULL;
    return found;
}

void
waiting_release(struct waiting *waiting, struct waiting_client *client)
{
    pthread_mutex_lock(&waiting->mutex);
    QO_ASSERT(client->calls > 0);
    client->calls--;
    pthread_mutex_unlock(&waiting->mutex);
}

void
waiting_end(struct waiting *waiting)
{
    pthread_mutex_lock(&waiting->mutex);
    waiting->ending = true;
    pthread_mutex_unlock(&waiting->mutex);
    /* This loop must run without the mutex: closing a client ends its calls, and their callbacks
     * lock the mutex. */
    for (uint32_t i = 0; i < waiting->count; i++) {
        qo_client_close(waiting->items[i].client);
    }
}

void
waiting_free(struct waiting *waiting)
{
    pthread_mutex_destroy(&waiting->mutex);
    mem_free(waiting);
}
