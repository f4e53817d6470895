/*
 * secret: the secret that the members of a cluster share, read from a file.
 *
 * The file must be a regular file that only its owner (and root) may read or write. There is one
 * exception, for Kubernetes and systemd: if root owns the file and the node runs as another user,
 * the file may also be readable by its group. This group must be root's group or one of the groups
 * of the node's process. The secret is the content of the file, without the newline that editors
 * add at the end. A carriage return before that newline belongs to the secret.
 *
 * Thread: main, before the node starts; reading the file blocks on disk. secret_prove_join() and
 * secret_check_join() may run on any thread.
 */
#ifndef SERVER_PROCESS_SECRET_H
#define SERVER_PROCESS_SECRET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

#define SECRET_WHY_MAX 512u

struct secret {
    uint8_t data[QO_SECRET_BYTES_MAX];
    uint32_t size; /* 0 if there is no secret. */
};

static inline struct bytes
secret_bytes(const struct secret *secret)
{
    return secret->size == 0 ? BYTES_NONE : bytes_make(secret->data, secret->size);
}

/* Reads the secret from a file. On failure, `why_out` (SECRET_WHY_MAX bytes) describes the problem
 * and the remedy; it never contains the file's content. */
bool secret_read(const char *path, struct secret *secret_out, char *why_out);
/* Like secret_read(), but reads the old secret, which is also accepted from members while the
 * secret is being replaced. If the file is empty, members without a secret are accepted. */
bool secret_read_old(const char *path, struct secret *secret_out, char *why_out);

/* Writes to `out` the proof with which a node that wants to join the cluster shows that it knows
 * the secret. The proof is an HMAC of the node's `address` in hexadecimal, or an empty string if
 * there is no secret. */
enum { SECRET_PROOF_BYTES = 65 };
void secret_prove_join(struct bytes secret, struct bytes address, char out[SECRET_PROOF_BYTES]);
/* Returns whether `proof` is the result of secret_prove_join(). Compares in constant time. */
bool secret_check_join(struct bytes secret, struct bytes address, struct bytes proof);

#endif
