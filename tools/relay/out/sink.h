/*
 * sink: the operations that out.c needs from Kafka and from RabbitMQ.
 *
 * A function that fails logs the reason. After a failure, the caller closes the connection and
 * opens a new one. Thread: the worker.
 */
#ifndef RELAY_SINK_H
#define RELAY_SINK_H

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

extern const struct sink kafka_sink, amqp_sink;

/* Returns the exit status, after a signal or an error that waiting cannot resolve. */
int out_run(struct relay *relay, const struct sink *sink);

#endif
