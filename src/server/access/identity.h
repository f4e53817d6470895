/*
 * identity: the principal of a connection, with the credential that has proved it. A principal is a
 * named client with its rights (store/principals.h).
 *
 * A connection gets its identity from `hello`, and each of its requests has a reference to it. If a
 * request is forwarded to another member, the identity precedes the client's message.
 *
 * Thread: loop. Memory: reference-counted.
 */
#ifndef SERVER_ACCESS_IDENTITY_H
#define SERVER_ACCESS_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"

struct identity {
    uint32_t users;
    char name[QO_NAME_MAX + 1];
    bool is_root;        /* The client has proved that it knows the cluster's secret. */
    bool has_token;      /* Otherwise a certificate or the secret is the proof. */
    struct sha256 token; /* The hash of the token. */
};

/* The token of a `hello` that this node could not accept yet, because it had not executed a
 * necessary log entry. That entry either adds the token, or raises the cluster's level to 5, the
 * first level with access control. */
struct offered_token {
    bool exists;
    bool is_root; /* The client has proved that it knows the cluster's secret. */
    struct sha256 hash;
    uint64_t changes; /* store_access_changes() when the token was last looked up. */
};

/* `token` may be NULL. */
struct identity *identity_new(struct bytes name, const struct sha256 *token);
struct identity *identity_new_root(void);
/* identity_share() adds a reference and returns its argument. identity_release() removes one. Both
 * accept NULL. */
struct identity *identity_share(struct identity *identity);
void identity_release(struct identity *identity);

/* The first byte of a forwarded message with an identity. No MessagePack object begins with it. */
enum { IDENTITY_MARK = 0xc1 };
void identity_put(struct buf *out, const struct identity *identity);
/* Removes the identity from the start of the message and returns it. Returns NULL if the message
 * has no identity. */
struct identity *identity_take(struct bytes *message);

#endif
