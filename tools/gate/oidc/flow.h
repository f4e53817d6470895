/*
 * flow: logs a browser in at the identity provider, with the authorization code flow and PKCE
 * (RFC 7636), and renews its session with the provider's refresh token.
 *
 * The gateway stores nothing, so any gateway can finish a login. A short-lived cookie has the *code
 * verifier*, a random secret. The parameter `state` is a hash of that secret, which shows that the
 * browser that returns is the one that began the login.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_OIDC_FLOW_H
#define GATE_OIDC_FLOW_H

#include "http/exchange.h"

enum MHD_Result flow_start(struct exchange *exchange);    /* GET /login/start */
enum MHD_Result flow_callback(struct exchange *exchange); /* GET /login/callback */
enum MHD_Result flow_renew(struct exchange *exchange);    /* POST /login/renew */

#endif
