/*
 * consumer: the stored state of consumers: definitions, positions, leases and failed events. A
 * consumer is a named reader of the events, whose progress the cluster stores. Its workers are the
 * clients that process these events.
 *
 * Words
 *   shard         a fixed part of all orders, selected by a hash of the order's id
 *   lease         the events of a shard that one worker may process until a certain time
 *   stream        the events of a shard that the consumer's filters accept, except the events of
 *                 parked orders
 *   position      the first event of the stream that is possibly not done yet; each shard has one
 *   parked order  an order with a failed event. It has its own position, which lags behind that of
 *                 its shard, and stays parked until it has caught up
 *   dead letter   a failed event without further retries
 *   to resume     to look for the next event of a parked order
 *   to pass       to move a position over events that do not concern the consumer
 *
 * In the keys below, `consumer` is the consumer's number, and `id` is the id of an order.
 *
 *   row                   key                                 value
 *   CONSUMER_COUNT                                            struct consumer_count
 *   CONSUMER_MAIN         name                                struct consumer_record
 *   CONSUMER_FILTERS      consumer:be32                       consumer_filters_encode()
 *   CONSUMER_OPTIONS      consumer:be32                       struct consumer_options (LEVEL_6)
 *   CONSUMER_SECRET       name                                highest secret version:le32 that was
 *                                                             replaced or removed (LEVEL_6)
 *   CONSUMER_SHARD        consumer:be32 shard:u8              struct consumer_shard
 *   CONSUMER_FAILED       consumer:be32 seq:be64              struct consumer_failed
 *   CONSUMER_ORDER        consumer:be32 id                    struct consumer_order
 *   CONSUMER_DUE          consumer:be32 due:be64 seq:be64 resumes:u8    shard:u8 id
 *   CONSUMER_LETTER       consumer:be32 letter:be64           seq:le64 of a dead letter that its
 *                                                             order has skipped (`skip_dead`), or
 * of an event that is delivered again CONSUMER_REQUEST      consumer:be32 request id shard:u8 that
 * the request leased
 *
 * Thread: any; pure. The functions in the section "Rows" are exceptions: their comments name the
 * thread.
 *
 * Memory: decoded records point into the bytes from which they were decoded.
 */
#ifndef STORE_CONSUMER_H
#define STORE_CONSUMER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "store/principals.h"
#include "store/store.h"

/* -- Keys ---------------------------------------------------------------------------------- */

enum consumer_row {
    CONSUMER_COUNT = 'N',
    CONSUMER_MAIN = 'C',
    CONSUMER_FILTERS = 'F',
    CONSUMER_OPTIONS = 'X',
    CONSUMER_SECRET = 'V',
    CONSUMER_SHARD = 'S',
    CONSUMER_FAILED = 'P',
    CONSUMER_ORDER = 'O',
    CONSUMER_DUE = 'T',
    CONSUMER_LETTER = 'D',
    CONSUMER_REQUEST = 'R',
};

struct consumer_key {
    uint8_t bytes[1 + 4 + 8 + 8 + 1 + QO_ID_MAX];
    uint32_t size;
};

/* Returns the key of the row CONSUMER_COUNT, or the common prefix of all CONSUMER_MAIN keys. */
struct consumer_key consumer_key_kind(enum consumer_row kind);
struct consumer_key consumer_key_main(struct bytes name);
struct consumer_key consumer_key_secret(struct bytes name);
/* For CONSUMER_FILTERS and CONSUMER_OPTIONS, returns the key of the consumer's row. For
 * CONSUMER_SHARD and the later kinds in the table above, returns the common prefix of the
 * consumer's keys of this kind. */
struct consumer_key consumer_key_of(enum consumer_row kind, uint32_t consumer);
struct consumer_key consumer_key_shard(uint32_t consumer, uint8_t shard);
/* The key of a row CONSUMER_FAILED or CONSUMER_LETTER. */
struct consumer_key consumer_key_number(enum consumer_row kind, uint32_t consumer, uint64_t number);
/* The key of a row CONSUMER_ORDER or CONSUMER_REQUEST. */
struct consumer_key consumer_key_text(enum consumer_row kind, uint32_t consumer, struct bytes text);
struct consumer_key consumer_key_due(uint32_t consumer, int64_t due, uint64_t seq, bool resumes);

/* -- Values -------------------------------------------------------------------------------- */

struct consumer_count {
    uint32_t last; /* The number of the newest consumer. Numbers are never used again. */
    uint32_t consumers;
};

struct consumer_definition {
    uint32_t lease_ms;
    uint32_t retries_count;
    uint32_t retry_ms[QO_CONSUMER_RETRIES_MAX];
    uint32_t max_leases; /* 0 allows one lease for each shard. */
    uint32_t max_failures;
    bool skip_dead;
    struct bytes url; /* `data` is NULL if the consumer has no URL. */
    uint32_t secret_version;
};

/* The reason with which a consumer is stopped if events were removed before it processed them. */
#define CONSUMER_POSITION_LOST "position_lost"

struct consumer_record {
    uint32_t number;
    uint64_t from_seq; /* The position of shards without a row CONSUMER_SHARD. */
    struct consumer_definition definition;
    struct bytes stopped;  /* Why the consumer was stopped. `data` is NULL if it is running. */
    uint64_t orders;       /* Parked orders, including those whose next event is not known. */
    uint64_t waiting;      /* Failed events that wait for a retry. */
    uint64_t dead;         /* Dead letters. */
    uint64_t letters;      /* The highest number of a row CONSUMER_LETTER. */
    uint32_t failures;     /* Failed events since the last success. */
    bool blocked;          /* `failures` has reached `max_failures`. */
    int64_t next_delivery; /* While `blocked`: nothing is delivered before this time. */
    /* These fields are 0 below LEVEL_6, and are stored only if one of them is not 0. */
    bool matches;         /* The consumer's filters have a `match`. */
    int64_t paused_until; /* No lease begins before this time. */
    uint64_t lost;        /* Failed events that retention or QO_CONSUMER_LETTERS_MAX has removed. */
    /* The consumer begins at the oldest event, and no worker has asked for events yet. Stored only
     * if it is set, from LEVEL_9 on. */
    bool start_moves;
};

struct consumer_shard {
    uint64_t position; /* The next event of the stream. */
    /* Counts the changes of this row. The command with which the leader proposes a lease includes
     * the count that the leader has read. If the row has changed by the time the command is
     * executed, the command is ignored. */
    uint64_t changes;
    uint64_t leases; /* The number of the last lease. */
    /* The number of upcoming events that each get a lease of their own. These events were in a
     * lease that expired, so one of them may have crashed the worker. */
    uint32_t suspects;
    bool leased;
    bool done;      /* The worker ended the last lease by calling consumer.done. */
    uint32_t epoch; /* The cluster's epoch when the last lease began. */
    /* These two lists of seq:le64 are empty below LEVEL_6, and are stored only if one has a seq.
     * `matched` has the events that have passed `match` in a lease that did not finish them. They
     * are not compared again. `repeats` has the events of the current lease that an operator wants
     * to be delivered once more. */
    struct bytes matched, repeats;
    /* The remaining fields describe the current lease, and are stored only while `leased`. */
    int64_t until;
    uint64_t next;   /* The new `position` once all events of the lease are done. */
    uint32_t parked; /* The number of events of parked orders, which come first in `events`. */
    uint32_t events_count;
    struct bytes events; /* See consumer_seq_put(). */
    struct bytes request_id, actor;
};

struct consumer_failed {
    uint8_t shard;
    uint32_t attempts;
    int64_t retry_at; /* 0 if the event is a dead letter. */
    /* The number of the event's row CONSUMER_LETTER. It is 0 unless the order has continued without
     * this event (`skip_dead`). */
    uint64_t letter;
    struct bytes id, error;
};

/* A parked order. */
struct consumer_order {
    uint8_t shard;
    /* `seq` and `version` identify the order's next event to deliver. If `resumes` is set, they
     * instead identify the order's last event that the consumer has finished with. */
    uint64_t seq, version;
    bool resumes; /* The order's next event after `seq` has not been found yet. */
    /* The field `due` in the key of the order's row CONSUMER_DUE. It is 0 if event `seq` is a dead
     * letter, which has no such row. */
    int64_t due;
};

/* The encoders append to `out`. The decoders return false if the bytes are invalid; the caller must
 * then end the node. */
void consumer_count_encode(const struct consumer_count *count, struct buf *out);
bool consumer_count_decode(struct bytes encoded, struct consumer_count *out);
void consumer_definition_encode(const struct consumer_definition *definition, struct buf *out);
bool consumer_definition_decode(struct cursor *cursor, struct consumer_definition *out);
void consumer_record_encode(const struct consumer_record *record, struct buf *out);
bool consumer_record_decode(struct bytes encoded, struct consumer_record *out);
void consumer_shard_encode(const struct consumer_shard *shard, struct buf *out);
bool consumer_shard_decode(struct bytes encoded, struct consumer_shard *out);
void consumer_failed_encode(const struct consumer_failed *failed, struct buf *out);
bool consumer_failed_decode(struct bytes encoded, struct consumer_failed *out);
void consumer_order_encode(const struct consumer_order *order, struct buf *out);
bool consumer_order_decode(struct bytes encoded, struct consumer_order *out);

/* These functions write and read one seq in the list of a lease's events. A seq is stored as its
 * difference from `previous`, which usually takes one or two bytes. `previous` is the preceding seq
 * in the list, or 0 for the first one. */
void consumer_seq_put(struct buf *out, uint64_t previous, uint64_t seq);
uint64_t consumer_seq_next(struct cursor *events, uint64_t previous);

/* Reports whether a list of seq:le64 has `seq`. */
bool consumer_seqs_have(struct bytes seqs, uint64_t seq);

struct consumer_names {
    bool present; /* If false, a filter accepts all names. */
    uint32_t count;
    const struct bytes *names; /* Sorted. */
};
/* Reports whether the list has the name, or is not `present`. */
bool consumer_names_accept(const struct consumer_names *names, struct bytes name);

/* An event must pass all filters. */
struct consumer_filters {
    struct consumer_names machines, states, events;
    /* These filters exist from LEVEL_6 on, and are stored only if one of them is used. */
    struct consumer_names enters;
    bool skip_imported;
    struct bytes match; /* An attribute list that is not empty, or BYTES_NONE. */
    /* From LEVEL_7 on, and stored only if it is used: kinds, and resources as `kind/name`. */
    struct consumer_names resources;
};
void consumer_filters_encode(const struct consumer_filters *filters, struct buf *out);
bool consumer_filters_decode(struct bytes encoded, struct arena *arena,
                             struct consumer_filters *filters_out);

/* Reports whether the event passes all filters except `match`. `registry` must have the event's
 * definitions in `view`. */
bool consumer_accepts(const struct consumer_filters *filters, const struct registry *registry,
                      enum registry_view view, const struct event_record *event);
/* Reports whether the order passes the filter `match`. `registry` must have its definition in
 * `view`. */
bool consumer_matches(const struct consumer_filters *filters, const struct registry *registry,
                      enum registry_view view, const struct order_record *record);

/* The parts of a definition that exist from LEVEL_6 on and select no events. They have their own
 * row, because they may be large, and struct consumer_record is written after each failure. */
struct consumer_options {
    uint32_t concurrency;
    struct consumer_names include, workers;
    struct bytes headers; /* A MessagePack map, or BYTES_NONE. */
    /* The only host to which `headers` may be sent, in lower case. BYTES_NONE if the consumer has
     * had no URL since they were set. */
    struct bytes host;
};
void consumer_options_encode(const struct consumer_options *options, struct buf *out);
/* BYTES_NONE, which stands for a missing row, is decoded to the defaults. */
bool consumer_options_decode(struct bytes encoded, struct arena *arena,
                             struct consumer_options *options_out);

/* Checks whether a principal may take, renew and end leases, by the rules of LEVEL_6. Returns NULL
 * if it may. Otherwise returns the value of `needs` for the error `forbidden`. */
const char *consumer_denies(const struct consumer_definition *definition,
                            const struct consumer_filters *filters,
                            const struct consumer_options *options,
                            const struct principal *principal);
/* Reports whether the principal may see all machines that the filters select. */
bool consumer_is_covered(const struct consumer_filters *filters, const struct principal *principal);

/* The parts of a lease's name. The name includes the epoch, a number that changes when a cluster is
 * restored from a backup. So clusters that were restored from the same backup do not use the same
 * names. */
#define CONSUMER_LEASE_MAX 48u
struct consumer_lease {
    uint32_t epoch, consumer;
    uint8_t shard;
    uint64_t number;
};
/* Writes the name and a NUL. Returns the length of the name. */
uint32_t consumer_lease_print(const struct consumer_lease *lease, char out[CONSUMER_LEASE_MAX]);
/* Returns false if `name` is not the name of a lease. */
bool consumer_lease_parse(struct bytes name, struct consumer_lease *lease_out);

/* -- Rows ---------------------------------------------------------------------------------- */

/* The first two functions add to the open batch, which the next store_commit() writes. The third
 * reads the row as of the last store_commit(). Thread: state. */
void store_put_consumer_row(struct store *store, const struct consumer_key *key,
                            struct bytes value);
void store_delete_consumer_row(struct store *store, const struct consumer_key *key);
bool store_get_consumer_row(struct store *store, const struct consumer_key *key, struct buf *out);

/* Thread: the one that began the view. */
bool store_view_get_consumer_row(struct store_view *view, const struct consumer_key *key,
                                 struct buf *out);

/* Iterates over the committed rows whose keys begin with `prefix`, in order, starting at `from`
 * (NULL: at the first one). The state thread passes NULL as `view`, other threads pass their view.
 * `key_out` gets the key without the prefix. Results are valid until the next call. */
struct consumer_rows;
struct consumer_rows *store_consumer_rows_begin(struct store *store, struct store_view *view,
                                                const struct consumer_key *prefix,
                                                const struct consumer_key *from);
bool store_consumer_rows_next(struct consumer_rows *rows, struct bytes *key_out,
                              struct bytes *value_out);
void store_consumer_rows_end(struct consumer_rows *rows);

#endif
