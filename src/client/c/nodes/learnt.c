/* See learnt.h and client/guide.h. Thread: any. */
#include "nodes/learnt.h"

#include <pthread.h>
#include <string.h>

#include "client/guide.h"

/* In a full table of nodes, addresses displace each other and lose their back-off. This interval
 * then limits the attempts to connect. */
enum { ADOPT_INTERVAL_US = 250000 };

static struct {
    /* Without a guide, no thread locks the mutex, so the program may fork. */
    _Atomic bool exists;
    _Atomic uint64_t epoch, required_epoch;
    pthread_mutex_t mutex;            /* Protects the following fields. */
    struct guide_addresses endpoints; /* See guide_list_endpoints(). */
    struct guide_addresses members;   /* As advertised, so they may be unreachable. */
} learnt = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static bool
is_useful_endpoint(const struct node *node)
{
    bool is_useful = !node->learned || node->state == NODE_READY;
    for (uint32_t i = 0; i < learnt.members.count && !is_useful; i++) {
        is_useful = node->was_greeted && strcmp(learnt.members.items[i], node->address) == 0;
    }
    return is_useful && node->other_cluster[0] == '\0';
}

void
learnt_publish(const struct cluster *cluster)
{
    if (!cluster->is_guide) {
        return;
    }
    (void)pthread_mutex_lock(&learnt.mutex);
    learnt.members = cluster->members;
    learnt.endpoints.count = 0;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        if (is_useful_endpoint(&cluster->nodes[i])) {
            cluster_append_address(&learnt.endpoints, bytes_text(cluster->nodes[i].address));
        }
    }
    (void)pthread_mutex_unlock(&learnt.mutex);
    learnt.epoch = cluster->epoch;
    learnt.exists = true;
}

void
learnt_adopt(struct cluster *cluster)
{
    if (!learnt.exists || cluster->now_us < cluster->adopt_at_us || cluster_is_reached(cluster)) {
        return;
    }
    cluster->adopt_at_us = cluster->now_us + ADOPT_INTERVAL_US;
    (void)pthread_mutex_lock(&learnt.mutex);
    cluster_add_nodes(cluster, &learnt.endpoints);
    if (cluster->logged_outage) { /* All other addresses have failed. */
        cluster_add_nodes(cluster, &learnt.members);
    }
    (void)pthread_mutex_unlock(&learnt.mutex);
}

void
guide_list_endpoints(struct guide_addresses *out)
{
    (void)pthread_mutex_lock(&learnt.mutex);
    *out = learnt.endpoints;
    (void)pthread_mutex_unlock(&learnt.mutex);
}

uint64_t
guide_epoch(void)
{
    return learnt.epoch;
}

void
guide_require_epoch(uint64_t epoch)
{
    learnt.required_epoch = epoch;
}

bool
learnt_admits(const struct node *node)
{
    uint64_t required = learnt.required_epoch;
    return !node->cluster->is_guide || required == 0 || node->epoch <= required;
}
