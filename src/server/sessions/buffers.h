/*
 * buffers: keeps the unsent answers and the incomplete requests of all sessions together within
 * `connection_bytes` of struct node_options.
 *
 *   Above 3/4   The buffers are *tight*. A session with QO_CONNECTION_TIGHT_BYTES_MAX unsent bytes
 *               is not read, its feeds pause, and its large reads are `overloaded`. If a client
 *               that is not stuck needs room, stuck clients are closed until half is free. A client
 *               is *stuck* if it has made no progress for QO_CONNECTION_STUCK_MS.
 *   Above all   Sessions are closed at once, beginning with the one that has made no progress for
 *               the longest time.
 *
 * Thread: loop.
 */
#ifndef SERVER_SESSIONS_BUFFERS_H
#define SERVER_SESSIONS_BUFFERS_H

#include "session_state.h"

/* Updates the total after a session's buffers have changed. */
void buffers_count(struct session *session);
/* Returns whether the session has `limit` unsent bytes, or the lower limit of tight buffers. */
bool buffers_exceed(const struct session *session, uint64_t limit);
/* Closes sessions while the total is above `connection_bytes`. */
void buffers_enforce(struct sessions *sessions);
/* Notices which clients make progress, closes stuck ones, and frees the buffers of idle ones. */
void buffers_tick(struct sessions *sessions, int64_t now_us);

#endif
