/*
 * forget: erases a person's data from rows that are already written, and lists the orders that were
 * forgotten.
 *
 * order.forget erases the personal data of an order. The erasure has to wait if the order has not
 * reached a final state, or if it has more events than one log entry may rewrite. The store has one
 * row for an order while its erasure waits, and another row once the order is forgotten. The second
 * row remains until retention has removed both the order and its event `@forget`. A new order may
 * get the same id before that. So readers must check in the order's record that this row belongs to
 * the current order.
 *
 * Thread: see each function.
 */
#ifndef STORE_FORGET_H
#define STORE_FORGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "store/index.h"
#include "store/store.h"

/* An order that waits to be forgotten. */
struct store_waiting {
    uint64_t next_version; /* The order's events below this version are already erased. */
    struct bytes actor, reason;
};

/* An order that was forgotten. */
struct store_forgotten {
    uint64_t version, seq; /* Identify the order's event `@forget`. */
    int64_t at;
    /* The order's refusals (stored records of refused operations) up to this number are erased. */
    uint64_t refusals;
};

/* At level 5, retention removed orders whose amendments still had personal data. A cluster that
 * has removed data at that level searches its events once for such amendments. The row with the
 * progress of this search exists from the upgrade until the search has ended. */
struct store_repair {
    uint64_t next_seq, end_seq; /* The events that are left to examine, without `end_seq`. */
};

/* How far the period `forget` of a machine has been applied (apply/forget_due.h). */
struct store_forget_mark {
    uint64_t next_seq; /* 0 if the machine has no mark. */
    uint32_t reclassified;
};

/* -- Writing: the state thread ------------------------------------------------------------- */

/* The number of events that one entry may replace, at most QO_FORGET_EVENTS_MAX. */
uint32_t store_replaced_max(void);
/* Replaces a stored event with the next store_commit(). Until then, reads return the old event. */
void store_replace_event(struct store *store, uint64_t seq, struct bytes event);
/* Writes a row of an attribute index with the next store_commit(). In contrast, store_put_indexed()
 * may delay the write until a later commit (src/store/lists/late.h). */
void store_write_indexed(struct store *store, const struct store_indexed *row);

void store_put_waiting(struct store *store, struct bytes id, const struct store_waiting *waiting);
void store_delete_waiting(struct store *store, struct bytes id);
/* Reads the row as of the last store_commit(). `waiting_out` points into `bytes`. Returns false if
 * the order is not waiting to be forgotten. */
bool store_get_waiting(struct store *store, struct bytes id, struct buf *bytes,
                       struct store_waiting *waiting_out);
void store_put_forgotten(struct store *store, struct bytes id,
                         const struct store_forgotten *forgotten);
/* Reads the row as of the last store_commit(). Returns false if there is none. */
bool store_get_forgotten(struct store *store, struct bytes id,
                         struct store_forgotten *forgotten_out);
void store_delete_forgotten(struct store *store, struct bytes id);

void store_put_forget_mark(struct store *store, uint16_t machine,
                           const struct store_forget_mark *mark);

/* The last event before the digests of the shards became sums that survive an erasure
 * (apply/digest.c). It is 0 if it was never written. */
void store_put_digest_base(struct store *store, uint64_t seq);
uint64_t store_get_digest_base(struct store *store);

/* Writes the row, or deletes it if no events are left. */
void store_put_repair(struct store *store, const struct store_repair *repair);
/* Returns false if there is nothing to repair. The state thread passes NULL as `view`, and reads
 * the row as of the last store_commit(). */
bool store_get_repair(struct store *store, struct store_view *view,
                      struct store_repair *repair_out);
/* Records that the entry erases data that no row of a forgotten order shows. The next cleaning
 * compacts the rewritten events, the indexes and the orders. */
void store_needs_cleaning(struct store *store);

/* -- Reading: the view's thread ------------------------------------------------------------ */

/* Reports whether the order waits to be forgotten. */
bool store_view_is_waiting(struct store_view *view, struct bytes id);
/* Returns false if no order with this id was forgotten. */
bool store_view_get_forgotten(struct store_view *view, struct bytes id,
                              struct store_forgotten *forgotten_out);

struct store_forget_mark store_view_forget_mark(struct store_view *view, uint16_t machine);

/* Iterates over the ids of all waiting orders, or of all forgotten orders. Starts after the id
 * `after`, or at the first id if `after` is BYTES_NONE. An id is valid until the next call. */
enum store_forget_kind { STORE_WAITING, STORE_FORGOTTEN };
struct store_forgets;
struct store_forgets *store_forgets_begin(struct store_view *view, enum store_forget_kind kind,
                                          struct bytes after);
bool store_forgets_next(struct store_forgets *forgets, struct bytes *id_out);
void store_forgets_end(struct store_forgets *forgets);

#endif
