/*
 * reading: one read in progress on a reader thread, and the helper functions that the read methods
 * of the protocol share.
 *
 * Thread: reader.
 */
#ifndef SERVER_REQUESTS_READING_H
#define SERVER_REQUESTS_READING_H

#include "common/limits.h"
#include "requests/read_job.h"
#include "wire/response.h"

/* The number of bytes that a response with a list reserves for the fields after the list, which
 * include a cursor. */
enum { READING_END_ROOM = WIRE_LIST_END_MAX + QO_CURSOR_MAX };

/* Some owner's roles of a machine (machine/owners.h). */
struct ownership {
    const struct machine *latest;
    uint32_t roles;
};

struct reading {
    struct read_job *job;
    struct store *store;
    struct store_view *view; /* NULL in reading_run_cached(). */
    const struct registry *registry;
    const struct wire_request *wire;
    struct buf *out;
    uint64_t applied_seq;
    struct buf record;          /* The record that was read last. */
    struct ownership ownership; /* With `owner`: see owner_view_owns() in requests/owner_view.h. */
};

/* Calls the job's `run`, if it has one. */
void reading_run(struct read_job *job, struct store *store, struct store_view *view);
/* Runs a job with `is_plain_get` if its order is cached and small, and returns whether it did.
 * Thread: loop, while the state thread is idle. */
bool reading_run_cached(struct read_job *job, struct store *store);

/* Returns the time of clock_monotonic_us() at which a count that begins now should stop, so that
 * the request does not time out on a slow disk. */
int64_t reading_count_deadline_us(const struct reading *reading);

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
/* Like reading_admits(), for the machine of an order. Returns true if the order does not exist.
 * With `owner`, every order except its own ones is `not_found`. */
bool reading_admits_order(struct reading *reading, struct bytes id);

/* Returns the machine definition with this number, which a stored record refers to. Ends the
 * process if the definition is missing. */
const struct definition *reading_definition(const struct reading *reading, uint16_t number);
/* Decodes an order's record. Ends the process if it is corrupt. */
void reading_decode(struct bytes id, struct bytes encoded, struct order_record *record_out);
/* Returns false if the order does not exist. The record points into reading->record. */
bool reading_get_record(struct reading *reading, struct bytes id, struct order_record *record_out);
/* Like reading_get_record(), but renders the order for the response. A rendered order is valid
 * until the next one is rendered. */
bool reading_get_order(struct reading *reading, struct bytes id, struct wire_order *order_out);
struct wire_order reading_render_order(const struct reading *reading, struct bytes id,
                                       const struct order_record *record);
/* Appends an order to a list. Returns false and appends nothing if the message is full. */
bool reading_put_order(struct reading *reading, struct bytes id, const struct order_record *record);

/* A rendered event is valid until the next one is rendered. */
struct wire_event reading_render_event(const struct reading *reading,
                                       const struct event_record *event,
                                       const struct definition *definition);

/* The list in an answer to which reading_put_event() adds events. */
struct event_sink {
    struct reading *reading;
    struct wire_list *list;
    size_t start, bytes_max; /* Where the list starts in the message, and its maximum size. */
};
/* `context` is a struct event_sink. Returns false and appends nothing if the list is full. */
bool reading_put_event(void *context, const struct event_record *event,
                       const struct definition *definition);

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

#endif
