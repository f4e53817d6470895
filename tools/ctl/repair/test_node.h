/*
 * test_node: the connection to the node of --from, which a repair only reads.
 *
 * It shares no setting with the connection to the cluster: each variable QUORDER_X of the client is
 * replaced by QUORDER_FROM_X. So it never receives the cluster's credentials.
 *
 * Thread: main.
 */
#ifndef CTL_REPAIR_TEST_NODE_H
#define CTL_REPAIR_TEST_NODE_H

#include "ctl.h"

struct repair;

struct test_node {
    struct ctl *side; /* Has only `client`, `node`, `root` and a timeout. */
    uint64_t last_seq;
};

/* Opens the client. Returns false after printing an error. Close the node in both cases. */
bool test_node_open(struct test_node *node, const struct ctl *ctl);
void test_node_close(struct test_node *node);

/* Fails the run unless the node is a paused copy of the cluster, which has sent `hello`. */
void test_node_verify(struct repair *run, const json_t *hello);

/* Prints why a request to the node has failed, and returns the exit status. */
int test_node_report(const struct ctl *side, const struct qo_result *result);

/* Returns a machine's `versions` from a side's machine.list, or NULL. */
json_t *repair_read_versions(struct repair *run, struct ctl *side);

#endif
