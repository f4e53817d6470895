/*
 * join: implements `quorderd join`, which asks a cluster to add a new member and creates the
 * member's node directory.
 *
 * Thread: main, before a node runs.
 */
#ifndef SERVER_MEMBERS_JOIN_H
#define SERVER_MEMBERS_JOIN_H

#include <stdbool.h>

#include "common/bytes.h"

struct join_options {
    const char *directory;  /* A new or empty directory. */
    const char *address;    /* Where clients and the other members will reach the new member. */
    const char *from;       /* One or more existing members: host:port, comma-separated. */
    const char *cluster_id; /* The expected cluster; NULL accepts any. */
    struct bytes secret;
    bool standby; /* The new member replicates without a vote. */
};

/* On failure, `why_out` (CONSENSUS_TEXT_MAX bytes) has the reason, and no node directory remains.
 */
bool join_cluster(const struct join_options *options, char *why_out);

/* Checks that the addresses in `from` belong to the cluster `cluster_id`. Returns true if they do,
 * and also if no node answers. If another cluster answers, returns false and writes its id to
 * `other_out` (QO_CLUSTER_ID_MAX + 1 bytes). */
bool join_finds_cluster(const char *from, const char *cluster_id, char *other_out);

#endif
