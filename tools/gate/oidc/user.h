/* user: the person or service for which a JWT was issued. Thread: any; pure. */
#ifndef GATE_OIDC_USER_H
#define GATE_OIDC_USER_H

#include "settings.h"

#define USER_NO_MAP UINT32_MAX

struct user {
    char actor[QO_ACTOR_MAX + 1];
    char name[QO_ACTOR_MAX + 1]; /* For people to read. */
    uint64_t subject;            /* A hash of `sub`, for the rate limit. */
    uint64_t key;                /* The fingerprint of the key that has signed the JWT (keys.h). */
    int64_t begins_us, expires_us;
    uint32_t map; /* The index of the first --oidc-map that applies, or USER_NO_MAP. */
};

/* These functions return NULL, or a constant message with the reason why the JWT is invalid. */

/* Reads the claims of a JWT whose signature is right. Does not look at the clock. */
const char *user_read(const struct oidc_settings *settings, const json_t *claims,
                      struct user *user_out);
const char *user_check_time(const struct user *user, int64_t now_us);

/* Returns the time at which a stream that begins now must end. */
int64_t user_stream_end_us(const struct user *user, int64_t now_us);

#endif
