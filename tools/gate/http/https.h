/*
 * https: the certificate with which the gateway serves HTTPS, read again when its files change.
 *
 * The files are checked as a node checks its own (tls/watch.h). While changed files are invalid,
 * the old certificate stays in use. Open connections are not affected by a change.
 *
 * A process has one certificate, because GnuTLS passes no context to its callback.
 *
 * Thread: main, except where noted.
 */
#ifndef GATE_HTTP_HTTPS_H
#define GATE_HTTP_HTTPS_H

#include <gnutls/abstract.h>
#include <stdbool.h>
#include <stdint.h>

/* The default ciphers of GnuTLS, without TLS 1.0 and 1.1 (RFC 8996). */
#define HTTPS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

/* Reads the files. Returns false after printing the reason. */
bool https_open(const char *cert_file, const char *key_file);

/* Reads the files again, and uses them if they have changed. */
void https_tick(void);

/* Call it after the server has stopped. */
void https_close(void);

/* Gives GnuTLS the current certificate for a handshake. Thread: any. */
gnutls_certificate_retrieve_function3 https_choose_certificate;

/* Returns the earliest expiry in the certificate's chain, in Unix seconds. Thread: any. */
int64_t https_expiry_s(void);

#endif
