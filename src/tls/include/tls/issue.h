/*
 * issue: creates a certificate authority (CA) and certificates that it signs, for users who have no
 * CA of their own.
 *
 * Keys are ECDSA with the curve P-256: a signature takes 30 us, a fiftieth of the time with an RSA
 * key of the same strength. Certificates are valid from one day before their creation, because
 * clocks may differ, until TLS_VALID_DAYS after their creation, but never longer than their
 * authority. An authority lasts TLS_CA_VALID_DAYS.
 *
 * Thread: any.
 */
#ifndef TLS_ISSUE_H
#define TLS_ISSUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "tls/context.h"

enum { TLS_VALID_DAYS = 365, TLS_CA_VALID_DAYS = 3653, TLS_HOSTS_MAX = 64, TLS_HOST_MAX = 253 };

struct tls_pair {
    struct buf cert, key; /* PEM. */
    int64_t expiry_s;     /* Of the first certificate, in seconds since the Unix epoch. */
};
void tls_pair_free(struct tls_pair *pair);

/* Creates an authority. `now_s` is the time in seconds since the Unix epoch. */
void tls_issue_ca(int64_t now_s, struct tls_pair *ca_out);

/* Creates a certificate that both servers and clients can use. `name` is its common name, `hosts`
 * are host names or IP addresses. `ca` is from tls_issue_ca(), or another authority. Returns false
 * if the authority has expired, it or a host is invalid, there are more than TLS_HOSTS_MAX hosts,
 * or the name does not have 1 to TLS_NAME_MAX bytes. `why_out` (TLS_WHY_MAX bytes) then receives
 * the reason. */
bool tls_issue(const struct tls_pair *ca, const char *name, const char *const *hosts,
               size_t hosts_count, int64_t now_s, struct tls_pair *pair_out, char *why_out);

/* The subject alternative names of a certificate. */
struct tls_hosts {
    char items[TLS_HOSTS_MAX][TLS_HOST_MAX + 1]; /* Hosts that tls_issue() accepts. */
    size_t count;
    /* The remaining names, such as URIs, for a message. A space precedes each. */
    struct buf others;
};
void tls_hosts_free(struct tls_hosts *hosts);

/* Reads the first certificate in `pem`. If there is none, returns false and no hosts. */
bool tls_read_hosts(const struct buf *pem, struct tls_hosts *hosts_out);

#endif
