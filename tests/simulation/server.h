/*
 * server: the environment of a member's engine. It passes requests and answers between clients and
 * the engine, and simulates the engine's threads with random delays.
 *
 * The engine is the real one. The simulated state thread executes an entry some time after its
 * commit, and the results reach the event loop some time after that. A read starts with a delay
 * too. The member may crash during any of these delays.
 *
 * In some runs the member also has a real node (node/real_node.h). The engine's reports on that
 * node's requests are passed to it. Thread: the simulator has only one. Called inside member_run().
 */
#ifndef SIMULATION_SERVER_H
#define SIMULATION_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "checks/model.h"
#include "common/bytes.h"
#include "consensus/consensus.h"

struct engine;
struct store;
struct server;

/* One operation of a request. */
struct wish {
    bool create;
    uint32_t order;
    enum model_event_kind event;
    bool expects;
    uint64_t expect_version;
    uint32_t key, note; /* The values of these two attributes, or 0 to omit one. */
};

enum request_kind {
    REQUEST_WRITE,
    REQUEST_READ,
    REQUEST_DEFINE,
    REQUEST_UPGRADE,
    REQUEST_FORGET,
    REQUEST_ACCESS,  /* The `note` of its first wish holds an enum model_access. */
    REQUEST_COMMAND, /* Any write. Its sender ignores the answer. */
};

/* A client's request. A client may send several copies of it, which differ in `attempt`. */
struct request {
    enum request_kind kind;
    uint32_t client, attempt;
    uint32_t connection; /* The writes of each connection wait in a queue of their own. */
    uint32_t number;     /* The number in the request id. Not used by REQUEST_READ. */
    uint32_t count;
    struct wish wishes[MODEL_GROUP_MAX]; /* REQUEST_READ uses only the order of the first one. */
    const struct command *command;       /* For REQUEST_COMMAND; never freed. */
    /* The highest log index that any answer to any client had reflected when this request was first
     * sent. The answer to this request must not reflect an older state (checks/truth.h). */
    uint64_t floor;
    int64_t timeout_us;
};

struct answer {
    enum qo_error error;
    /* The state machine has decided the request. If false, `error` comes from the member, and the
     * client must try again. */
    bool decided;
    uint64_t version; /* If `error` is QO_OK, the version of the last order in the request. */
};

struct server *server_make(unsigned id);
/* Returns the engine's callbacks for the consensus module. */
struct consensus_client server_consensus_client(struct server *server);
void server_open(struct server *server, struct consensus *consensus, struct store *store);
void server_start(struct server *server);

void server_ask(struct server *server, const struct request *request);
/* Does the work at the end of an iteration of the member's event loop. */
void server_turn(struct server *server);
struct server *server_of(unsigned id);
struct engine *server_engine(const struct server *server);

/* Returns whether the member answers the requests that need the leader. */
bool server_leads(const struct server *server);
/* Returns whether the member is fetching the state of another one. */
bool server_rebuilds(const struct server *server);

/* Sets how long member `id` needs to execute an entry. 0 and 0 restore the default. */
void server_slow_state(unsigned id, int64_t us_min, int64_t us_max);

#endif
