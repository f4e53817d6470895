/*
 * group: the relay's membership in its Kafka consumer group, and its partitions.
 *
 * The group only rebalances inside rd_kafka_consumer_poll(), so never during a batch. A rebalance
 * revokes all partitions, and reading resumes at the committed offsets. Thread: the worker.
 */
#ifndef RELAY_KAFKA_GROUP_H
#define RELAY_KAFKA_GROUP_H

#include "kafka/refused.h"

struct partition {
    struct position *position;
    int64_t next;    /* The offset after the last received message; negative if it is unknown. */
    bool is_damaged; /* It is paused at a batch that cannot be read. */
};

enum group_state {
    GROUP_JOINING,
    GROUP_JOINED,
    GROUP_FAILED,  /* The consumer must be closed. */
    GROUP_RESTORED /* As GROUP_FAILED, but the offsets are from another epoch. */
};

struct group {
    struct kafka *consumer;
    uint64_t epoch; /* The cluster's. */
    enum group_state state;
    int64_t joining_us; /* When GROUP_JOINING began. */
    struct position *positions;
    struct partition *partitions; /* One for each position. */
    size_t count;
    bool needs_commit;
    struct refused_set refused;
};

/* Starts to join. Returns false after logging the reason. `group` must be zeroed. */
bool group_open(struct group *group, struct relay *relay, uint64_t epoch);
/* Commits and leaves the group, unless Kafka does not answer in time. */
void group_close(struct group *group);

/* Returns NULL if the partition is not assigned to this relay. */
struct partition *group_find(const struct group *group, int32_t number);
/* Pauses a partition until the next rebalance. */
void group_set_damaged(struct group *group, struct partition *partition);
/* Stores the positions. Fails, after logging the reason, if the partitions may be lost. */
bool group_commit(struct group *group);

#endif
