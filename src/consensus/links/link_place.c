/* Checks that an accepted connection comes from the process that listens at the peer's configured
 * address (its place). This detects a process that runs on a copy of the peer's data directory. For
 * the check, this member dials that address, while the accepted connection waits in the state
 * CONN_PLACE. See links.h, "Place". Thread: the loop. */
#include "common/assert.h"
#include "link_state.h"

static bool
waits_for_place(const struct conn *conn, const struct peer *peer)
{
    return conn->state == CONN_PLACE && conn->peer == peer;
}

static bool
has_waiting(const struct peer *peer)
{
    LIST_EACH (struct conn, conn, &peer->links->conns, in_links) {
        if (waits_for_place(conn, peer)) {
            return true;
        }
    }
    return false;
}

static bool
is_connecting(const struct conn *dial)
{
    return dial->state == CONN_CONNECTING && !link_stream_is_accepted(dial->stream);
}

/* Dials the peer's address if accepted connections wait for this check. Does not dial again if an
 * earlier dial has already connected: the peer will answer it soon, and may already have accepted
 * it as the link. An earlier dial that is still connecting is replaced, because its first packets
 * may have been lost while the address was not reachable. */
void
place_dial(struct peer *peer)
{
    if (peer->id == 0 || peer->links->closing || !has_waiting(peer)) {
        return;
    }
    if (peer->dial != NULL && is_connecting(peer->dial)) {
        conn_close(peer->dial);
    }
    if (peer->dial == NULL) {
        links_dial(peer);
    }
}

void
place_check(struct conn *conn)
{
    struct peer *peer = conn->peer;
    if (conn->theirs.process == peer->answering) {
        conn_admit(conn);
        return;
    }
    conn->state = CONN_PLACE;
    link_stream_name(conn->stream, conn->from);
    /* The peer gives up after `opening_ms`. This member waits only half as long, which leaves time
     * to send a refusal. */
    conn_limit(conn, conn->links->opening_ms / 2);
    place_dial(peer);
}

/* -- Results of a dial ------------------------------------------------------------------------- */

static void
refuse_copy(struct conn *conn)
{
    /* The member, or its process before a restart, may have given up on this connection. */
    if (!conn->ended && conn->theirs.process != conn->peer->answering) {
        log_limited(&conn->peer->copy_lines, LOG_WARN, "copy_refused", "member=%u address=%s",
                    conn->peer->id, conn->from);
    }
    conn_refuse_proved(conn, REFUSED_COPY);
}

static void
refuse_displaced(struct conn *conn)
{
    conn_refuse(conn, REFUSED_PLACE);
}

/* Refuses the waiting connections that were accepted before the dial `dial_number` started. Dials
 * and accepted connections are numbered in one sequence. The dial has shown that these connections
 * do not come from the process at the member's address. */
static void
refuse_waiting(const struct peer *peer, uint64_t dial_number, void (*refuse)(struct conn *conn))
{
    LIST_EACH (struct conn, conn, &peer->links->conns, in_links) {
        if (!waits_for_place(conn, peer) || conn->number > dial_number) {
            continue;
        }
        refuse(conn);
        if (conn->ended) {
            conn_close(conn);
        }
    }
}

void
place_refuse_copies(const struct conn *dial)
{
    const struct peer *peer = dial->peer;
    if (peer->proved == peer->answering) {
        refuse_waiting(peer, dial->number, refuse_copy);
    }
}

/* Returns the newest waiting connection from the process that has answered at the member's address.
 * If that process has older waiting connections, it has already given up on them. */
static struct conn *
find_answering(const struct peer *peer)
{
    LIST_EACH (struct conn, conn, &peer->links->conns, in_links) {
        if (waits_for_place(conn, peer) && !conn->ended &&
            conn->theirs.process == peer->answering) {
            return conn;
        }
    }
    return NULL;
}

bool
place_answered(struct conn *dial)
{
    struct peer *peer = dial->peer;
    peer->answering = dial->theirs.process;
    struct conn *waiting = find_answering(peer);
    if (waiting != NULL) {
        conn_admit(waiting);
    }
    if (dial->state == CONN_CLOSED) {
        return false; /* `waiting` is now the link to the member, so the dial was closed. */
    }
    place_refuse_copies(dial);
    bool is_linked = peer->link != NULL && peer->link->theirs.process == peer->answering;
    if (waiting == NULL && !is_linked) {
        return true;
    }
    conn_close(dial);
    place_dial(peer);
    return false;
}

void
place_unanswered(const struct peer *peer, uint64_t number)
{
    refuse_waiting(peer, number, refuse_displaced);
}

bool
place_keeps_open(struct conn *conn, int status)
{
    if (conn->state != CONN_PLACE || conn->ended) {
        return false;
    }
    if (status == UV_ETIMEDOUT) {
        refuse_displaced(conn);
        conn_limit(conn, conn->links->opening_ms / 2);
        return true;
    }
    conn->ended = status == UV_EOF || status == UV_ECONNRESET;
    return conn->ended;
}
