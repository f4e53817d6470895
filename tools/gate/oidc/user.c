/* See user.h. Thread: any. */
#include "user.h"

#include <stdio.h>

#include "common/hash.h"

#define TOLERANCE_US (GATE_JWT_TOLERANCE_S * INT64_C(1000000))

/* Returns the text of a claim that can name somebody, or else NULL. */
static const char *
read_name(const json_t *claim)
{
    const char *text = json_string_value(claim);
    size_t size = json_string_length(claim);
    for (size_t i = 0; i < size; i++) {
        if ((uint8_t)text[i] < ' ' || text[i] == 0x7f) {
            return NULL;
        }
    }
    return size > 0 && size <= QO_ACTOR_MAX ? text : NULL;
}

/* A time may have a fraction (RFC 7519, 2). Limits it, so that no sum overflows. */
static int64_t
read_time_us(const json_t *claim)
{
    const double last_s = 1e12;
    double seconds = json_number_value(claim);
    return (int64_t)((seconds < 0 ? 0 : seconds > last_s ? last_s : seconds) * 1e6);
}

/* A provider signs its other tokens with the same keys, and often for the same audience. Returns
 * NULL unless the claims mark the JWT as one of those. Keycloak sets `typ`, and Cognito
 * `token_use`. `events` is from OpenID Connect Back-Channel Logout. */
static const char *
check_kind(const json_t *claims)
{
    const json_t *type = json_object_get(claims, "typ");
    if (claim_has(type, bytes_text("ID")) ||
        claim_has(json_object_get(claims, "token_use"), bytes_text("id"))) {
        return "The JWT is an ID token. Send the access token.";
    }
    if (claim_has(type, bytes_text("Refresh")) || claim_has(type, bytes_text("Offline"))) {
        return "The JWT is a refresh token. Send the access token.";
    }
    if (claim_has(type, bytes_text("Logout")) ||
        json_object_get(json_object_get(claims, "events"),
                        "http://schemas.openid.net/event/backchannel-logout") != NULL) {
        return "The JWT is a logout token. Send the access token.";
    }
    return NULL;
}

static const char *
check_claims(const struct oidc_settings *settings, const json_t *claims)
{
    const char *issuer = json_string_value(json_object_get(claims, "iss"));
    const json_t *begins = json_object_get(claims, "nbf");
    if (issuer == NULL || strcmp(issuer, settings->issuer) != 0) {
        return "The JWT is from another issuer (`iss`).";
    }
    if (check_kind(claims) != NULL) {
        return check_kind(claims);
    }
    const json_t *audience = claim_at(claims, bytes_text(settings->audience_claim));
    if (!claim_has(audience, bytes_text(settings->audience))) {
        return audience != NULL ? "The JWT is for another audience (`aud`, or the claim of "
                                  "--oidc-audience-claim)."
                                : "The JWT has no audience (`aud`). If it is in another claim, "
                                  "name that claim with --oidc-audience-claim.";
    }
    if (!json_is_number(json_object_get(claims, "exp"))) {
        return "The JWT has no valid expiry time (`exp`).";
    }
    return begins != NULL && !json_is_number(begins) ? "`nbf` of the JWT is not a time." : NULL;
}

/* Some providers sign any address or number that a user types. Cognito sends the mark as a string.
 */
static bool
is_unverified(const struct oidc_settings *settings, const json_t *claims)
{
    const char *mark = strcmp(settings->actor, "email") == 0          ? "email_verified"
                       : strcmp(settings->actor, "phone_number") == 0 ? "phone_number_verified"
                                                                      : NULL;
    return mark != NULL && claim_has(json_object_get(claims, mark), bytes_text("false"));
}

const char *
user_read(const struct oidc_settings *settings, const json_t *claims, struct user *user_out)
{
    static const char *const names[] = {"name", "preferred_username", "email"};
    const char *why = check_claims(settings, claims);
    const char *actor = read_name(claim_at(claims, bytes_text(settings->actor)));
    if (why != NULL || actor == NULL) {
        return why != NULL ? why
                           : "The JWT has no valid actor: `sub`, or the claim of --oidc-actor, "
                             "must be a string of 1 to 256 bytes without control characters.";
    }
    if (strcmp(actor, "timer") == 0) {
        return "The actor of the JWT is `timer`, which is reserved for timeouts.";
    }
    if (is_unverified(settings, claims)) {
        return "The provider has not verified the actor of the JWT (`email_verified` or "
               "`phone_number_verified`).";
    }
    const char *subject = json_string_value(json_object_get(claims, "sub"));
    const char *name = NULL;
    for (size_t i = 0; name == NULL && i < sizeof names / sizeof names[0]; i++) {
        name = read_name(json_object_get(claims, names[i]));
    }
    /* The complement keeps a subject from sharing the count of a Quorder token with equal text. */
    *user_out = (struct user){.subject = ~hash_xxh64(bytes_text(subject != NULL ? subject : actor)),
                              .begins_us = read_time_us(json_object_get(claims, "nbf")),
                              .expires_us = read_time_us(json_object_get(claims, "exp")),
                              .map = USER_NO_MAP};
    (void)snprintf(user_out->actor, sizeof user_out->actor, "%s", actor);
    (void)snprintf(user_out->name, sizeof user_out->name, "%s", name != NULL ? name : actor);
    for (uint32_t i = 0; user_out->map == USER_NO_MAP && i < settings->maps_count; i++) {
        user_out->map = claim_map_applies(&settings->maps[i], claims) ? i : USER_NO_MAP;
    }
    return NULL;
}

const char *
user_check_time(const struct user *user, int64_t now_us)
{
    return now_us >= user->expires_us + TOLERANCE_US ? "The JWT has expired (`exp`)."
           : now_us < user->begins_us - TOLERANCE_US ? "The JWT is not valid yet (`nbf`)."
                                                     : NULL;
}

int64_t
user_stream_end_us(const struct user *user, int64_t now_us)
{
    return user->expires_us + (now_us < user->expires_us ? 0 : TOLERANCE_US);
}
