/*
 * callers: keeps a libquorder client for each access token that HTTP requests present. A `struct
 * caller` is a token with its client. The gateway has no rights of its own: it forwards each
 * request through the client of the request's token, and the nodes check that token's rights.
 *
 * A token becomes *confirmed* when a node reports its principal (the service or person that owns
 * the token). It stays confirmed until a node rejects it. A successful call does not prove that a
 * token is valid, because the nodes ignore invalid tokens while access control is off.
 *
 * Limits: GATE_CALLERS_MAX tokens at a time. An unused client is closed after GATE_CALLER_IDLE_MS,
 * or earlier to make room for a new token. Thread: any; callers_tick() and callers_end(): main.
 */
#ifndef GATE_CALLERS_H
#define GATE_CALLERS_H

#include "quorder.h"

struct gate;
struct callers;
struct caller;

/* Creates an empty set of callers. Copies `options` for their clients, but ignores its token. */
struct callers *callers_new(const struct qo_options *options);
/* Returns the caller with this token. After the request, pass it to callers_release(). Returns NULL
 * if the token is too long, the gateway is stopping, or no client can be opened, for example
 * because GATE_CALLERS_MAX tokens are in use. */
struct caller *callers_acquire(struct callers *callers, const char *token);
void callers_release(struct callers *callers, struct caller *caller);
struct qo_client *caller_client(const struct caller *caller);
/* Reports whether the token is confirmed. Opens no client. */
bool callers_is_confirmed(struct callers *callers, const char *token);
/* Takes note of the result of a call that used the caller's token. If the node rejected the token,
 * the token is no longer confirmed. Otherwise, if it is not confirmed yet, asks a node for its
 * principal in the background. */
void caller_note_result(struct caller *caller, struct gate *gate, const struct qo_result *result);
/* Closes one client that has been unused for GATE_CALLER_IDLE_MS, if there is one. */
void callers_tick(struct callers *callers);
/* Closes all clients, which ends their calls. Call callers_free() after the last request has ended.
 */
void callers_end(struct callers *callers);
void callers_free(struct callers *callers);

#endif
