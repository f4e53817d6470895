/* See keys.h. Thread: any. */
#include "keys.h"

#include <cjose/cjose.h>
#include <strings.h>

#include "base64url.h"
#include "common/hash.h"
#include "gate_limits.h"

enum {
    RSA_BITS_MIN = 2048,   /* RFC 7518, 3.3 */
    ES256_CHARACTERS = 86, /* A signature of 64 bytes (RFC 7518, 3.4), in base64url. */
};

struct key {
    cjose_jwk_t *jwk;
    json_t *members; /* The key as the provider has published it. */
    uint64_t fingerprint;
};

struct keys {
    struct key items[GATE_OIDC_KEYS_MAX];
    uint32_t count;
};

static const char *
text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

static bool
member_is(const json_t *object, const char *name, const char *value)
{
    return strcmp(text_of(object, name), value) == 0;
}

static bool
is_missing_or(const json_t *object, const char *name, const char *value)
{
    return json_object_get(object, name) == NULL || member_is(object, name, value);
}

static bool
is_for_algorithm(const json_t *key, const char *algorithm)
{
    bool has_type = strcmp(algorithm, "ES256") == 0
                        ? member_is(key, "kty", "EC") && member_is(key, "crv", "P-256")
                        : member_is(key, "kty", "RSA");
    return has_type && is_missing_or(key, "alg", algorithm) && is_missing_or(key, "use", "sig");
}

/* libcjose fails an assertion if base64 has a single character in the group before its padding. */
static bool
has_number(const json_t *key, const char *name)
{
    size_t size = strcspn(text_of(key, name), "=");
    return size > 0 && size % 4 != 1;
}

/* libcjose gets only the public numbers, and only if they are complete. */
static cjose_jwk_t *
import_key(const json_t *key)
{
    bool is_rsa = is_for_algorithm(key, "RS256") || is_for_algorithm(key, "PS256");
    const char *first = is_rsa ? "n" : "x", *second = is_rsa ? "e" : "y";
    if ((!is_rsa && !is_for_algorithm(key, "ES256")) || !has_number(key, first) ||
        !has_number(key, second)) {
        return NULL;
    }
    json_t *public = json_pack("{ss ss ss ss}", "kty", text_of(key, "kty"), "crv", "P-256", first,
                               text_of(key, first), second, text_of(key, second));
    cjose_jwk_t *jwk = cjose_jwk_import_json(public, NULL);
    json_decref(public);
    if (jwk != NULL && is_rsa && cjose_jwk_get_keysize(jwk, NULL) < RSA_BITS_MIN) {
        (void)cjose_jwk_release(jwk);
        return NULL;
    }
    return jwk;
}

struct keys *
keys_read(const json_t *document)
{
    const json_t *list = json_object_get(document, "keys");
    if (!json_is_array(list)) {
        return NULL;
    }
    struct keys *keys = mem_zalloc(sizeof *keys);
    for (size_t i = 0; i < json_array_size(list) && keys->count < GATE_OIDC_KEYS_MAX; i++) {
        json_t *members = json_array_get(list, i);
        cjose_jwk_t *jwk = import_key(members);
        if (jwk != NULL) {
            const char *number = text_of(members, member_is(members, "kty", "RSA") ? "n" : "x");
            keys->items[keys->count++] =
                (struct key){jwk, json_incref(members), hash_xxh64(bytes_text(number))};
        }
    }
    return keys;
}

uint32_t
keys_count(const struct keys *keys)
{
    return keys != NULL ? keys->count : 0;
}

bool
keys_have(const struct keys *keys, uint64_t fingerprint)
{
    for (uint32_t i = 0; i < keys_count(keys); i++) {
        if (keys->items[i].fingerprint == fingerprint) {
            return true;
        }
    }
    return false;
}

void
keys_free(struct keys *keys)
{
    for (uint32_t i = 0; i < keys_count(keys); i++) {
        (void)cjose_jwk_release(keys->items[i].jwk);
        json_decref(keys->items[i].members);
    }
    mem_free(keys);
}

/* -- Verifying ------------------------------------------------------------------------------- */

static bool
is_signed_by(const struct key *key, const char *jwt)
{
    /* libcjose would ignore one more byte at the end. */
    if (member_is(key->members, "kty", "EC") && strlen(strrchr(jwt, '.') + 1) != ES256_CHARACTERS) {
        return false;
    }
    /* A JWS that has failed with one key cannot be used again. */
    cjose_jws_t *jws = cjose_jws_import(jwt, strlen(jwt), NULL);
    bool valid = jws != NULL && cjose_jws_verify(jws, key->jwk, NULL);
    cjose_jws_release(jws);
    return valid;
}

/* Of the header, only `alg` and `kid` select a key. Keys and URLs in it are ignored. */
static enum jwt_verdict
verify_signature(const struct keys *keys, const json_t *header, const char *jwt, uint64_t *key_out,
                 const char **why_out)
{
    const char *algorithm = text_of(header, "alg"), *id = text_of(header, "kid");
    bool is_known = false;
    for (uint32_t i = 0; i < keys_count(keys); i++) {
        const struct key *key = &keys->items[i];
        bool is_named = id[0] != '\0' && member_is(key->members, "kid", id);
        bool may_fit = is_named || id[0] == '\0' || text_of(key->members, "kid")[0] == '\0';
        if (may_fit && is_for_algorithm(key->members, algorithm) && is_signed_by(key, jwt)) {
            *key_out = key->fingerprint;
            return JWT_VALID;
        }
        is_known = is_known || is_named;
    }
    *why_out = is_known        ? "The signature of the JWT is wrong."
               : id[0] == '\0' ? "The signature of the JWT is from an unknown key."
                               : "The signature of the JWT is from an unknown key (`kid`).";
    return is_known ? JWT_INVALID : JWT_UNKNOWN_KEY;
}

/* `typ` is a media type, whose prefix may be omitted (RFC 7515, 4.1.9). */
static bool
is_other_kind_of_token(const json_t *header)
{
    static const char prefix[] = "application/";
    const char *type = text_of(header, "typ");
    type += strncasecmp(type, prefix, sizeof prefix - 1) == 0 ? sizeof prefix - 1 : 0;
    return strcasecmp(type, "logout+jwt") == 0 || strcasecmp(type, "id_token+jwt") == 0 ||
           strcasecmp(type, "secevent+jwt") == 0;
}

/* Returns what is wrong with a header, or NULL. */
static const char *
check_header(const json_t *header)
{
    if (!member_is(header, "alg", "RS256") && !member_is(header, "alg", "PS256") &&
        !member_is(header, "alg", "ES256")) {
        return "The algorithm of the JWT (`alg`) must be RS256, PS256 or ES256.";
    }
    if (is_other_kind_of_token(header)) {
        return "The JWT is not an access token (`typ`).";
    }
    return json_object_get(header, "crit") != NULL
               ? "The JWT requires extensions (`crit`) that the gateway does not know."
               : NULL;
}

enum jwt_verdict
keys_verify(const struct keys *keys, const char *jwt, json_t **claims_out, uint64_t *key_out,
            const char **why_out)
{
    const char *dot = strchr(jwt, '.'), *last_dot = strrchr(jwt, '.');
    *why_out = "The JWT is malformed.";
    if (dot == last_dot) {
        return JWT_INVALID;
    }
    json_t *header = base64url_read_object(bytes_make(jwt, (size_t)(dot - jwt)));
    json_t *claims = base64url_read_object(bytes_make(dot + 1, (size_t)(last_dot - dot - 1)));
    enum jwt_verdict verdict = JWT_INVALID;
    if (header != NULL && check_header(header) != NULL) {
        *why_out = check_header(header);
    } else if (header != NULL && claims != NULL && base64url_is_valid(bytes_text(last_dot + 1))) {
        verdict = verify_signature(keys, header, jwt, key_out, why_out);
    }
    *claims_out = verdict == JWT_VALID ? json_incref(claims) : NULL;
    json_decref(header);
    json_decref(claims);
    return verdict;
}
