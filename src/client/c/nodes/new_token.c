/* See new_token.h. Thread: I/O. */
#include "nodes/new_token.h"

#include <string.h>

enum {
    /* An old connection stays open this long for its pending answers. Closing it at once would put
     * its writes in doubt. */
    DRAIN_US = 100000,
    /* `command > file` empties the file before the command writes the token. */
    EMPTY_PAUSE_US = 100000,
    EMPTY_READS_MAX = 20,
};

static void
drain_old_connections(struct cluster *cluster, const char *token)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        if (node->state >= NODE_GREETING && node->close_at_us == 0 &&
            strcmp(node->token, token) != 0) {
            node->close_at_us = cluster->now_us + DRAIN_US;
        }
    }
}

int64_t
new_token_retry_us(const struct node *node, struct token_retries *retries, int64_t deadline_us)
{
    struct cluster *cluster = node->cluster;
    char token[QO_TOKEN_MAX + 1];
    if (cluster->token.file[0] == '\0' || retries->has_new_token) {
        return 0;
    }
    if (credential_read(&cluster->token, token) != NULL) {
        int64_t at_us = cluster->now_us + EMPTY_PAUSE_US;
        bool has_time = at_us + EMPTY_PAUSE_US < deadline_us;
        return has_time && retries->empty_reads++ < EMPTY_READS_MAX ? at_us : 0;
    }
    retries->has_new_token = strcmp(token, node->token) != 0;
    if (retries->has_new_token) {
        drain_old_connections(cluster, token);
    }
    explicit_bzero(token, sizeof token);
    return retries->has_new_token ? cluster->now_us : 0;
}
