/* See group.h. Thread: the worker. */
#include "kafka/group.h"

#include "common/clock.h"
#include "in/source.h"

struct partition *
group_find(const struct group *group, int32_t number)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->positions[i].partition == number) {
            return &group->partitions[i];
        }
    }
    return NULL;
}

static void
set_paused(const struct group *group, const struct partition *partition, bool is_paused)
{
    const struct kafka *consumer = group->consumer;
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    (void)rd_kafka_topic_partition_list_add(list, consumer->topic, partition->position->partition);
    (void)(is_paused ? rd_kafka_pause_partitions(consumer->handle, list)
                     : rd_kafka_resume_partitions(consumer->handle, list));
    rd_kafka_topic_partition_list_destroy(list);
}

void
group_set_damaged(struct group *group, struct partition *partition)
{
    partition->is_damaged = true;
    set_paused(group, partition, true);
}

static void
release_partitions(struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->partitions[i].is_damaged) { /* A pause would outlast the assignment. */
            set_paused(group, &group->partitions[i], false);
        }
    }
    mem_free(group->positions);
    mem_free(group->partitions);
    refused_clear(&group->refused);
    group->positions = NULL;
    group->partitions = NULL;
    group->count = 0;
    group->needs_commit = false;
}

/* Also sets the offsets in `assigned`. */
static enum group_state
accept_partitions(struct group *group, rd_kafka_topic_partition_list_t *assigned)
{
    group->positions = positions_fetch(group->consumer, assigned);
    if (group->positions == NULL) {
        return GROUP_FAILED;
    }
    group->count = (size_t)assigned->cnt;
    group->partitions = mem_zalloc((group->count + 1) * sizeof *group->partitions);
    for (size_t i = 0; i < group->count; i++) {
        struct position *position = &group->positions[i];
        if (position->epoch != 0 && position->epoch != group->epoch) {
            in_report_restore(&kafka_source, position->epoch, group->epoch);
            return GROUP_RESTORED;
        }
        /* A partition without new messages needs the epoch too. */
        group->needs_commit = group->needs_commit || position->epoch == 0;
        position->epoch = group->epoch;
        group->partitions[i] = (struct partition){.position = position, .next = position->offset};
    }
    return refused_read(group->consumer->relay, group->positions, group->count, &group->refused)
               ? GROUP_JOINED
               : GROUP_FAILED;
}

/* Needs no commit, because the caller commits its acknowledgements before it polls again. */
static void
rebalance(rd_kafka_t *handle, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t *assigned,
          void *context)
{
    struct group *group = ((struct kafka *)context)->owner;
    group->consumer->relay->has_reached_broker = true;
    release_partitions(group);
    if (group->state == GROUP_JOINING && event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
        group->state = accept_partitions(group, assigned);
    } else if (group->state == GROUP_JOINED) {
        group->state = event == RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS ? GROUP_JOINING : GROUP_FAILED;
        group->joining_us = clock_monotonic_us();
    }
    rd_kafka_resp_err_t error =
        rd_kafka_assign(handle, group->state == GROUP_JOINED ? assigned : NULL);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR && group->state == GROUP_JOINED) {
        kafka_report_topic(group->consumer, error);
        group->state = GROUP_FAILED;
    }
    if (group->state == GROUP_JOINED) {
        relay_resolved(SUBJECT_CONSUMER, "joined the consumer group");
    }
    rd_kafka_yield(handle); /* Ends the poll, so that its caller sees each state. */
}

bool
group_open(struct group *group, struct relay *relay, uint64_t epoch)
{
    group->consumer = kafka_open_consumer(relay, relay->address.name, rebalance);
    if (group->consumer == NULL) {
        return false;
    }
    group->consumer->owner = group;
    group->epoch = epoch;
    group->joining_us = clock_monotonic_us();
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    (void)rd_kafka_topic_partition_list_add(topics, relay->address.name, RD_KAFKA_PARTITION_UA);
    rd_kafka_resp_err_t error = rd_kafka_subscribe(group->consumer->handle, topics);
    rd_kafka_topic_partition_list_destroy(topics);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_problem(SUBJECT_BROKER, "cannot subscribe to '%s': %s", relay->address.name,
                      rd_kafka_err2str(error));
        kafka_close(group->consumer);
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

static bool
commit_within(struct group *group, int wait_ms)
{
    const struct kafka *consumer = group->consumer;
    /* After it has left the group, the library would commit like a client that is no member. */
    rd_kafka_resp_err_t error =
        rd_kafka_assignment_lost(consumer->handle)
            ? RD_KAFKA_RESP_ERR__ASSIGNMENT_LOST
            : positions_commit(consumer, group->positions, group->count, wait_ms);
    group->needs_commit = false;
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_problem(SUBJECT_CONSUMER,
                      "cannot commit the offsets of the group '%s': %s; reading resumes at the "
                      "last commit",
                      consumer->relay->name, rd_kafka_err2str(error));
        group->state = GROUP_FAILED;
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

bool
group_commit(struct group *group)
{
    return group->state == GROUP_JOINED && commit_within(group, IN_KAFKA_WAIT_MS);
}

void
group_close(struct group *group)
{
    rd_kafka_t *handle = group->consumer->handle;
    int64_t until_us = clock_monotonic_us() + RELAY_DRAIN_MS * INT64_C(1000);
    if (group->state == GROUP_JOINED && group->needs_commit) {
        (void)commit_within(group, RELAY_DRAIN_MS);
    }
    group->state = GROUP_FAILED;
    release_partitions(group);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(handle);
    rd_kafka_error_t *error = rd_kafka_consumer_close_queue(handle, queue);
    while (error == NULL && !rd_kafka_consumer_closed(handle) && clock_monotonic_us() < until_us) {
        /* The queue also gets the unread messages, so rd_kafka_queue_poll_callback() would abort.
         */
        rd_kafka_message_t *unread = rd_kafka_consume_queue(queue, RELAY_TICK_MS);
        if (unread != NULL) {
            rd_kafka_message_destroy(unread);
        }
    }
    rd_kafka_error_destroy(error);
    rd_kafka_queue_destroy(queue);
    kafka_close(group->consumer);
}
