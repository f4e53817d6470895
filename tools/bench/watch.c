/* See watch.h. Thread: main; receive_status() runs on the thread of the client library. */
#include "watch.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"

enum {
    INTERVAL_MS = 250,
    HURRY_MS = 10, /* Interval after watch_hurry(). */
    TIMEOUT_MS = 500,
};

struct watch {
    struct qo_client *client;
    int64_t requested_us;
    bool is_hurried;

    pthread_mutex_t mutex; /* Protects the fields below. */
    pthread_cond_t answered;
    uint32_t outstanding; /* Requests without an answer. */
    struct endpoints endpoints, members;
    char leader[ENDPOINT_SIZE];
    uint64_t generation;
    uint64_t term;               /* The highest term of an answer that names a leader. */
    struct watch_sample *sample; /* NULL if no sample is requested. */
};

/* -- Answers --------------------------------------------------------------------------------- */

static void
update_leader(struct watch *watch, const struct qo_status *status)
{
    for (size_t i = 0; i < status->members_count; i++) {
        endpoints_add(&watch->endpoints, bytes_text(status->members[i].address));
        endpoints_add(&watch->members, bytes_text(status->members[i].address));
    }
    if (status->term >= watch->term && status->leader != NULL) {
        watch->term = status->term;
        watch->generation += strcmp(status->leader, watch->leader) != 0 ? 1 : 0;
        (void)snprintf(watch->leader, sizeof watch->leader, "%s", status->leader);
    }
}

/* Adds a node to the sample, unless it is already there. */
static void
add_to_sample(struct watch_sample *sample, const char *endpoint, const struct qo_status *status)
{
    uint32_t index = 0;
    while (index < sample->nodes_count && sample->nodes[index].node_id < status->node_id) {
        index++;
    }
    struct watch_node *node = &sample->nodes[index];
    if (sample->nodes_count == WATCH_NODES_MAX ||
        (index < sample->nodes_count && node->node_id == status->node_id)) {
        return;
    }
    memmove(node + 1, node, (sample->nodes_count++ - index) * sizeof *node);
    *node = (struct watch_node){.node_id = status->node_id};
    (void)snprintf(node->endpoint, sizeof node->endpoint, "%s", endpoint);
    for (size_t i = 0; i < status->store_count && i < WATCH_VALUES_MAX; i++) {
        (void)snprintf(node->values[i].name, WATCH_NAME_SIZE, "%s", status->store[i].name);
        node->values[i].value = status->store[i].bytes;
        node->values_count++;
    }
}

static void
receive_status(struct qo_result *result, void *context)
{
    struct watch *watch = context;
    const struct qo_status *status = qo_result_status(result);
    pthread_mutex_lock(&watch->mutex);
    if (status != NULL) {
        update_leader(watch, status);
    }
    if (status != NULL && watch->sample != NULL) {
        add_to_sample(watch->sample, qo_result_node(result), status);
    }
    watch->outstanding--;
    pthread_cond_signal(&watch->answered);
    pthread_mutex_unlock(&watch->mutex);
    qo_result_free(result);
}

/* -- Requests -------------------------------------------------------------------------------- */

static void
request_status(struct watch *watch)
{
    pthread_mutex_lock(&watch->mutex);
    const struct endpoints endpoints = watch->endpoints;
    watch->outstanding += endpoints.count;
    pthread_mutex_unlock(&watch->mutex);
    watch->requested_us = clock_monotonic_us();
    watch->is_hurried = false;
    for (uint32_t i = 0; i < endpoints.count; i++) {
        const struct qo_request request = {.method = QO_METHOD_STATUS,
                                           .node = endpoints.items[i],
                                           .timeout_ms = TIMEOUT_MS,
                                           .deadline_ms = TIMEOUT_MS};
        enum qo_code code = qo_call_async(watch->client, &request, receive_status, watch);
        QO_ASSERT(code == QO_CODE_OK); /* The client has room for far more requests. */
    }
}

void
watch_tick(struct watch *watch)
{
    int64_t interval_ms = watch->is_hurried ? HURRY_MS : INTERVAL_MS;
    if (clock_monotonic_us() - watch->requested_us >= interval_ms * 1000) {
        request_status(watch);
    }
}

void
watch_sample(struct watch *watch, struct watch_sample *sample_out)
{
    pthread_mutex_lock(&watch->mutex);
    watch->sample = sample_out;
    pthread_mutex_unlock(&watch->mutex);
    request_status(watch);
}

void
watch_hurry(struct watch *watch)
{
    watch->is_hurried = true;
}

void
watch_settle(struct watch *watch)
{
    pthread_mutex_lock(&watch->mutex);
    while (watch->outstanding > 0) {
        pthread_cond_wait(&watch->answered, &watch->mutex);
    }
    watch->sample = NULL;
    pthread_mutex_unlock(&watch->mutex);
}

/* -- Interface ------------------------------------------------------------------------------- */

struct watch *
watch_open(const struct endpoints *endpoints, struct qo_client *client)
{
    struct watch *watch = mem_zalloc(sizeof *watch);
    watch->client = client;
    watch->endpoints = *endpoints;
    int failed = pthread_mutex_init(&watch->mutex, NULL);
    failed |= pthread_cond_init(&watch->answered, NULL);
    QO_ASSERT(failed == 0);
    request_status(watch);
    watch_settle(watch);
    return watch;
}

void
watch_close(struct watch *watch)
{
    watch_settle(watch);
    pthread_cond_destroy(&watch->answered);
    pthread_mutex_destroy(&watch->mutex);
    mem_free(watch);
}

uint64_t
watch_leader(struct watch *watch, char endpoint_out[ENDPOINT_SIZE])
{
    pthread_mutex_lock(&watch->mutex);
    memcpy(endpoint_out, watch->leader, ENDPOINT_SIZE);
    uint64_t generation = watch->generation;
    pthread_mutex_unlock(&watch->mutex);
    return generation;
}

void
watch_members(struct watch *watch, struct endpoints *endpoints_out)
{
    pthread_mutex_lock(&watch->mutex);
    *endpoints_out = watch->members;
    pthread_mutex_unlock(&watch->mutex);
}
