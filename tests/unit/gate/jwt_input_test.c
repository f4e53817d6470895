/*
 * Goal: a JWT is valid only with the header and the claims that were signed. Any claims and any key
 * set are either read correctly or rejected.
 * Method: libcjose signs random claims. Then bytes of the JWT, claims or members of the key change.
 */
#include "support/test.h"

#include <cjose/cjose.h>
#include <stdlib.h>

#include "generate.h"
#include "oidc/base64url.h"
#include "oidc/keys.h"
#include "oidc/user.h"

enum { SIGNATURES = SEED_ROUNDS(200), DAMAGES = 10, ROUNDS = SEED_ROUNDS(20000) };

static uint64_t prng;
static cjose_jwk_t *private_key;

static json_t *
make_key_set(void)
{
    char *text = cjose_jwk_to_json(private_key, false, NULL);
    json_t *set = json_pack("{s[o]}", "keys", json_loads(text, 0, NULL));
    free(text);
    return set;
}

static char *
sign(const json_t *claims)
{
    char *payload = json_dumps(claims, JSON_COMPACT);
    const char *exported = NULL;
    cjose_header_t *header = cjose_header_new(NULL);
    assert_true(cjose_header_set(header, "alg", "ES256", NULL));
    cjose_jws_t *jws =
        cjose_jws_sign(private_key, header, (uint8_t *)payload, strlen(payload), NULL);
    assert_true(cjose_jws_export(jws, &exported, NULL));
    char *jwt = strdup(exported);
    cjose_jws_release(jws);
    cjose_header_release(header);
    free(payload);
    return jwt;
}

/* Reports whether the JWT is valid. If so, it must have these claims. */
static bool
verify(const struct keys *keys, const char *jwt, const json_t *claims)
{
    json_t *read = NULL;
    const char *why = NULL;
    bool valid = keys_verify(keys, jwt, &read, &(uint64_t){0}, &why) == JWT_VALID;
    assert_true(valid ? json_equal(read, claims) : read == NULL && why != NULL);
    json_decref(read);
    return valid;
}

static void
damaged_jwts_are_rejected(void **state)
{
    json_t *set = make_key_set();
    struct keys *keys = keys_read(set);
    struct buf copy = {0};
    (void)state;
    for (uint32_t round = 0; round < SIGNATURES; round++) {
        json_t *claims = json_pack("{so}", "x", generate_json(&prng, round % 4));
        char *jwt = sign(claims);
        assert_true(verify(keys, jwt, claims));
        for (uint32_t i = 0; i < DAMAGES; i++) {
            const char *damaged =
                generate_damage(&prng, bytes_text(jwt), "AQew09-_..=+ \xff", &copy);
            if (verify(keys, damaged, claims)) { /* The last character has unused bits. */
                assert_int_equal(copy.size, strlen(jwt));
                assert_memory_equal(damaged, jwt, copy.size - 1);
            }
        }
        json_decref(claims);
        free(jwt);
    }
    buf_free(&copy);
    keys_free(keys);
    json_decref(set);
}

static void
a_key_with_an_odd_member_verifies_nothing(void **state)
{
    static const char *const members[] = {"kty", "crv", "x", "y", "alg", "use"};
    json_t *claims = json_pack("{ss}", "sub", "u");
    char *jwt = sign(claims);
    (void)state;
    for (uint32_t round = 0; round < SIGNATURES; round++) {
        json_t *set = make_key_set();
        json_set(json_array_get(json_object_get(set, "keys"), 0), PICK(&prng, members),
                 generate_json(&prng, round % 4 / 3));
        struct keys *keys = keys_read(set);
        assert_false(verify(keys, jwt, claims));
        keys_free(keys);
        json_decref(set);
    }
    json_decref(claims);
    free(jwt);
}

static void
only_the_end_of_a_number_can_be_padding(void **state)
{
    enum { CHARACTERS = 43 };
    (void)state;
    for (size_t at = 0; at <= CHARACTERS; at++) {
        char number[CHARACTERS + 2] = "";
        json_t *set = make_key_set();
        json_t *key = json_array_get(json_object_get(set, "keys"), 0);
        memcpy(number, json_string_value(json_object_get(key, "y")), CHARACTERS);
        number[at] = '=';
        json_set(key, "y", json_string(number));
        struct keys *keys = keys_read(set);
        assert_int_equal(keys_count(keys), at == CHARACTERS);
        keys_free(keys);
        json_decref(set);
    }
}

static void
objects_survive_base64url(void **state)
{
    (void)state;
    for (uint32_t round = 0; round < ROUNDS / 10; round++) {
        json_t *value = generate_json(&prng, round % 3);
        char *text = json_dumps(value, JSON_ENCODE_ANY);
        char *encoded = base64url_write(bytes_text(text));
        json_t *read = base64url_read_object(bytes_text(encoded));
        assert_true(json_is_object(value) ? json_equal(read, value) : read == NULL);
        json_decref(read);
        json_decref(value);
        free(encoded);
        free(text);
    }
}

static bool
is_name(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && text[0] != '\0' && strpbrk(text, "\x01\r\n\x7f") == NULL;
}

static void
odd_claims_give_no_rights(void **state)
{
    static const char *const names[] = {"iss", "aud", "exp", "nbf", "sub", "name", "realm"};
    struct oidc_settings settings = {.issuer = "issuer",
                                     .audience = "gate",
                                     .audience_claim = "aud",
                                     .actor = "sub",
                                     .maps_count = 1};
    assert_true(claim_map_parse("realm.roles:staff=file", &settings.maps[0]));
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        const char *name = PICK(&prng, names);
        json_t *value = generate_json(&prng, round % 5 / 2);
        json_t *claims = json_pack("{ss ss si ss s{s[s]}}", "iss", "issuer", "aud", "gate", "exp",
                                   2000, "sub", "u", "realm", "roles", "staff");
        json_set(claims, name, value);
        bool is_expiry = strcmp(name, "exp") == 0, is_start = strcmp(name, "nbf") == 0;
        bool is_realm = strcmp(name, "realm") == 0;
        bool expected = is_expiry || is_start      ? json_is_number(value)
                        : strcmp(name, "sub") == 0 ? is_name(value)
                                                   : is_realm || strcmp(name, "name") == 0;
        struct user user;
        assert_int_equal(user_read(&settings, claims, &user) == NULL, expected);
        if (expected) {
            double seconds = json_number_value(value);
            bool is_current = (!is_expiry || seconds > 1000 - GATE_JWT_TOLERANCE_S) &&
                              (!is_start || seconds <= 1000 + GATE_JWT_TOLERANCE_S);
            assert_string_equal(user.actor, json_string_value(json_object_get(claims, "sub")));
            assert_int_equal(user.map, is_realm ? USER_NO_MAP : 0);
            assert_int_equal(user_check_time(&user, 1000 * INT64_C(1000000)) == NULL, is_current);
        }
        json_decref(claims);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damaged_jwts_are_rejected),
        cmocka_unit_test(a_key_with_an_odd_member_verifies_nothing),
        cmocka_unit_test(only_the_end_of_a_number_can_be_padding),
        cmocka_unit_test(objects_survive_base64url),
        cmocka_unit_test(odd_claims_give_no_rights),
    };
    prng = seed_init();
    private_key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    int failed = cmocka_run_group_tests_name("gate/jwt_input", tests, NULL, NULL);
    (void)cjose_jwk_release(private_key);
    return failed;
}
