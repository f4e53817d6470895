/* See cluster_id.h. Thread: I/O, except as noted there. */
#include "nodes/cluster_id.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "nodes/cluster.h"

#define BLANKS " \t\r\n"

const char cluster_id_differs[] = "the node belongs to another cluster";

bool
cluster_id_expect(struct cluster_id *id, const char *given)
{
    const char *at = given != NULL ? given : getenv("QUORDER_CLUSTER");
    at = at == NULL ? "" : at + strspn(at, BLANKS); /* The value may come from a settings file. */
    size_t size = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-");
    if (size > QO_CLUSTER_ID_MAX || at[size + strspn(at + size, BLANKS)] != '\0') {
        return false;
    }
    *id = (struct cluster_id){.is_expected = size > 0, .is_settled = size > 0};
    memcpy(id->value, at, size);
    return true;
}

static bool
lists_member(const struct wire_hello *hello, const char *address)
{
    if (hello->members_list.data == NULL) {
        return false;
    }
    struct wire_reader reader = wire_reader_of(hello->members_list);
    uint32_t count = wire_read_array(&reader);
    for (uint32_t i = 0; i < count && !reader.failed; i++) {
        if (bytes_equal(wire_read_text(&reader), bytes_text(address))) {
            return true;
        }
    }
    return false;
}

/* Selects the cluster of the first node that has answered. */
static void
adopt_cluster(const struct node *first, const struct wire_hello *hello)
{
    struct cluster *cluster = first->cluster;
    struct cluster_id *id = &cluster->id;
    (void)snprintf(id->value, sizeof id->value, "%.*s", BYTES_FORMAT(hello->cluster_id));
    (void)snprintf(id->source, sizeof id->source, "%s", first->address);
    id->wait_until_us = cluster->now_us + (int64_t)CLUSTER_ID_WAIT_MS * 1000;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        node->is_awaited =
            node->address[0] != '\0' && !node->learned && !lists_member(hello, node->address);
    }
}

bool
cluster_id_accept(struct node *node, const struct wire_hello *hello)
{
    struct cluster *cluster = node->cluster;
    struct cluster_id *id = &cluster->id;
    if (!id->is_expected && id->source[0] == '\0') {
        adopt_cluster(node, hello);
    }
    if (bytes_equal(hello->cluster_id, bytes_text(id->value))) {
        node->other_cluster[0] = '\0';
        return true;
    }
    (void)snprintf(node->other_cluster, sizeof node->other_cluster, "%.*s",
                   BYTES_FORMAT(hello->cluster_id));
    if (node->learned || id->conflict[0] != '\0') {
        return false;
    }
    if (!id->is_settled && node->failures == 0) {
        (void)snprintf(id->conflict, sizeof id->conflict,
                       "The endpoints belong to two clusters: %s to '%s', %s to '%s'. Correct the "
                       "list, or set QUORDER_CLUSTER.",
                       id->source, id->value, node->address, node->other_cluster);
    } else if (!id->has_warned && (cluster->logs || !id->is_expected)) {
        id->has_warned = true;
        log_line(LOG_WARN, "endpoint_of_other_cluster", "address=%s cluster=%s expected=%s",
                 node->address, log_quote(hello->cluster_id).text,
                 log_quote(bytes_text(id->value)).text);
    }
    return false;
}

bool
cluster_id_settle(struct cluster *cluster)
{
    struct cluster_id *id = &cluster->id;
    if (id->is_settled || id->conflict[0] != '\0') {
        return id->is_settled;
    }
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX && cluster->now_us < id->wait_until_us; i++) {
        const struct node *node = &cluster->nodes[i];
        if (node->is_awaited && node->state != NODE_READY && node->failures == 0) {
            return false;
        }
    }
    id->is_settled = true;
    return true;
}

int64_t
cluster_id_timer_us(const struct cluster *cluster)
{
    const struct cluster_id *id = &cluster->id;
    return !id->is_settled && cluster->now_us < id->wait_until_us ? id->wait_until_us : INT64_MAX;
}

static void
describe_node(const struct node *node, char message_out[CLUSTER_ID_MESSAGE_SIZE])
{
    (void)snprintf(message_out, CLUSTER_ID_MESSAGE_SIZE, "%s belongs to cluster '%s', not to '%s'.",
                   node->address, node->other_cluster, node->cluster->id.value);
}

bool
cluster_id_rejects(const struct cluster *cluster, const char *address,
                   char message_out[CLUSTER_ID_MESSAGE_SIZE])
{
    if (cluster->id.conflict[0] != '\0') {
        memcpy(message_out, cluster->id.conflict, CLUSTER_ID_MESSAGE_SIZE);
        return true;
    }
    const struct node *other = NULL;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX && cluster->id.is_expected; i++) {
        const struct node *node = &cluster->nodes[i];
        if (address[0] != '\0' ? strcmp(node->address, address) != 0 : node->address[0] == '\0') {
            continue;
        }
        if (node->other_cluster[0] == '\0') {
            return false;
        }
        other = node;
    }
    if (other != NULL) {
        describe_node(other, message_out);
    }
    return other != NULL;
}

bool
cluster_id_describe_other(const struct cluster *cluster, char message_out[CLUSTER_ID_MESSAGE_SIZE])
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        if (cluster->nodes[i].other_cluster[0] != '\0') {
            describe_node(&cluster->nodes[i], message_out);
            return true;
        }
    }
    return false;
}
