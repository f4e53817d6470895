/* See encrypted.h. Thread: loop. */
#include "encrypted.h"

#include "certificate.h"
#include "common/assert.h"
#include "common/clock.h"
#include "common/log.h"
#include "tls/stream.h"

bool
encrypted_opening(const struct node *node, struct bytes first)
{
    return node->certificate != NULL && first.size > 0 && first.data[0] == TLS_FIRST_BYTE;
}

/* -- Handshakes that wait ---------------------------------------------------------------------- */

/* Counts a step of a TLS handshake. Returns false if this loop iteration has no time for it. */
static bool
begin_step(struct sessions *sessions)
{
    struct handshakes *handshakes = &sessions->handshakes;
    int64_t now_us = clock_monotonic_us();
    if (handshakes->iteration_us != sessions->node->polled_last_us) {
        handshakes->iteration_us = sessions->node->polled_last_us;
        handshakes->until_us = now_us + QO_TLS_STEPS_MS * INT64_C(1000);
        handshakes->steps = 0;
    }
    return ++handshakes->steps <= QO_TLS_STEPS_MAX && now_us < handshakes->until_us;
}

static struct list *
queue_of(const struct session *session)
{
    struct handshakes *handshakes = &session->node->sessions->handshakes;
    return session->has_begun_handshake ? &handshakes->begun : &handshakes->fresh;
}

/* Ends the wait of a handshake, and returns its bytes. */
static struct buf
take_held(struct session *session)
{
    struct buf held = session->held;
    if (held.size > 0) {
        list_remove(queue_of(session), &session->held_link);
    }
    session->held = (struct buf){0};
    return held;
}

/* Returns the session whose handshake continues next, or NULL if none waits. */
static struct session *
next_held(const struct handshakes *handshakes)
{
    const struct list *queue =
        handshakes->begun.count > 0 ? &handshakes->begun : &handshakes->fresh;
    return LIST_ITEM(queue->first, struct session, held_link);
}

static void receive_now(struct session *session, struct bytes received);

/* Runs in each loop iteration as long as any handshake waits. */
static void
continue_handshakes(uv_idle_t *idle)
{
    struct sessions *sessions = idle->data;
    struct session *session;
    while ((session = next_held(&sessions->handshakes)) != NULL && begin_step(sessions)) {
        struct buf held = take_held(session);
        if (session->state == SESSION_OPEN && session_was_reset(session)) {
            session_close_now(session);
        } else if (session->state == SESSION_OPEN) {
            receive_now(session, buf_bytes(&held));
            session_resume_reading(session);
        }
        buf_free(&held);
    }
    if (session == NULL) {
        (void)uv_idle_stop(idle);
    }
}

void
encrypted_close_abandoned(struct sessions *sessions)
{
    for (uint32_t i = 0; i < QO_ACCEPTS_MAX; i++) {
        struct session *oldest =
            LIST_ITEM(sessions->handshakes.fresh.last, struct session, held_link);
        if (oldest == NULL || (oldest->state == SESSION_OPEN && !session_was_reset(oldest))) {
            return;
        }
        struct buf held = take_held(oldest);
        buf_free(&held);
        if (oldest->state == SESSION_OPEN) {
            session_close_now(oldest);
        }
    }
}

static void
hold_back(struct session *session, struct bytes received)
{
    struct sessions *sessions = session->node->sessions;
    struct handshakes *handshakes = &sessions->handshakes;
    QO_PRE(session->held.size == 0 && received.size > 0);
    buf_append(&session->held, received.data, received.size);
    session_stop_reading(session);
    if (handshakes->idle.data == NULL) {
        (void)uv_idle_init(&session->node->loop, &handshakes->idle);
        handshakes->idle.data = sessions;
    }
    (session->has_begun_handshake ? list_append : list_prepend)(queue_of(session),
                                                                &session->held_link);
    (void)uv_idle_start(&handshakes->idle, continue_handshakes);
}

/* -- Data -------------------------------------------------------------------------------------- */

void
encrypted_begin(struct session *session)
{
    struct buf received = session->in;
    QO_PRE(session->tls == NULL && !session->identified && received.size > 0);
    session->in = (struct buf){0};
    session->started_us = 0;
    session->tls = tls_accept(certificate_context(session->node->certificate));
    encrypted_receive(session, buf_bytes(&received));
    buf_free(&received);
}

static void
receive_now(struct session *session, struct bytes received)
{
    QO_PRE(session->tls != NULL && session->state == SESSION_OPEN);
    session->has_begun_handshake = true;
    enum tls_result result = tls_receive(session->tls, received, &session->in, &session->sealed);
    if (session->sealed.size > 0) {
        session_queue_flush(session);
    }
    if (session->in.size > 0) {
        if (session->started_us == 0) {
            session->started_us = session->read_us;
            session->half_us = session->idle_us;
        }
        session_take_input(session);
    } else {
        session->started_us = 0;
    }
    if (result == TLS_CONTINUES || session->state != SESSION_OPEN) {
        return;
    }
    if (result == TLS_FAILED) {
        session->node->rejected_certificates += tls_rejected_certificate(session->tls);
        log_limited(&session->node->sessions->defect_log, LOG_WARN, "connection_refused",
                    "%s why=%s", session_label(session).text,
                    log_quote(bytes_text(tls_why(session->tls))).text);
    } else {
        session->input_ended = true;
        session_stop_reading(session);
    }
    session_end(session, NULL);
}

void
encrypted_receive(struct session *session, struct bytes received)
{
    struct sessions *sessions = session->node->sessions;
    if (tls_is_open(session->tls) ||
        (next_held(&sessions->handshakes) == NULL && begin_step(sessions))) {
        receive_now(session, received);
    } else {
        hold_back(session, received);
    }
}

struct buf *
encrypted_output(struct session *session, bool last)
{
    /* Without a completed handshake, nothing can be sent, not even an error. */
    if (tls_is_open(session->tls)) {
        tls_send(session->tls, buf_bytes(&session->out), &session->sealed);
        if (last) {
            tls_finish(session->tls, &session->sealed);
        }
    }
    session_clear_output(&session->out);
    return &session->sealed;
}

void
encrypted_seal_queued(const struct sessions *sessions)
{
    for (struct session *one = sessions->to_flush; one != NULL; one = one->next_to_flush) {
        if (one->tls != NULL && one->state == SESSION_OPEN && one->out.size <= TLS_RECORD_BYTES) {
            (void)encrypted_output(one, false);
        }
    }
}

bool
encrypted_is_overdue(const struct session *session, int64_t now_us)
{
    return session->tls != NULL && !tls_is_open(session->tls) && session->state == SESSION_OPEN &&
           now_us - session->accepted_us >= (int64_t)QO_TLS_HANDSHAKE_MS * 1000;
}

void
encrypted_close_untrusted(struct sessions *sessions)
{
    if (sessions->node->options.tls.ca == NULL || sessions->node->certificate == NULL) {
        return;
    }
    const struct tls_context *context = certificate_context(sessions->node->certificate);
    int64_t now_s = clock_wall_us() / 1000000;
    uint32_t checks = 0;
    for (uint32_t i = 0; i < sessions->slots_used && checks < QO_TLS_CHECKS_MAX; i++) {
        struct session *session = sessions->slots[i];
        if ((session->state != SESSION_OPEN && session->state != SESSION_ENDING) ||
            session->tls == NULL || !tls_client_needs_check(session->tls, context, now_s)) {
            continue;
        }
        checks++;
        const char *reason = tls_check_client(session->tls, context, now_s);
        if (reason != NULL) {
            sessions->node->rejected_certificates++;
            log_limited(&sessions->defect_log, LOG_WARN, "connection_untrusted",
                        "%s certificate=%s why=%s", session_label(session).text,
                        log_quote(bytes_text(tls_peer_name(session->tls))).text,
                        log_quote(bytes_text(reason)).text);
            session_close_now(session);
        }
    }
}

void
encrypted_free(struct session *session)
{
    struct buf held = take_held(session);
    buf_free(&held);
    buf_free(&session->sealed);
    tls_free(session->tls);
    session->tls = NULL;
}
