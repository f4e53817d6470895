/* The opening: the handshake that turns a connection between two members into a link. Each side
 * sends a hello, then a proof that it knows the cluster's secret. Finally the decider, which is the
 * member with the lower id, opens the link. See links.h and link_hello.h. Thread: loop. */
#include "common/assert.h"
#include "common/entropy.h"
#include "frame.h"
#include "link_state.h"
#include "links/incarnations.h"

static struct log_limit *
refusal_lines(struct conn *conn)
{
    return conn->peer != NULL ? &conn->peer->refusal_lines : &conn->links->stranger_lines;
}

static bool
is_decider(const struct conn *conn)
{
    return conn->links->id < conn->peer->id;
}

void
conn_reject(struct conn *conn, const char *why)
{
    log_limited(refusal_lines(conn), LOG_WARN, "link_rejected", "member=%u reason=\"%s\"",
                conn->peer != NULL ? conn->peer->id : 0, why);
    links_ended(conn, UV_EPROTO);
}

static void
send_frame(struct conn *conn, enum frame_type type, struct bytes payload)
{
    struct buf out = {0};
    frame_put(&out, type, payload);
    link_stream_send(conn->stream, buf_bytes(&out));
    buf_free(&out);
}

/* While the secret is being replaced, this member knows two secrets. If a dial was refused because
 * of the secret, this function makes the next dial use the other one. */
static void
note_refusal(const struct conn *conn, uint8_t reason)
{
    if (conn->dialled && conn->peer != NULL &&
        (reason == REFUSED_SECRET_MISSING || reason == REFUSED_SECRET_WRONG)) {
        conn->peer->secret = (conn->secret + 1) % conn->links->secrets_count;
    }
}

void
conn_refuse(struct conn *conn, enum hello_refusal reason)
{
    struct buf payload = {0};
    char text[HELLO_TEXT_MAX + 1];
    note_refusal(conn, (uint8_t)reason);
    hello_explain(reason, &conn->own, &conn->theirs,
                  conn->peer != NULL ? conn->peer->address : NULL, text);
    log_limited(refusal_lines(conn), LOG_WARN, "link_refused",
                "by=%u member=%u reason=%s text=\"%s\"", conn->links->id, conn->theirs.from,
                hello_refusal_name((uint8_t)reason), text);
    buf_put_u8(&payload, (uint8_t)(reason == REFUSED_RECOVERED ? REFUSED_REMOVED : reason));
    buf_append(&payload, text, strlen(text));
    if (reason == REFUSED_RECOVERED) { /* See link_hello.h. */
        buf_put_u8(&payload, REFUSED_RECOVERED);
    }
    send_frame(conn, FRAME_REFUSAL, buf_bytes(&payload));
    link_stream_finish(conn->stream);
    conn->state = CONN_REFUSING;
    buf_free(&payload);
}

/* Notifies the user of this module if the refusal means that this node must stop, because the node
 * runs on a copy of a data directory or is no longer a member. The caller has checked that
 * the sender of the refusal is the process at a member's address, and that it knows the secret. */
static void
report_verdict(struct links *links, uint32_t by, uint8_t reason)
{
    void (*report)(void *context, uint32_t by) = reason == REFUSED_COPY      ? links->client.copied
                                                 : reason == REFUSED_REMOVED ? links->client.removed
                                                 : reason == REFUSED_RECOVERED
                                                     ? links->client.recovered
                                                     : NULL;
    if (report != NULL && !links->verdict_reported) {
        links->verdict_reported = true;
        report(links->client.context, by);
    }
}

static void
receive_refusal(struct conn *conn, struct bytes payload)
{
    char text[HELLO_TEXT_MAX + 1];
    if (payload.size == 0) {
        conn_reject(conn, "empty refusal");
        return;
    }
    uint8_t reason = payload.data[0];
    if (reason == REFUSED_REMOVED && payload.data[payload.size - 1] == REFUSED_RECOVERED) {
        reason = REFUSED_RECOVERED;
        payload.size--;
    }
    hello_clean(bytes_make(payload.data + 1, payload.size - 1), text);
    log_limited(refusal_lines(conn), LOG_WARN, "link_refused",
                "by=%u member=%u reason=%s text=\"%s\"", conn->peer != NULL ? conn->peer->id : 0,
                conn->links->id, hello_refusal_name(reason), text);
    note_refusal(conn, reason);
    if (conn->trusted && conn->dialled) {
        report_verdict(conn->links, conn->peer->id, reason);
    }
    links_ended(conn, UV_ECONNABORTED);
}

/* -- Hellos ------------------------------------------------------------------------------------ */

static void
make_hello(struct conn *conn, uint32_t to)
{
    const struct links *links = conn->links;
    conn->own = (struct hello){
        .version = HELLO_VERSION,
        .has_secret = links->secrets[conn->secret].size > 0,
        .from = links->id,
        .to = to,
        .process = links->process,
        .origin = links->origin,
        .incarnation = links->incarnation,
    };
    memcpy(conn->own.cluster_id, links->cluster_id, sizeof conn->own.cluster_id);
    entropy_fill(conn->own.nonce, sizeof conn->own.nonce);
    hello_write(&conn->own, conn->own_bytes);
}

void
conn_send_hello(struct conn *conn)
{
    uint8_t out[HELLO_PREFIX_BYTES + 1 + HELLO_BYTES];
    conn->secret = conn->peer->secret;
    make_hello(conn, conn->peer->id);
    memcpy(out, hello_prefix, HELLO_PREFIX_BYTES);
    out[HELLO_PREFIX_BYTES] = HELLO_BYTES;
    memcpy(out + HELLO_PREFIX_BYTES + 1, conn->own_bytes, HELLO_BYTES);
    conn->state = CONN_HELLO;
    link_stream_send(conn->stream, bytes_make(out, sizeof out));
}

/* Refuses a member that has returned with another data directory (incarnations.h), and returns
 * false in that case. The check runs when the hello arrives, and again in conn_admit(). The first
 * run comes before this side sends its proof, so that neither side uses the connection as a
 * link. */
static bool
check_incarnation(struct conn *conn)
{
    const struct links *links = conn->links;
    if (links->incarnations == NULL ||
        !incarnations_differ(links->incarnations, conn->theirs.from, conn->theirs.incarnation)) {
        return true;
    }
    conn_refuse(conn, REFUSED_INCARNATION);
    return false;
}

static bool
was_removed(const struct links *links, uint32_t id)
{
    return id != 0 && id != links->id && id <= links->removed_to;
}

/* Chooses this side's secret for an accepted connection. The other side's hello shows only whether
 * that side has a secret. If it has one, the first non-empty secret is chosen, otherwise the empty
 * one. The list of secrets contains an empty one while a secret is being introduced or removed,
 * because some members have no secret then. */
static void
choose_secret(struct conn *conn)
{
    const struct links *links = conn->links;
    conn->secret = 0;
    while (conn->secret < links->secrets_count &&
           (links->secrets[conn->secret].size > 0) != conn->theirs.has_secret) {
        conn->secret++;
    }
    conn->secret = conn->secret < links->secrets_count ? conn->secret : 0;
}

static bool
is_of_former_cluster(const struct links *links, const struct hello *hello)
{
    for (uint32_t i = 0; i < links->formers.count; i++) {
        const struct former_cluster *former = &links->formers.list[i];
        if (former->origin == hello->origin && strcmp(former->cluster_id, hello->cluster_id) == 0) {
            return true;
        }
    }
    return false;
}

/* Makes the hello for an accepted connection, and notes if the other side is no longer a member. */
static void
prepare_answer(struct conn *conn)
{
    const struct hello *theirs = &conn->theirs;
    choose_secret(conn);
    make_hello(conn, theirs->from);
    if (is_of_former_cluster(conn->links, theirs)) {
        conn->dismissal = REFUSED_RECOVERED;
        conn->own.origin = theirs->origin;
        memcpy(conn->own.cluster_id, theirs->cluster_id, sizeof conn->own.cluster_id);
        hello_write(&conn->own, conn->own_bytes);
    } else if (links_peer(conn->links, theirs->from) == NULL &&
               was_removed(conn->links, theirs->from)) {
        conn->dismissal = REFUSED_REMOVED;
    }
}

/* Returns false if the connection was refused or closed. */
static bool
receive_hello(struct conn *conn, struct bytes bytes)
{
    if (!hello_read(bytes, &conn->theirs)) {
        conn_reject(conn, "invalid hello");
        return false;
    }
    if (own_reached(conn)) {
        return false;
    }
    if (!conn->dialled) {
        prepare_answer(conn);
    }
    /* A member of a former cluster is not a peer, even if a new member has got the same id. */
    bool dismissed = conn->dismissal != REFUSED_NOT;
    struct peer *from = dismissed ? NULL : links_peer(conn->links, conn->theirs.from);
    bool known = from != NULL && (!conn->dialled || from == conn->peer);
    enum hello_refusal reason = hello_check(&conn->own, &conn->theirs, known || dismissed);
    if (reason == REFUSED_NOT && conn->links->tls_required &&
        link_stream_binding(conn->stream).size == 0) {
        reason = REFUSED_PLAIN;
    }
    if (reason != REFUSED_NOT) {
        conn_refuse(conn, reason);
        return false;
    }
    if (!dismissed && !check_incarnation(conn)) {
        return false;
    }
    memcpy(conn->their_bytes, bytes.data, HELLO_BYTES);
    conn->peer = from;
    return !conn->dialled || place_answered(conn);
}

size_t
conn_take_prefix(struct conn *conn, struct bytes bytes)
{
    size_t compared = bytes.size < HELLO_PREFIX_BYTES ? bytes.size : HELLO_PREFIX_BYTES;
    if (memcmp(bytes.data, hello_prefix, compared) != 0) {
        conn_reject(conn, "not an opening");
        return 0;
    }
    if (bytes.size <= HELLO_PREFIX_BYTES ||
        bytes.size - HELLO_PREFIX_BYTES - 1 < bytes.data[HELLO_PREFIX_BYTES]) {
        return 0;
    }
    size_t size = bytes.data[HELLO_PREFIX_BYTES];
    if (receive_hello(conn, bytes_make(bytes.data + HELLO_PREFIX_BYTES + 1, size))) {
        conn->state = CONN_PROOF;
        send_frame(conn, FRAME_HELLO, bytes_make(conn->own_bytes, HELLO_BYTES));
    }
    return HELLO_PREFIX_BYTES + 1 + size;
}

/* -- Proofs and the decision ------------------------------------------------------------------- */

static struct sha256
proof_of(const struct conn *conn, uint32_t secret, bool dialler)
{
    const struct link_secret *key = &conn->links->secrets[secret];
    return hello_prove(bytes_make(key->data, key->size), dialler,
                       conn->dialled ? conn->own_bytes : conn->their_bytes,
                       conn->dialled ? conn->their_bytes : conn->own_bytes,
                       link_stream_binding(conn->stream));
}

static void
send_proof(struct conn *conn)
{
    struct sha256 proof = proof_of(conn, conn->secret, conn->dialled);
    conn->proved = true;
    send_frame(conn, FRAME_PROOF, bytes_make(proof.bytes, sizeof proof.bytes));
}

void
conn_refuse_proved(struct conn *conn, enum hello_refusal reason)
{
    send_proof(conn);
    conn_refuse(conn, reason);
}

/* On the decider's side: makes the connection the link, or closes it if it is redundant. See "Which
 * connection remains" in links.h. */
static void
open_or_close(struct conn *conn)
{
    uint8_t number[8];
    const struct conn *old = conn->peer->link;
    QO_PRE(is_decider(conn));
    if (conn->dialled && old != NULL && old->theirs.process == conn->theirs.process) {
        conn_close(conn);
        return;
    }
    conn->link_number = ++conn->links->link_numbers;
    put_le64(number, conn->link_number);
    send_frame(conn, FRAME_OPEN, bytes_make(number, sizeof number));
    links_opened(conn);
}

void
conn_admit(struct conn *conn)
{
    const struct links *links = conn->links;
    /* receive_hello() has made the same check. But since then, another process may have been
     * admitted with the same member id and another data directory. */
    if (!check_incarnation(conn)) {
        return;
    }
    if (links->incarnations != NULL) {
        incarnations_add(links->incarnations, conn->theirs.from, conn->theirs.incarnation);
    }
    conn->peer->proved = conn->theirs.process;
    conn_limit(conn, links->opening_ms);
    if (conn->dialled) {
        place_refuse_copies(conn);
    } else {
        send_proof(conn);
    }
    if (is_decider(conn)) {
        open_or_close(conn);
    } else {
        conn->state = CONN_DECISION;
    }
}

/* Returns whether the proof is made with a secret of this member. The side that accepted the
 * connection uses the same secret for its own proof. */
static bool
find_secret(struct conn *conn, const struct sha256 *proof)
{
    const struct links *links = conn->links;
    for (uint32_t i = 0; i < links->secrets_count; i++) {
        struct sha256 wanted = proof_of(conn, i, !conn->dialled);
        bool may_use = conn->dialled ? i == conn->secret
                                     : (links->secrets[i].size > 0) == conn->theirs.has_secret;
        if (may_use && hash_equal_secret(&wanted, proof)) {
            conn->secret = i;
            return true;
        }
    }
    return false;
}

static void
receive_proof(struct conn *conn, struct bytes payload)
{
    struct sha256 got;
    if (payload.size != sizeof got.bytes) {
        conn_reject(conn, "invalid proof");
        return;
    }
    memcpy(got.bytes, payload.data, sizeof got.bytes);
    if (!find_secret(conn, &got)) {
        conn_refuse(conn, REFUSED_SECRET_WRONG);
        return;
    }
    conn->trusted = true;
    if (conn->dismissal != REFUSED_NOT) {
        conn_refuse_proved(conn, conn->dismissal);
    } else if (conn->dialled) {
        conn_admit(conn);
    } else {
        place_check(conn);
    }
}

/* Handles the decider's `open`: makes the connection the link, unless there is a newer link
 * already. See "Which connection remains" in links.h. */
static void
receive_open(struct conn *conn, struct bytes payload)
{
    if (payload.size != 8) {
        conn_reject(conn, "invalid number of a link");
        return;
    }
    conn->link_number = get_le64(payload.data);
    const struct conn *old = conn->peer->link;
    if (old != NULL && old->theirs.process == conn->theirs.process &&
        old->link_number > conn->link_number) {
        conn_close(conn);
        return;
    }
    links_opened(conn);
}

void
conn_opening_frame(struct conn *conn, uint8_t type, struct bytes payload)
{
    if (type == FRAME_REFUSAL) {
        receive_refusal(conn, payload);
    } else if (conn->state == CONN_HELLO && type == FRAME_HELLO) {
        if (receive_hello(conn, payload)) {
            send_proof(conn);
            conn->state = CONN_PROOF;
        }
    } else if (conn->state == CONN_PROOF && type == FRAME_PROOF) {
        receive_proof(conn, payload);
    } else if (conn->state == CONN_DECISION && type == FRAME_OPEN) {
        receive_open(conn, payload);
    } else {
        conn_reject(conn, "unexpected frame");
    }
}
