/*
 * callers: keeps one libquorder client for each valid access token that HTTP requests present.
 *
 * A `struct caller` is a token with its client. The gateway has no rights of its own: it forwards
 * each request through the client of the request's token, and the nodes check that token's rights.
 *
 * A node identifies a connection, so even the check of a new token needs a client. Tokens therefore
 * have two separate limits, and invalid ones cannot displace valid ones:
 * - GATE_CHECKS_MAX tokens are being checked. One more ends the oldest check. That is almost always
 *   the check of an invalid token, because nodes accept at once but reject after a delay.
 * - GATE_CALLERS_MAX tokens have been accepted. An unused client is closed after
 *   GATE_CALLER_IDLE_MS, or earlier to make room for another accepted token.
 *
 * While access control is off, nodes accept any token. A token is *confirmed* only if a node has
 * reported its principal (the service or person that owns the token).
 *
 * Thread: any; callers_tick(), callers_end() and callers_add_file(): main.
 */
#ifndef GATE_CALLERS_H
#define GATE_CALLERS_H

#include "http/exchange.h"
#include "quorder.h"

struct callers;
struct caller;
struct waiting;

/* Creates an empty set of callers. Copies `options` for their clients, but ignores its token. */
struct callers *callers_new(const struct qo_options *options);

/* Sets `exchange->caller` to the caller with this token, and continues with `then`. If a node
 * rejects the token, `exchange->caller` stays NULL, as for a request without a token. Responds with
 * status 503 if the token cannot be checked, or if there is no room for it. */
enum MHD_Result callers_admit(struct exchange *exchange, const char *token, exchange_fn then);
/* Returns a caller that reads its token from a file, for each connection to a node. It stays until
 * callers_end(), and counts for no limit. Returns NULL and sets errno if no client can be opened.
 */
struct caller *callers_add_file(struct callers *callers, const char *path);

/* Each use of a caller, such as `exchange->caller`, ends with caller_release(). Both accept NULL.
 */
struct caller *caller_retain(struct caller *caller);
void caller_release(struct caller *caller);

struct qo_client *caller_client(const struct caller *caller);
/* Returns the further clients with the caller's token, for long polls. */
struct waiting *caller_waiting(const struct caller *caller);

/* Reports whether the token is confirmed. Opens no client. */
bool callers_is_confirmed(struct callers *callers, const char *token);
/* Takes note that a node has answered `unauthorized`. The next request has the token checked
 * again. */
void caller_note_rejection(struct caller *caller);

/* Closes the clients that are no longer needed. */
void callers_tick(struct callers *callers);
/* Closes all clients, which ends their calls. Call callers_free() after the last request has ended.
 */
void callers_end(struct callers *callers);
void callers_free(struct callers *callers);

#endif
