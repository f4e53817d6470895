/*
 * private: the fields of `struct tls_context`, for stream.c. Thread: any.
 */
#ifndef TLS_PRIVATE_H
#define TLS_PRIVATE_H

#include <openssl/types.h>
#include <stdint.h>

struct tls_context {
    SSL_CTX *ssl;     /* Reference-counted by OpenSSL: each stream has a reference. */
    int64_t expiry_s; /* When the certificate expires, in Unix seconds; 0 if there is none. */
};

#endif
