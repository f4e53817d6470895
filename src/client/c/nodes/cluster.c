/* See cluster.h. Thread: I/O. */
#include "nodes/cluster.h"

#include <string.h>
#include <unistd.h>

#include "address.h"
#include "client/leader.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"

void
cluster_init(struct cluster *cluster, struct inbox *inbox)
{
    cluster->inbox = inbox;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        cluster->nodes[i] = (struct node){.cluster = cluster, .fd = -1};
    }
    /* The seed differs between clients, so that clients that start together do not retry
     * together. */
    cluster->chance =
        (uint64_t)clock_monotonic_us() ^ ((uint64_t)getpid() << 32) ^ (uint64_t)(uintptr_t)cluster;
    cluster->first_node = (uint32_t)(cluster_chance(cluster) % QO_CLIENT_NODES_MAX);
}

uint64_t
cluster_chance(struct cluster *cluster)
{
    uint64_t z = (cluster->chance += UINT64_C(0x9e3779b97f4a7c15));
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

/* -- Addresses --------------------------------------------------------------------------------- */

/* Returns a free element of `nodes`. If there is none, returns an element that can be reused: one
 * that is not a configured endpoint, not the leader, and not connected. Of these, it picks the one
 * with the most failures, because an address without failures may not have been tried yet. */
static struct node *
find_place(struct cluster *cluster)
{
    struct node *unused = NULL;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        if (node->address[0] == '\0') {
            return node;
        }
        if (node->learned && node->state == NODE_IDLE && node != cluster->leader &&
            (unused == NULL || node->failures > unused->failures)) {
            unused = node;
        }
    }
    return unused;
}

struct node *
cluster_find(struct cluster *cluster, struct bytes address, bool learned)
{
    struct host_port parts;
    if (!address_parse(address, &parts)) {
        return NULL;
    }
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        if (bytes_equal(bytes_text(node->address), address)) {
            return node;
        }
    }
    struct node *node = find_place(cluster);
    if (node != NULL) {
        QO_ASSERT(node->fd < 0 && node->lookup == NULL && node->slots == NULL);
        *node = (struct node){.cluster = cluster, .learned = learned, .fd = -1};
        memcpy(node->address, address.data, address.size);
        list_init(&node->subscriptions);
    }
    return node;
}

void
cluster_append_address(struct guide_addresses *list, struct bytes address)
{
    if (address.size > 0 && address.size <= QO_ADDRESS_MAX && list->count < QO_CLIENT_NODES_MAX) {
        char *item = list->items[list->count++];
        memcpy(item, address.data, address.size);
        item[address.size] = '\0';
    }
}

void
cluster_add_nodes(struct cluster *cluster, const struct guide_addresses *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        (void)cluster_find(cluster, bytes_text(list->items[i]), true);
    }
}

void
cluster_try_members(struct cluster *cluster)
{
    if (cluster->logged_outage && !cluster->has_tried_members) {
        cluster_add_nodes(cluster, &cluster->members);
    }
    cluster->has_tried_members = cluster->logged_outage;
}

/* -- Where requests go ------------------------------------------------------------------------- */

static _Atomic bool prefers_leader;

void
leader_prefer(void)
{
    prefers_leader = true;
}

static struct node *
choose_node(struct cluster *cluster, const char *address, bool wants_leader)
{
    if (address[0] != '\0') {
        struct node *node = cluster_find(cluster, bytes_text(address), true);
        return node != NULL && node->state == NODE_READY ? node : NULL;
    }
    struct node *leader = cluster->leader;
    if ((wants_leader || prefers_leader) && leader != NULL) {
        if (leader->state == NODE_READY) {
            return leader;
        }
        if (leader->failures == 0) {
            return NULL; /* The client is still connecting to the leader. */
        }
    }
    struct node *suspect = NULL;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[(cluster->first_node + i) % QO_CLIENT_NODES_MAX];
        if (node->state != NODE_READY) {
            continue;
        }
        if (cluster->now_us >= node->suspect_until_us && !cluster_is_cut_off(node)) {
            return node;
        }
        suspect = node;
    }
    return suspect;
}

struct node *
cluster_choose(struct cluster *cluster, const char *address, bool wants_leader)
{
    struct node *node = choose_node(cluster, address, wants_leader);
    return node != NULL && node->close_at_us == 0 && cluster_id_settle(cluster) ? node : NULL;
}

bool
cluster_is_reached(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        if (cluster->nodes[i].state == NODE_READY) {
            return true;
        }
    }
    return false;
}

/* -- The log ----------------------------------------------------------------------------------- */

void
cluster_log_outage(struct cluster *cluster)
{
    char trouble[2 * sizeof cluster->trouble];
    uint32_t count = 0;
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        const struct node *node = &cluster->nodes[i];
        if (node->address[0] != '\0' && !node->unreachable) {
            return;
        }
        count += node->address[0] != '\0';
    }
    if (cluster->logs && !cluster->logged_outage) {
        log_quote_string(cluster->trouble, trouble, sizeof trouble);
        log_line(LOG_INFO, "no_node_responds", "nodes=%u last_error=%s", count, trouble);
    }
    cluster->logged_outage = true;
}

void
cluster_log_recovery(struct node *node)
{
    struct cluster *cluster = node->cluster;
    if (cluster->logs && cluster->logged_outage) {
        log_line(LOG_INFO, "node_responds", "address=%s", node->address);
    }
    cluster->logged_outage = false;
}

/* Logs one line when calls have been waiting for a while because no node knows a leader, and
 * another when a node reports a leader again. */
static void
log_leaderless(struct cluster *cluster, struct bytes leader)
{
    if (leader.data != NULL || cluster->calls_count == 0) {
        cluster->leaderless_since_us = 0;
    } else if (cluster->leaderless_since_us == 0) {
        cluster->leaderless_since_us = cluster->now_us;
    }
    bool is_late =
        cluster->leaderless_since_us != 0 &&
        cluster->now_us - cluster->leaderless_since_us >= (int64_t)QO_CLIENT_LEADERLESS_MS * 1000;
    if (cluster->logs && is_late && !cluster->logged_leaderless) {
        log_line(LOG_INFO, "no_leader", "calls=%u", cluster->calls_count);
    }
    if (cluster->logs && leader.data != NULL && cluster->logged_leaderless) {
        log_line(LOG_INFO, "leader_found", "leader=%s", log_quote(leader).text);
    }
    cluster->logged_leaderless = leader.data == NULL && (cluster->logged_leaderless || is_late);
}

/* -- Who leads --------------------------------------------------------------------------------- */

void
cluster_learn_leader(struct cluster *cluster, struct bytes address)
{
    if (address.data == NULL) {
        return;
    }
    struct node *node = cluster_find(cluster, address, true);
    if (node != NULL && cluster->now_us >= node->suspect_until_us) {
        cluster->leader = node;
    }
}

void
cluster_suspect(struct node *node)
{
    struct cluster *cluster = node->cluster;
    node->suspect_until_us = cluster->now_us + (int64_t)QO_CLIENT_SUSPECT_MS * 1000;
    if (cluster->leader == node) {
        cluster->leader = NULL;
    }
}

/* Returns whether a connected node has named a leader in its last answer to hello. The leader's own
 * address may be unreachable for this client. */
static bool
has_leader(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        if (cluster->nodes[i].state == NODE_READY && cluster->nodes[i].alone_since_us == 0) {
            return true;
        }
    }
    return false;
}

bool
cluster_is_cut_off(const struct node *node)
{
    const struct cluster *cluster = node->cluster;
    return node->alone_since_us != 0 && has_leader(cluster) &&
           cluster->now_us - node->alone_since_us > (int64_t)QO_CLIENT_ALONE_MS * 1000;
}

static bool
has_failed_endpoint(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        const struct node *node = &cluster->nodes[i];
        if (node->address[0] != '\0' && !node->learned && node->failures > 0) {
            return true;
        }
    }
    return false;
}

/* Adds the members' addresses to the nodes that the client knows, if these are not enough. Nodes
 * that have long been without a leader may be cut off, and an endpoint that does not respond may
 * have left the cluster. */
static void
learn_members(struct cluster *cluster, const struct wire_hello *hello)
{
    if (hello->members_list.data == NULL) {
        return;
    }
    struct guide_addresses members = {.count = 0};
    struct wire_reader reader = wire_reader_of(hello->members_list);
    for (uint32_t left = wire_read_array(&reader); left > 0 && !reader.failed; left--) {
        cluster_append_address(&members, wire_read_text(&reader));
    }
    /* A node without a leader may have missed changes of the members. */
    if (hello->leader.data != NULL) {
        cluster->members = members;
    }
    if (cluster->logged_leaderless || has_failed_endpoint(cluster)) {
        cluster_add_nodes(cluster, &members);
    }
}

bool
cluster_is_outdated(const struct node *node)
{
    return node->epoch < node->cluster->epoch;
}

bool
cluster_knows_epoch(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        const struct node *node = &cluster->nodes[i];
        if (node->address[0] != '\0' && node->state != NODE_READY && node->failures == 0) {
            return false;
        }
    }
    return has_leader(cluster);
}

const char *
cluster_greeted(struct node *node, const struct wire_hello *hello)
{
    struct cluster *cluster = node->cluster;
    QO_PRE(node->state == NODE_GREETING || node->state == NODE_READY);
    if (hello->protocol != 1 || hello->cluster_id.size > QO_CLUSTER_ID_MAX) {
        return "the node does not support version 1 of the protocol";
    }
    if (!cluster_id_accept(node, hello)) {
        return cluster_id_differs;
    }
    node->epoch = hello->epoch;
    if (cluster_is_outdated(node)) {
        return "the node has the data from before the cluster was restored or recovered";
    }
    cluster->epoch = hello->epoch;
    if (hello->leader.data == NULL && cluster->leader == node) {
        cluster->leader = NULL;
    }
    cluster_learn_leader(cluster, hello->leader);
    log_leaderless(cluster, hello->leader);
    learn_members(cluster, hello);
    if (hello->leader.data != NULL) {
        node->alone_since_us = 0;
    } else if (node->alone_since_us == 0 || node->state == NODE_GREETING) {
        node->alone_since_us = cluster->now_us;
    }
    return NULL;
}
