/*
 * response: encodes and decodes responses and feed notifications.
 *
 * A node writes a response in two calls: wire_put_result(), then one function below for the result.
 * A list is written one element at a time, so that the caller can stop when the message is nearly
 * full. A client decodes the same structs. It skips unknown keys and treats missing ones as nil.
 *
 * Thread: any, one at a time per buffer, reader or arena. Memory: decoded strings point into the
 * message; lists are in the arena.
 */
#ifndef WIRE_RESPONSE_H
#define WIRE_RESPONSE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "wire/reader.h"
#include "wire/types.h"

/* -- Whole messages -- */

/* Appends the beginning of a response, `[1, msgid, nil,`. The caller appends one object, the
 * result. */
void wire_put_result(struct buf *buf, uint32_t msgid);
/* Appends a whole error response: `[1, msgid, [number, message, details], nil]`. */
void wire_put_error(struct buf *buf, uint32_t msgid, const struct wire_failure *failure);

/* -- Results -- */

void wire_put_receipt(struct buf *buf, const struct wire_receipt *receipt);
/* Appends an order as an element of a list. NULL becomes nil. */
void wire_put_order(struct buf *buf, const struct wire_order *order);
/* The result of order.get: the order's keys and `applied_seq` in one map. */
void wire_put_order_get(struct buf *buf, const struct wire_order *order, uint64_t applied_seq);
void wire_put_counts(struct buf *buf, const struct wire_counts *counts, uint64_t applied_seq);
void wire_put_event(struct buf *buf, const struct wire_event *event);
/* Appends an error as `[number, message, details]`. If the details include `allowed`, the list of
 * events that the order's state accepts, this list is cut to `allowed_max` events. */
void wire_put_failure(struct buf *buf, const struct wire_failure *failure, uint32_t allowed_max);
/* Appends only the details of an error, which are a map. */
void wire_put_details(struct buf *buf, const struct wire_failure *failure, uint32_t allowed_max);
void wire_put_hello(struct buf *buf, const struct wire_hello *hello); /* Adds the key `limits`. */
/* Appends three pairs of a map: `may`, `roles` and `machines`. */
void wire_put_grants(struct buf *buf, const struct wire_grants *grants);
void wire_put_ping(struct buf *buf, const struct wire_ping *ping);
/* An element of `warnings` in the result of machine.put. */
void wire_put_warning(struct buf *buf, uint32_t line, uint32_t column, struct bytes why);
void wire_put_machine_put(struct buf *buf, const struct wire_machine *put);
void wire_put_member_change(struct buf *buf, uint64_t id, bool changed);
void wire_put_capacity(struct buf *buf, int64_t capacity, int64_t held);
void wire_put_backup_point(struct buf *buf, uint64_t index, uint64_t seq, uint32_t epoch,
                           struct bytes digest);
void wire_put_backup(struct buf *buf, const struct wire_backup *backup);
/* The result of backup.read without the content of the file, which the caller appends. */
void wire_put_piece_head(struct buf *buf, const struct wire_piece *piece);
void wire_put_log(struct buf *buf, const struct wire_log *log);
void wire_put_connections(struct buf *buf, const struct wire_connection *connections,
                          uint32_t count, const uint32_t *missing, uint32_t missing_count);
void wire_put_older_tool(struct buf *buf, struct bytes name, struct bytes version,
                         struct bytes address);
void wire_put_upgrade(struct buf *buf, uint32_t level, bool changed);
/* The result of order.forget. */
struct wire_waiting {
    struct bytes id, state;
};
struct wire_selected {
    struct bytes id, attributes;
};
struct wire_forgotten {
    uint64_t forgotten; /* The number of ended orders. */
    uint32_t waiting_count, personal_count;
    const struct wire_waiting *waiting; /* Live orders, whose data is erased when they end. */
    const struct bytes *personal;       /* The names of the machine's personal attributes. */
    const bool *erased;                 /* For each of these names: a value was erased. */
    struct bytes cursor;                /* BYTES_NONE if no more orders match. */
    bool dry_run;
    /* For a dry run with `match`. Each key is omitted if its list is empty. */
    uint32_t selected_count;
    const struct wire_selected *selected;
    struct wire_texts spellings;
};
void wire_put_forgotten(struct buf *buf, const struct wire_forgotten *forgotten);
void wire_put_transfer(struct buf *buf, struct bytes leader, uint64_t id);
void wire_put_machine(struct buf *buf, const struct wire_machine *machine);
void wire_put_status(struct buf *buf, const struct wire_status *status);
/* `warnings` is an encoded list. Keys are omitted if it is empty, or if `secret_version` is 0. */
void wire_put_consumer_put(struct buf *buf, bool created, bool changed, uint32_t secret_version,
                           struct bytes warnings);
void wire_put_consumer_reset(struct buf *buf, struct bytes warnings);
/* The value of an event's key `order`. `attributes` is an attribute list. */
void wire_put_included(struct buf *buf, struct bytes state, uint64_t version,
                       struct bytes attributes);
void wire_put_leased(struct buf *buf, const struct wire_leased *leased);
/* If `paused_until` is 0, its key is omitted. */
void wire_put_renewed(struct buf *buf, int64_t until, int64_t paused_until);
void wire_put_handled(struct buf *buf, uint64_t count); /* consumer.retry, consumer.skip */
/* feed.subscribe */
void wire_put_subscribed(struct buf *buf, uint64_t subscription, uint64_t next_seq);

/* The kinds of lists in results. Each comment below names the function that writes an element.
 * After a semicolon, it names the fields of struct wire_page that follow the list. A list is begun
 * with wire_begin_list(), unless its comment starts with another wire_begin_...() function. */
enum wire_list_kind {
    WIRE_LIST_GET_MANY,         /* wire_put_order(); more, applied_seq */
    WIRE_LIST_HISTORY,          /* wire_put_event(); more, applied_seq */
    WIRE_LIST_HISTORY_TO_ERASE, /* The same, and erasure_pending */
    WIRE_LIST_ORDERS,           /* order.list: wire_put_order(); cursor, applied_seq */
    WIRE_LIST_MATCHES,          /* order.list with `match`: as above, plus the field `complete` */
    WIRE_LIST_TAKEN,            /* order.take: wire_put_order() */
    WIRE_LIST_JOBS,             /* order.take with `retry_ms`: wire_put_order(); retries, states */
    WIRE_LIST_REFUSALS,         /* wire_put_refused(); cursor, applied_seq */
    WIRE_LIST_FORGOTTEN,        /* wire_put_text() with an id; cursor, applied_seq */
    WIRE_LIST_RESOURCES,        /* resource.get: wire_put_resource(); applied_seq */
    WIRE_LIST_RESOURCE_PAGE,    /* resource.list: wire_put_resource(); applied_seq, cursor */
    WIRE_LIST_CHANGES,          /* wire_put_resource_change(); cursor, applied_seq, complete */
    WIRE_LIST_FEED_READ,        /* wire_put_event(); next_seq, high_seq, epoch */
    WIRE_LIST_FEED_EVENTS,      /* wire_begin_feed_events(): wire_put_event(); next_seq, high_seq */
    WIRE_LIST_BATCH,            /* wire_put_batch_receipt() and wire_put_batch_error() */
    WIRE_LIST_DONE,             /* consumer.done: wire_put_batch_receipt(); replayed */
    WIRE_LIST_CONSUMERS,        /* wire_put_consumer() */
    WIRE_LIST_PARKED,           /* wire_put_parked(); cursor */
    WIRE_LIST_MACHINES,         /* Each element is a nested list, WIRE_LIST_VERSIONS. */
    WIRE_LIST_VERSIONS,         /* wire_begin_machine(): wire_put_machine_version() */
};

/*
 * A list is written in three steps:
 *
 *   struct wire_list list = wire_begin_list(buf, WIRE_LIST_HISTORY);
 *   wire_put_event(buf, &event), wire_list_added(&list);
 *   wire_end_list(&list, (struct wire_page){.more = more, .applied_seq = applied_seq});
 *
 * If the last element makes the message too long, reset buf->size to its value before that element
 * and do not call wire_list_added().
 */
struct wire_list {
    enum wire_list_kind kind;
    struct buf *buf;
    size_t opened;
    uint32_t count;
};
static inline void
wire_list_added(struct wire_list *list)
{
    list->count++;
}
/* The maximum size of the fields after a list, in bytes, without the cursor. */
#define WIRE_LIST_END_MAX 96u

struct wire_list wire_begin_list(struct buf *buf, enum wire_list_kind kind);
/* Begins a notification `feed.events` with its list. */
struct wire_list wire_begin_feed_events(struct buf *buf, uint64_t subscription);
/* Begins an element of WIRE_LIST_MACHINES: the name of a machine, and the list of its versions. */
struct wire_list wire_begin_machine(struct buf *buf, struct bytes machine);
void wire_end_list(struct wire_list *list, struct wire_page page);

/* The result of keep.status has two lists. wire_begin_keep() begins the first, whose elements are
 * written by wire_put_kept(). wire_begin_holds() begins the second, for wire_put_hold(). */
void wire_put_kept(struct buf *buf, const struct wire_kept *kept);
void wire_put_hold(struct buf *buf, const struct wire_hold *hold);
void wire_begin_keep(struct buf *buf, uint32_t machines_count);
void wire_begin_holds(struct buf *buf, uint32_t holds_count);
/* The result of keep.hold. */
void wire_put_held(struct buf *buf, uint64_t seq);

/* Appends the last `feed.events` notification of a subscription, with the error that ends it. */
void wire_put_feed_ended(struct buf *buf, uint64_t subscription, uint64_t next_seq,
                         const struct wire_failure *failure);

void wire_put_refused(struct buf *buf, const struct wire_refused *refused);
void wire_put_resource(struct buf *buf, const struct wire_resource *resource);
void wire_put_resource_change(struct buf *buf, const struct wire_resource_change *change);
void wire_put_consumer(struct buf *buf, const struct wire_consumer *consumer);
void wire_put_parked(struct buf *buf, const struct wire_parked *parked);
void wire_put_batch_receipt(struct buf *buf, const struct wire_receipt *receipt);
void wire_put_batch_error(struct buf *buf, const struct wire_failure *failure);
void wire_put_machine_version(struct buf *buf, const struct wire_machine_version *version);

/* -- Decoding -- */

enum wire_answer_kind { WIRE_ANSWER_RESULT, WIRE_ANSWER_ERROR, WIRE_ANSWER_NOTIFICATION };
struct wire_answer {
    enum wire_answer_kind kind;
    uint32_t msgid;      /* Only in a response. */
    struct bytes body;   /* One whole object: the result, the error, or the map of parameters. */
    struct bytes method; /* Only in a notification. */
};
/* Splits a message from a node into its parts. Returns false if it is neither a response nor a
 * notification. */
bool wire_decode_answer(struct bytes message, struct wire_answer *answer_out);

/* Each function reads one object. If the object is nil, all fields are set to zero. The result is
 * false if the object is not a map (or not an array, for wire_read_failure()), or if the value of a
 * known key has the wrong type. */
bool wire_read_receipt(struct wire_reader *reader, struct wire_receipt *receipt_out);
bool wire_read_event(struct wire_reader *reader, struct wire_event *event_out);
/* `order_out->id` is BYTES_NONE if there is no order. */
bool wire_read_order(struct wire_reader *reader, struct arena *arena, struct wire_order *order_out);
bool wire_read_failure(struct wire_reader *reader, struct arena *arena,
                       struct wire_failure *failure_out);
bool wire_read_hello(struct wire_reader *reader, struct wire_hello *hello_out);
bool wire_read_ping(struct wire_reader *reader, struct wire_ping *ping_out);
bool wire_read_machine(struct wire_reader *reader, struct wire_machine *machine_out);
bool wire_read_machine_version(struct wire_reader *reader,
                               struct wire_machine_version *version_out);
bool wire_read_status(struct wire_reader *reader, struct arena *arena,
                      struct wire_status *status_out);

/* Reads a list and the fields after it. To read its elements, create one reader with
 * wire_reader_of(page_out->elements), and call one of the functions above for each element. */
bool wire_read_page(struct wire_reader *reader, struct wire_page *page_out);

/* -- Sentences -- */

/* Describes a failure in one sentence: the problem and, if possible, the remedy. Ignores
 * `failure->message`. Writes at most QO_ERROR_MESSAGE_MAX bytes and a NUL. */
void wire_failure_sentence(const struct wire_failure *failure, char *out);

#endif
