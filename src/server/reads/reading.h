/*
 * reading: one read in progress on a reader thread, and the helper functions that the read methods
 * of the protocol share.
 *
 * Thread: reader.
 */
#ifndef SERVER_READS_READING_H
#define SERVER_READS_READING_H

#include "common/limits.h"
#include "readers.h"
#include "wire/response.h"

/* The number of bytes that a response with a list reserves for the fields after the list, which
 * include a cursor. */
enum { READING_END_ROOM = WIRE_LIST_END_MAX + QO_CURSOR_MAX };

struct reading {
    struct read_job *job;
    struct store *store;
    struct store_view *view;
    const struct registry *registry;
    const struct wire_request *wire;
    struct buf *out;
    uint64_t applied_seq;
    struct buf record; /* The record that was read last. */
};

struct reading reading_begin(struct read_job *job, struct store *store, struct store_view *view);
void reading_end(struct reading *reading);

/* These functions replace the response by an error. `not_found` becomes `unavailable` if this node
 * may be missing log entries, because the object may then exist on other nodes. */
void reading_fail(struct reading *reading, const struct wire_failure *failure);
void reading_fail_not_found(struct reading *reading, const char *what);
void reading_fail_field(struct reading *reading, const char *field, const char *message);
/* Replaces the response by an error about an attribute. If the machine has no attribute of this
 * name, the message says so. Otherwise the message is the name followed by `why`, such as "is not
 * indexed". */
void reading_fail_attribute(struct reading *reading, const struct wire_failure *failure,
                            uint16_t machine, struct bytes attribute, const char *why);

/* Returns whether the client may see orders of the machine. */
bool reading_covers(const struct reading *reading, struct bytes machine);
/* Like reading_covers(), but if the client may not see them, replaces the response by an error. */
bool reading_admits(struct reading *reading, struct bytes machine);
/* Like reading_admits(), for the machine of an order. Returns true if the order does not exist. */
bool reading_admits_order(struct reading *reading, struct bytes id);

/* Returns the machine definition with this number, which a stored record refers to. Ends the
 * process if the definition is missing. */
const struct definition *reading_definition(const struct reading *reading, uint16_t number);
/* Decodes an order's record. Ends the process if it is corrupt. */
void reading_decode(struct bytes id, struct bytes encoded, struct order_record *record_out);
/* Returns false if the order does not exist. The record points into reading->record. */
bool reading_get_record(struct reading *reading, struct bytes id, struct order_record *record_out);
/* Like reading_get_record(), but renders the order for the response. */
bool reading_get_order(struct reading *reading, struct bytes id, struct wire_order *order_out);
struct wire_order reading_render_order(const struct reading *reading, struct bytes id,
                                       const struct order_record *record);
/* Appends an order to a list. Returns false and appends nothing if the message is full. */
bool reading_put_order(struct reading *reading, struct bytes id, const struct order_record *record);

/* Returns whether the message still has READING_END_ROOM bytes free. If not, truncates the message
 * to `before` bytes. */
bool reading_fits(struct reading *reading, size_t before);

/* Returns whether a filter accepts this name. An absent filter accepts all names. */
bool reading_name_passes(const struct wire_names *filter, struct bytes name);

/* Encodes a number as a cursor: an opaque string with which a client requests the next page of a
 * list. */
void cursor_write(uint64_t number, char out[QO_CURSOR_MAX + 1]);
/* Returns false if the string was not made by cursor_write(). */
bool cursor_read(struct bytes cursor, uint64_t *number_out);

/* -- Methods with a separate file -------------------------------------------------------------- */

void read_list(struct reading *reading);        /* order.list */
void read_count(struct reading *reading);       /* order.count */
void read_refusals(struct reading *reading);    /* order.refusals */
void read_access_list(struct reading *reading); /* access.list */
void read_audit(struct reading *reading);       /* audit.read */
void read_forgotten(struct reading *reading);   /* order.forgotten */
void read_keep_status(struct reading *reading); /* keep.status */
/* Finds the orders that an order.forget selects. Writes their ids, an error, or the result of a dry
 * run to job->out, where server/forgets.c reads them. */
void read_orders_to_forget(struct reading *reading);
/* If order.list has the parameter `match`, its next page begins after the last order that was
 * examined. These two functions convert between this position and a cursor. matching_cursor_read()
 * returns false if `cursor` is invalid. matching_cursor_write() returns false if no orders are left
 * to examine. Both are in read_lists.c. */
struct matching;
struct matching_place;
bool matching_cursor_read(struct bytes cursor, struct matching_place *place_out);
bool matching_cursor_write(const struct matching *matching, char cursor_out[QO_CURSOR_MAX + 1]);
void read_resources_get(struct reading *reading);  /* resource.get */
void read_resources_list(struct reading *reading); /* resource.list */
void read_consumers(struct reading *reading);      /* consumer.list */
void read_parked(struct reading *reading);         /* consumer.parked */

#endif
