/* See connections.h. Thread: the simulator has only one. */
#include "node/connections.h"

#include <stdio.h>

#include "common/level.h"
#include "common/limits.h"
#include "feed/feeds.h"
#include "member.h"
#include "node/real_node.h"
#include "requests/dispatch.h"
#include "sessions/level_check.h"
#include "story.h"
#include "wire/reader.h"
#include "wire/response.h"

enum {
    CONNECTIONS_MAX = 1 << 18, /* In one run. */
    /* The most ticks between a request's deadline and its answer. They are counted instead of time,
     * because a member may be paused. */
    LATE_TICKS_MAX = 5,
};

/* The state of a connection as the node sees it. */
enum phase { PHASE_CONNECTING, PHASE_OPEN, PHASE_INPUT_ENDED, PHASE_GONE };

struct connection {
    uint32_t slot;
    unsigned member;
    uint64_t life;
    struct buf to_node, to_user; /* Bytes in flight. */
    int64_t congested_until_us;

    /* The user's side. */
    void (*receive)(void *context, struct bytes message);
    void *context;
    bool closed, reset;

    /* The node's side. */
    enum phase phase;
    struct buf out;
    struct subscription *subscriptions;
    bool pending; /* The request that the next four fields describe has no answer yet. */
    uint32_t msgid;
    enum wire_method method;
    int64_t deadline_us;
    uint32_t late_ticks;
    struct list_link link;
};

struct sessions {
    struct list connections;
};

/* Indexed by the slot of a session_ref. Slots are not reused, and slot 0 is unused. */
static struct connection *connections[CONNECTIONS_MAX];
static uint32_t last_slot;

static int64_t
delay_us(void)
{
    return chance_between(30, 2000);
}

/* Empties `bytes`, and calls `handle` for each message that it contained. */
static void
each_message(struct connection *connection, struct buf *bytes,
             void (*handle)(struct connection *connection, struct bytes message))
{
    struct buf all = *bytes;
    struct wire_reader reader = wire_reader_of(buf_bytes(&all));
    *bytes = (struct buf){0};
    while (all.size > 0 && !wire_reader_done(&reader)) {
        struct bytes message;
        bool whole = wire_skip(&reader, &message);
        EXPECT(whole, "member %u sends an incomplete message", connection->member);
        handle(connection, message);
    }
    buf_free(&all);
}

/* -- From the user to the node ----------------------------------------------------------------- */

/* Follows handle_message() in src/server/sessions/input.c. */
static void
handle_request(struct connection *connection, struct bytes message)
{
    struct node *node = real_node_of(connection->member);
    struct wire_request wire;
    struct wire_refusal refusal;
    arena_reset(&node->arena);
    node->decoder.level = node->view->level;
    bool valid = wire_decode_request(&node->decoder, message, &node->arena, &wire, &refusal);
    if (!valid && !level_check_needs_leader(node, message, &refusal, &wire)) {
        wire_put_error(&connection->out, refusal.msgid, &refusal.failure);
        return;
    }
    const struct arrival arrival = {.session = {connection->slot, 1},
                                    .started_us = node_now_us(node),
                                    .is_above_level = !valid};
    if (!wire.notification) {
        QO_ASSERT(!connection->pending);
        connection->pending = true;
        connection->msgid = wire.msgid;
        connection->method = wire.method;
        connection->deadline_us =
            arrival.started_us + ((int64_t)wire.timeout_ms + wire.wait_ms) * 1000;
        connection->late_ticks = 0;
    }
    dispatch_request(node, &arrival, &wire);
}

static void
forget_connection(struct node *node, struct connection *connection)
{
    connection->phase = PHASE_GONE;
    list_remove(&node->sessions->connections, &connection->link);
    buf_free(&connection->out);
}

static void
arrive_at_node(void *context)
{
    struct connection *connection = context;
    struct node *node = real_node_of(connection->member);
    if (connection->phase == PHASE_CONNECTING) {
        connection->phase = PHASE_OPEN;
        list_append(&node->sessions->connections, &connection->link);
    }
    each_message(connection, &connection->to_node, handle_request);
    if (connection->closed && connection->phase == PHASE_OPEN) {
        connection->phase = PHASE_INPUT_ENDED;
        feeds_session_ended(node, &connection->subscriptions);
        if (connection->reset) {
            forget_connection(node, connection);
        }
    }
}

static void
plan_arrival(struct connection *connection)
{
    if (!connection_is_broken(connection)) {
        event_plan(delay_us(), connection->member, arrive_at_node, connection);
    }
}

struct connection *
connection_open(unsigned member, void (*receive)(void *context, struct bytes message),
                void *context)
{
    QO_PRE(member_up(member) && last_slot + 1 < CONNECTIONS_MAX);
    struct connection *connection = mem_alloc(sizeof *connection);
    *connection = (struct connection){.slot = ++last_slot,
                                      .member = member,
                                      .life = member_life(member),
                                      .receive = receive,
                                      .context = context};
    connections[connection->slot] = connection;
    return connection;
}

void
connection_send(struct connection *connection, struct bytes message)
{
    QO_PRE(!connection->closed);
    buf_append(&connection->to_node, message.data, message.size);
    plan_arrival(connection);
}

void
connection_close(struct connection *connection, bool reset)
{
    connection->closed = true;
    connection->reset = reset;
    plan_arrival(connection);
}

void
connection_congest(struct connection *connection, int64_t for_us)
{
    connection->congested_until_us = events_now_us() + for_us;
}

bool
connection_is_broken(const struct connection *connection)
{
    return connection->life != member_life(connection->member);
}

/* -- From the node to the user ----------------------------------------------------------------- */

static void
pass_to_user(struct connection *connection, struct bytes message)
{
    if (!connection->closed) {
        connection->receive(connection->context, message);
    }
}

static void
arrive_at_user(void *context)
{
    struct connection *connection = context;
    each_message(connection, &connection->to_user, pass_to_user);
}

struct sessions *
connections_open(void)
{
    return mem_zalloc(sizeof(struct sessions));
}

void
connections_flush(struct node *node)
{
    LIST_EACH (struct connection, connection, &node->sessions->connections, link) {
        if (connection->out.size > 0) {
            buf_append(&connection->to_user, connection->out.data, connection->out.size);
            buf_clear(&connection->out);
            event_plan(delay_us(), 0, arrive_at_user, connection);
        }
        if (connection->phase == PHASE_INPUT_ENDED && !connection->pending) {
            forget_connection(node, connection);
        }
    }
}

void
connections_tick(struct node *node)
{
    LIST_EACH (struct connection, connection, &node->sessions->connections, link) {
        connection->late_ticks +=
            connection->pending && node_now_us(node) > connection->deadline_us;
        EXPECT(connection->late_ticks <= LATE_TICKS_MAX,
               "member %u has not answered %.*s, although its deadline has passed",
               connection->member, BYTES_FORMAT(wire_method_name(connection->method)));
    }
}

/* -- sessions/session.h ------------------------------------------------------------------------ */

/* Returns NULL if the connection is gone. */
static struct connection *
connection_of(const struct node *node, struct session_ref ref)
{
    struct connection *connection = connections[ref.slot];
    QO_ASSERT(connection == NULL || connection->member == node->identity->node_id);
    return connection != NULL && connection->phase != PHASE_GONE ? connection : NULL;
}

bool
session_exists(struct node *node, struct session_ref ref)
{
    return connection_of(node, ref) != NULL;
}

bool
session_is_open(struct node *node, struct session_ref ref)
{
    const struct connection *connection = connection_of(node, ref);
    return connection != NULL && connection->phase == PHASE_OPEN;
}

bool
session_waits_for(struct node *node, struct session_ref ref, uint32_t msgid)
{
    (void)msgid; /* Simulated users send no wait.cancel. */
    return session_is_open(node, ref);
}

struct buf *
session_output(struct node *node, struct session_ref ref)
{
    struct connection *connection = connection_of(node, ref);
    return connection == NULL ? NULL : &connection->out;
}

bool
session_is_backlogged(struct node *node, struct session_ref ref)
{
    const struct connection *connection = connection_of(node, ref);
    return connection == NULL || events_now_us() < connection->congested_until_us;
}

bool
session_is_stalled(struct node *node, struct session_ref ref)
{
    return session_exists(node, ref) && session_is_backlogged(node, ref);
}

/* The simulation does not check the statistics of connections. */
void
session_count_request(struct node *node, struct session_ref ref, uint32_t operations)
{
    (void)node;
    (void)ref;
    (void)operations;
}

void
session_count_answer(struct node *node, struct session_ref ref, const struct usage *usage)
{
    (void)node;
    (void)ref;
    (void)usage;
}

void
session_request_answered(struct node *node, struct session_ref ref, uint32_t msgid)
{
    struct connection *connection = connection_of(node, ref);
    if (connection != NULL) {
        EXPECT(connection->pending && connection->msgid == msgid,
               "member %u answers message %u, which is not pending", connection->member, msgid);
        connection->pending = false;
    }
}

struct subscription **
session_subscriptions(struct node *node, struct session_ref ref)
{
    return session_is_open(node, ref) ? &connections[ref.slot]->subscriptions : NULL;
}

/* Simulated users do not authenticate. */
struct identity *
session_identity(struct node *node, struct session_ref ref)
{
    (void)node;
    (void)ref;
    return NULL;
}

struct client_label
session_client_label(struct node *node, struct session_ref ref)
{
    struct client_label label;
    (void)node;
    (void)snprintf(label.text, sizeof label.text, "connection=%u", ref.slot);
    return label;
}
