/*
 * refused: writes copies of messages to the topic --refused, and reads them for a replay.
 *
 * The header quorder-source of a copy is GROUP/TOPIC/PARTITION/OFFSET/TIMESTAMP. The timestamp
 * distinguishes the messages of a topic that was created again. Thread: the worker.
 */
#ifndef RELAY_KAFKA_REFUSED_H
#define RELAY_KAFKA_REFUSED_H

#include "common/bytes.h"
#include "kafka/positions.h"

struct refused_reason {
    const char *code, *error;
    bool is_replayed; /* A replay has refused the message, so it was probably applied before. */
};

/* Retries until Kafka has confirmed a copy or the relay stops. Opens and replaces `*producer` as
 * needed. If the topic rejects the whole message, the copy is shortened. */
bool refused_write(struct relay *relay, struct kafka **producer, const rd_kafka_message_t *message,
                   struct refused_reason reason);

/* The messages of a replay that were refused the first time. It omits those that only an earlier
 * replay has refused. A zeroed struct is empty. */
struct refused_set {
    struct buf sources; /* A sorted array; at most one entry for each copy in the topic. */
};

/* Fills an empty set for the replays of `positions`. Reads the topic only if there is a replay.
 * Returns false after logging the reason. */
bool refused_read(struct relay *relay, const struct position *positions, size_t count,
                  struct refused_set *set);
bool refused_has(const struct refused_set *set, const rd_kafka_message_t *message);
void refused_clear(struct refused_set *set);

#endif
