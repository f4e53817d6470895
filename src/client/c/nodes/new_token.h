/*
 * new_token: lets calls and feeds outlast the replacement of the token in a file.
 *
 * A connection keeps the token with which it was opened. After `unauthorized`, the client reads the
 * file again. If the token differs, it replaces its connections, and repeats the request once.
 *
 * Thread: I/O.
 */
#ifndef CLIENT_NODES_NEW_TOKEN_H
#define CLIENT_NODES_NEW_TOKEN_H

#include "nodes/cluster.h"

/* The state of one request. It starts with zeros. */
struct token_retries {
    uint32_t empty_reads;
    bool has_new_token;
};

/* Handles the answer `unauthorized` of `node`. Returns when to repeat the request, or 0 if the
 * answer is final. */
int64_t new_token_retry_us(const struct node *node, struct token_retries *retries,
                           int64_t deadline_us);

#endif
