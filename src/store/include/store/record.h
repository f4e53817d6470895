/*
 * record: the data of an order and of an event, as the store keeps them.
 *
 * The record of an order contains everything that is needed to decide its next command. An event is
 * stored under its seq, and serves as history, audit trail and feed. It never changes, except that
 * order.forget erases personal data and recomputes the chain hashes, which link each event to the
 * previous event of its order. The first byte of an encoded order or event is the version of its
 * format; order_record.c and record.c describe the encodings. The names of machines, states and
 * events are stored as numbers. The meaning of a number never changes, since definitions are never
 * changed or removed (store/registry.h).
 *
 * Thread: any; pure. Memory: decoded records point into the bytes from which they were decoded.
 */
#ifndef STORE_RECORD_H
#define STORE_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"

#define RECORD_NONE 0xffffu   /* `from` and `event` of a creation. No state has this number. */
#define RECORD_AMEND 0xfffeu  /* `event` of order.amend. No event has this number. */
#define RECORD_FORGET 0xfffdu /* `event` of order.forget. No event has this number. */
/* `event` of an import, which creates an order directly in a given state. */
#define RECORD_IMPORT 0xfffcu
#define RECORD_PREFIXES_MAX 64u
#define RECORD_TIMEOUTS_MAX 4u

struct content_digest {
    uint8_t bytes[16]; /* The first 16 bytes of SHA-256 over a command's canonical content. */
};

/* One timeout of an order whose state has `timeouts`. */
struct order_timeout {
    int64_t due;        /* Its own time, which may be in the past. 0 if it has fired or has none. */
    int64_t not_before; /* It waits until this time, even if it is due earlier. May be 0. */
};

struct order_record {
    uint16_t definition; /* Number in the registry. */
    uint16_t state;      /* Index among the states of that definition. */
    uint64_t version;    /* The number of events so far. */
    uint64_t seq;        /* The seq of the last event. */
    /* LEVEL_8. This many of the last events are migrations that have changed no value and entered
     * no state. */
    uint64_t neutral_events;
    int64_t created_at, updated_at;
    /* The seq, version and time at which the order entered its current state. Events that keep the
     * order in its state do not change them. */
    uint64_t entered_seq, entered_version;
    int64_t entered_at;
    int64_t deadline; /* When the state's timeout expires, in microseconds, or 0. */
    /* LEVEL_6. If the state has `timeouts` and `deadline` is not 0, `timeouts_count` is their
     * number, and `next_timeout` is the one that fires at `deadline`. Otherwise both are 0. */
    uint8_t timeouts_count, next_timeout;
    struct order_timeout timeouts[RECORD_TIMEOUTS_MAX];
    struct sha256 chain; /* Chain hash of the last event. */
    /* Shortcuts into the order's history (see struct version_place): the seqs of popcount(version)
     * of its events, oldest first. Their versions are `version` and the numbers that result from
     * repeatedly clearing its lowest set bit. For version 13, these are the versions 8, 12 and 13.
     * The `jump` of the next event (struct event_record) is one of them, or 0. */
    uint32_t prefixes_count;
    uint64_t prefixes[RECORD_PREFIXES_MAX];
    /* A fingerprint of the request id of each of the last QO_FINGERPRINTS_MAX versions: the low 32
     * bits of its XXH64. Version v uses slot v % QO_FINGERPRINTS_MAX. `fingerprints_set` has a bit
     * for each slot whose version has a request id. */
    uint32_t fingerprints[QO_FINGERPRINTS_MAX];
    uint32_t fingerprints_set;
    struct bytes attributes; /* A canonical list (common/attributes.h). */
};

/* Both functions append the encoded record. order_record_pack() uses a shorter format, which may
 * only be written if the cluster has at least LEVEL_5 (common/level.h). */
void order_record_encode(const struct order_record *record, struct buf *out);
void order_record_pack(const struct order_record *record, struct buf *out);
/* Returns false if the bytes are not a record. Then the caller must end the node. */
bool order_record_decode(struct bytes encoded, struct order_record *record_out);

enum event_kind { EVENT_KIND_ORDER = 1 };

struct event_record {
    uint64_t seq; /* The key; not part of the value. */
    enum event_kind kind;
    bool timer;          /* Caused by a timeout: actor `timer`, no request id. */
    uint16_t operation;  /* Position in its atomic group, whose first event has position 0. */
    uint16_t operations; /* The number of operations in this group. */
    uint32_t epoch;
    uint16_t definition, event, from, to;
    /* The definition to which the state `from` belongs. It differs from `definition` only if
     * order.amend has moved the order to another version of its machine. */
    uint16_t left;
    /* LEVEL_8: the amendment is a migration; and `to` is only a new name of the state `from`. */
    bool is_migration, renames_state;
    bool keeps_values; /* LEVEL_10: the migration has at most added or renamed values. */
    /* LEVEL_10: the amendment reverts the order's events from this seq on; 0 if it is no undo. */
    uint64_t undoes;
    uint8_t shard;
    uint64_t version;
    int64_t at;
    uint64_t prev; /* Seq of the previous version; 0 for version 1. */
    uint64_t jump; /* Seq of version `version & (version - 1)`, or 0 if that is 0. */
    /* Fields of the order's record after this event, for reading the order as it was at an earlier
     * time. */
    uint64_t entered_seq;
    int64_t entered_at, deadline;
    uint8_t next_timeout;
    struct content_digest content;
    struct sha256 chain;
    /* `data` is NULL if the event has no request id or no trace. */
    struct bytes id, request_id, trace;
    /* The name of the authenticated client (its principal), if this differs from `actor` and the
     * cluster has at least LEVEL_5. Otherwise `data` is NULL. */
    struct bytes principal;
    /* Personal data. The chain hash covers only a hash of this data: see event_record_chain(). The
     * `data` of an absent field is NULL. */
    struct bytes actor, reason;
    /* The attributes that the command has changed, in the format of common/attributes.h. The value
     * nil means that the attribute was removed. */
    struct bytes attributes;
    struct bytes held; /* All attributes, if version % QO_SNAPSHOT_EVERY == 0. */
    /* If the event is an effect of another order's event: the id of that order, and the seq of its
     * event. Otherwise `cause_id.data` is NULL. */
    struct bytes cause_id;
    uint64_t cause_seq;
    /* These fields also count as personal data. The first two are canonical MessagePack, as in the
     * protocol. `data` is NULL if the field is absent. */
    struct bytes resources; /* How the event changed the free amount of each resource. */
    struct bytes not_done;  /* Optional effects that were refused. */
    struct bytes movements; /* Replaces `resources` from LEVEL_7 on: see store/movement.h. */
};

/* How to find the event of an earlier version: call order_record_near(). It returns the lowest
 * version that is not below the wanted one and whose seq is in the order's record. Read the event
 * with this seq. Each event has the seqs of two earlier versions, and event_record_near() returns
 * the one to read next. Repeat this until you reach the wanted version. This reads at most about
 * log2(version)^2 / 2 events, which is a handful for a few hundred versions. */
struct version_place {
    uint64_t version, seq;
};
struct version_place order_record_near(const struct order_record *record, uint64_t version);
struct version_place event_record_near(const struct event_record *event, uint64_t version);

void event_record_encode(const struct event_record *event, struct buf *out);
bool event_record_decode(uint64_t seq, struct bytes encoded, struct event_record *event_out);
/* Returns the definition of an encoded event without checking the other bytes, or RECORD_NONE if
 * the event is too short. */
uint16_t event_record_definition(struct bytes encoded);

/* The chain hash of an event: SHA-256(hash of the previous version || body || SHA-256(personal)),
 * where the body is every other field. So a reader that knows the hash of the personal data, but
 * not the data, can still verify the chain. `previous` is zero for version 1. Does not read
 * event->chain. */
struct sha256 event_record_chain(const struct event_record *event, struct sha256 previous);
/* Appends the encoded event with its new chain hash, and returns this hash. */
struct sha256 event_record_append(const struct event_record *event, struct sha256 previous,
                                  struct buf *out);

#endif
