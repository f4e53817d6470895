/*
 * accounts: sums up the connections and the usage of each client, for the metrics and for the limit
 * of connections.
 *
 * A connection belongs to the account of its principal. Without a principal, it belongs to the
 * account of the name in its `hello`, which may be empty.
 *
 * Limit: QO_ACCOUNTS_MAX. Then a new account replaces the least recently used one that has no
 * connections. If there is none, the client shares the account ACCOUNT_OTHER. Thread: loop.
 */
#ifndef SERVER_SESSIONS_ACCOUNTS_H
#define SERVER_SESSIONS_ACCOUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/limits.h"

#define ACCOUNT_OTHER "(other)"

/* Sums over answered requests. */
struct usage {
    uint64_t requests;
    uint64_t operations; /* One for each request, or for each operation of a batch. */
    uint64_t time_us;    /* From arrival to answer, without requests that have `wait_ms`. */
    uint64_t answer_bytes;
    uint64_t overloaded; /* Answers with this error. */
};

struct account {
    char principal[QO_NAME_MAX + 1], name[QO_NAME_MAX + 1]; /* At most one is not empty. */
    uint32_t connections;
    uint64_t last_join; /* The value of `joins` when a connection last joined. */
    struct usage usage;
};

/* A zeroed struct has no accounts. */
struct accounts {
    struct account items[QO_ACCOUNTS_MAX];
    uint32_t count;
    uint64_t joins;
};

/* Counts a connection for its account, and returns that. The caller later decrements
 * `connections`; until then, the account stays valid. */
struct account *accounts_join(struct accounts *accounts, const char *principal, const char *name);
/* Returns the account with the most connections. There must be one. */
const struct account *accounts_largest(const struct accounts *accounts);
bool account_is_shared(const struct account *account);

void usage_add(struct usage *sum, const struct usage *more);

#endif
