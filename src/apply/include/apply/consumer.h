/*
 * consumer: the commands of consumers in the log (COMMAND_CONSUMER, LEVEL_5). store/consumer.h
 * explains positions, shards and parked orders.
 *
 * Delivering a batch of events to a worker takes two commands. First, the leader searches for
 * events in its store (consumers/choose.h) and proposes a lease, which reserves them for one worker
 * for a limited time. The command contains the seqs of the events. It also contains the shard's
 * change counter (`changes` in struct consumer_shard) as the search saw it. If the counter has
 * changed by the time the command is executed, the lease is refused, and the leader searches again.
 * So an outdated search has no effect. The second command is the worker's `done`, which advances
 * the consumer's position in the shard.
 *
 * In the structs below, the comment of a field names the actions that use it.
 *
 * Thread: any; pure. Memory: decoded commands point into the bytes from which they were decoded.
 */
#ifndef APPLY_CONSUMER_H
#define APPLY_CONSUMER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "store/consumer.h"

enum consumer_action {
    CONSUMER_PUT = 1,
    CONSUMER_REMOVE = 2,
    CONSUMER_STOP = 3,
    CONSUMER_START = 4,
    CONSUMER_RESET = 5,
    CONSUMER_RETRY = 6,
    CONSUMER_SKIP = 7,
    CONSUMER_LEASE = 8,
    /* Ends a lease whose time is over, because another worker needs the shard. */
    CONSUMER_EXPIRE = 9,
    CONSUMER_RENEW = 10,
    CONSUMER_DONE = 11,
};

struct consumer_command {
    enum consumer_action action;
    struct bytes name;
    struct consumer_definition definition; /* PUT */
    struct bytes filters;                  /* PUT: see consumer_filters_encode(). */
    /* PUT: see consumer_options_encode(). It is BYTES_NONE below LEVEL_6. Otherwise these values
     * stay as they are: a `secret_version` of 0, `workers` that are not present, and `headers` that
     * are BYTES_NONE. Empty `workers` or `headers` are removed. `host` is that of the new URL. */
    struct bytes options;
    bool has_from_seq;   /* PUT */
    uint64_t from_seq;   /* PUT, RESET */
    struct bytes reason; /* STOP */
    bool all;            /* RETRY: retries all failed events. */
    bool again;          /* RETRY, from LEVEL_6 on: also delivers events that are done. */
    struct bytes seqs;   /* RETRY, SKIP: the events, each as its seq:le64. */
    /* LEASE, EXPIRE: the number of the consumer, the shard, and the value of `changes` in struct
     * consumer_shard when the leader proposed the command. */
    uint32_t consumer;
    uint8_t shard;
    uint64_t changes;
    /* LEASE. If the command has no events, no lease begins. The command then only applies `moves`
     * and sets the position. */
    uint64_t next;   /* The position once all events are done. */
    uint32_t parked; /* The first `parked` of the events belong to parked orders. */
    uint32_t events_count;
    struct bytes events; /* See consumer_seq_put(). */
    struct bytes moves;  /* See consumer_move_put(). */
    struct bytes request_id, actor;
    /* RENEW, DONE */
    struct bytes lease;
    uint32_t pause_ms; /* 0 below LEVEL_6. */
    /* DONE. The worker's operations are in struct command. */
    bool has_count; /* If true, only the first `count` events are done. Otherwise all are. */
    uint32_t count;
    struct bytes failed; /* See consumer_failure_put(). */
};

/* Appends the encoding. */
void consumer_command_encode(const struct consumer_command *command, struct buf *out);
/* Returns false if the bytes are invalid, or from a newer release. */
bool consumer_command_decode(struct bytes encoded, struct consumer_command *command_out);

/* The result of the leader's search for the next event of a parked order. */
struct consumer_move {
    struct bytes id;
    uint64_t after; /* The event after which the search began. */
    /* The order's next event, or 0 if it has caught up with its shard. If `resumes` is set, the
     * search is incomplete. It has examined the order's events up to `seq` without finding one that
     * the consumer's filters accept, and the next search continues after `seq`. */
    uint64_t seq, version;
    bool resumes;
};
void consumer_move_put(struct buf *out, const struct consumer_move *move);
/* Returns false at the end, or if the bytes are invalid (cursor->failed). */
bool consumer_move_next(struct cursor *moves, struct consumer_move *move_out);

/* An event that a worker could not process. */
struct consumer_failure {
    uint64_t seq;
    struct bytes error; /* `data` is NULL if the worker has sent no error message. */
    bool has_retry_ms, final;
    uint32_t retry_ms;
};
void consumer_failure_put(struct buf *out, const struct consumer_failure *failure);
bool consumer_failure_next(struct cursor *failed, struct consumer_failure *failure_out);

/* The result of a command. If the command has failed, only `refused` is valid. */
struct consumer_result {
    bool again;              /* LEASE, EXPIRE: the leader must search again. */
    bool created;            /* PUT */
    bool changed;            /* PUT */
    uint32_t secret_version; /* PUT: as in the protocol's result, or 0. */
    bool stopped;            /* PUT: the new filters select removed events. */
    /* PUT, RESET: the position that the request for the oldest event has set, or else 0. It is
     * above 1 if retention has removed events. */
    uint64_t oldest_seq;
    /* DONE: the command is a repeat, and returns the outcomes of its first execution. */
    bool replayed;
    bool refused;   /* DONE: the command failed because of one of its operations. */
    uint64_t count; /* RETRY, SKIP */
    uint8_t shard;
    int64_t until;                  /* LEASE, RENEW */
    int64_t paused_until;           /* RENEW: 0 if the consumer is not paused. */
    char lease[CONSUMER_LEASE_MAX]; /* LEASE */
};

#endif
