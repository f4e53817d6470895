/* See positions.h. Thread: the worker. */
#include "kafka/positions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"

#define EPOCH_KEY "quorder epoch="
#define REPLAY_END_KEY " replay_end="
#define REFUSED_KEY " refused="
enum { METADATA_SIZE = 128 + IN_STORED_ERROR_MAX };

void
position_move(struct position *position, int64_t offset)
{
    position->offset = offset;
    position->code = QO_CODE_OK;
}

void
position_refuse(struct position *position, int64_t offset, enum qo_code code, const char *error)
{
    size_t size = strnlen(error, IN_STORED_ERROR_MAX);
    while (size > 0 && ((uint8_t)error[size] & 0xC0U) == 0x80U) { /* Keeps the UTF-8 valid. */
        size--;
    }
    position->offset = offset;
    position->code = code;
    memcpy(position->error, error, size);
    position->error[size] = '\0';
}

static struct position
read_position(const rd_kafka_topic_partition_t *entry)
{
    struct position position = {.partition = entry->partition, .offset = entry->offset};
    char text[METADATA_SIZE] = "", *rest = text;
    if (entry->metadata_size > 0 && entry->metadata_size < sizeof text) {
        memcpy(text, entry->metadata, entry->metadata_size);
    }
    if (strncmp(rest, EPOCH_KEY, strlen(EPOCH_KEY)) == 0) {
        position.epoch = strtoull(rest + strlen(EPOCH_KEY), &rest, 10);
    }
    if (strncmp(rest, REPLAY_END_KEY, strlen(REPLAY_END_KEY)) == 0) {
        position.replay_end = strtoll(rest + strlen(REPLAY_END_KEY), &rest, 10);
    }
    if (strncmp(rest, REFUSED_KEY, strlen(REFUSED_KEY)) == 0) {
        enum qo_code code = (enum qo_code)strtol(rest + strlen(REFUSED_KEY), &rest, 10);
        position_refuse(&position, entry->offset, code, rest + strspn(rest, " "));
    }
    return position;
}

static rd_kafka_resp_err_t
first_error(rd_kafka_resp_err_t error, const rd_kafka_topic_partition_list_t *list)
{
    for (int i = 0; error == RD_KAFKA_RESP_ERR_NO_ERROR && list != NULL && i < list->cnt; i++) {
        error = list->elems[i].err;
    }
    return error;
}

struct position *
positions_fetch(const struct kafka *consumer, rd_kafka_topic_partition_list_t *partitions)
{
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
    if (partitions->cnt > 0) {
        error = first_error(rd_kafka_committed(consumer->handle, partitions, RELAY_CALL_MS),
                            partitions);
    }
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_problem(SUBJECT_BROKER, "cannot read the offsets of the group '%s': %s",
                      consumer->relay->name, rd_kafka_err2str(error));
        return NULL;
    }
    struct position *positions = mem_zalloc(((size_t)partitions->cnt + 1) * sizeof *positions);
    for (int i = 0; i < partitions->cnt; i++) {
        positions[i] = read_position(&partitions->elems[i]);
    }
    return positions;
}

static void
add_position(rd_kafka_topic_partition_list_t *list, const char *topic,
             const struct position *position)
{
    rd_kafka_topic_partition_t *entry =
        rd_kafka_topic_partition_list_add(list, topic, position->partition);
    entry->offset = position->offset;
    entry->metadata = rd_kafka_mem_malloc(NULL, METADATA_SIZE); /* The list frees it. */
    entry->metadata_size =
        (size_t)snprintf(entry->metadata, METADATA_SIZE, EPOCH_KEY "%llu" REPLAY_END_KEY "%lld",
                         (unsigned long long)position->epoch, (long long)position->replay_end);
    if (position->code != QO_CODE_OK) {
        entry->metadata_size += (size_t)snprintf(
            (char *)entry->metadata + entry->metadata_size, METADATA_SIZE - entry->metadata_size,
            REFUSED_KEY "%d %s", (int)position->code, position->error);
    }
}

/* Replaces a synchronous rd_kafka_commit(), which has no time limit and ignores signals. */
static rd_kafka_resp_err_t
commit_list(const struct kafka *consumer, const rd_kafka_topic_partition_list_t *list, int wait_ms)
{
    rd_kafka_queue_t *queue = rd_kafka_queue_new(consumer->handle);
    rd_kafka_resp_err_t error = rd_kafka_commit_queue(consumer->handle, list, queue, NULL, NULL);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        rd_kafka_event_t *event = NULL;
        for (; event == NULL && wait_ms > 0 && !relay_is_overdue(consumer->relay);
             wait_ms -= RELAY_TICK_MS) {
            event = rd_kafka_queue_poll(queue, RELAY_TICK_MS);
        }
        error = event == NULL ? RD_KAFKA_RESP_ERR__TIMED_OUT
                              : first_error(rd_kafka_event_error(event),
                                            rd_kafka_event_topic_partition_list(event));
        rd_kafka_event_destroy(event);
    }
    rd_kafka_queue_destroy(queue);
    return error;
}

rd_kafka_resp_err_t
positions_commit(const struct kafka *consumer, const struct position *positions, size_t count,
                 int wait_ms)
{
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new((int)count);
    for (size_t i = 0; i < count; i++) {
        if (positions[i].offset >= 0) {
            add_position(list, consumer->topic, &positions[i]);
        }
    }
    rd_kafka_resp_err_t error =
        list->cnt > 0 ? commit_list(consumer, list, wait_ms) : RD_KAFKA_RESP_ERR_NO_ERROR;
    rd_kafka_topic_partition_list_destroy(list);
    return error;
}
