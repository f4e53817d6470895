/*
 * positions: the offsets of the relay's consumer group, and the metadata that is stored with them.
 *
 * The metadata is "quorder epoch=N replay_end=N", followed by " refused=CODE ERROR" if the message
 * at the offset was refused. An offset from an older relay or from another tool has none.
 * Thread: the worker.
 */
#ifndef RELAY_KAFKA_POSITIONS_H
#define RELAY_KAFKA_POSITIONS_H

#include "in/in_limits.h"
#include "kafka/client.h"

struct position {
    int32_t partition;
    int64_t offset; /* The first message that is not acknowledged; negative if it is unknown. */
    uint64_t epoch; /* The cluster's epoch for the earlier messages; 0 if it is unknown. */
    /* The messages before this offset were applied or refused once, before --replay-from. */
    int64_t replay_end;
    /* The refusal of the message at `offset`, which may already have a copy; else QO_CODE_OK. */
    enum qo_code code;
    char error[IN_STORED_ERROR_MAX + 1];
};

static inline bool
position_is_in_replay(const struct position *position)
{
    return position->offset >= 0 && position->offset < position->replay_end;
}

/* Moves a position to a message that has no refusal. */
void position_move(struct position *position, int64_t offset);
/* Moves a position to a refused message. Shortens a long `error`. */
void position_refuse(struct position *position, int64_t offset, enum qo_code code,
                     const char *error);

/* Sets the offsets in `partitions`, and returns an array with a position for each. Returns NULL
 * after logging the reason. */
struct position *positions_fetch(const struct kafka *consumer,
                                 rd_kafka_topic_partition_list_t *partitions);

/* Stores the positions whose offset is known. For a member, Kafka does so only if it still has its
 * partitions. For other clients, it does so only if the group has no members. */
rd_kafka_resp_err_t positions_commit(const struct kafka *consumer, const struct position *positions,
                                     size_t count, int wait_ms);

#endif
