/* client: the use of librdkafka that the sink and the source share. Thread: the worker. */
#ifndef RELAY_KAFKA_CLIENT_H
#define RELAY_KAFKA_CLIENT_H

#include <librdkafka/rdkafka.h>

#include "relay.h"

struct kafka {
    struct relay *relay;
    rd_kafka_t *handle;
    const char *topic;
    void *owner;       /* For a consumer's rebalance callback. */
    bool is_broken;    /* The producer must be replaced. */
    bool is_too_large; /* A request exceeded the topic's limit. The caller logs and clears this. */
    rd_kafka_resp_err_t rejection; /* The last error of a produced message. */
};

/* `context` is the consumer's `struct kafka`. */
typedef void kafka_rebalance_fn(rd_kafka_t *handle, rd_kafka_resp_err_t event,
                                rd_kafka_topic_partition_list_t *partitions, void *context);

/* Returns NULL after logging the reason. If `rebalance` is NULL, the consumer must not join its
 * group, and it reports the end of each partition. */
struct kafka *kafka_open_consumer(struct relay *relay, const char *topic,
                                  kafka_rebalance_fn *rebalance);
/* Also returns NULL if no broker answers, or the topic is missing. */
struct kafka *kafka_open_producer(struct relay *relay, const char *topic);
/* Discards unconfirmed messages. `kafka` may be NULL. */
void kafka_close(struct kafka *kafka);

/* Returns all partitions of the client's topic, or NULL after logging the reason. */
rd_kafka_topic_partition_list_t *kafka_list_partitions(const struct kafka *kafka);
/* Logs that the relay waits for the client's topic. */
void kafka_report_topic(const struct kafka *kafka, rd_kafka_resp_err_t error);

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
