/* See page.h. Thread: page_make_policy(): main; page_get(): that of the HTTP request. */
#include "page.h"

#include <openssl/evp.h>
#include <stdio.h>

#include "builtin.h"
#include "common/assert.h"
#include "common/hash.h"
#include "gate.h"
#include "tools/signing.h"

enum { POLICY_SIZE = 512, HASH_SIZE = SHA256_BASE64_SIZE };

/* Hashes the part of the page between the tags `begin` and `end` with SHA-256, and writes the hash
 * to `out` in base64. Each of the tags occurs only once in the page. */
static void
hash_between(const char *begin, const char *end, char out[HASH_SIZE])
{
    const char *from = strstr((const char *)builtin_page, begin);
    QO_ASSERT(from != NULL);
    from += strlen(begin);
    const char *to = strstr(from, end);
    QO_ASSERT(to != NULL);
    struct sha256 hash = hash_sha256(bytes_make(from, (size_t)(to - from)));
    (void)EVP_EncodeBlock((uint8_t *)out, hash.bytes, sizeof hash.bytes);
}

char *
page_make_policy(void)
{
    char style[HASH_SIZE];
    char script[HASH_SIZE];
    char *policy = mem_alloc(POLICY_SIZE);
    hash_between("<style>", "</style>", style);
    hash_between("<script>", "</script>", script);
    int size = snprintf(policy, POLICY_SIZE,
                        "default-src 'none'; style-src 'sha256-%s'; script-src 'sha256-%s'; "
                        "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
                        "frame-ancestors 'none'",
                        style, script);
    QO_ASSERT(size > 0 && size < POLICY_SIZE);
    return policy;
}

enum MHD_Result
page_get(struct exchange *exchange)
{
    return exchange_text(exchange, "text/html; charset=utf-8", exchange->gate->page_policy,
                         bytes_make(builtin_page, sizeof builtin_page - 1), MHD_RESPMEM_PERSISTENT);
}
