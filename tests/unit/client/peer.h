/*
 * peer: nodes behind real sockets, whose answers the test writes.
 *
 * The world consists of up to four nodes, which listen on free loopback ports, and a client that is
 * connected to them. The nodes run on the test's thread: peer_next() accepts connections, answers
 * hello according to `world`, and returns the next request of any other kind. The test answers it
 * or closes its connection. Only the client under test has another thread, so a test reads from top
 * to bottom.
 *
 * Thread: the test's. A test fails if it waits for 60 seconds. Memory: the world owns everything
 * until world_end().
 */
#ifndef CLIENT_PEER_H
#define CLIENT_PEER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/limits.h"
#include "quorder.h"
#include "wire/request.h"
#include "wire/response.h"

enum { PEER_NODES_MAX = 4, PEER_CONNECTIONS_MAX = 64, PEER_REQUESTS_MAX = 8192 };

struct connection {
    int fd; /* -1 if there is no connection. */
    uint32_t node;
    struct buf in;
    struct wire_cutter cutter;
};

/* A request from the client. */
struct arrival {
    struct connection *connection;
    int fd; /* To detect that `connection` was reused. */
    uint32_t node;
    int64_t at_us;
    struct wire_request request;
    struct buf message;
    struct arena arena;
};

struct node_peer {
    int listener; /* -1 if the node is down. */
    uint16_t port;
    char address[32];
    bool deaf;  /* The kernel accepts connections, but the node neither reads nor answers. */
    bool alone; /* Its answer to hello names no leader. */
    const char *cluster_id;
};

/* A call of the client, whose callback stores the result. */
struct test_call {
    struct qo_result *_Atomic result;
    struct test_call *before; /* In the world's list. */
};

extern struct world {
    struct node_peer nodes[PEER_NODES_MAX];
    uint32_t count;
    struct qo_client *client; /* NULL if no client is open. */
    struct test_call *calls;
    const char *leader; /* The leader in the answers to hello, or NULL for nil. */
    struct bytes members[QO_CLIENT_NODES_MAX];
    uint32_t members_count; /* If 0, the answers to hello name no members. */
    /* If true, nodes accept requests that this release cannot decode. The test finds their bytes in
     * `message` of struct arrival. */
    bool is_newer;
    uint64_t epoch;
    char endpoints[PEER_NODES_MAX * 32];
    struct connection connections[PEER_CONNECTIONS_MAX];
    struct arrival *arrivals[PEER_REQUESTS_MAX];
    uint32_t arrived, taken;
    uint32_t accepted; /* The number of accepted connections. */
    uint32_t hellos;
    const char *token;                /* Nodes reject hellos with another token. */
    uint32_t tokens, tokens_rejected; /* Hellos that had a token, and those with a wrong one. */
    struct wire_decoder decoder;
    struct buf out;
} world;

/* Opens the nodes and a client with all their addresses. Closes the world of the previous test. */
void world_open(uint32_t count, struct qo_options options);
/* The two parts of world_open(), for tests that change `world` in between. */
void world_open_nodes(uint32_t count);
void world_open_client(struct qo_options options);
void world_close_client(void);
/* Frees everything, for cmocka after the last test. */
int world_end(void **state);
/* Stops a node: it no longer listens, and its connections are reset. */
void world_down(uint32_t node);
void world_up(uint32_t node);
/* Handles connections and requests that arrive within `wait_ms`. */
void world_turn(int wait_ms);

/* A transition with the request id "r-1", for tests in which the request does not matter. */
extern const struct qo_request pay;

/* Starts a call. Returns NULL if the client has no room. */
struct test_call *start_call(const struct qo_request *request);
/* Runs the world until the call has ended. */
const struct qo_result *result_of_call(const struct test_call *call);
/* Like result_of_call(), but fails the test unless the call has this outcome. */
const struct qo_result *assert_ends(const struct test_call *call, enum qo_outcome outcome);

/* Returns the next request in order of arrival, skipping hello requests. */
struct arrival *peer_next(void);
/* Like peer_next(), but fails the test unless the request is a transition with this request id. */
struct arrival *peer_next_of(const char *request_id);
/* Closes the request's connection with a reset. */
void peer_lose(const struct arrival *arrival);
/* Waits until the client has closed the request's connection. */
bool peer_sees_end(const struct arrival *arrival);

/* Both return the buffer for an answer. After peer_buf() it is empty; after peer_result() it has
 * the start of a successful response, to which the test appends the result. */
struct buf *peer_buf(void);
struct buf *peer_result(const struct arrival *arrival);
/* Sends the contents of that buffer. */
void peer_send(const struct arrival *arrival);
/* Sends an answer in notation (unit/wire/notation.h). `$` is the request's msgid. */
void peer_say(const struct arrival *arrival, const char *text);
/* Sends a receipt for the request's order. */
void peer_receipt(const struct arrival *arrival, uint64_t version, bool replayed);
void peer_failure(const struct arrival *arrival, struct wire_failure failure);
void peer_error(const struct arrival *arrival, enum qo_error error);

#endif
