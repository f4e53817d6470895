/*
 * signing: the secrets of webhooks, and signatures in the format of Standard Webhooks.
 *
 * Each consumer has its own secret. It is derived from the key that all HTTP gateways share, the
 * consumer's name, and a version number that increases when the secret is replaced. So the cluster
 * need not store the secret, and quorderctl can print it again.
 *
 * Thread: any.
 */
#ifndef TOOLS_SIGNING_H
#define TOOLS_SIGNING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"

/* The limits for the size of a key file, in bytes. */
enum { SIGNING_KEY_MIN = 16, SIGNING_KEY_MAX = 1024 };

/* The size of a SHA-256 hash in base64, including the NUL. */
enum { SHA256_BASE64_SIZE = 45 };

struct signing_key {
    uint8_t bytes[SIGNING_KEY_MAX];
    size_t size;
};

/* Reads the whole file. A line break at its end is a part of the key. On failure, prints the reason
 * and returns false. */
bool signing_key_read(const char *program, const char *path, struct signing_key *key_out);

struct sha256 signing_secret(const struct signing_key *key, const char *name, uint32_t version);

/* Writes the secret as receivers need it: `whsec_`, followed by the secret in base64. */
enum { SIGNING_SECRET_SIZE = 6 + SHA256_BASE64_SIZE };
void signing_secret_text(const struct sha256 *secret, char out[SIGNING_SECRET_SIZE]);

/* Writes the value of the HTTP header `webhook-signature`. If `version` is 2 or more, the value
 * includes a second signature made with the previous secret, so that receivers can change their
 * secret without losing a request. */
enum { SIGNATURES_SIZE = 2 * (3 + SHA256_BASE64_SIZE) };
void signing_sign(const struct signing_key *key, const char *name, uint32_t version, const char *id,
                  int64_t timestamp_s, struct bytes body, char out[SIGNATURES_SIZE]);

#endif
