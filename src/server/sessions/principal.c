/* Tracks which principal each session has authenticated as. A principal is a named client with a
 * set of rights (sessions/identity.h). session.h documents the functions. Thread: loop. */
#include "session.h"
#include "session_state.h"
#include "sessions/identity.h"
#include "tls/stream.h"

void
session_identify(struct node *node, struct session_ref ref, struct identity *identity)
{
    struct session *session = session_find(node, ref);
    if (session == NULL) {
        identity_release(identity);
        return;
    }
    identity_release(session->identity);
    session->identity = identity;
    session_update_account(session);
}

void
session_offer_token(struct node *node, struct session_ref ref, const struct offered_token *token)
{
    struct session *session = session_find(node, ref);
    if (session != NULL) {
        session->offered = *token;
    }
}

void
session_identify_late(struct session *session)
{
    bool by_certificate = session->tls != NULL && session->wrong_tokens == 0;
    if (session->identity == NULL && (session->offered.exists || by_certificate)) {
        const char *name = by_certificate ? tls_peer_name(session->tls) : "";
        session->identity =
            session->node->sessions->handler->identify(session->node, name, &session->offered);
        if (session->identity != NULL) {
            session_update_account(session);
        }
    }
}

struct identity *
session_identity(struct node *node, struct session_ref ref)
{
    const struct session *session = session_find(node, ref);
    return session == NULL ? NULL : session->identity;
}

uint32_t
session_count_wrong_token(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    return session == NULL ? 0 : ++session->wrong_tokens;
}

void
session_pause(struct node *node, struct session_ref ref, bool paused)
{
    struct session *session = session_find(node, ref);
    if (session != NULL) {
        session->paused = paused;
        session_queue_flush(session); /* sessions_flush() resumes reading after a pause. */
    }
}

void
session_finish(struct node *node, struct session_ref ref)
{
    struct session *session = session_find(node, ref);
    if (session != NULL) {
        session_end(session, NULL);
    }
}

const char *
session_certificate_name(struct node *node, struct session_ref ref)
{
    const struct session *session = session_find(node, ref);
    return session == NULL ? NULL : session->tls == NULL ? "" : tls_peer_name(session->tls);
}

void
sessions_close_if_not(struct node *node,
                      bool (*may_stay)(struct node *node, const struct session_view *session,
                                       int64_t now_us),
                      int64_t now_us)
{
    struct sessions *sessions = node->sessions;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        if (session->state != SESSION_OPEN) {
            continue;
        }
        session_identify_late(session);
        const struct session_view view = {session->identity, session->accepted_us,
                                          session->subscriptions != NULL};
        if (!may_stay(node, &view, now_us)) {
            session_close_now(session);
        }
    }
}
