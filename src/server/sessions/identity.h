/*
 * identity: the principal as which a connection has authenticated, and the credential that it used.
 * A principal is a named client with its rights (store/principals.h).
 *
 * A connection gets its identity from `hello`, and each of its requests has a reference to it. When
 * a node forwards a request to another member, it puts the encoded identity in front of the
 * client's message.
 *
 * Thread: loop. Memory: reference-counted.
 */
#ifndef SERVER_SESSIONS_IDENTITY_H
#define SERVER_SESSIONS_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"

struct identity {
    uint32_t users;
    char name[QO_NAME_MAX + 1];
    bool is_root;        /* The client has proved that it knows the cluster's secret. */
    bool has_token;      /* If false, the client authenticated by certificate or secret. */
    struct sha256 token; /* The hash of the token. */
};

/* A token that a client sent in `hello`, but that this node could not accept yet. The node first
 * has to execute the log entry that adds the token, or the one that raises the cluster's level to
 * 5, the first level with access control. */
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
