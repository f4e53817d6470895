/*
 * consumers: the internal functions with which the files of this folder execute a COMMAND_CONSUMER.
 * store/consumer.h explains the terms, such as the position of a shard and parked orders.
 *
 * Reads first look into an overlay (overlay.h), which has the rows that the current log entry has
 * written, and then into the store. A command writes rows only after all its checks, so a refused
 * command writes none.
 *
 * Thread: state. Memory: values that were read are in apply->scratch.
 */
#ifndef APPLY_CONSUMERS_H
#define APPLY_CONSUMERS_H

#include "apply/consumer.h"
#include "state.h"

/* -- Rows: rows.c -------------------------------------------------------------------------- */

/* A row that the entry has written. */
struct consumer_written {
    struct consumer_written *next;
    struct bytes key;
};

/* Returns BYTES_NONE if there is no such row. */
struct bytes consumer_row_get(struct apply *apply, const struct consumer_key *key);
void consumer_row_put(struct apply *apply, const struct consumer_key *key, struct bytes value);
void consumer_row_delete(struct apply *apply, const struct consumer_key *key);
struct consumer_listed {
    struct consumer_listed *next;
    struct bytes key, value; /* `key` is without the prefix. */
};
/* Returns the rows whose keys begin with `prefix`, in scratch memory. Their order is the same on
 * all members. */
struct consumer_listed *consumer_rows_list(struct apply *apply, const struct consumer_key *prefix);

/* -- One consumer: consumer.c -------------------------------------------------------------- */

/* A consumer that a command changes. */
struct consumer {
    struct apply *apply;
    struct bytes name;
    struct consumer_record record;
    bool changed; /* `record` differs from its row. */
};

/* Returns false if no consumer has this name. */
bool consumer_load(struct apply *apply, struct bytes name, struct consumer *consumer_out);
/* Writes the record if it has changed. */
void consumer_save(struct consumer *consumer);

struct consumer_shard consumer_shard_load(const struct consumer *consumer, uint8_t shard);
/* Writes the shard and increments shard->changes. */
void consumer_shard_save(const struct consumer *consumer, uint8_t number,
                         struct consumer_shard *shard);
/* Ends the shard's lease, if it has one. The caller must save the shard. `done` is true if a
 * consumer.done has ended the lease. The shard stores this flag, so that a repeat of that request
 * gets the same answer. */
void consumer_shard_free(const struct consumer *consumer, struct consumer_shard *shard, bool done);

/* Fails the command. Returns its outcome, which is also in result->outcomes. */
struct outcome *consumer_refuse(struct apply *apply, enum qo_error error, const char *what,
                                struct command_result *result);

/* Stops the consumer: all its leases end, and it gets no more events. If it has lost its position,
 * it keeps that reason, which makes consumer.start fail until a reset. */
void consumer_stop(struct consumer *consumer, struct bytes reason);

/* -- Filters, options and secret versions: options.c --------------------------------------- */

struct bytes consumer_filters_load(const struct consumer *consumer);
struct consumer_filters consumer_filters_of(const struct consumer *consumer, struct bytes encoded);
/* Returns the hazard if the `encoded` filters omit one that the consumer has, and otherwise NULL.
 */
const struct hazard *consumer_find_lost_filter(const struct consumer *consumer,
                                               struct bytes encoded);
/* Reports whether the event passes all filters. `match` is compared with the order as it is now. */
bool consumer_selects(const struct consumer *consumer, const struct consumer_filters *filters,
                      const struct event_record *event);

/* Stores the options of a CONSUMER_PUT. Returns whether they have changed. */
bool consumer_options_put(const struct consumer *consumer, struct bytes encoded);
/* Returns the value of `needs` if the command's principal may not work for the consumer, or NULL.
 */
const char *consumer_denies_caller(const struct consumer *consumer);

/* Returns the secret version for a new consumer, which no earlier consumer of this name can have
 * used. Returns 0 if no such version is left. */
uint32_t consumer_secret_unused(const struct consumer *consumer);
/* Remembers the consumer's secret version before it is lowered, or the consumer is removed. */
void consumer_secret_retire(const struct consumer *consumer);

/* -- Removed events: removal.c ------------------------------------------------------------- */

bool consumer_has_lost_position(const struct consumer *consumer);

/* Returns the lowest seq from which no events have been removed, considering only the machines that
 * the filters select. The result is at least 1. */
uint64_t consumer_first_kept(const struct consumer *consumer, struct bytes filters);
/* Fails the command with `position_lost`, because the events before `first` have been removed. */
void consumer_refuse_position(const struct consumer *consumer, uint64_t first,
                              struct command_result *result);

/* -- Parked orders: parked.c --------------------------------------------------------------- */

/* Returns false if the event has not failed. */
bool consumer_failed_load(const struct consumer *consumer, uint64_t seq,
                          struct consumer_failed *failed_out);
/* Schedules the retry of a failed event for now. Its attempts are counted from 1 again. */
void consumer_failed_retry(struct consumer *consumer, uint64_t seq, struct consumer_failed *failed);
/* Removes a failed event that was processed or skipped. The later events of its order can then be
 * delivered. */
void consumer_failed_pass(struct consumer *consumer, uint64_t seq,
                          const struct consumer_failed *failed);

/* Counts and logs failed events that were dropped without an operator. */
void consumer_count_lost(struct consumer *consumer, uint64_t lost, uint64_t first_seq);

/* Delivers an event once more, even if it is done. Returns false if the event does not exist, or
 * the filters do not select it. An event that is leased now is repeated after its lease. One that
 * the consumer has not reached, or that already waits for its repeat, is delivered only once.
 * Repeats never displace dead letters or each other. */
bool consumer_deliver_again(struct consumer *consumer, const struct consumer_filters *filters,
                            uint64_t seq);

/* Advances the position of a parked order to its next event, which the leader has searched for.
 * Does nothing if the position has changed since that search. */
void consumer_order_move(struct consumer *consumer, uint8_t shard,
                         const struct consumer_move *move);

/* The events of a lease, as the worker reports them. */
struct consumer_report {
    uint8_t shard;
    const uint64_t *seqs;
    uint32_t count;
    uint32_t parked; /* The first `parked` events belong to parked orders. */
    uint32_t done;   /* The first `done` events were processed or have failed. */
    /* One item for each event, which is NULL if the event has not failed. */
    const struct consumer_failure **failures;
    struct bytes repeats; /* As in struct consumer_shard. */
};
/* Parks orders with a failed event, and resumes parked orders whose event was processed. */
void consumer_settle(struct consumer *consumer, const struct consumer_report *report);

/* -- Actions ------------------------------------------------------------------------------- */

/* lease.c */
void consumer_lease(struct consumer *consumer, const struct consumer_command *command,
                    struct consumer_result *result);
void consumer_expire(struct consumer *consumer, const struct consumer_command *command,
                     struct consumer_result *result);
void consumer_renew(struct consumer *consumer, const struct consumer_command *command,
                    struct command_result *result, struct consumer_result *renewed);
/* Begins or extends a pause, during which no lease begins. Does nothing if `pause_ms` is 0. */
void consumer_pause(struct consumer *consumer, uint32_t pause_ms);
/* Finds a lease and its shard. Returns false if the lease has ended or belongs to another consumer.
 * If the lease belongs to this consumer, `lease_out` and `shard_out` are filled even if it has
 * ended. */
bool consumer_lease_find(const struct consumer *consumer, struct bytes name,
                         struct consumer_lease *lease_out, struct consumer_shard *shard_out);

/* done.c */
void consumer_done(struct consumer *consumer, uint32_t number,
                   const struct prepared_command *prepared, const struct consumer_command *command,
                   struct command_result *result, struct consumer_result *done);

#endif
