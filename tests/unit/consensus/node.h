/*
 * node: a member of a real cluster in a process of its own, controlled by a test. The node uses the
 * public interface of consensus, with a real log and with connections on loopback. Its state is a
 * hash of all entries so far. Like a real state, the hash is durable only up to the last
 * checkpoint. Thread: the test's; the node has its own process.
 */
#ifndef CONSENSUS_TEST_NODE_H
#define CONSENSUS_TEST_NODE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "consensus/consensus.h"

enum node_command_kind {
    NODE_STATUS,
    NODE_PROPOSE, /* Proposes `count` entries of `size` bytes, four at a time. */
    /* Requests a read point: the index up to which a linearizable read must see the log. */
    NODE_READ,
    NODE_ROOM,     /* Stops the delivery of entries if `count` is 0, or else resumes it. */
    NODE_ASSIGN,   /* Gives member `count` the role `size`. */
    NODE_REMOVE,   /* Removes member `count`. */
    NODE_DESCRIBE, /* Calls consensus_describe_start() for the state after entry `count`. The status
                      is QO_UNAVAILABLE if the members at that entry are unknown. */
};

struct node_command {
    enum node_command_kind kind;
    uint32_t number;
    uint32_t count, size;
};

struct node_answer {
    uint32_t number;
    enum qo_error status;
    uint64_t index;     /* The read point. */
    uint64_t committed; /* Proposals that were delivered. */
    /* The state: */
    uint64_t executed_index, executed_term, executed_count, hash;
    uint64_t leaderships; /* How often the node has become a leader that is ready. */
    struct consensus_status consensus;
};

struct node {
    uint32_t id;
    char directory[200];
    uint64_t log_bytes_max;
    uint64_t claim_applied; /* An applied index to start with instead of the real one, or 0. */
    uint64_t claim_term;    /* The term of that entry. */
    pid_t pid;              /* 0 if the node does not run. */
    int socket;
    uint32_t number;
};

/* Creates the directories of `count` nodes under `root`. */
void node_create_all(struct node *nodes, uint32_t count, const char *root, uint16_t port);

void node_start(struct node *node);
/* Sends a signal. After SIGKILL, waits until the process has ended. */
void node_signal(struct node *node, int signal);
/* Waits until the node ends. Returns its exit status, or -1 after 60 s. */
int node_wait(struct node *node);

/* Sends a command and waits until it is done. Returns false without an answer within `wait_ms`; a
 * late answer is ignored. */
bool node_ask(struct node *node, enum node_command_kind kind, uint32_t count, uint32_t size,
              int wait_ms, struct node_answer *answer_out);

#endif
