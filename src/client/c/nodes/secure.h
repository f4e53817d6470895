/*
 * secure: TLS for the connections to nodes.
 *
 * The certificate and key files are read for each connection, so that a new certificate needs no
 * restart. The certificate of a node must contain `server_name` if that option is set, and
 * otherwise the host that the client connects to. A node whose certificate is rejected counts as
 * unreachable, and the error message explains why it was rejected.
 *
 * The buffer `out` of struct node always holds plaintext. With TLS, its content is encrypted into
 * the buffer `sealed` once the socket has accepted the previous content of `sealed`. If the
 * connection is lost, all requests that have been encrypted count as sent. The socket may have
 * accepted only a part of `sealed`, but the node executes every request that is complete in this
 * part, and the client does not track which ones these are.
 *
 * Thread: the program's for secure_choose(), the I/O thread for all other functions.
 */
#ifndef CLIENT_NODES_SECURE_H
#define CLIENT_NODES_SECURE_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "quorder.h"

struct node;

/* Strings are "" if they are not set. Without `ca_file`, connections are plain. */
struct secure {
    char ca_file[QO_PATH_MAX], cert_file[QO_PATH_MAX], key_file[QO_PATH_MAX];
    char server_name[QO_ADDRESS_MAX + 1];
};

/* Copies the options. For an option that is NULL, copies its environment variable, such as
 * QUORDER_CA_FILE. Returns false if a string is too long, if only one of `cert_file` and `key_file`
 * is set, or if another option is set without `ca_file`. */
bool secure_choose(const struct qo_options *options, struct secure *out);

/* Starts the handshake of a connection, if it uses TLS. Returns NULL on success, and otherwise the
 * reason for the failure. The reason is valid until this thread calls the function again. */
const char *secure_begin(struct node *node);

/* Decrypts received bytes into the node's buffer `in`. Returns NULL on success, and otherwise the
 * reason why the connection must be closed. The reason is valid until secure_end(). */
const char *secure_receive(struct node *node, struct bytes received);

/* Encrypts `out` into `sealed`, if the handshake is complete and `sealed` is empty. */
void secure_seal(struct node *node);

/* Whether there is something to send now. */
bool secure_has_output(const struct node *node);

void secure_end(struct node *node);

#endif
