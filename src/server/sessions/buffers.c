/* See buffers.h. Thread: loop. */
#include "buffers.h"

#include "common/assert.h"

enum { STUCK_US = QO_CONNECTION_STUCK_MS * 1000 };

static bool
are_tight(const struct sessions *sessions)
{
    return sessions->buffered > sessions->node->options.connection_bytes / 4 * 3;
}

void
buffers_count(struct session *session)
{
    struct sessions *sessions = session->node->sessions;
    bool is_closed = session->state == SESSION_CLOSING;
    uint64_t bytes = is_closed ? 0 : session_unsent_bytes(session) + session->in.size;
    if (session->buffered == 0) {
        session->progress_us = node_now_us(session->node);
    }
    sessions->buffered += bytes - session->buffered;
    session->buffered = bytes;
}

bool
buffers_exceed(const struct session *session, uint64_t limit)
{
    return session_unsent_bytes(session) >=
           (are_tight(session->node->sessions) ? QO_CONNECTION_TIGHT_BYTES_MAX : limit);
}

/* Returns when a session with buffered bytes last made progress. New requests do not count while
 * the client leaves answers unread. */
static int64_t
last_progress_us(const struct session *session)
{
    bool has_sent_since = session->unsent == 0 && session->idle_us > session->progress_us;
    return has_sent_since ? session->idle_us : session->progress_us;
}

/* Closes the session that has made no progress for the longest time, if that was before
 * `before_us`. Of equal ones, it closes the largest. */
static bool
close_slowest(struct sessions *sessions, int64_t before_us)
{
    struct session *slowest = NULL;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        int64_t progress_us = last_progress_us(session);
        /* Closing a session with a few bytes would gain nothing. All such sessions together have
         * at most half of the limit. */
        if (session->buffered <= sessions->node->options.connection_bytes / 2 / SLOTS_MAX) {
            continue;
        }
        if (progress_us < before_us || (progress_us == before_us && slowest != NULL &&
                                        session->buffered > slowest->buffered)) {
            slowest = session;
            before_us = progress_us;
        }
    }
    if (slowest != NULL) {
        log_limited(&sessions->buffers_log, LOG_WARN, "connection_buffers_full",
                    "%s bytes=%llu limit=%llu", session_label(slowest).text,
                    (unsigned long long)slowest->buffered,
                    (unsigned long long)sessions->node->options.connection_bytes);
        session_close_now(slowest);
        buf_free(&slowest->in);
    }
    return slowest != NULL;
}

void
buffers_enforce(struct sessions *sessions)
{
    while (sessions->buffered > sessions->node->options.connection_bytes) {
        bool closed = close_slowest(sessions, INT64_MAX);
        QO_ASSERT(closed);
    }
}

static void
notice_progress(struct session *session, int64_t now_us)
{
    uint64_t accepted =
        session->written - uv_stream_get_write_queue_size((uv_stream_t *)&session->socket);
    bool waits_for_node = !session->reading && session->unsent == 0;
    if (accepted != session->accepted || waits_for_node) {
        session->accepted = accepted;
        session->progress_us = now_us;
    }
}

void
buffers_tick(struct sessions *sessions, int64_t now_us)
{
    bool needs_room = false;
    for (uint32_t i = 0; i < sessions->slots_used; i++) {
        struct session *session = sessions->slots[i];
        if (session->state == SESSION_FREE || session->state == SESSION_CLOSING) {
            continue;
        }
        notice_progress(session, now_us);
        bool is_recent = now_us - last_progress_us(session) < STUCK_US;
        needs_room =
            needs_room || (is_recent && session->buffered >= QO_CONNECTION_TIGHT_BYTES_MAX);
        if (!is_recent && session->in.size == 0 && session->out.size == 0 &&
            session->sealed.size == 0) {
            buf_free(&session->in);
            buf_free(&session->out);
            buf_free(&session->sealed);
        }
    }
    bool continues = needs_room && are_tight(sessions);
    while (continues && sessions->buffered > sessions->node->options.connection_bytes / 2) {
        continues = close_slowest(sessions, now_us - STUCK_US);
    }
}

uint64_t
sessions_buffered_bytes(const struct node *node)
{
    return node->sessions->buffered;
}
