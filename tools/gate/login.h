/*
 * login: finds out who sends a request, and has the routes that log in and out with a token.
 *
 * A request has a token in the header Authorization or in a cookie (session.h). The nodes check a
 * Quorder token (callers.h), and the gateway verifies a JWT (oidc/oidc.h).
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_LOGIN_H
#define GATE_LOGIN_H

#include "http/exchange.h"

/* Reads the token of a request, and verifies it if it is a JWT. Never waits. */
void login_identify(struct exchange *exchange);
/* Returns a hash of the subject of a valid JWT, or of a confirmed token. Otherwise returns 0.
 * With --owners, the hash identifies the owner. */
uint64_t login_hash(const struct exchange *exchange);

/* Reports whether the request must be refused because of its token, as far as login_identify()
 * can tell. login_refuse() then responds. */
bool login_is_refused(const struct exchange *exchange);
enum MHD_Result login_refuse(struct exchange *exchange);

/* Sets `exchange->caller` for the request's token, and continues with `then`. May first wait for a
 * node or for new keys, and may refuse the request. */
enum MHD_Result login_admit(struct exchange *exchange, exchange_fn then);
/* Verifies `exchange->token`, with new keys if it needs them. Continues with `then` if it is a
 * valid JWT, and otherwise responds. */
enum MHD_Result login_verify(struct exchange *exchange, exchange_fn then);

enum MHD_Result login_get(struct exchange *exchange);     /* GET /login */
enum MHD_Result login_begin(struct exchange *exchange);   /* POST /login */
enum MHD_Result logout_begin(struct exchange *exchange);  /* POST /logout */
enum MHD_Result principal_get(struct exchange *exchange); /* GET /principal */

#endif
