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

/* The reason why a broker has not accepted a message. */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_REJECTED, /* The reason concerns the broker, such as a full queue. */
    /* The following reasons concern only this event. */
    OBSTACLE_TOO_LARGE,
    OBSTACLE_UNROUTED,
};

struct outgoing {
    const struct qo_event *event;
    const struct outgoing *previous; /* The order's previous event in the lease, or NULL. */
    bool is_confirmed;
    enum obstacle obstacle;
};

struct sink {
    /* Returns NULL unless the broker answers and has the topic or exchange. */
    void *(*open)(struct relay *relay);
    /* Sends the events, and waits for their outcomes. An event that gets neither a confirmation nor
     * an obstacle is sent again. Fails as soon as relay_is_overdue(). */
    bool (*publish)(void *connection, struct outgoing **wave, size_t count);
    /* Serves an idle connection. Returns false if it is broken. */
    bool (*is_healthy)(void *connection);
    void (*keep_alive)(void *connection); /* May be NULL. */
    /* Returns the socket if `publish` can block in a write to it. May be NULL. */
    int (*get_socket)(void *connection);
    void (*close)(void *connection); /* Discards unsent messages. */
    const char *size_setting;        /* The broker's name for its limit on a message. */
};

extern const struct sink kafka_sink, amqp_sink;

/* Returns the exit status, after a signal or an error that waiting cannot resolve. */
int out_run(struct relay *relay, const struct sink *sink);

#endif
