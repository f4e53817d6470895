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
#include "relay.h"

struct incoming {
    struct bytes body;
    /* Identifies the message in the broker; empty if it has no id. Need not be a request id. */
    char id[2 * ADDRESS_NAME_SIZE];
    size_t id_size;
    int64_t sent_us; /* 0 if the message has no timestamp. */
    void *message;   /* The library's message, which owns `body`. */
};

/* Converts a sender's timestamp to `sent_us`. Returns 0 unless it is between 1970 and 2199. */
static inline int64_t
incoming_time_us(int64_t time, int64_t unit_us)
{
    return time > 0 && time < INT64_C(7258118400000000) / unit_us ? time * unit_us : 0;
}

enum received { RECEIVED_MESSAGE, RECEIVED_NOTHING, RECEIVED_FAILURE };

struct source {
    void *(*open)(struct relay *relay);
    enum received (*receive)(void *connection, int wait_ms, struct incoming *incoming_out);
    /* Copies the message to --refused. Retries until the broker has confirmed the copy, the
     * connection breaks, or the relay stops. */
    bool (*refuse)(void *connection, const struct incoming *incoming, const char *code,
                   const char *error);
    bool (*acknowledge)(void *connection, const struct incoming *incoming);
    void (*free_message)(void *message);
    void (*keep_alive)(void *connection); /* May be NULL. */
    void (*close)(void *connection);
};

#define HEADER_CODE "quorder-code"
#define HEADER_ERROR "quorder-error"

extern const struct source kafka_source, amqp_source;

/* Returns the exit status, after a signal or an error that waiting cannot resolve. */
int in_run(struct relay *relay, const struct source *source);

#endif
