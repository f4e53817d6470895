/*
 * oidc: identifies users by the JWTs of an OpenID Connect provider.
 *
 * The nodes know nothing about it. A --oidc-map selects a Quorder token for each user, and all
 * users of that token share its connections (callers.h). A signature costs as much as a whole
 * request, so the gateway remembers the JWTs that it has verified, until the keys are replaced.
 *
 * Thread: any; oidc_new(), oidc_tick(), oidc_end() and oidc_free(): main. The last three accept
 * NULL.
 */
#ifndef GATE_OIDC_OIDC_H
#define GATE_OIDC_OIDC_H

#include "callers.h"
#include "provider.h"
#include "user.h"

struct oidc;

/* Returns NULL and sets errno if a thread cannot be started. `settings` must outlive it. */
struct oidc *oidc_new(const struct oidc_settings *settings, struct callers *callers);
/* Keeps the keys fresh. Also warns about tokens that cannot serve their users, once a node has
 * answered. */
void oidc_tick(struct oidc *oidc);
void oidc_end(struct oidc *oidc);
void oidc_free(struct oidc *oidc);

/* Reports whether the token has the form of a JWT. */
bool oidc_is_jwt(const char *token);
/* Never waits. Sets `*user_out` if the JWT is valid now, and otherwise `*why_out`. */
enum jwt_verdict oidc_verify(struct oidc *oidc, const char *jwt, struct user *user_out,
                             const char **why_out);
/* Returns the caller that the user's map selects, or NULL. */
struct caller *oidc_caller(const struct oidc *oidc, const struct user *user);

/* Reports whether the page can log in at the provider. `oidc` may be NULL. */
bool oidc_has_login(const struct oidc *oidc);
const struct oidc_settings *oidc_settings(const struct oidc *oidc);
struct provider *oidc_provider(const struct oidc *oidc);

#endif
