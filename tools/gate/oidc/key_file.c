/* See key_file.h. Thread: one at a time. */
#include "key_file.h"

#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>

#include "base64url.h"
#include "common/assert.h"
#include "gate_limits.h"
#include "tools/json.h"

enum { COORDINATE_BYTES = 32 };

/* -- From PEM to JWK ------------------------------------------------------------------------- */

/* Sets a member of a JWK to a number of the key, with at least `size_min` bytes. */
static void
set_number(json_t *jwk, const char *member, const EVP_PKEY *key, const char *name, int size_min)
{
    BIGNUM *number = NULL;
    if (EVP_PKEY_get_bn_param(key, name, &number) != 1) {
        return;
    }
    int size = BN_num_bytes(number) > size_min ? BN_num_bytes(number) : size_min;
    uint8_t *data = mem_alloc((size_t)size);
    (void)BN_bn2binpad(number, data, size);
    char *text = base64url_write(bytes_make(data, (size_t)size));
    json_set(jwk, member, json_text(text));
    free(text);
    mem_free(data);
    BN_free(number);
}

/* Returns an empty object for a key of another type. */
static json_t *
make_jwk(const EVP_PKEY *key)
{
    char curve[32] = "";
    json_t *jwk = json_object();
    if (EVP_PKEY_is_a(key, "RSA") || EVP_PKEY_is_a(key, "RSA-PSS")) {
        json_set(jwk, "kty", json_text("RSA"));
        set_number(jwk, "n", key, OSSL_PKEY_PARAM_RSA_N, 1);
        set_number(jwk, "e", key, OSSL_PKEY_PARAM_RSA_E, 1);
    } else if (EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) == 1 &&
               strcmp(curve, SN_X9_62_prime256v1) == 0) {
        json_set(jwk, "kty", json_text("EC"));
        json_set(jwk, "crv", json_text("P-256"));
        set_number(jwk, "x", key, OSSL_PKEY_PARAM_EC_PUB_X, COORDINATE_BYTES);
        set_number(jwk, "y", key, OSSL_PKEY_PARAM_EC_PUB_Y, COORDINATE_BYTES);
    }
    return jwk;
}

/* Returns the public key in a PEM block, or NULL. */
static EVP_PKEY *
decode_block(const char *label, const unsigned char *data, long size)
{
    if (strcmp(label, PEM_STRING_X509) == 0) {
        X509 *certificate = d2i_X509(NULL, &data, size);
        EVP_PKEY *key = certificate != NULL ? X509_get_pubkey(certificate) : NULL;
        X509_free(certificate);
        return key;
    }
    return strcmp(label, PEM_STRING_RSA_PUBLIC) == 0
               ? d2i_PublicKey(EVP_PKEY_RSA, NULL, &data, size)
               : d2i_PUBKEY(NULL, &data, size);
}

/* Returns a list with a JWK for each block, or NULL if there is none or one is damaged. */
static json_t *
read_pem(const char *text)
{
    json_t *list = json_array();
    BIO *source = BIO_new_mem_buf(text, -1);
    QO_ASSERT(source != NULL);
    char *label, *header;
    unsigned char *data;
    long size;
    ERR_clear_error();
    while (PEM_read_bio(source, &label, &header, &data, &size) == 1) {
        EVP_PKEY *key = decode_block(label, data, size);
        json_add(list, key != NULL ? make_jwk(key) : json_object());
        EVP_PKEY_free(key);
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_free(data);
    }
    bool is_complete = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    BIO_free(source);
    if (!is_complete || json_array_size(list) == 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}

/* -- The file -------------------------------------------------------------------------------- */

/* Returns the list of JWKs, or NULL if the text has another format. */
static json_t *
read_jwks(const char *text)
{
    json_t *document = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    json_t *list = json_object_get(document, "keys");
    if (json_object_get(document, "kty") != NULL) {
        return json_pack("[o]", document);
    }
    list = json_is_array(list) ? json_incref(list) : NULL;
    json_decref(document);
    return list != NULL ? list : read_pem(text);
}

static bool
has_private_key(const char *text, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_object_get(json_array_get(list, i), "d") != NULL) {
            return true;
        }
    }
    return strstr(text, "PRIVATE KEY-----") != NULL;
}

/* Unlike with a provider's keys, one unusable key rejects the file: its owner can correct it. */
static struct keys *
parse_keys(const char *text, char why_out[INPUT_WHY_SIZE])
{
    json_t *list = read_jwks(text);
    json_t *document = json_pack("{sO*}", "keys", list);
    struct keys *keys = keys_read(document);
    const char *why = NULL;
    if (has_private_key(text, list)) {
        why = "has a private key; give the gateway only the public key (openssl pkey -pubout)";
    } else if (keys == NULL) {
        why = "is neither complete PEM nor a JWK set";
    } else if (json_array_size(list) > GATE_OIDC_KEYS_MAX) {
        why = "has too many keys (limit 64)";
    } else if (keys_count(keys) < json_array_size(list)) {
        why = "has a key that is neither RSA with at least 2,048 bits nor P-256, or is not for "
              "signatures";
    }
    json_decref(document);
    json_decref(list);
    if (why != NULL) {
        (void)snprintf(why_out, INPUT_WHY_SIZE, "%s", why);
        keys_free(keys);
        return NULL;
    }
    return keys;
}

static struct keys *
read_file(const char *path, char why_out[INPUT_WHY_SIZE])
{
    struct keys *keys = NULL;
    struct buf text = {0};
    struct input *input = input_open(path, "UTF-8", why_out);
    if (input == NULL) {
        return NULL;
    }
    if (input_read_all(input, GATE_OIDC_ANSWER_MAX, &text)) {
        buf_put_u8(&text, 0);
        keys = parse_keys((const char *)text.data, why_out);
    } else {
        (void)snprintf(why_out, INPUT_WHY_SIZE, "%s", input_failure(input));
    }
    buf_free(&text);
    input_close(input);
    return keys;
}

static bool
is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

struct keys *
key_file_check(struct key_file *file, char why_out[INPUT_WHY_SIZE])
{
    struct stat status = {0};
    int error = stat(file->path, &status) == 0 ? 0 : errno;
    bool has_changed = !file->was_checked || !is_same_file(&status, &file->status);
    file->was_checked = true;
    file->status = status;
    why_out[0] = '\0';
    if (!has_changed) {
        return NULL;
    }
    if (error != 0) {
        (void)snprintf(why_out, INPUT_WHY_SIZE, "cannot be read: %s", strerror(error));
        return NULL;
    }
    if (!S_ISREG(status.st_mode) || status.st_size > GATE_OIDC_ANSWER_MAX) {
        (void)snprintf(why_out, INPUT_WHY_SIZE, "must be a regular file of at most 1 MiB");
        return NULL;
    }
    return read_file(file->path, why_out);
}
