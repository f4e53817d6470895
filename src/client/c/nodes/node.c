/* See node.h. Thread: I/O. */
#include "nodes/node.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "address.h"
#include "common/assert.h"
#include "common/dial.h"
#include "judge.h"
#include "nodes/learnt.h"
#include "nodes/resolve.h"

const char node_malformed[] = "the node sent an invalid message";
static const char needs_tls[] =
    "the node requires TLS: set QUORDER_CA_FILE, or the client's ca_file";

/* -- Requests ---------------------------------------------------------------------------------- */

bool
node_has_room(const struct node *node)
{
    return node->calls_count < QO_CLIENT_CONNECTION_CALLS_MAX &&
           node->out.size - node->out_at + node->sealed.size < QO_CLIENT_OUT_BYTES_MAX;
}

static struct slot *
slot_of(const struct node *node, uint32_t msgid)
{
    return &node->slots[msgid % QO_OUTSTANDING_MAX];
}

uint32_t
node_send(struct node *node, struct wire_request *request, const struct named *named,
          const struct sender *sender, void *context, int64_t deadline_us)
{
    QO_PRE(node->state == NODE_GREETING || node->state == NODE_READY);
    QO_PRE(sender->answered != NULL);
    QO_ASSERT(node->slots_used < QO_OUTSTANDING_MAX);
    struct slot *slot;
    do {
        node->msgid_last += node->msgid_last == UINT32_MAX ? 2 : 1; /* Never 0. */
        slot = slot_of(node, node->msgid_last);
    } while (slot->msgid != 0);
    size_t size = node->out.size;
    request->msgid = node->msgid_last;
    prepared_encode(&node->out, request, named);
    node->queued += node->out.size - size;
    node->slots_used++;
    node->calls_count += sender->sends_calls;
    if (deadline_us < node->slots_due_us) {
        node->slots_due_us = deadline_us;
    }
    *slot = (struct slot){.msgid = request->msgid,
                          .sender = sender,
                          .context = context,
                          .is_call = sender->sends_calls,
                          .end = node->queued,
                          .deadline_us = deadline_us};
    return request->msgid;
}

void
node_notify(struct node *node, struct wire_request *request)
{
    QO_PRE(node->state == NODE_READY && request->notification);
    size_t size = node->out.size;
    wire_encode_request(&node->out, request);
    node->queued += node->out.size - size;
}

bool
node_abandon(struct node *node, uint32_t msgid)
{
    struct slot *slot = slot_of(node, msgid);
    QO_PRE(msgid != 0 && slot->msgid == msgid && slot->sender != NULL);
    slot->sender = NULL;
    slot->context = NULL;
    return slot->end <= node->written;
}

static void
free_slot(struct node *node, struct slot *slot)
{
    QO_PRE(slot->msgid != 0 && node->slots_used > 0 && node->calls_count >= slot->is_call);
    node->slots_used--;
    node->calls_count -= slot->is_call;
    *slot = (struct slot){0};
}

/* -- Losing a connection ----------------------------------------------------------------------- */

/* Closes the socket, if there is one, with a TCP reset instead of an orderly shutdown. The reset is
 * meant to keep the node from executing requests that it has not read yet, because the client
 * repeats them on another connection. */
static void
drop_socket(struct node *node)
{
    if (node->fd >= 0) {
        const struct linger linger = {.l_onoff = 1, .l_linger = 0};
        (void)setsockopt(node->fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
        (void)close(node->fd);
        node->fd = -1;
    }
    secure_end(node);
    buf_free(&node->in);
    buf_free(&node->out);
    node->cutter = (struct wire_cutter){0};
    node->out_at = 0;
    node->queued = node->written = 0;
    node->asking = false;
    node->close_at_us = 0;
    explicit_bzero(node->token, sizeof node->token);
}

static void
report_loss(struct node *node, struct slot *slots, uint64_t written, enum qo_code code)
{
    while (!list_empty(&node->subscriptions)) {
        struct link *link = node->subscriptions.after;
        struct subscription *subscription = LIST_ITEM(link, struct subscription, place);
        list_remove(link);
        subscription->lost(subscription);
    }
    for (uint32_t i = 0; slots != NULL && i < QO_OUTSTANDING_MAX; i++) {
        const struct slot *slot = &slots[i];
        if (slot->sender != NULL && slot->sender->lost != NULL) {
            slot->sender->lost(slot->context, node, slot->end <= written, code);
        }
    }
}

void
node_lose(struct node *node, const char *why, enum qo_code code)
{
    struct cluster *cluster = node->cluster;
    struct slot *slots = node->slots;
    uint64_t written = node->written;
    QO_PRE(node->state != NODE_IDLE && written <= node->queued);
    (void)snprintf(cluster->trouble, sizeof cluster->trouble, "%.100s: %.90s.", node->address, why);
    cluster->trouble_code = code;
    if (why != cluster_id_differs) {
        node->other_cluster[0] = '\0';
    }
    drop_socket(node);
    node->unreachable = node->state != NODE_READY;
    node->state = NODE_IDLE;
    node->retry_at_us =
        cluster->now_us + judge_backoff_us(node->failures, QO_CLIENT_RECONNECT_MS_MIN,
                                           QO_CLIENT_RECONNECT_MS_MAX, cluster_chance(cluster));
    node->failures++;
    node->slots = NULL;
    node->slots_used = node->calls_count = 0;
    if (cluster->leader == node) {
        cluster->leader = NULL;
    }
    cluster_log_outage(cluster);
    report_loss(node, slots, written, code);
    mem_free(slots);
}

void
node_close(struct node *node)
{
    drop_socket(node);
    resolve_abandon(node);
    mem_free(node->slots);
    node->slots = NULL;
    node->state = NODE_IDLE;
}

/* -- Greeting ---------------------------------------------------------------------------------- */

/* Closes the connections to nodes whose epoch is older than that of another node. A cluster gets a
 * new epoch when it is restored from a backup. */
static void
lose_outdated(struct cluster *cluster)
{
    for (uint32_t i = 0; i < QO_CLIENT_NODES_MAX; i++) {
        struct node *node = &cluster->nodes[i];
        if (node->state == NODE_READY && cluster_is_outdated(node)) {
            node_lose(node, "another node has a newer epoch", QO_CODE_UNREACHABLE);
        }
    }
}

static void send_hello(struct node *node, const char *token);

/* Returns whether an error is `forbidden` with `needs` = `tls`. */
static bool
error_needs_tls(struct bytes error)
{
    struct arena arena = {0};
    struct wire_reader reader = wire_reader_of(error);
    struct wire_failure failure;
    bool needs = wire_read_failure(&reader, &arena, &failure) && failure.error == QO_FORBIDDEN &&
                 bytes_equal(failure.needs, bytes_text("tls"));
    arena_free(&arena);
    return needs;
}

static const char *
take_hello(void *context, struct node *node, const struct wire_answer *answer)
{
    struct wire_reader reader = wire_reader_of(answer->body);
    struct wire_hello hello;
    (void)context;
    node->asking = false;
    if (answer->kind == WIRE_ANSWER_ERROR && node->tls == NULL && error_needs_tls(answer->body)) {
        return needs_tls;
    }
    if (answer->kind != WIRE_ANSWER_RESULT && node->shows_token) {
        /* The node has rejected the token, so the client sends hello again without it. The
         * connection then stays open, and the node rejects each call with an error that gives the
         * reason. Such an error is easier for callers to understand than a lost connection. */
        send_hello(node, "");
        return NULL;
    }
    if (answer->kind != WIRE_ANSWER_RESULT) {
        return "the node rejected hello";
    }
    if (!wire_read_hello(&reader, &hello)) {
        return "the node does not support version 1 of the protocol";
    }
    const char *why = cluster_greeted(node, &hello);
    if (why == NULL && node->state == NODE_GREETING) {
        node->state = NODE_READY;
        node->failures = 0;
        node->unreachable = false;
        node->was_greeted = true;
        cluster_log_recovery(node);
    }
    if (why == NULL) {
        lose_outdated(node->cluster);
        learnt_publish(node->cluster);
    }
    return why;
}

/* The token authenticates the client. The node remembers the identity for the connection, so only
 * the first hello contains the token. */
static void
send_hello(struct node *node, const char *token)
{
    static const struct sender sender = {.answered = take_hello};
    struct cluster *cluster = node->cluster;
    struct wire_request hello = {.method = WIRE_HELLO,
                                 .has_protocol = true,
                                 .protocol = 1,
                                 .client = bytes_text(cluster->client),
                                 .token = token[0] == '\0' ? BYTES_NONE : bytes_text(token)};
    (void)node_send(node, &hello, NULL, &sender, NULL, INT64_MAX);
    node->asked_us = cluster->now_us;
    node->asking = true;
    node->shows_token = token[0] != '\0';
}

static void
begin_greeting(struct node *node)
{
    const int on = 1;
    QO_PRE(node->slots == NULL && node->slots_used == 0 && list_empty(&node->subscriptions));
    (void)setsockopt(node->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    node->state = NODE_GREETING;
    node->slots = mem_zalloc(QO_OUTSTANDING_MAX * sizeof *node->slots);
    node->slots_due_us = INT64_MAX;
    node->msgid_last = 0;
    node->heard_us = node->cluster->now_us;
    const char *why = credential_read(&node->cluster->token, node->token);
    enum qo_code code = why != NULL ? QO_CODE_UNAUTHORIZED : QO_CODE_UNREACHABLE;
    why = why == NULL ? secure_begin(node) : why;
    if (why != NULL) {
        node_lose(node, why, code);
        return;
    }
    send_hello(node, node->token);
}

/* -- Connecting -------------------------------------------------------------------------------- */

/* Starts to connect. Returns false if that failed at once. */
static bool
connect_to(struct node *node, const struct sockaddr_storage *address)
{
    struct cluster *cluster = node->cluster;
    socklen_t size =
        address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    node->fd = dial_socket(address->ss_family);
    if (node->fd < 0) {
        return false;
    }
    QO_ASSERT(node->in.size == 0 && node->out.size == 0);
    node->state = NODE_CONNECTING;
    node->state_until_us = cluster->now_us + (int64_t)cluster->connect_timeout_ms * 1000;
    return connect(node->fd, (const struct sockaddr *)(const void *)address, size) == 0 ||
           errno == EINPROGRESS;
}

/* Tries the remaining IP addresses of the host. If none is left, the attempt to connect has failed
 * for the reason `why`. */
static void
connect_next(struct node *node, const char *why)
{
    while (node->sockets_next < node->sockets_count) {
        const struct sockaddr_storage *address = &node->sockets[node->sockets_next++];
        if (connect_to(node, address)) {
            return;
        }
        why = strerror(errno);
        drop_socket(node);
    }
    node_lose(node, why, QO_CODE_UNREACHABLE);
}

static void
connect_resolved(struct node *node)
{
    resolve_take_turns(node);
    connect_next(node, "the host name cannot be resolved");
}

static void
begin_connecting(struct node *node)
{
    struct host_port parts;
    bool valid = address_parse(bytes_text(node->address), &parts);
    QO_ASSERT(valid);
    node->state = NODE_RESOLVING;
    if (resolve_start(node, parts.host, parts.port)) {
        connect_resolved(node);
    }
}

static void
finish_connecting(struct node *node)
{
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(node->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
        error = errno;
    }
    if (error == 0 && dial_met_itself(node->fd)) {
        error = ECONNREFUSED;
    }
    if (error == 0) {
        begin_greeting(node);
    } else {
        drop_socket(node);
        connect_next(node, strerror(error));
    }
}

/* -- Reading ----------------------------------------------------------------------------------- */

/* Each take_...() function handles a message. It returns NULL, or the reason to close the
 * connection. */

static const char *
take_response(struct node *node, const struct wire_answer *answer)
{
    struct slot *slot = slot_of(node, answer->msgid);
    if (answer->msgid == 0 || slot->msgid != answer->msgid) {
        return node_malformed; /* No request has this msgid. */
    }
    if (slot->sender != NULL) {
        const char *why = slot->sender->answered(slot->context, node, answer);
        if (why != NULL) {
            return why; /* The slot stays in use, so node_lose() notifies its sender. */
        }
    }
    free_slot(node, slot);
    return NULL;
}

static const char *
take_notification(struct node *node, const struct wire_answer *notification)
{
    struct wire_reader reader = wire_reader_of(notification->body);
    struct wire_page page;
    if (!bytes_equal(notification->method, bytes_text("feed.events"))) {
        return NULL; /* Later releases may send other notifications; ignore them. */
    }
    if (!wire_read_page(&reader, &page)) {
        return node_malformed;
    }
    struct link *head = &node->subscriptions;
    for (struct link *link = head->after; link != head; link = link->after) {
        struct subscription *subscription = LIST_ITEM(link, struct subscription, place);
        if (subscription->is_open && subscription->id == page.subscription) {
            return subscription->notified(subscription, &page);
        }
    }
    /* The subscription is unknown. Ignoring its events could leave a gap in a feed. */
    return node_malformed;
}

static const char *
take_message(struct node *node, struct bytes message)
{
    struct wire_answer answer;
    if (!wire_decode_answer(message, &answer)) {
        return node_malformed;
    }
    return answer.kind == WIRE_ANSWER_NOTIFICATION ? take_notification(node, &answer)
                                                   : take_response(node, &answer);
}

/* Handles the complete messages in `in`, and removes them from it. */
static const char *
take_messages(struct node *node)
{
    size_t at = 0;
    for (;;) {
        size_t size;
        struct bytes rest = bytes_make(node->in.data + at, node->in.size - at);
        enum wire_cut cut =
            rest.size == 0 ? WIRE_CUT_NEED_MORE : wire_cut(&node->cutter, rest, &size);
        if (cut == WIRE_CUT_NEED_MORE) {
            break;
        }
        if (cut != WIRE_CUT_MESSAGE) {
            return node_malformed;
        }
        const char *why = take_message(node, bytes_make(rest.data, size));
        if (why != NULL) {
            return why;
        }
        at += size;
    }
    QO_ASSERT(at <= node->in.size);
    if (at > 0) { /* Without any input, `data` may be NULL. */
        node->in.size -= at;
        memmove(node->in.data, node->in.data + at, node->in.size);
    }
    return NULL;
}

/* Receives data into `in`. Returns the result of recv(). If the TLS layer finds that the connection
 * must end after this data, sets `why_out` to the reason. */
static ssize_t
receive_data(struct node *node, const char **why_out)
{
    uint8_t encrypted[QO_CLIENT_READ_BYTES];
    uint8_t *room = node->tls != NULL ? encrypted : buf_reserve(&node->in, QO_CLIENT_READ_BYTES);
    ssize_t got = recv(node->fd, room, QO_CLIENT_READ_BYTES, 0);
    if (got > 0 && node->tls != NULL) {
        *why_out = secure_receive(node, bytes_make(room, (size_t)got));
    } else if (got > 0) {
        node->in.size += (size_t)got;
    }
    return got;
}

static void
read_socket(struct node *node)
{
    for (uint32_t i = 0; i < QO_CLIENT_READS_MAX; i++) {
        const char *ended = NULL;
        ssize_t got = receive_data(node, &ended);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0 && errno == EAGAIN) {
            return;
        }
        if (got <= 0) {
            node_lose(node, got == 0 ? "the node closed the connection" : strerror(errno),
                      QO_CODE_UNREACHABLE);
            return;
        }
        node->heard_us = node->cluster->now_us;
        const char *why = take_messages(node);
        if (why != NULL) {
            node_lose(node, why, why == needs_tls ? QO_CODE_FORBIDDEN : QO_CODE_PROTOCOL);
            return;
        }
        if (ended != NULL) {
            node_lose(node, ended, QO_CODE_UNREACHABLE);
            return;
        }
        if ((size_t)got < QO_CLIENT_READ_BYTES) {
            return; /* The socket is empty; poll() is level-triggered and reports further bytes. */
        }
    }
}

/* -- The loop ---------------------------------------------------------------------------------- */

short
node_events(const struct node *node)
{
    switch (node->state) {
    case NODE_IDLE:
    case NODE_RESOLVING:
        return 0;
    case NODE_CONNECTING:
        return POLLOUT;
    case NODE_GREETING:
    case NODE_READY:
        return (node->tls != NULL ? secure_has_output(node) : node->out_at < node->out.size)
                   ? POLLIN | POLLOUT
                   : POLLIN;
    }
    return 0;
}

void
node_ready(struct node *node, short events)
{
    if (node->state == NODE_IDLE) {
        return; /* lose_outdated() has closed the socket since poll() returned. */
    }
    if (node->state == NODE_CONNECTING) {
        finish_connecting(node);
        node_flush(node);
    } else if ((events & (POLLIN | POLLERR | POLLHUP)) != 0) {
        read_socket(node);
    }
}

void
node_flush(struct node *node)
{
    struct buf *out = &node->out;
    size_t *at = &node->out_at;
    if (node->tls != NULL) {
        secure_seal(node);
        out = &node->sealed;
        at = &node->sealed_at;
    }
    while (node->fd >= 0 && *at < out->size) {
        ssize_t took = send(node->fd, out->data + *at, out->size - *at, MSG_NOSIGNAL);
        if (took < 0 && errno == EINTR) {
            continue;
        }
        if (took < 0 && errno == EAGAIN) {
            break;
        }
        if (took < 0) {
            node_lose(node, strerror(errno), QO_CODE_UNREACHABLE);
            return;
        }
        *at += (size_t)took;
        node->written += node->tls == NULL ? (uint64_t)took : 0;
    }
    QO_ASSERT(*at <= out->size && node->written <= node->queued);
    if (*at > 0) {
        out->size -= *at;
        memmove(out->data, out->data + *at, out->size);
        *at = 0;
    }
}

/* Returns when to send the next hello, which asks for the leader and also checks that the node
 * still responds. */
static int64_t
hello_due_us(const struct node *node)
{
    const struct cluster *cluster = node->cluster;
    bool has_calls = cluster->calls_count > 0;
    bool seeks = (has_calls && cluster->leader == NULL) || cluster->epoch == 0;
    uint32_t every_ms = seeks                                            ? QO_CLIENT_HELLO_SEEK_MS
                        : has_calls || !list_empty(&node->subscriptions) ? QO_CLIENT_HELLO_BUSY_MS
                                                                         : QO_CLIENT_HELLO_IDLE_MS;
    return node->asked_us + (int64_t)every_ms * 1000;
}

/* Returns when to close the connection to a node that does not answer hello. If another node leads,
 * this happens earlier, because the client can repeat its requests at the leader. */
static int64_t
silence_due_us(const struct node *node)
{
    const struct node *leader = node->cluster->leader;
    uint32_t silence_ms =
        leader != NULL && leader != node ? QO_CLIENT_DEPOSED_SILENCE_MS : QO_CLIENT_SILENCE_MS;
    int64_t since_us = node->heard_us > node->asked_us ? node->heard_us : node->asked_us;
    return since_us + (int64_t)silence_ms * 1000;
}

int64_t
node_timer_us(const struct node *node)
{
    switch (node->state) {
    case NODE_IDLE:
        return node->address[0] == '\0' ? INT64_MAX : node->retry_at_us;
    case NODE_RESOLVING:
        return INT64_MAX; /* The lookup wakes the I/O thread. */
    case NODE_CONNECTING:
    case NODE_GREETING:
        return node->state_until_us;
    case NODE_READY: {
        int64_t due_us = node->asking ? silence_due_us(node) : hello_due_us(node);
        due_us = node->close_at_us != 0 ? node->close_at_us : due_us;
        return node->slots_due_us < due_us ? node->slots_due_us : due_us;
    }
    }
    return INT64_MAX;
}

/* Whether a request has waited too long for its answer. */
static bool
is_stuck(struct node *node)
{
    int64_t now_us = node->cluster->now_us;
    if (now_us < node->slots_due_us) {
        return false;
    }
    node->slots_due_us = INT64_MAX;
    for (uint32_t i = 0; i < QO_OUTSTANDING_MAX; i++) {
        const struct slot *slot = &node->slots[i];
        if (slot->msgid == 0) {
            continue;
        }
        if (slot->deadline_us <= now_us) {
            return true;
        }
        if (slot->deadline_us < node->slots_due_us) {
            node->slots_due_us = slot->deadline_us;
        }
    }
    return false;
}

void
node_timers(struct node *node)
{
    int64_t now_us = node->cluster->now_us;
    if (node->state == NODE_RESOLVING && resolve_ended(node)) {
        connect_resolved(node);
    }
    if (now_us < node_timer_us(node)) {
        return;
    }
    switch (node->state) {
    case NODE_IDLE:
        begin_connecting(node);
        return;
    case NODE_RESOLVING:
        return;
    case NODE_CONNECTING:
        drop_socket(node);
        connect_next(node, "the connection timed out");
        return;
    case NODE_GREETING:
        node_lose(node, "connected, but the node did not respond to hello in time",
                  QO_CODE_UNREACHABLE);
        return;
    case NODE_READY:
        if (node->close_at_us != 0 && now_us >= node->close_at_us) {
            node_lose(node, "the token was rotated", QO_CODE_UNREACHABLE);
        } else if (is_stuck(node) || (node->asking && now_us >= silence_due_us(node))) {
            node_lose(node, "the node does not respond", QO_CODE_UNREACHABLE);
        } else if (!node->asking && now_us >= hello_due_us(node)) {
            send_hello(node, "");
        }
        return;
    }
}
