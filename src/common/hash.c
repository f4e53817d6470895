/* See common/hash.h. Thread: any; pure. */
#include "common/hash.h"

#define OPENSSL_API_COMPAT 10101 /* For SHA256_Init(). */
#define XXH_INLINE_ALL

#include <isa-l/crc.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <xxhash.h>

#include "common/assert.h"

uint64_t
hash_xxh64(struct bytes bytes)
{
    return XXH64(bytes.data, bytes.size, 0);
}

uint64_t
hash_xxh3(struct bytes bytes)
{
    return XXH3_64bits(bytes.data, bytes.size);
}

uint32_t
hash_crc32c_more(uint32_t crc, struct bytes bytes)
{
    QO_PRE(bytes.size <= INT32_MAX);
    /* CRC-32C inverts the value before and after the calculation. crc32_iscsi() leaves this to its
     * caller. Its data parameter is not const, but the function only reads the data. */
    union {
        const uint8_t *borrowed;
        unsigned char *parameter;
    } data = {.borrowed = bytes.data};
    return ~crc32_iscsi(data.parameter, (int)bytes.size, ~crc);
}

uint32_t
hash_crc32c(struct bytes bytes)
{
    return hash_crc32c_more(0, bytes);
}

/* Uses OpenSSL's low-level SHA256 functions instead of its EVP interface. EVP allocates, clears and
 * frees a context for each hash, which would add a third to the time for hashing an event. */
struct sha256
hash_sha256_parts(const struct bytes *parts, size_t count)
{
    struct sha256 hash;
    SHA256_CTX context;
    int ok = SHA256_Init(&context);
    for (size_t i = 0; i < count; i++) {
        ok = ok && SHA256_Update(&context, parts[i].data, parts[i].size);
    }
    ok = ok && SHA256_Final(hash.bytes, &context);
    QO_ASSERT(ok);
    return hash;
}

struct sha256
hash_sha256(struct bytes bytes)
{
    return hash_sha256_parts(&bytes, 1);
}

/* A pointer to struct sha256_stream is really a pointer to OpenSSL's context. So the struct needs
 * no definition, and common/hash.h does not include OpenSSL's headers. */
struct sha256_stream *
hash_stream_begin(void)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    QO_ASSERT(context != NULL);
    int ok = EVP_DigestInit_ex2(context, EVP_sha256(), NULL);
    QO_ASSERT(ok);
    return (struct sha256_stream *)context;
}

void
hash_stream_add(struct sha256_stream *stream, struct bytes bytes)
{
    int ok = EVP_DigestUpdate((EVP_MD_CTX *)stream, bytes.data, bytes.size);
    QO_ASSERT(ok);
}

struct sha256
hash_stream_end(struct sha256_stream *stream)
{
    struct sha256 hash;
    int ok = EVP_DigestFinal_ex((EVP_MD_CTX *)stream, hash.bytes, NULL);
    QO_ASSERT(ok);
    EVP_MD_CTX_free((EVP_MD_CTX *)stream);
    return hash;
}

struct sha256
hash_hmac_sha256(struct bytes key, const struct bytes *parts, size_t count)
{
    struct sha256 hash;
    size_t size = 0;
    char digest[] = "SHA256";
    OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string("digest", digest, 0), OSSL_PARAM_END};
    QO_PRE(key.size > 0);
    EVP_MAC *mac = EVP_MAC_fetch(NULL, "HMAC", NULL);
    EVP_MAC_CTX *context = mac != NULL ? EVP_MAC_CTX_new(mac) : NULL;
    int ok = context != NULL && EVP_MAC_init(context, key.data, key.size, params);
    for (size_t i = 0; i < count; i++) {
        ok = ok && EVP_MAC_update(context, parts[i].data, parts[i].size);
    }
    ok = ok && EVP_MAC_final(context, hash.bytes, &size, sizeof hash.bytes);
    QO_ASSERT(ok && size == sizeof hash.bytes);
    EVP_MAC_CTX_free(context);
    EVP_MAC_free(mac);
    return hash;
}

bool
hash_equal_secret(const struct sha256 *a, const struct sha256 *b)
{
    return CRYPTO_memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

struct digest
hash_digest(struct digest previous, struct bytes bytes)
{
    /* XXH3(previous || XXH3(bytes)): hashing in two steps avoids the need for XXH3's streaming
     * interface. */
    XXH128_canonical_t links[2];
    struct digest digest;
    static_assert(sizeof links[0] == sizeof digest, "a digest is one XXH128");
    memcpy(&links[0], previous.bytes, sizeof links[0]);
    XXH128_canonicalFromHash(&links[1], XXH3_128bits(bytes.data, bytes.size));
    XXH128_canonicalFromHash(&links[0], XXH3_128bits(links, sizeof links));
    memcpy(digest.bytes, &links[0], sizeof digest.bytes);
    return digest;
}

void
hash_hex(struct bytes bytes, char *out)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < bytes.size; i++) {
        out[2 * i] = digits[bytes.data[i] >> 4];
        out[2 * i + 1] = digits[bytes.data[i] & 15];
    }
    out[2 * bytes.size] = '\0';
}

static int
digit_of(uint8_t character)
{
    return character >= '0' && character <= '9'   ? character - '0'
           : character >= 'a' && character <= 'f' ? character - 'a' + 10
           : character >= 'A' && character <= 'F' ? character - 'A' + 10
                                                  : -1;
}

bool
hash_from_hex(struct bytes text, uint8_t *out, size_t size)
{
    if (text.size != 2 * size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        int high = digit_of(text.data[2 * i]), low = digit_of(text.data[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}
