/* See session.h. Thread: loop. */
#include "session.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "access/identity.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/thread.h"
#include "consensus/consensus.h"
#include "encrypted.h"
#include "http.h"
#include "node.h"
#include "session_state.h"
#include "tls/stream.h"
#include "wire/cut.h"
#include "wire/reader.h"
#include "wire/response.h"

struct session *
session_find(struct node *node, struct session_ref ref)
{
    struct sessions *sessions = node->sessions;
    QO_PRE(thread_is(THREAD_LOOP) && ref.slot < sessions->slots_used);
    struct session *session = sessions->slots[ref.slot];
    QO_ASSERT(session->slot == ref.slot && ref.generation <= session->generation);
    return session->generation == ref.generation && session->state != SESSION_FREE &&
                   session->state != SESSION_CLOSING
               ? session
               : NULL;
}

static struct session_ref
ref_of_session(const struct session *session)
{
    return (struct session_ref){session->slot, session->generation};
}

void
session_queue_flush(struct session *session)
{
    QO_PRE(session->state != SESSION_FREE && session->state != SESSION_CLOSING);
    if (!session->flush_queued) {
        session->flush_queued = true;
        session->next_to_flush = session->node->sessions->to_flush;
        session->node->sessions->to_flush = session;
    }
}

/* -- The client's name and address ------------------------------------------------------------- */

struct client_label
session_label(const struct session *session)
{
    struct client_label label;
    struct sockaddr_storage other;
    int size = sizeof other;
    char host[64], port[8];
    if (uv_tcp_getpeername(&session->socket, (struct sockaddr *)&other, &size) != 0 ||
        getnameinfo((const struct sockaddr *)&other, (socklen_t)size, host, sizeof host, port,
                    sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
        (void)snprintf(label.text, sizeof label.text, "client=unknown"); /* After a reset. */
    } else {
        (void)snprintf(label.text, sizeof label.text,
                       other.ss_family == AF_INET6 ? "client=[%s]:%s" : "client=%s:%s", host, port);
    }
    if (session->client_name[0] != '\0') {
        static const char key[] = " name=";
        size_t used = strlen(label.text);
        memcpy(label.text + used, key, sizeof key);
        used += sizeof key - 1;
        log_quote_string(session->client_name, label.text + used, sizeof label.text - used);
    }
    return label;
}

struct client_label
session_client_label(struct node *node, struct session_ref ref)
{
    const struct session *session = session_find(node, ref);
    return session != NULL ? session_label(session) : (struct client_label){"client=gone"};
}

void
session_set_client_name(struct node *node, struct session_ref ref, struct bytes name)
{
    struct session *session = session_find(node, ref);
    struct bytes kept = wire_cut_text(name, SESSION_CLIENT_NAME_MAX);
    if (session != NULL) {
        (void)snprintf(session->client_name, sizeof session->client_name, "%.*s",
                       BYTES_FORMAT(kept));
    }
}

/* -- Ending a session -------------------------------------------------------------------------- */

static void
end_subscriptions(struct session *session)
{
    session->node->sessions->handler->ended(session->node, &session->subscriptions);
    QO_ASSERT(session->subscriptions == NULL);
}

static void
on_closed(uv_handle_t *handle)
{
    struct session *session = handle->data;
    QO_ASSERT(session->state == SESSION_CLOSING);
    QO_ASSERT(session->unsent == 0 && session->subscriptions == NULL); /* All writes have ended. */
    QO_ASSERT(session->node->sessions->count > 0);
    buf_free(&session->in);
    buf_free(&session->out);
    buf_free(&session->last_word);
    encrypted_free(session);
    msgids_free(&session->msgids);
    identity_release(session->identity);
    session->identity = NULL;
    session->generation++;
    session->state = SESSION_FREE;
    session->node->sessions->count--;
}

static void
stop_being_spare(struct session *session)
{
    if (session->spare) {
        QO_ASSERT(session->node->sessions->spare_count > 0);
        session->spare = false;
        session->node->sessions->spare_count--;
    }
}

void
session_close_now(struct session *session)
{
    QO_PRE(session->state != SESSION_FREE);
    if (session->state == SESSION_CLOSING) {
        return;
    }
    stop_being_spare(session);
    end_subscriptions(session);
    session->state = SESSION_CLOSING;
    session->reading = false;
    uv_close((uv_handle_t *)&session->socket, on_closed);
}

/* Returns whether the connection was reset, even if the kernel still holds unread bytes from it. Do
 * not call this after shutting down writing: a normal end of stream then looks like a reset. */
static bool
connection_was_reset(const struct session *session)
{
    QO_PRE(session->state == SESSION_OPEN || session->state == SESSION_ENDING);
    uv_os_fd_t socket;
    if (uv_fileno((const uv_handle_t *)&session->socket, &socket) != 0) {
        return true;
    }
    struct pollfd look = {.fd = socket};
    return poll(&look, 1, 0) == 1 && (look.revents & (POLLERR | POLLHUP)) != 0;
}

static void
on_shut_down(uv_shutdown_t *shutdown, int status)
{
    struct session *session = shutdown->data;
    QO_ASSERT(session->state == SESSION_DRAINING || session->state == SESSION_CLOSING);
    mem_free(shutdown);
    if (status != 0 || session->input_ended) {
        session_close_now(session);
        return;
    }
    session->close_us = node_now_us(session->node) + (int64_t)QO_CLOSE_DRAIN_MS * 1000;
}

static void start_reading(struct session *session);

/* Ends the stream once everything is answered and sent. Further input is read and discarded:
 * closing a socket with unread bytes would reset the connection, and the answer could be lost. */
static void
shut_down_writing(struct session *session)
{
    QO_PRE(session->state == SESSION_ENDING && session->msgids.count == 0);
    QO_PRE(session->out.size == 0 && session->last_word.size == 0);
    session->state = SESSION_DRAINING;
    session->close_us = node_now_us(session->node) + (int64_t)QO_CLOSE_SEND_MS * 1000;
    if (!session->input_ended) {
        start_reading(session);
        if (session->state != SESSION_DRAINING) {
            return;
        }
    }
    uv_shutdown_t *shutdown = mem_zalloc(sizeof *shutdown);
    shutdown->data = session;
    if (uv_shutdown(shutdown, (uv_stream_t *)&session->socket, on_shut_down) != 0) {
        mem_free(shutdown);
        session_close_now(session);
    }
}

void
session_end(struct session *session, const struct wire_refusal *refusal)
{
    if (session->state != SESSION_OPEN) {
        return;
    }
    session->state = SESSION_ENDING;
    end_subscriptions(session);
    if (refusal != NULL && !refusal->silent) {
        wire_put_error(&session->last_word, refusal->msgid, &refusal->failure);
    }
    if (refusal != NULL) {
        log_limited(&session->node->sessions->defect_log, LOG_WARN, "connection_refused",
                    "%s why=%s", session_label(session).text,
                    log_quote(refusal->failure.message).text);
    }
    session->started_us = 0;
    session_queue_flush(session);
}

/* -- Writing ----------------------------------------------------------------------------------- */

struct write {
    uv_write_t uv;
    struct session *session;
    struct buf buf;
};

static void
on_written(uv_write_t *uv, int status)
{
    struct write *write = uv->data;
    struct session *session = write->session;
    QO_ASSERT(session->unsent >= write->buf.size);
    session->unsent -= write->buf.size;
    buf_free(&write->buf);
    mem_free(write);
    if (status != 0) {
        session_close_now(session);
        return;
    }
    session_resume_reading(session);
}

static uint64_t
unsent_bytes(const struct session *session)
{
    return session->unsent + session->out.size;
}

void
session_clear_output(struct buf *out)
{
    if (out->capacity > QO_MESSAGE_MAX) { /* Frees the memory of a large answer. */
        buf_free(out);
    } else {
        buf_clear(out);
    }
}

/* Writes what the socket accepts now; libuv sends the rest. `last` is set for the final output. */
static void
write_output(struct session *session, bool last)
{
    struct buf *out = session->tls == NULL ? &session->out : encrypted_output(session, last);
    if (out->size == 0) {
        return;
    }
    size_t sent = 0;
    if (session->unsent == 0) {
        uv_buf_t piece = uv_buf_init((char *)out->data, (unsigned)out->size);
        int result = uv_try_write((uv_stream_t *)&session->socket, &piece, 1);
        if (result < 0 && result != UV_EAGAIN) {
            session_close_now(session);
            return;
        }
        sent = result > 0 ? (size_t)result : 0;
    }
    if (sent < out->size) {
        struct write *write = mem_zalloc(sizeof *write);
        write->session = session;
        write->uv.data = write;
        buf_append(&write->buf, out->data + sent, out->size - sent);
        session->unsent += write->buf.size;
        uv_buf_t piece = uv_buf_init((char *)write->buf.data, (unsigned)write->buf.size);
        if (uv_write(&write->uv, (uv_stream_t *)&session->socket, &piece, 1, on_written) != 0) {
            session->unsent -= write->buf.size;
            buf_free(&write->buf);
            mem_free(write);
            session_close_now(session);
            return;
        }
    }
    session_clear_output(out);
}

static void
flush_session(struct session *session)
{
    if (session->state == SESSION_FREE || session->state == SESSION_CLOSING) {
        return;
    }
    if (unsent_bytes(session) > (size_t)2 * QO_CONNECTION_ANSWER_BYTES_MAX) {
        log_limited(&session->node->sessions->defect_log, LOG_WARN, "connection_deaf",
                    "%s unsent_bytes=%llu", session_label(session).text,
                    (unsigned long long)unsent_bytes(session));
        session_close_now(session);
        return;
    }
    bool last = session->state == SESSION_ENDING && session->msgids.count == 0;
    if (last) {
        buf_append(&session->out, session->last_word.data, session->last_word.size);
        buf_clear(&session->last_word);
    }
    write_output(session, last);
    if (last && session->state == SESSION_ENDING) {
        shut_down_writing(session);
    }
}

void
sessions_flush(struct node *node)
{
    struct sessions *sessions = node->sessions;
    while (sessions->to_flush != NULL) {
        struct session *session = sessions->to_flush;
        sessions->to_flush = session->next_to_flush;
        QO_ASSERT(session->flush_queued);
        session->flush_queued = false;
        flush_session(session);
        session_resume_reading(session);
    }
}

/* -- Reading ----------------------------------------------------------------------------------- */

static bool
may_read(const struct session *session)
{
    return session->held.size == 0 && !session->paused &&
           (session->peer || session->msgids.count < QO_OUTSTANDING_MAX) &&
           unsent_bytes(session) < QO_CONNECTION_WRITE_BYTES_MAX;
}

/* Returns whether the leader may accept a message that this node rejects because of the cluster's
 * level. The leader learns of a higher level first; if it has not risen, the leader rejects too. */
static bool
leader_may_accept(struct node *node, struct bytes message, struct wire_request *wire_out)
{
    struct wire_refusal refusal;
    if (node->view->level == LEVEL_NEWEST || engine_leads(node->engine, true) ||
        engine_level_lacks(node->engine) != 0) {
        return false;
    }
    node->decoder.level = LEVEL_NEWEST;
    return wire_decode_request(&node->decoder, message, &node->arena, wire_out, &refusal) &&
           (wire_out->class == WIRE_CLASS_WRITE || wire_out->class == WIRE_CLASS_LINEARIZABLE);
}

/* Until this node knows a leader, the cluster's level may be higher than the one that it has seen.
 * The client would not retry a request that is rejected because of the level, so the answer is
 * `unavailable` instead. */
static void
explain_unknown_level(struct node *node, struct wire_failure *failure)
{
    if (bytes_equal(failure->reason, bytes_text(WIRE_REASON_LEVEL)) && node_leader_id(node) == 0) {
        *failure = (struct wire_failure){.error = QO_UNAVAILABLE};
    }
}

/* Returns whether the connection is plain, but this node requires TLS. */
static bool
needs_tls(const struct session *session)
{
    return session->tls == NULL && session->node->options.tls_required;
}

/* Rejects the first message of an unencrypted connection, and ends the session. */
static void
refuse_plain(struct session *session, uint32_t msgid)
{
    const struct wire_refusal refusal = {
        .msgid = msgid,
        .failure = {.error = QO_FORBIDDEN,
                    .needs = bytes_text("tls"),
                    .message = bytes_text("This node requires TLS: set `ca_file`.")}};
    session_end(session, &refusal);
}

/* Handles one whole message. Returns false if the session accepts no more of them. */
static bool
handle_message(struct session *session, struct bytes message)
{
    struct node *node = session->node;
    struct wire_request wire;
    struct wire_refusal refusal;
    QO_PRE(session->state == SESSION_OPEN && session->identified && message.size > 0);
    arena_reset(&node->arena);
    node->decoder.level = node->view->level;
    bool valid = wire_decode_request(&node->decoder, message, &node->arena, &wire, &refusal);
    if (needs_tls(session)) {
        refuse_plain(session, valid ? wire.msgid : refusal.msgid);
        return false;
    }
    if (!valid) {
        if (refusal.close) {
            session_end(session, &refusal);
            return false;
        }
        if (!leader_may_accept(node, message, &wire)) {
            explain_unknown_level(node, &refusal.failure);
            wire_put_error(&session->out, refusal.msgid, &refusal.failure);
            session_queue_flush(session);
            return true;
        }
    }
    if (message.size > QO_MESSAGE_MAX && wire.method != WIRE_PEER_FORWARD) {
        /* Only a peer.forward (old_peers.h) may be this large. If this node forwarded the message,
         * the leader would close the connection that all forwarded requests share. */
        refusal = wire_refuse_cut(WIRE_CUT_TOO_LARGE, message);
        session_end(session, &refusal);
        return false;
    }
    if (!wire.notification && !msgids_add(&session->msgids, wire.msgid)) {
        const struct wire_failure failure = {
            .error = QO_BAD_REQUEST,
            .field = bytes_text("msgid"),
            .message = bytes_text("Another request with this msgid is still pending."),
        };
        wire_put_error(&session->out, wire.msgid, &failure);
        session_queue_flush(session);
        return true;
    }
    const struct session_handler *handler = node->sessions->handler;
    if (handler->greets_as_peer(node, &wire)) {
        session->peer = true;
        session->cutter.size_max = QO_PEER_MESSAGE_MAX;
    }
    session_identify_late(session);
    const struct arrival arrival = {ref_of_session(session), session->peer, session->started_us,
                                    session->identity, message};
    handler->handle(node, &arrival, &wire);
    return session->state == SESSION_OPEN;
}

/* Handles the messages in `in`, until no complete message is left or a limit is reached. */
static void
handle_input(struct session *session)
{
    size_t taken = 0;
    while (session->state == SESSION_OPEN && may_read(session) && taken < session->in.size) {
        struct bytes rest = bytes_make(session->in.data + taken, session->in.size - taken);
        size_t size;
        enum wire_cut cut = wire_cut(&session->cutter, rest, &size);
        if (cut == WIRE_CUT_NEED_MORE) {
            break;
        }
        if (cut != WIRE_CUT_MESSAGE) {
            struct wire_refusal refusal = wire_refuse_cut(cut, rest);
            session_end(session, &refusal);
            break;
        }
        QO_ASSERT(size > 0 && size <= rest.size);
        taken += size;
        bool more = handle_message(session, bytes_make(rest.data, size));
        /* The socket is not read again before all whole messages in `in` are handled. So the first
         * bytes of the next message arrived with the last read. */
        session->started_us = session->read_us;
        session->half_us = session->idle_us;
        if (!more) {
            break;
        }
    }
    if (session->state == SESSION_CLOSING || session->state == SESSION_FREE) {
        return;
    }
    if (session->state != SESSION_OPEN) {
        buf_clear(&session->in);
        return;
    }
    QO_ASSERT(taken <= session->in.size);
    session->in.size -= taken;
    if (taken > 0 && session->in.size > 0) {
        memmove(session->in.data, session->in.data + taken, session->in.size);
    }
    if (session->in.size == 0) {
        session->started_us = 0;
        /* The session must not keep the memory of a large message. */
        if (session->in.capacity > (size_t)4 * READ_BYTES_MIN) {
            buf_free(&session->in);
        }
    }
}

static void
provide_read_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *room_out)
{
    /* All TLS sessions share this buffer: its contents are consumed before the next socket read. */
    static char encrypted[READ_BYTES_MIN];
    struct session *session = handle->data;
    QO_ASSERT(session->reading);
    (void)suggested;
    if (session->tls != NULL) {
        *room_out = uv_buf_init(encrypted, sizeof encrypted);
        return;
    }
    if (session->state != SESSION_OPEN) {
        buf_clear(&session->in);
    }
    uint8_t *at = buf_reserve(&session->in, READ_BYTES_MIN);
    *room_out = uv_buf_init((char *)at, (unsigned)(session->in.capacity - session->in.size));
}

void
session_stop_reading(struct session *session)
{
    if (session->reading) {
        session->reading = false;
        uv_read_stop((uv_stream_t *)&session->socket);
    }
}

/* Passes a connection from another member to consensus, which gets a duplicate of the socket and
 * the TLS stream. Closing the original neither shuts the connection down nor sends anything. */
static void
pass_link_to_consensus(struct session *session)
{
    uv_os_fd_t socket;
    int copy = -1;
    QO_PRE(!session->identified);
    session_stop_reading(session);
    if (uv_fileno((const uv_handle_t *)&session->socket, &socket) == 0) {
        copy = fcntl(socket, F_DUPFD_CLOEXEC, 0);
    }
    if (copy < 0) {
        log_limited(&session->node->sessions->refused_log, LOG_WARN, "accept_failed", "why=\"%s\"",
                    strerror(errno));
    } else {
        consensus_accept_link(session->node->consensus, copy, session->tls,
                              buf_bytes(&session->in));
        session->tls = NULL;
    }
    session_close_now(session);
}

/* Admits a client. If its session is spare (accepted above the limit), it becomes a regular one.
 * But if `max` regular sessions are already open, closes the spare session and returns false. */
static bool
admit_client(struct session *session)
{
    struct sessions *sessions = session->node->sessions;
    QO_PRE(!session->identified);
    QO_ASSERT(sessions->spare_count <= sessions->count);
    if (session->spare && sessions->count - sessions->spare_count >= sessions->max) {
        log_limited(&sessions->refused_log, LOG_WARN, "connections_full", "limit=%u",
                    sessions->max);
        session_close_now(session);
        return false;
    }
    stop_being_spare(session);
    session->identified = true;
    return true;
}

/* Returns false if the connection uses HTTP, or if more bytes are needed to know that. Answers HTTP
 * requests even on spare sessions, so that health checks work on a node at its limit. */
static bool
uses_messagepack(struct session *session)
{
    enum http_opening opening = http_opening(buf_bytes(&session->in));
    if (opening == HTTP_OPENING_YES &&
        http_answer(session->node, session->node->sessions->handler->page, needs_tls(session),
                    buf_bytes(&session->in), &session->out)) {
        session_queue_flush(session);
        session_end(session, NULL);
    }
    return opening == HTTP_OPENING_NO;
}

/* Decides by the first bytes whether the connection uses TLS, HTTP or MessagePack-RPC, or is a link
 * between members. Returns true only for a MessagePack-RPC client that has been admitted. */
static bool
identify_connection(struct session *session)
{
    if (session->tls == NULL && encrypted_opening(session->node, buf_bytes(&session->in))) {
        encrypted_begin(session);
        return false;
    }
    switch (consensus_link_opening(buf_bytes(&session->in))) {
    case CONSENSUS_OPENING_MAYBE: /* Needs more bytes, within the time limits of any message. */
        return false;
    case CONSENSUS_OPENING_YES:
        pass_link_to_consensus(session);
        return false;
    case CONSENSUS_OPENING_NO:
        break;
    }
    return uses_messagepack(session) && admit_client(session);
}

void
session_take_input(struct session *session)
{
    if (!session->identified && !identify_connection(session)) {
        return;
    }
    handle_input(session);
    if (session->state == SESSION_OPEN && !may_read(session)) {
        session_stop_reading(session);
    }
}

static void
on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *room)
{
    struct session *session = stream->data;
    QO_ASSERT(session->reading && session->state != SESSION_FREE);
    /* libuv reports an end of stream if the reset arrived together with the last bytes. */
    if (size == UV_EOF && session->state != SESSION_DRAINING && connection_was_reset(session)) {
        size = UV_ECONNRESET;
    }
    if (size == UV_EOF) {
        session->input_ended = true;
        session_stop_reading(session);
        if (session->state != SESSION_DRAINING) {
            session_end(session, NULL);
        } else if (session->unsent == 0) { /* Otherwise on_shut_down() closes it. */
            session_close_now(session);
        }
        return;
    }
    if (size < 0) {
        session_close_now(session);
        return;
    }
    if (session->state != SESSION_OPEN) {
        return;
    }
    bool halted = node_was_halted(session->node);
    if (halted && connection_was_reset(session)) {
        session_close_now(session);
        return;
    }
    int64_t now_us = node_now_us(session->node);
    session->read_us = halted ? session->node->polled_us : now_us;
    session->idle_us = now_us;
    if (session->started_us == 0) {
        session->started_us = session->read_us;
        session->half_us = now_us;
    }
    if (session->tls != NULL) {
        encrypted_receive(session, bytes_make(room->base, (size_t)size));
        return;
    }
    QO_ASSERT((size_t)size <= session->in.capacity - session->in.size);
    session->in.size += (size_t)size;
    session_take_input(session);
}

static void
start_reading(struct session *session)
{
    QO_PRE(!session->input_ended);
    if (!session->reading) {
        session->reading = true;
        if (uv_read_start((uv_stream_t *)&session->socket, provide_read_buffer, on_read) != 0) {
            session_close_now(session);
        }
    }
}

void
session_resume_reading(struct session *session)
{
    if (session->state != SESSION_OPEN || session->reading || !may_read(session)) {
        return;
    }
    /* libuv reports no reset while the socket is not read. */
    if (session->in.size > 0 && connection_was_reset(session)) {
        session_close_now(session);
        return;
    }
    session->half_us = session->idle_us = node_now_us(session->node);
    handle_input(session);
    if (session->state == SESSION_OPEN && may_read(session)) {
        start_reading(session);
    }
}

/* -- Functions for other parts of the node ----------------------------------------------------- */

uint32_t
sessions_count(const struct node *node)
{
    return node->sessions->count;
}

bool
session_exists(struct node *node, struct session_ref ref)
{
    return session_find(node, ref) != NULL;
}

struct buf *
session_output(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    if (session == NULL || session->state == SESSION_DRAINING) {
        return NULL;
    }
    session_queue_flush(session);
    return &session->out;
}

bool
session_is_backlogged(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    return session == NULL || unsent_bytes(session) >= QO_CONNECTION_WRITE_BYTES_MAX / 2;
}

bool
session_is_open(struct node *node, struct session_ref ref)
{
    const struct session *session = session_find(node, ref);
    return session != NULL && session->state == SESSION_OPEN;
}

uint32_t
session_outstanding(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    return session == NULL ? 0 : session->msgids.count;
}

bool
session_is_stalled(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    return session != NULL && unsent_bytes(session) >= QO_CONNECTION_ANSWER_BYTES_MAX;
}

void
session_request_answered(struct node *node, struct session_ref ref, uint32_t msgid)
{
    struct session *session = session_find(node, ref);
    if (session != NULL) {
        msgids_remove(&session->msgids, msgid);
        session_queue_flush(session);
    }
}

struct subscription **
session_subscriptions(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    return session != NULL && session->state == SESSION_OPEN ? &session->subscriptions : NULL;
}

void
sessions_close_reset(struct node *node)
{
    struct sessions *sessions = node->sessions;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        bool open = session->state == SESSION_OPEN || session->state == SESSION_ENDING;
        if (open && connection_was_reset(session)) {
            session_close_now(session);
        }
    }
}

void
sessions_expire(struct node *node, int64_t now_us)
{
    struct sessions *sessions = node->sessions;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        if ((session->state == SESSION_DRAINING && now_us >= session->close_us) ||
            encrypted_is_overdue(session, now_us)) {
            session_close_now(session);
        } else if (session->spare &&
                   now_us - session->accepted_us >= (int64_t)QO_CONNECTION_SPARE_MS * 1000) {
            session_close_now(session);
        } else if (session->state == SESSION_OPEN && session->reading && session->started_us != 0 &&
                   session->in.size > 0 &&
                   (now_us - session->idle_us >= (int64_t)QO_HALF_MESSAGE_IDLE_MS * 1000 ||
                    now_us - session->half_us >= (int64_t)QO_HALF_MESSAGE_TOTAL_MS * 1000)) {
            struct wire_refusal refusal = wire_refuse_incomplete();
            bool http = http_opening(buf_bytes(&session->in)) != HTTP_OPENING_NO;
            session_end(session, http ? NULL : &refusal);
        }
    }
}
