/* See tls/context.h. Thread: any. */
#include "tls/context.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "private.h"

/* Returns an empty passphrase. Without this callback, OpenSSL would ask for one at the terminal. */
static int
return_no_passphrase(char *out, int size, int writing, void *context)
{
    (void)out;
    (void)size;
    (void)writing;
    (void)context;
    return 0;
}

/* Checks whether an editor has saved the file in an encoding that OpenSSL cannot read. Returns a
 * description of the problem, or NULL. */
static const char *
find_wrong_form(const char *path)
{
    uint8_t head[4] = {0};
    FILE *file = fopen(path, "re");
    size_t size = file != NULL ? fread(head, 1, sizeof head, file) : 0;
    if (file != NULL) {
        (void)fclose(file);
    }
    bool has_mark = memcmp(head, "\xef\xbb\xbf", 3) == 0;
    bool is_utf16 = memcmp(head, "\xff\xfe", 2) == 0 || memcmp(head, "\xfe\xff", 2) == 0 ||
                    (size > 1 && (head[0] == 0) != (head[1] == 0));
    return is_utf16   ? "it is UTF-16: save it as ASCII"
           : has_mark ? "it begins with a byte-order mark: save it as ASCII"
                      : NULL;
}

/* Describes why a file cannot be used. Uses the first error in OpenSSL's queue, which is the cause
 * of the later ones. */
static void
explain_file(const char *path, const char *contents, char *why_out)
{
    unsigned long error = ERR_get_error();
    const char *reason = find_wrong_form(path);
    if (reason == NULL) {
        reason = ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error))
                                         : ERR_reason_error_string(error);
    }
    (void)snprintf(why_out, TLS_WHY_MAX, "%.250s: cannot read %s: %s", path, contents,
                   reason != NULL ? reason : "unknown error");
    ERR_clear_error();
}

/* The authorities for clients are searched for issuers too, because a certificate's file usually
 * omits the root. */
static int64_t
read_expiry(SSL_CTX *ssl)
{
    STACK_OF(X509) *chain = NULL;
    STACK_OF(X509) *authorities = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(ssl));
    (void)SSL_CTX_get0_chain_certs(ssl, &chain);
    int64_t own_s = tls_expiry_with_issuers(SSL_CTX_get0_certificate(ssl), authorities);
    int64_t chain_s = tls_earliest_expiry(chain, authorities);
    sk_X509_pop_free(authorities, X509_free);
    ERR_clear_error();
    return own_s < chain_s ? own_s : chain_s;
}

static bool
use_certificate(struct tls_context *context, const struct tls_files *files, char *why_out)
{
    if (SSL_CTX_use_certificate_chain_file(context->ssl, files->cert) != 1) {
        explain_file(files->cert, "a certificate", why_out);
        return false;
    }
    /* Loading fails with an error from OpenSSL's X.509 library if the key does not belong to the
     * certificate. But OpenSSL compares the two only if their keys have the same type. */
    bool loaded = SSL_CTX_use_PrivateKey_file(context->ssl, files->key, SSL_FILETYPE_PEM) == 1;
    if (!loaded && ERR_GET_LIB(ERR_peek_error()) != ERR_LIB_X509) {
        explain_file(files->key, "a private key without a passphrase", why_out);
        return false;
    }
    if (!loaded || SSL_CTX_check_private_key(context->ssl) != 1) {
        ERR_clear_error();
        (void)snprintf(why_out, TLS_WHY_MAX, "%.200s is not the private key of %.200s", files->key,
                       files->cert);
        return false;
    }
    return true;
}

static bool
use_authorities(struct tls_context *context, const char *path, char *why_out)
{
    if (SSL_CTX_load_verify_file(context->ssl, path) != 1) {
        explain_file(path, "CA certificates", why_out);
        return false;
    }
    return true;
}

static struct tls_context *
new_context(const SSL_METHOD *method)
{
    static _Atomic uint64_t created;
    struct tls_context *context = mem_zalloc(sizeof *context);
    context->serial = atomic_fetch_add(&created, 1);
    ERR_clear_error();
    context->ssl = SSL_CTX_new(method);
    QO_ASSERT(context->ssl != NULL);
    int ok = SSL_CTX_set_min_proto_version(context->ssl, TLS1_3_VERSION) == 1;
    /* Turns session tickets off: a resumed session would skip the check of the client's
     * certificate. */
    ok = ok && SSL_CTX_set_num_tickets(context->ssl, 0) == 1;
    /* Trusts each authority in the file, even one whose own issuer is missing, as curl does. */
    ok = ok && X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context->ssl),
                                           X509_V_FLAG_PARTIAL_CHAIN) == 1;
    QO_ASSERT(ok);
    (void)SSL_CTX_set_session_cache_mode(context->ssl, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_mode(context->ssl, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_default_passwd_cb(context->ssl, return_no_passphrase);
    return context;
}

struct tls_context *
tls_context_for_server(const struct tls_files *files, char *why_out)
{
    QO_PRE(files->cert != NULL && files->key != NULL);
    struct tls_context *context = new_context(TLS_server_method());
    if (!use_certificate(context, files, why_out) ||
        (files->ca != NULL && !use_authorities(context, files->ca, why_out))) {
        tls_context_free(context);
        return NULL;
    }
    context->expiry_s = read_expiry(context->ssl);
    SSL_CTX_set_verify(context->ssl, files->ca != NULL ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    return context;
}

struct tls_context *
tls_context_for_client(const struct tls_files *files, char *why_out)
{
    QO_PRE(files->ca != NULL && (files->cert == NULL) == (files->key == NULL));
    struct tls_context *context = new_context(TLS_client_method());
    if (!use_authorities(context, files->ca, why_out) ||
        (files->cert != NULL && !use_certificate(context, files, why_out))) {
        tls_context_free(context);
        return NULL;
    }
    SSL_CTX_set_verify(context->ssl, SSL_VERIFY_PEER, NULL);
    return context;
}

struct tls_context *
tls_context_unverified(void)
{
    struct tls_context *context = new_context(TLS_client_method());
    SSL_CTX_set_verify(context->ssl, SSL_VERIFY_NONE, NULL);
    return context;
}

void
tls_context_free(struct tls_context *context)
{
    if (context != NULL) {
        SSL_CTX_free(context->ssl);
        mem_free(context);
    }
}

int64_t
tls_context_expiry_s(const struct tls_context *context)
{
    return context->expiry_s;
}

void
tls_context_export(const struct tls_context *context, struct tls_pair *pair_out)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_CTX_get0_chain_certs(context->ssl, &chain);
    tls_write_pair(SSL_CTX_get0_certificate(context->ssl), chain,
                   SSL_CTX_get0_privatekey(context->ssl), pair_out);
}

void
tls_trust_directory(void *ssl_context, const char *directory)
{
    (void)X509_STORE_load_path(SSL_CTX_get_cert_store(ssl_context), directory);
}

bool
tls_trust_file(void *ssl_context, const char *path)
{
    X509_STORE *own = ssl_context == NULL ? X509_STORE_new() : NULL;
    X509_STORE *store = ssl_context == NULL ? own : SSL_CTX_get_cert_store(ssl_context);
    bool is_loaded = store != NULL && X509_STORE_load_file(store, path) == 1 &&
                     X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1;
    X509_STORE_free(own);
    ERR_clear_error();
    return is_loaded;
}

bool
tls_expect_server(void *ssl_context, const char *host, const char *ca_file)
{
    X509_VERIFY_PARAM *checks = SSL_CTX_get0_param(ssl_context);
    bool is_set = (X509_VERIFY_PARAM_set1_ip_asc(checks, host) == 1 ||
                   X509_VERIFY_PARAM_set1_host(checks, host, 0) == 1) &&
                  (ca_file != NULL ? SSL_CTX_load_verify_file(ssl_context, ca_file)
                                   : SSL_CTX_set_default_verify_paths(ssl_context)) == 1;
    ERR_clear_error();
    return is_set;
}
