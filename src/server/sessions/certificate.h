/*
 * certificate: the certificate that this node uses for TLS, read again when its files change.
 *
 * Every QO_TLS_FILES_MS a thread of libuv's pool checks whether the contents of the files have
 * changed. If so, new connections use the new contents. If the new contents are invalid, for
 * example because the certificate was replaced but its key has not been replaced yet, the node
 * continues to use the old contents and logs `certificate_unusable`.
 *
 * Thread: loop.
 */
#ifndef SERVER_SESSIONS_CERTIFICATE_H
#define SERVER_SESSIONS_CERTIFICATE_H

#include <stdint.h>

#include "node.h"

/* Reads the files and watches them. Returns NULL if the node has no certificate. Ends the process
 * if the files are invalid. */
struct certificate *certificate_open(struct node *node);

/* Returns the context for new connections. It is valid until the end of this loop iteration. */
const struct tls_context *certificate_context(const struct certificate *certificate);

#endif
