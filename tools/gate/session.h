/*
 * session: the cookie in which a browser keeps its token, which is a Quorder token or a JWT.
 *
 * Scripts cannot read it. A browser drops cookies above 4,096 bytes, so a long JWT is split. The
 * provider's refresh token has its own cookie, which a browser sends only to SESSION_RENEW_PATH.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_SESSION_H
#define GATE_SESSION_H

#include "http/exchange.h"

#define SESSION_RENEW_PATH "/login/renew"

/* Returns the token in the request's cookies, or NULL. It lives as long as the exchange. */
const char *session_read(struct exchange *exchange);
/* Adds the cookies for a token to the response. An empty token removes the session. */
void session_write(const struct exchange *exchange, struct MHD_Response *response,
                   const char *token);

/* Returns the refresh token, which the caller releases with mem_free(), or NULL. */
char *session_read_refresh_token(const struct exchange *exchange);
/* An empty token removes the cookie. So does one that is too long, with a warning. */
void session_write_refresh_token(const struct exchange *exchange, struct MHD_Response *response,
                                 const char *token);

/* Returns a response without a body, which caches do not store. */
struct MHD_Response *session_make_response(void);
/* Adds a cookie that scripts cannot read. `scope` has its attributes Path and SameSite. With an
 * empty value, the cookie is removed. */
void session_add_cookie(const struct exchange *exchange, struct MHD_Response *response,
                        const char *name, struct bytes value, const char *scope);

#endif
