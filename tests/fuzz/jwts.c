/* No token is valid without the private key, and any claims and key sets are read or rejected.
 * Headers and claims are also separate variants, because base64 and the signature hide them
 * from a fuzzer. */
#include <cjose/cjose.h>
#include <stdlib.h>

#include "fuzz.h"
#include "oidc/base64url.h"
#include "oidc/keys.h"
#include "oidc/user.h"

enum { TOKEN, HEADER, CLAIMS, KEY_SET, VARIANTS };

static struct keys *
make_keys(void)
{
    cjose_jwk_t *key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    char *text = cjose_jwk_to_json(key, false, NULL);
    json_t *set = json_pack("{s[o]}", "keys", json_loads(text, 0, NULL));
    struct keys *keys = keys_read(set);
    QO_ASSERT(keys_count(keys) == 1);
    json_decref(set);
    free(text);
    (void)cjose_jwk_release(key);
    return keys;
}

static void
check_token(struct bytes input, bool is_header)
{
    static struct keys *keys;
    struct buf token = {0};
    json_t *claims = NULL;
    const char *why = NULL;
    keys = keys != NULL ? keys : make_keys();
    if (is_header) {
        char *header = base64url_write(input);
        buf_format(&token, "%s.e30.%086d", header, 0); /* No claims, and the size of ES256. */
        free(header);
    } else {
        buf_append(&token, input.data, input.size);
    }
    buf_put_u8(&token, 0);
    enum jwt_verdict verdict =
        keys_verify(keys, (const char *)token.data, &claims, &(uint64_t){0}, &why);
    QO_POST(verdict != JWT_VALID && claims == NULL && why != NULL);
    buf_free(&token);
}

static void
check_claims(const json_t *claims, bool for_owners)
{
    const int64_t now_us = 1000 * INT64_C(1000000);
    struct oidc_settings settings = {.issuer = "issuer",
                                     .audience = "gate",
                                     .audience_claim = "aud",
                                     .actor = "sub",
                                     .maps_count = 1,
                                     .for_owners = for_owners};
    struct user user;
    (void)claim_map_parse("realm.roles:staff=file", &settings.maps[0]);
    if (user_read(&settings, claims, &user) == NULL && user_check_time(&user, now_us) == NULL) {
        QO_POST(strcmp(user.actor, json_string_value(json_object_get(claims, "sub"))) == 0);
        QO_POST(user.map == USER_NO_MAP || json_object_get(claims, "realm") != NULL);
        (void)user_stream_end_us(&user, now_us);
    }
}

void
fuzz_one(uint8_t variant, struct bytes input)
{
    variant %= VARIANTS;
    if (variant == TOKEN || variant == HEADER) {
        check_token(input, variant == HEADER);
        return;
    }
    json_t *value = json_loadb((const char *)input.data, input.size, JSON_REJECT_DUPLICATES, NULL);
    if (variant == KEY_SET) {
        keys_free(keys_read(value));
    } else if (json_is_object(value)) {
        check_claims(value, false);
        check_claims(value, true);
    }
    json_decref(value);
}

static void
record_json(uint8_t variant, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    fuzz_record(variant, text != NULL ? bytes_text(text) : BYTES_NONE);
    free(text);
}

FUZZ_WRAP(keys_verify);

enum jwt_verdict
__wrap_keys_verify(const struct keys *keys, const char *jwt, json_t **claims_out, uint64_t *key_out,
                   const char **why_out)
{
    enum jwt_verdict verdict = __real_keys_verify(keys, jwt, claims_out, key_out, why_out);
    if (verdict == JWT_VALID) {
        json_t *header = base64url_read_object(bytes_make(jwt, strcspn(jwt, ".")));
        fuzz_record(TOKEN, bytes_text(jwt));
        record_json(HEADER, header);
        json_decref(header);
    }
    return verdict;
}

FUZZ_WRAP(keys_read);

struct keys *
__wrap_keys_read(const json_t *document)
{
    struct keys *keys = __real_keys_read(document);
    record_json(KEY_SET, keys_count(keys) > 0 ? document : NULL);
    return keys;
}

FUZZ_WRAP(user_read);

const char *
__wrap_user_read(const struct oidc_settings *settings, const json_t *claims, struct user *user_out)
{
    record_json(CLAIMS, claims);
    return __real_user_read(settings, claims, user_out);
}
