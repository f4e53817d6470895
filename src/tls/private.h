/*
 * private: declarations that the files of this module share. Thread: any.
 */
#ifndef TLS_PRIVATE_H
#define TLS_PRIVATE_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

struct tls_context {
    SSL_CTX *ssl;     /* Reference-counted by OpenSSL: each stream has a reference. */
    int64_t expiry_s; /* See tls_context_expiry_s(). */
    uint64_t serial;  /* Distinguishes the contexts of a process. */
};

/* Returns the earliest expiry of `certificate` and of its issuers among `candidates`, which may be
 * NULL. In Unix seconds. */
int64_t tls_expiry_with_issuers(X509 *certificate, const STACK_OF(X509) * candidates);

/* The same for all certificates of `chain`. Returns INT64_MAX if `chain` is empty or NULL. */
int64_t tls_earliest_expiry(const STACK_OF(X509) * chain, const STACK_OF(X509) * candidates);

struct tls_pair;

/* Appends a certificate, the certificates of `chain` (may be NULL) and a key to `pair_out`. */
void tls_write_pair(X509 *certificate, const STACK_OF(X509) * chain, EVP_PKEY *key,
                    struct tls_pair *pair_out);

#endif
