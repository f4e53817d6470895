/* Moves the consumer group back to the time of --replay-from, and gives it the cluster's epoch.
 * The relays that start afterwards apply the messages again. Thread: the worker. */
#include <stdio.h>

#include "in/source.h"
#include "kafka/positions.h"
#include "tools/options.h"

/* Sets each offset to the first message from the time on, or to RD_KAFKA_OFFSET_END. */
static bool
find_offsets(const struct kafka *consumer, rd_kafka_topic_partition_list_t *partitions)
{
    for (int i = 0; i < partitions->cnt; i++) {
        partitions->elems[i].offset = consumer->relay->replay_from_us / 1000;
    }
    rd_kafka_resp_err_t error =
        rd_kafka_offsets_for_times(consumer->handle, partitions, RELAY_CALL_MS);
    for (int i = 0; error == RD_KAFKA_RESP_ERR_NO_ERROR && i < partitions->cnt; i++) {
        error = partitions->elems[i].err;
    }
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        kafka_report_topic(consumer, error);
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* Warns if no message from before the time is left, because later ones may be missing too. */
static bool
check_retention(const struct kafka *consumer, const rd_kafka_topic_partition_t *found)
{
    int64_t low = 0, high = 0;
    rd_kafka_resp_err_t error = rd_kafka_query_watermark_offsets(
        consumer->handle, consumer->topic, found->partition, &low, &high, RELAY_CALL_MS);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        kafka_report_topic(consumer, error);
    } else if (low > 0 && (found->offset >= 0 ? found->offset : high) <= low) {
        relay_log("Kafka has removed the messages of partition %d before offset %lld; if any of "
                  "them came after the backup, their senders must publish them again",
                  (int)found->partition, (long long)low);
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* `offset` is negative if the partition has no message from the time on. */
static void
rewind_position(struct position *position, int64_t offset)
{
    bool moves = offset >= 0 && offset < position->offset;
    /* A move drops the stored refusal, so the replay must look for a copy of that message too. */
    int64_t end = position->offset + (moves && position->code != QO_CODE_OK);
    if (end > position->replay_end) {
        position->replay_end = end;
    }
    if (moves) {
        position_move(position, offset);
    }
}

static bool
move_positions(const struct kafka *consumer, const rd_kafka_topic_partition_list_t *found,
               struct position *positions, uint64_t epoch)
{
    long long total = 0;
    bool has_offsets = false;
    for (int i = 0; i < found->cnt; i++) {
        struct position *position = &positions[i];
        int64_t offset = found->elems[i].offset;
        if (!check_retention(consumer, &found->elems[i])) {
            return false;
        }
        has_offsets = has_offsets || position->offset >= 0;
        position->epoch = epoch;
        rewind_position(position, offset);
        total += position->offset >= 0 ? position->replay_end - position->offset : 0;
    }
    const char *name = consumer->relay->name;
    if (!has_offsets) {
        relay_log("the group '%s' has no offsets for '%s'; check both names", name,
                  consumer->topic);
        return false;
    }
    rd_kafka_resp_err_t error =
        positions_commit(consumer, positions, (size_t)found->cnt, IN_KAFKA_WAIT_MS);
    if (error == RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID) {
        relay_log("the group '%s' has members; stop all its relays, and try again", name);
    } else if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_log("cannot move the group '%s': %s; try again", name, rd_kafka_err2str(error));
    } else {
        printf("quorder-relay: the group '%s' will read %lld messages again; start its relays "
               "without --replay-from\n",
               name, total);
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

int
kafka_rewind(struct relay *relay, uint64_t epoch)
{
    struct kafka *consumer = kafka_open_consumer(relay, relay->address.name, NULL);
    rd_kafka_topic_partition_list_t *partitions =
        consumer != NULL ? kafka_list_partitions(consumer) : NULL;
    struct position *positions = partitions != NULL ? positions_fetch(consumer, partitions) : NULL;
    bool is_moved = positions != NULL && find_offsets(consumer, partitions) &&
                    move_positions(consumer, partitions, positions, epoch);
    mem_free(positions);
    if (partitions != NULL) {
        rd_kafka_topic_partition_list_destroy(partitions);
    }
    kafka_close(consumer);
    return is_moved ? EXIT_OK : EXIT_ERROR;
}
