/*
 * context: the certificate and the rules that new TLS connections use.
 *
 * A context never changes. To use other files, create another context. Connections keep using the
 * context that they began with, even after tls_context_free(). All contexts accept only TLS 1.3.
 *
 * Thread: any; the functions that read files block on the disk.
 */
#ifndef TLS_CONTEXT_H
#define TLS_CONTEXT_H

#include <stdbool.h>
#include <stdint.h>

#define TLS_WHY_MAX 512u /* The size of a `why_out`, which receives the reason for a failure. */

enum { TLS_NAME_MAX = 64 }; /* Bytes of a common name: the limit of X.509. */

struct tls_context;
struct tls_pair;

/* Names of PEM files. */
struct tls_files {
    const char *cert; /* The certificate, then the intermediate ones up to the CA. */
    const char *key;  /* Its private key, without a passphrase. */
    const char *ca;   /* The authorities (CAs) trusted to sign for the other side: roots or not. */
};

/* Creates a context for the side that accepts connections. `cert` and `key` are required. With
 * `ca`, certificates of clients are verified: a client with an invalid certificate is rejected, a
 * client without one is accepted. Returns NULL on failure. An expired `cert` is not a failure. */
struct tls_context *tls_context_for_server(const struct tls_files *files, char *why_out);

/* Creates a context for a client that verifies the server. `ca` is required; `cert` and `key` must
 * both be set or both be NULL. Returns NULL on failure. */
struct tls_context *tls_context_for_client(const struct tls_files *files, char *why_out);

/* Creates a context for a client that authenticates the server by other means. The client accepts
 * any certificate and sends none. */
struct tls_context *tls_context_unverified(void);

/* NULL is ignored. */
void tls_context_free(struct tls_context *context);

/* Returns the earliest expiry in the chain of a server's context, in seconds since the Unix epoch.
 * The chain consists of the certificates in `cert`, and of their issuers in `ca`. */
int64_t tls_context_expiry_s(const struct tls_context *context);

/* Writes the certificates and the key of a server's context as PEM, for another TLS library. Free
 * them with tls_pair_free() (tls/issue.h). */
void tls_context_export(const struct tls_context *context, struct tls_pair *pair_out);

/* Makes an SSL_CTX of another library, such as libcurl, also trust the authorities in a directory
 * that `openssl rehash` has prepared. They are read on demand. */
void tls_trust_directory(void *ssl_context, const char *directory);
/* Likewise for the authorities in a file, which need not be roots. Returns false if it has none.
 * With NULL for `ssl_context`, only checks the file. */
bool tls_trust_file(void *ssl_context, const char *path);

/* Makes a client's SSL_CTX of another library accept only certificates for `host`, a name or an IP
 * address, from the authorities in `ca_file`, or from those of the system if it is NULL. Returns
 * false if the file cannot be read. */
bool tls_expect_server(void *ssl_context, const char *host, const char *ca_file);

#endif
