/* client: the use of librdkafka that the sink and the source share. Thread: the worker. */
#ifndef RELAY_KAFKA_CLIENT_H
#define RELAY_KAFKA_CLIENT_H

#include <librdkafka/rdkafka.h>

#include "relay.h"

struct kafka {
    struct relay *relay;
    rd_kafka_t *handle;
    const char *topic; /* A producer's. */
    bool is_broken;    /* The producer must be replaced. */
    bool is_too_large; /* A request exceeded the topic's limit. The caller logs and clears this. */
};

/* Returns NULL after logging the reason. */
struct kafka *kafka_open_consumer(struct relay *relay);
/* Also returns NULL if no broker answers, or the topic is missing. */
struct kafka *kafka_open_producer(struct relay *relay, const char *topic);
/* Discards unconfirmed messages. `kafka` may be NULL. */
void kafka_close(struct kafka *kafka);

struct kafka_message {
    void *key, *value; /* Not changed; librdkafka declares them without const. */
    size_t key_size, value_size;
    rd_kafka_headers_t *headers;
    bool *is_confirmed; /* Set by kafka_flush(). */
};

/* Queues a copy of a message, and takes ownership of its headers. */
void kafka_produce(struct kafka *kafka, const struct kafka_message *message);
/* Waits for the outcome of all messages. Returns false if the producer must be replaced. */
bool kafka_flush(struct kafka *kafka);

void kafka_set_header(rd_kafka_headers_t *headers, const char *name, const char *value);

#endif
