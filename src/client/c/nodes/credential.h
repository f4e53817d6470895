/*
 * credential: the token that a client presents to each node.
 *
 * A credential is either the token itself, or the path of a file that contains it. The file is read
 * for each connection, so that a new token needs no restart.
 *
 * Thread: credential_choose() runs on the program's thread, and credential_read() on the I/O
 * thread.
 */
#ifndef CLIENT_NODES_CREDENTIAL_H
#define CLIENT_NODES_CREDENTIAL_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "quorder.h"

struct credential {
    char text[QO_TOKEN_MAX + 1]; /* "" if the file has the token, or there is no token. */
    char file[QO_PATH_MAX];      /* "" if there is no file. */
};

/* Copies the token or the path of its file from the options, or from the environment if the options
 * have neither. Returns false if the token or the path is too long, or if the options have both. */
bool credential_choose(const struct qo_options *options, struct credential *out);

/* Copies the current token into `out`, or "" if there is none. Returns NULL on success, or the
 * reason why the token cannot be read. */
const char *credential_read(const struct credential *source, char out[QO_TOKEN_MAX + 1]);

#endif
