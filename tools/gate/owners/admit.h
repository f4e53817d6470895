/*
 * admit: keeps requests without a JWT out of a gateway for owners, and owners out of all other
 * gateways.
 *
 * Thread: that of the HTTP request.
 */
#ifndef GATE_OWNERS_ADMIT_H
#define GATE_OWNERS_ADMIT_H

#include "http/exchange.h"

#define OWNER_TOKEN_PARAM "access_token"

/* Returns the token in the query, or NULL if there is none or the route does not take one. */
const char *owner_read_token(struct exchange *exchange);

/* Responds to a request without a JWT: with status 401, or 503 while access control is off. */
enum MHD_Result owner_refuse_anonymous(struct exchange *exchange);

/* Begins a watch of a kind in --public-resources. */
enum MHD_Result owner_admit_watch(struct exchange *exchange);

/* For a gateway without --owners, which does not limit reads: responds with status 403 if the
 * principal of the request's JWT has an owner's role. Otherwise continues with
 * `exchange->admitted`. */
enum MHD_Result owner_exclude(struct exchange *exchange);

#endif
