/*
 * keys: the public keys of an identity provider (a JWK set, RFC 7517), and the signatures that they
 * verify. libcjose does all cryptography.
 *
 * Thread: any; a key set does not change.
 */
#ifndef GATE_OIDC_KEYS_H
#define GATE_OIDC_KEYS_H

#include <jansson.h>

#include "common/bytes.h"

enum jwt_verdict {
    JWT_VALID,
    JWT_INVALID,
    JWT_UNKNOWN_KEY, /* Newer keys of the provider might verify it. */
};

struct keys;

/* Returns NULL if `document` is not a key set. Omits the keys that cannot verify RS256, PS256 or
 * ES256, and all after the first GATE_OIDC_KEYS_MAX. */
struct keys *keys_read(const json_t *document);
void keys_free(struct keys *keys);
/* `keys` may be NULL, here and below. */
uint32_t keys_count(const struct keys *keys);

/* Reports whether the set has the key with this fingerprint. */
bool keys_have(const struct keys *keys, uint64_t fingerprint);

/* Checks the header and the signature of a JWT. If they are valid, sets `*claims_out`, which the
 * caller releases, and the fingerprint of the key. Otherwise, sets `*why_out` to a constant
 * message. */
enum jwt_verdict keys_verify(const struct keys *keys, const char *jwt, json_t **claims_out,
                             uint64_t *key_out, const char **why_out);

#endif
