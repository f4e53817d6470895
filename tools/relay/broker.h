/*
 * broker: the operations that out.c and in.c need from Kafka and from RabbitMQ.
 *
 * A function that fails logs the reason. After a failure, the caller closes the connection and
 * opens a new one. Thread: the worker; the two check functions run on main, before it starts.
 */
#ifndef RELAY_BROKER_H
#define RELAY_BROKER_H

#include <stddef.h>

#include "common/bytes.h"
#include "relay.h"

struct outgoing {
    const struct qo_event *event;
    const struct outgoing *previous; /* The order's previous event in the lease, or NULL. */
    bool is_confirmed;
};

struct sink {
    /* Returns NULL unless the broker answers and has the topic or exchange. */
    void *(*open)(struct relay *relay);
    /* Sends the events, and waits until the broker has confirmed or rejected each of them. */
    bool (*publish)(void *connection, struct outgoing **wave, size_t count);
    /* Serves an idle connection. Returns false if it is broken. */
    bool (*is_healthy)(void *connection);
    void (*keep_alive)(void *connection); /* May be NULL. */
    void (*close)(void *connection);
};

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

extern const struct sink kafka_sink, amqp_sink;
extern const struct source kafka_source, amqp_source;

/* These check the files that the options name, so that a mistake ends the relay at its start. */
bool kafka_check_options(struct relay *relay, bool is_source);
bool amqp_check_options(const struct relay *relay);

/* These return the exit status, after a signal or an error that waiting cannot resolve. */
int out_run(struct relay *relay, const struct sink *sink);
int in_run(struct relay *relay, const struct source *source);

#endif
