/* Decides whether a client gets a place on a node that has reached its limit of connections. See
 * session.h. Thread: loop. */
#include <string.h>

#include "common/assert.h"
#include "session_state.h"

static bool
is_idle(const struct session *session)
{
    return session->state == SESSION_OPEN && session->msgids.count == 0 &&
           session->subscriptions == NULL && session->in.size == 0 &&
           session_unsent_bytes(session) == 0;
}

static struct session *
find_longest_idle(const struct sessions *sessions, const struct account *account)
{
    struct session *longest = NULL;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        if (is_idle(session) && session->account == account && !session->spare &&
            (longest == NULL || session->idle_us < longest->idle_us)) {
            longest = session;
        }
    }
    return longest;
}

static bool
has_same_host(const struct session *session, const struct session *other)
{
    const char *port = strrchr(session->address, ':');
    return port != NULL &&
           strncmp(session->address, other->address, (size_t)(port - session->address) + 1) == 0;
}

/* Counts the connections of the client that has opened `newcomer`. Services without a principal
 * often have the same name, so their hosts distinguish them. */
static uint32_t
count_own_connections(const struct session *newcomer)
{
    const struct sessions *sessions = newcomer->node->sessions;
    uint32_t count = 0;
    if (account_is_shared(newcomer->account)) {
        return 1;
    }
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        const struct session *session = sessions->slots[i];
        count += session->state == SESSION_OPEN && session->account == newcomer->account &&
                 (newcomer->identity != NULL || has_same_host(newcomer, session));
    }
    return count;
}

/* Closes an idle connection of `largest`, if that account has far more than the newcomer. */
static bool
displace_idle(const struct session *newcomer, const struct account *largest,
              enum admission admission)
{
    struct sessions *sessions = newcomer->node->sessions;
    bool has_large_share = largest->connections > sessions->max / QO_CONNECTIONS_DISPLACED_SHARE;
    if (admission == ADMIT_STRANGER || (admission == ADMIT_CLIENT && !has_large_share) ||
        largest->connections <= 2 * count_own_connections(newcomer)) {
        return false;
    }
    struct session *idle = find_longest_idle(sessions, largest);
    if (idle != NULL) {
        log_limited(&sessions->displaced_log, LOG_WARN, "connection_displaced",
                    "%s principal=%s connections=%u", session_label(idle).text,
                    log_quote(bytes_text(largest->principal)).text, largest->connections);
        session_close_now(idle);
    }
    return idle != NULL;
}

void
sessions_log_full(struct sessions *sessions)
{
    const struct account *largest = accounts_largest(&sessions->accounts);
    log_limited(&sessions->refused_log, LOG_WARN, "connections_full",
                "limit=%u principal=%s name=%s connections=%u", sessions->max,
                log_quote(bytes_text(largest->principal)).text,
                log_quote(bytes_text(largest->name)).text, largest->connections);
}

bool
sessions_are_full(const struct sessions *sessions)
{
    QO_ASSERT(sessions->spare_count + sessions->closing_count <= sessions->count);
    return sessions->count - sessions->spare_count - sessions->closing_count >= sessions->max;
}

bool
session_admit(struct node *node, struct session_ref ref, enum admission admission)
{
    struct sessions *sessions = node->sessions;
    struct session *session = session_find(node, ref);
    if (session == NULL || !session->spare) {
        return session != NULL;
    }
    if (sessions_are_full(sessions) &&
        !displace_idle(session, accounts_largest(&sessions->accounts), admission)) {
        sessions_log_full(sessions);
        session_close_now(session);
        return false;
    }
    session_stop_being_spare(session);
    return true;
}
