/*
 * connection: one connection to an AMQP 0-9-1 broker, with one channel in confirm mode.
 *
 * A function that returns false has logged the reason and marked the connection as broken.
 * Thread: the worker.
 */
#ifndef RELAY_AMQP_CONNECTION_H
#define RELAY_AMQP_CONNECTION_H

/* librabbitmq 0.12 has moved its headers. */
#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif

#include "out/sink.h"

enum { RABBIT_CHANNEL = 1 };

struct rabbit {
    struct relay *relay;
    amqp_connection_state_t state;
    uint64_t published; /* The broker numbers its confirmations from 1. */
    bool is_broken;
    char
        blocked[ADDRESS_NAME_SIZE]; /* The reason while the broker accepts no messages, or empty. */
    bool expects_too_large;         /* The caller logs a message that exceeds the broker's limit. */
    size_t size_max; /* The broker's limit, if it has closed the channel for a larger message. */
};

/* Returns NULL after logging the reason. */
struct rabbit *rabbit_open(struct relay *relay);
/* These two take a `struct rabbit`, and `rabbit_close()` also NULL. */
void rabbit_close(void *connection);
void rabbit_keep_alive(void *connection);

/* Replaces a channel that the broker has closed, and clears `is_broken` and `size_max`. */
bool rabbit_reopen_channel(struct rabbit *rabbit);

/* Logs a problem and marks the connection as broken. Returns false. */
bool rabbit_fail(struct rabbit *rabbit, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* These check a status of librabbitmq, and the reply to the last synchronous method. */
bool rabbit_check_status(struct rabbit *rabbit, int status);
bool rabbit_check_reply(struct rabbit *rabbit);

/* Waits for a frame. After `wait_ms`, sets its type to 0. Fails if the broker closes the channel or
 * the connection. The frame is valid until the next call. */
bool rabbit_next_frame(struct rabbit *rabbit, int wait_ms, amqp_frame_t *frame_out);

/* Waits for the outcome of the last `count` messages, and sets `is_confirmed` or `obstacle` of
 * each. If `count` is above 1, each message must have an event, and its id as `message_id`. */
bool rabbit_await_confirms(struct rabbit *rabbit, struct outgoing **wave, size_t count);

#endif
