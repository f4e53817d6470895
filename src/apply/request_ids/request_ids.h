/*
 * request_ids: recognises a repeated command.
 *
 * Thread: state.
 */
#ifndef APPLY_REQUEST_IDS_H
#define APPLY_REQUEST_IDS_H

#include "state.h"

/* -- request_ids.c ------------------------------------------------------------------------- */

/* The fingerprint of a request id, as records and pages keep it. */
uint32_t request_fingerprint(struct bytes request_id);

/* The earlier use of a request id. */
struct request_use {
    uint64_t seq;        /* The order's first event with this request id. */
    uint64_t version;    /* That event's version. */
    uint64_t undoes;     /* That event's `undoes`. */
    uint32_t epoch;      /* That event's epoch. */
    uint64_t first;      /* The seq of the first event of the command that used the id. */
    uint16_t operations; /* The number of operations of that command. */
    struct content_digest content;
};
/* Reports whether an event of the order has this request id. `fingerprint` is the id's
 * request_fingerprint(). If no event has the id, `collisions_out` gets the versions whose request
 * ids have the same fingerprint. This list is nearly always empty. If it has
 * QO_FINGERPRINT_SHARED_MAX or more versions, which cannot happen by chance, the function returns
 * true with a `use_out` that matches no command. The request id is then refused as reused. Versions
 * whose events were removed are omitted; if no other version remains, the list has the last one. */
bool request_id_find(struct apply *apply, struct bytes id, uint32_t shard,
                     const struct order_record *record, struct bytes request_id,
                     uint32_t fingerprint, struct request_use *use_out,
                     struct versions *collisions_out);
/* Reports whether the record and the cache prove that no version of the order has the fingerprint.
 * request_id_find() then does not read the store. */
bool request_id_in_memory(struct apply *apply, struct bytes id, const struct order_record *record,
                          uint32_t fingerprint);
/* Writes the fingerprints that no longer fit into the order's record to pages and rows, where
 * request_id_find() can find them. */
void request_id_spill(struct apply *apply, const struct change *change);

/* Deletes the record of an order that has ended, and all rows of its request ids. */
void request_ids_drop(struct apply *apply, struct bytes id, uint32_t shard,
                      const struct order_record *record);

/* -- request_content.c --------------------------------------------------------------------- */

/* Returns the content hash to store in the event of one operation of a batch. If a later command
 * has the same request id, this hash shows whether it also has the same content. */
struct content_digest request_event_content(struct apply *apply, const struct command *command,
                                            const struct operation *operation);
/* Reports whether the command has the same content as the one that used its request id before. */
bool request_content_equal(struct apply *apply, const struct command *command,
                           const struct request_use *use);

/* -- undone.c ------------------------------------------------------------------------------ */

/* Reports whether the command's events of this order were undone. `cost_before` is the cost at the
 * start of the group, which limits the events that all its calls read. */
bool request_is_undone(struct apply *apply, struct bytes id, uint32_t shard,
                       const struct order_record *record, const struct request_use *use,
                       uint64_t cost_before);

#endif
