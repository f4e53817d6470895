/* login: reads the access token of a request, reports the token's rights, and stores the token in a
 * cookie for the web page.
 * Thread: that of the HTTP request. */
#ifndef GATE_LOGIN_H
#define GATE_LOGIN_H

#include "http/exchange.h"

/* Returns the token from the header Authorization or from the cookie, or NULL if there is none. */
const char *login_token(const struct exchange *exchange);

/* If the request has a token, sets `exchange->caller`, which holds the libquorder client that the
 * gateway uses for this token (callers.h). Returns false if callers_acquire() fails, for example
 * because too many tokens are in use. */
bool login_read(struct exchange *exchange);
/* Responds after login_read() has failed: with status 401 if the token is too long, or else 503. */
enum MHD_Result login_reject(struct exchange *exchange);

enum MHD_Result login_begin(struct exchange *exchange);   /* POST /login */
enum MHD_Result logout_begin(struct exchange *exchange);  /* POST /logout */
enum MHD_Result principal_get(struct exchange *exchange); /* GET /principal */

#endif
