/*
 * source: the operations that in.c needs from Kafka and from RabbitMQ.
 *
 * A function that fails logs the reason. After a failure, the caller closes the connection and
 * opens a new one. Thread: the worker.
 */
#ifndef RELAY_SOURCE_H
#define RELAY_SOURCE_H

#include <stddef.h>

#include "common/bytes.h"
#include "in/in_limits.h"
#include "relay.h"

struct incoming {
    struct bytes body;
    /* Identifies the message in the broker; empty if it has no id. Need not be a request id. */
    char id[2 * ADDRESS_NAME_SIZE];
    size_t id_size;
    int64_t sent_us; /* The value of `now`. The source sets the message's timestamp, or 0. */
    void *message;   /* The library's message, which owns `body`. */
    /* An earlier refusal, which is final; else QO_CODE_OK. `error` is valid until refuse(). */
    enum qo_code code;
    const char *error;
};

/* Converts a sender's timestamp to `sent_us`. Returns 0 unless it is between 1970 and 2199. */
static inline int64_t
incoming_time_us(int64_t time, int64_t unit_us)
{
    return time > 0 && time < INT64_C(7258118400000000) / unit_us ? time * unit_us : 0;
}

enum received {
    RECEIVED_MESSAGE,
    RECEIVED_NOTHING,
    RECEIVED_REVOKED, /* The caller must discard the messages that it has not acknowledged. */
    RECEIVED_FAILURE
};

struct source {
    /* `epoch` is the cluster's. */
    void *(*open)(struct relay *relay, uint64_t epoch);
    /* `wait_ms` is 0 unless all earlier messages are acknowledged. The source, and not its caller,
     * calls metrics_progress(), because only it knows whether messages are held up. */
    enum received (*receive)(void *connection, int wait_ms, struct incoming *incoming_out);
    /* Copies the message to --refused. Retries until the broker has confirmed the copy, the
     * connection breaks, or the relay stops. All earlier messages must be acknowledged. */
    bool (*refuse)(void *connection, const struct incoming *incoming, enum qo_code code,
                   const char *error);
    bool (*acknowledge)(void *connection, const struct incoming *incoming);
    /* Waits until the broker has all acknowledgements. Fails if it may have given the other
     * messages to another relay. */
    bool (*confirm)(void *connection);
    void (*free_message)(void *message);
    void (*keep_alive)(void *connection); /* May be NULL. */
    /* Returns false, after logging the reason, if a new connection would fail in the same way. */
    bool (*close)(void *connection);
    const char *remedy_for_restore;
};

#define HEADER_CODE "quorder-code"
#define HEADER_ERROR "quorder-error"
#define HEADER_REPLAYED "quorder-replayed"
#define HEADER_SHORTENED "quorder-shortened"

extern const struct source kafka_source, amqp_source;

/* Logs that the messages so far were applied in another epoch. */
void in_report_restore(const struct source *source, uint64_t old_epoch, uint64_t epoch);

/* Does the work of --replay-from. Returns the exit status. */
int kafka_rewind(struct relay *relay, uint64_t epoch);

/* Returns the exit status, after a signal or an error that waiting cannot resolve. */
int in_run(struct relay *relay, const struct source *source);

#endif
