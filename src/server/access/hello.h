/*
 * hello: finds the principal of a connection by the token that the client sends in the request
 * `hello`. A principal is a named client with its rights (store/principals.h).
 *
 * A client may send a token before this node has executed the entry that adds the token. So an
 * unknown token is looked up again for QO_TOKEN_WAIT_MS before it counts as wrong. Until it has
 * answered the `hello`, the node does not read further requests of the connection, since they
 * depend on the principal. While access control is off, an unknown token is accepted, but the
 * connection has no principal. A connection remembers an unknown token, even if its `hello` was
 * rejected. If the token is added later, the connection gets the principal with its next request.
 * This is necessary because clients send their token only once, and may have been started before it
 * was added.
 *
 * Limits: a connection is closed after QO_WRONG_TOKENS_MAX wrong tokens. While access control is
 * on, it is also closed after QO_STRANGER_MS without a principal. A token of `root`, which a client
 * computes from the cluster's secret and the time, is accepted if that time differs from the node's
 * clock by at most QO_ROOT_TOKEN_S. Thread: loop.
 */
#ifndef SERVER_ACCESS_HELLO_H
#define SERVER_ACCESS_HELLO_H

#include "node.h"

struct identity;
struct offered_token;

/* Returns the identity of the principal that has the token. If no principal has it, returns the
 * identity of the principal called `name`, which is the common name in the client's certificate.
 * Returns NULL if neither exists, or the cluster's level is below 5. */
struct identity *hello_identify(struct node *node, const char *name, struct offered_token *token);
/* Returns whether the token belongs to a principal or proves that the client is `root`. */
bool hello_knows_bearer(struct node *node, struct bytes token);
/* Ends the process if access control is on but this node has no secret. The tokens of `root` are
 * made with the cluster's secret, so the node could not check them. */
void hello_check_secret(const struct node *node);
/* Called on every tick: closes connections that are no longer allowed, for example because their
 * token was revoked. */
void hello_tick(struct node *node, int64_t now_us);

#endif
