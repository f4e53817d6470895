/* Reads a Kafka topic as a member of a consumer group, and notices messages that it cannot get.
 * librdkafka reconnects by itself. Thread: the worker. */
#include <stdio.h>

#include "common/clock.h"
#include "in/source.h"
#include "kafka/group.h"
#include "metrics.h"

struct kafka_in {
    struct relay *relay;
    struct group group;
    struct kafka *producer; /* For --refused; NULL until it is needed. */
    /* The last error of a poll, until the relay has caught up. The library reports some lasting
     * errors only once, such as a missing right. */
    rd_kafka_resp_err_t read_error;
    size_t replay_refusals; /* Copies with HEADER_REPLAYED that are not yet logged. */
};

static void *
open_kafka_in(struct relay *relay, uint64_t epoch)
{
    struct kafka_in *in = mem_zalloc(sizeof *in);
    in->relay = relay;
    if (!group_open(&in->group, relay, epoch)) {
        mem_free(in);
        return NULL;
    }
    return in;
}

/* -- Messages that cannot be read ------------------------------------------------------------ */

/* The offsets of a partition according to the last fetch; negative if they are unknown. */
struct extent {
    int64_t first, end;
};

static struct extent
extent_of(const struct kafka_in *in, const struct partition *partition)
{
    const struct kafka *consumer = in->group.consumer;
    struct extent extent = {RD_KAFKA_OFFSET_INVALID, RD_KAFKA_OFFSET_INVALID};
    (void)rd_kafka_get_watermark_offsets(consumer->handle, consumer->topic,
                                         partition->position->partition, &extent.first,
                                         &extent.end);
    return extent;
}

/* Logs if reading does not continue where it ended. Transactions and compaction also leave gaps,
 * but these come after the partition's first offset. */
static void
check_continuity(const struct kafka_in *in, const struct partition *partition, int64_t offset)
{
    const char *topic = in->relay->address.name;
    int number = partition->position->partition;
    long long next = partition->next;
    if (next >= 0 && offset > next && extent_of(in, partition).first > next) {
        relay_log("missed up to %lld messages: Kafka removed the offsets %lld to %lld of '%s', "
                  "partition %d, before they were read; their senders must publish them again",
                  offset - next, next, (long long)offset - 1, topic, number);
        metrics_count(COUNTER_MESSAGES_MISSED, (uint64_t)(offset - next));
    } else if (offset < next) {
        relay_log("'%s', partition %d, went back from offset %lld to %lld: Kafka has lost "
                  "messages, or the topic was created again",
                  topic, number, next, (long long)offset);
    }
}

/* Logs the refusals of a replay, once none of this relay's partitions is in one. */
static void
report_replay(struct kafka_in *in)
{
    for (size_t i = 0; i < in->group.count; i++) {
        if (position_is_in_replay(&in->group.positions[i])) {
            return;
        }
    }
    if (in->replay_refusals > 0) {
        relay_log("the replay has refused %zu messages that were probably applied before the "
                  "restore; their copies in '%s' have the header " HEADER_REPLAYED
                  "; do not refund them unchecked, but correct their orders with `quorderctl order "
                  "amend`",
                  in->replay_refusals, in->relay->refused);
    }
    in->replay_refusals = 0;
}

/* Records progress unless a partition is damaged. */
static void
report_progress(struct kafka_in *in)
{
    report_replay(in);
    for (size_t i = 0; i < in->group.count; i++) {
        const struct partition *partition = &in->group.partitions[i];
        if (partition->is_damaged) {
            relay_problem(SUBJECT_CONSUMER,
                          "waiting: '%s', partition %d, is damaged at offset %lld; repair it or "
                          "move the group's offset past the damage, and start the relay again",
                          in->relay->address.name, (int)partition->position->partition,
                          (long long)partition->next);
            return;
        }
    }
    metrics_progress();
}

static void
handle_read_error(struct kafka_in *in, const rd_kafka_message_t *error)
{
    struct partition *partition = group_find(&in->group, error->partition);
    bool is_damage = error->err == RD_KAFKA_RESP_ERR__BAD_MSG ||
                     error->err == RD_KAFKA_RESP_ERR__BAD_COMPRESSION ||
                     error->err == RD_KAFKA_RESP_ERR__NOT_IMPLEMENTED ||
                     error->err == RD_KAFKA_RESP_ERR_INVALID_MSG;
    relay_problem(SUBJECT_BROKER, "waiting for the topic '%s' at %s: %s", in->relay->address.name,
                  in->relay->address.brokers, rd_kafka_message_errstr(error));
    in->read_error = is_damage ? in->read_error : error->err;
    /* After some of these errors, the library would continue with the next batch. */
    if (is_damage && partition != NULL && !partition->is_damaged) {
        partition->next = partition->next >= 0 ? partition->next : error->offset;
        group_set_damaged(&in->group, partition);
        report_progress(in);
    }
}

/* -- Without messages ------------------------------------------------------------------------ */

/* Moves a position past the offsets that yield no message: removed ones, the markers of
 * transactions, and the refused messages of a replay. */
static void
skip_empty_offsets(struct kafka_in *in, struct partition *partition)
{
    const struct kafka *consumer = in->group.consumer;
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    const rd_kafka_topic_partition_t *read =
        rd_kafka_topic_partition_list_add(list, consumer->topic, partition->position->partition);
    (void)rd_kafka_position(consumer->handle, list);
    struct extent extent = extent_of(in, partition);
    /* Without an offset, auto.offset.reset decides where a partition with messages begins. */
    int64_t first = partition->next >= 0 || extent.first == extent.end ? extent.first : -1;
    int64_t offset = read->offset > first ? read->offset : first;
    rd_kafka_topic_partition_list_destroy(list);
    if (offset >= 0 && offset > partition->next) {
        check_continuity(in, partition, offset);
        partition->next = offset;
    }
    if (partition->next > partition->position->offset) {
        position_move(partition->position, partition->next);
        in->group.needs_commit = true;
    }
}

static bool
has_caught_up(const struct group *group)
{
    const struct kafka *consumer = group->consumer;
    for (size_t i = 0; i < group->count; i++) {
        int64_t low = 0, high = 0;
        if (rd_kafka_query_watermark_offsets(consumer->handle, consumer->topic,
                                             group->positions[i].partition, &low, &high,
                                             RELAY_CALL_MS) != RD_KAFKA_RESP_ERR_NO_ERROR ||
            (high > low && high > group->partitions[i].next)) {
            return false;
        }
    }
    return group->state == GROUP_JOINED;
}

/* Finds out why a poll has ended without a message. Returns false if the relay must reconnect. */
static bool
handle_silence(struct kafka_in *in)
{
    struct group *group = &in->group;
    rd_kafka_topic_partition_list_t *all = kafka_list_partitions(group->consumer);
    if (all == NULL) {
        return true;
    }
    rd_kafka_topic_partition_list_destroy(all);
    if (in->read_error != RD_KAFKA_RESP_ERR_NO_ERROR && !has_caught_up(group)) {
        kafka_report_topic(group->consumer, in->read_error);
        return true;
    }
    in->read_error = RD_KAFKA_RESP_ERR_NO_ERROR;
    if (group->state == GROUP_JOINING) {
        int64_t waited_ms = (clock_monotonic_us() - group->joining_us) / 1000;
        if (waited_ms > IN_JOIN_MS) {
            relay_problem(SUBJECT_CONSUMER,
                          "waiting to join the group '%s': another member may be busy or killed, "
                          "or Kafka's topic __consumer_offsets may be unavailable",
                          in->relay->name);
        }
        if (waited_ms > IN_JOIN_MS_MAX) {
            relay_log("cannot join the group in %d s; reconnecting", IN_JOIN_MS_MAX / 1000);
        }
        return waited_ms <= IN_JOIN_MS_MAX;
    }
    if (group->needs_commit && !group_commit(group)) {
        return false;
    }
    relay_resolved(SUBJECT_BROKER, "the broker delivers messages");
    report_progress(in);
    return true;
}

/* -- The source ------------------------------------------------------------------------------ */

/* Returns false if the message must not be applied. */
static bool
admit_message(struct kafka_in *in, const rd_kafka_message_t *message)
{
    struct partition *partition = group_find(&in->group, message->partition);
    if (partition == NULL || partition->is_damaged) {
        return false;
    }
    check_continuity(in, partition, message->offset);
    partition->next = message->offset + 1;
    if (partition->position->offset < 0) { /* Gives confirm() an offset to commit. */
        partition->position->offset = message->offset;
    }
    return !refused_has(&in->group.refused, message);
}

static enum received
receive_nothing(struct kafka_in *in, bool is_idle)
{
    struct group *group = &in->group;
    if (group->state >= GROUP_FAILED ||
        rd_kafka_fatal_error(group->consumer->handle, NULL, 0) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        return RECEIVED_FAILURE;
    }
    for (size_t i = 0; is_idle && i < group->count; i++) {
        if (!group->partitions[i].is_damaged) {
            skip_empty_offsets(in, &group->partitions[i]);
        }
    }
    if (is_idle && !handle_silence(in)) {
        return RECEIVED_FAILURE;
    }
    return group->state == GROUP_JOINING ? RECEIVED_REVOKED : RECEIVED_NOTHING;
}

static enum received
receive_from_kafka(void *connection, int wait_ms, struct incoming *incoming_out)
{
    struct kafka_in *in = connection;
    enum group_state before = in->group.state;
    rd_kafka_message_t *message = rd_kafka_consumer_poll(in->group.consumer->handle, wait_ms);
    if (message == NULL) {
        return receive_nothing(in, wait_ms > 0 && in->group.state == before);
    }
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        handle_read_error(in, message);
    }
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR || !admit_message(in, message)) {
        rd_kafka_message_destroy(message);
        return receive_nothing(in, false);
    }
    int64_t sent_ms = rd_kafka_message_timestamp(message, NULL);
    *incoming_out = (struct incoming){.body = bytes_make(message->payload, message->len),
                                      .sent_us = incoming_time_us(sent_ms, 1000),
                                      .message = message};
    const struct position *position = group_find(&in->group, message->partition)->position;
    if (position->offset == message->offset) {
        incoming_out->code = position->code;
        incoming_out->error = position->error;
    }
    incoming_out->id_size = (size_t)snprintf(incoming_out->id, sizeof incoming_out->id,
                                             "%s:%ld:%lld", in->relay->address.name,
                                             (long)message->partition, (long long)message->offset);
    return RECEIVED_MESSAGE;
}

/* Commits the refusal before the copy exists, so that no later relay applies the message. */
static bool
refuse_to_kafka(void *connection, const struct incoming *incoming, enum qo_code code,
                const char *error)
{
    struct kafka_in *in = connection;
    const rd_kafka_message_t *message = incoming->message;
    struct position *position = group_find(&in->group, message->partition)->position;
    position_refuse(position, message->offset, code, error);
    struct refused_reason reason = {qo_code_name(code), error, position_is_in_replay(position)};
    if (!group_commit(&in->group) || !refused_write(in->relay, &in->producer, message, reason)) {
        return false;
    }
    in->replay_refusals += reason.is_replayed;
    return true;
}

static bool
acknowledge_to_kafka(void *connection, const struct incoming *incoming)
{
    struct kafka_in *in = connection;
    const rd_kafka_message_t *message = incoming->message;
    position_move(group_find(&in->group, message->partition)->position, message->offset + 1);
    in->group.needs_commit = true;
    return true;
}

static bool
confirm_to_kafka(void *connection)
{
    struct kafka_in *in = connection;
    bool has_acknowledged = in->group.needs_commit;
    if (!group_commit(&in->group)) {
        return false;
    }
    if (has_acknowledged) {
        report_progress(in);
    }
    return true;
}

static void
free_kafka_message(void *message)
{
    rd_kafka_message_destroy(message);
}

static bool
close_kafka_in(void *connection)
{
    struct kafka_in *in = connection;
    bool is_restored = in->group.state == GROUP_RESTORED;
    group_close(&in->group);
    report_replay(in);
    kafka_close(in->producer);
    mem_free(in);
    return !is_restored;
}

const struct source kafka_source = {
    .open = open_kafka_in,
    .receive = receive_from_kafka,
    .refuse = refuse_to_kafka,
    .acknowledge = acknowledge_to_kafka,
    .confirm = confirm_to_kafka,
    .free_message = free_kafka_message,
    .close = close_kafka_in,
    .remedy_for_restore =
        "stop all relays of the group, run this command once with --replay-from TIME, and start "
        "them again; TIME must be before the oldest message that was not applied at the backup"};
