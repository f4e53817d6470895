/*
 * principals: the names, rights and tokens of clients. A principal is a service or a person for
 * which access control defines rights. The store has a row for each principal, and keeps all of
 * them in memory.
 *
 * A principal in memory never changes: a new version replaces it, and the old one lives until its
 * last user releases it. The state thread writes. Other threads see a change as soon as it is
 * executed, maybe before it is written to the store. That is safe, because the change is committed
 * in the log and cannot be lost.
 *
 * Thread: any, except where noted.
 */
#ifndef STORE_PRINCIPALS_H
#define STORE_PRINCIPALS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"
#include "common/right.h"

struct store;

struct principal {
    struct bytes name;
    uint32_t rights; /* Bits of enum right. */
    uint32_t roles_count, machines_count, tokens_count;
    struct bytes roles[QO_PRINCIPAL_NAMES_MAX];    /* Sorted, without duplicates. */
    struct bytes machines[QO_PRINCIPAL_NAMES_MAX]; /* Sorted, too. If empty: all machines. */
    struct sha256 tokens[QO_PRINCIPAL_TOKENS_MAX]; /* The hashes of the tokens. */
    /* The position in `tokens`, counted from 1, of the token that was added last. It is 0 if there
     * are fewer than two tokens, or if the newest is unknown, as it always is below LEVEL_6. */
    uint8_t newest_token;
};

/* The principal of clients that know the cluster's secret. It has every right and no role, and is
 * not in the store. */
extern const struct principal principal_root;

/* Reports whether access control is on. */
bool store_access_on(const struct store *store);
/* Returns the number of changes since the store was opened. A principal that is written or removed
 * is a change, and so is turning access control on or off. */
uint64_t store_access_changes(const struct store *store);

/* These two functions find a principal by its name, or by the hash of one of its tokens. They
 * return NULL if there is no such principal. Release the result with principal_release(). */
const struct principal *store_find_principal(struct store *store, struct bytes name);
const struct principal *store_principal_of_token(struct store *store, const struct sha256 *token);
/* Returns the first principal whose name sorts after `name`, or NULL. If `name` is BYTES_NONE,
 * returns the first of all principals. */
const struct principal *store_next_principal(struct store *store, struct bytes name);
void principal_release(const struct principal *principal);

/* Reports whether the principal may use orders of the machine. */
bool principal_covers(const struct principal *principal, struct bytes machine);
bool principal_has_token(const struct principal *principal, const struct sha256 *token);

/* -- Thread: state ------------------------------------------------------------------------- */

uint32_t store_principals_count(const struct store *store);
/* The same as store_find_principal(), but the result must not be released. It is valid until the
 * next write. */
const struct principal *store_peek_principal(const struct store *store, struct bytes name);
/* Writes a principal, or replaces the one of the same name. Copies `principal`. */
void store_put_principal(struct store *store, const struct principal *principal);
void store_remove_principal(struct store *store, struct bytes name);
void store_set_access(struct store *store, bool on);
/* Removes the tokens of all principals. Used when a cluster is restored from a backup. */
void store_drop_tokens(struct store *store);

/* -- Audit records ------------------------------------------------------------------------- */

struct store_view;

/* Each series keeps its newest QO_AUDIT_MAX records, so that one never displaces another. The
 * values are stored in keys. */
enum audit_series { AUDIT_GENERAL = 0, AUDIT_CAPACITIES = 1, AUDIT_BATCHES = 2, AUDIT_SERIES };

/* Stores an audit record (apply/audit.h), and may remove the oldest one of its series. The serials
 * of a series are consecutive from 1. Thread: state. */
void store_put_audit(struct store *store, enum audit_series series, uint64_t serial,
                     struct bytes record);
/* The serial of the newest record, or 0. Thread: state. */
uint64_t store_last_audit(struct store *store, enum audit_series series);
/* Finds the first record whose serial is at least `from`, and appends it to `out`. Returns its
 * serial, or 0 if there is no such record. */
uint64_t store_view_get_audit(struct store_view *view, enum audit_series series, uint64_t from,
                              struct buf *out);

#endif
