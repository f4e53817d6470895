/* See signing.h. Thread: any. */
#include "tools/signing.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"

bool
signing_key_read(const char *program, const char *path, struct signing_key *key_out)
{
    uint8_t bytes[SIGNING_KEY_MAX + 1];
    FILE *file = fopen(path, "rb");
    size_t size = file != NULL ? fread(bytes, 1, sizeof bytes, file) : 0;
    if (file == NULL || ferror(file) != 0) {
        fprintf(stderr, "%s: cannot read %s: %s\n", program, path, strerror(errno));
        if (file != NULL) {
            (void)fclose(file);
        }
        return false;
    }
    (void)fclose(file);
    if (size < SIGNING_KEY_MIN || size > SIGNING_KEY_MAX) {
        fprintf(stderr, "%s: the key in %s must have %d to %d bytes\n", program, path,
                SIGNING_KEY_MIN, SIGNING_KEY_MAX);
        return false;
    }
    memcpy(key_out->bytes, bytes, size);
    key_out->size = size;
    return true;
}

struct sha256
signing_secret(const struct signing_key *key, const char *name, uint32_t version)
{
    char number[16];
    (void)snprintf(number, sizeof number, ".%u", version);
    const struct bytes parts[] = {bytes_text(name), bytes_text(number)};
    QO_PRE(key->size >= SIGNING_KEY_MIN && version > 0);
    return hash_hmac_sha256(bytes_make(key->bytes, key->size), parts, 2);
}

void
signing_secret_text(const struct sha256 *secret, char out[SIGNING_SECRET_SIZE])
{
    memcpy(out, "whsec_", 6);
    (void)EVP_EncodeBlock((uint8_t *)out + 6, secret->bytes, sizeof secret->bytes);
}

void
signing_sign(const struct signing_key *key, const char *name, uint32_t version, const char *id,
             int64_t timestamp_s, struct bytes body, char out[SIGNATURES_SIZE])
{
    char seconds[32];
    (void)snprintf(seconds, sizeof seconds, ".%lld.", (long long)timestamp_s);
    const struct bytes parts[] = {bytes_text(id), bytes_text(seconds), body};
    for (uint32_t used = version; used > 0 && used + 1 >= version; used--) {
        struct sha256 secret = signing_secret(key, name, used);
        struct sha256 signature =
            hash_hmac_sha256(bytes_make(secret.bytes, sizeof secret.bytes), parts, 3);
        if (used < version) {
            *out++ = ' ';
        }
        memcpy(out, "v1,", 3);
        (void)EVP_EncodeBlock((uint8_t *)out + 3, signature.bytes, sizeof signature.bytes);
        out += strlen(out);
    }
}
