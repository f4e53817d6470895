/* Reads a Kafka topic as a member of a consumer group. librdkafka reconnects and rejoins the group
 * by itself. Thread: the worker. */
#include <stdio.h>

#include "common/clock.h"
#include "in/source.h"
#include "kafka/client.h"

struct kafka_in {
    struct relay *relay;
    struct kafka *consumer;
    struct kafka *producer; /* For --refused; NULL until it is needed. */
};

static void *
open_kafka_in(struct relay *relay)
{
    struct kafka *consumer = kafka_open_consumer(relay);
    if (consumer == NULL) {
        return NULL;
    }
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    (void)rd_kafka_topic_partition_list_add(topics, relay->address.name, RD_KAFKA_PARTITION_UA);
    rd_kafka_resp_err_t error = rd_kafka_subscribe(consumer->handle, topics);
    rd_kafka_topic_partition_list_destroy(topics);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_problem(SUBJECT_BROKER, "cannot subscribe to '%s': %s", relay->address.name,
                      rd_kafka_err2str(error));
        kafka_close(consumer);
        return NULL;
    }
    struct kafka_in *in = mem_zalloc(sizeof *in);
    *in = (struct kafka_in){.relay = relay, .consumer = consumer};
    return in;
}

static enum received
receive_from_kafka(void *connection, int wait_ms, struct incoming *incoming_out)
{
    struct kafka_in *in = connection;
    rd_kafka_message_t *message = rd_kafka_consumer_poll(in->consumer->handle, wait_ms);
    if (message == NULL || message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        if (message != NULL) {
            relay_problem(SUBJECT_BROKER, "waiting for the topic '%s' at %s: %s",
                          in->relay->address.name, in->relay->address.brokers,
                          rd_kafka_message_errstr(message));
            rd_kafka_message_destroy(message);
        }
        bool is_fatal =
            rd_kafka_fatal_error(in->consumer->handle, NULL, 0) != RD_KAFKA_RESP_ERR_NO_ERROR;
        return is_fatal ? RECEIVED_FAILURE : RECEIVED_NOTHING;
    }
    int64_t sent_ms = rd_kafka_message_timestamp(message, NULL);
    *incoming_out = (struct incoming){.body = bytes_make(message->payload, message->len),
                                      .sent_us = incoming_time_us(sent_ms, 1000),
                                      .message = message};
    incoming_out->id_size = (size_t)snprintf(incoming_out->id, sizeof incoming_out->id,
                                             "%s:%ld:%lld", in->relay->address.name,
                                             (long)message->partition, (long long)message->offset);
    return RECEIVED_MESSAGE;
}

static rd_kafka_headers_t *
refusal_headers(const rd_kafka_message_t *message, const char *code, const char *error)
{
    rd_kafka_headers_t *original = NULL;
    rd_kafka_headers_t *headers =
        rd_kafka_message_headers(message, &original) == RD_KAFKA_RESP_ERR_NO_ERROR
            ? rd_kafka_headers_copy(original)
            : rd_kafka_headers_new(2);
    (void)rd_kafka_header_remove(headers, HEADER_CODE); /* It may have been refused before. */
    (void)rd_kafka_header_remove(headers, HEADER_ERROR);
    kafka_set_header(headers, HEADER_CODE, code);
    kafka_set_header(headers, HEADER_ERROR, error);
    return headers;
}

static bool
refuse_to_kafka(void *connection, const struct incoming *incoming, const char *code,
                const char *error)
{
    struct kafka_in *in = connection;
    const rd_kafka_message_t *message = incoming->message;
    bool is_confirmed = false;
    do {
        if (in->producer == NULL) {
            in->producer = kafka_open_producer(in->relay, in->relay->refused);
        }
        if (in->producer != NULL) {
            kafka_produce(in->producer,
                          &(struct kafka_message){.key = message->key,
                                                  .key_size = message->key_len,
                                                  .value = message->payload,
                                                  .value_size = message->len,
                                                  .headers = refusal_headers(message, code, error),
                                                  .is_confirmed = &is_confirmed});
            if (!kafka_flush(in->producer)) {
                kafka_close(in->producer);
                in->producer = NULL;
            } else if (in->producer->is_too_large) {
                in->producer->is_too_large = false;
                relay_problem(SUBJECT_BROKER,
                              "waiting for the topic '%s': the refused message %s is too large for "
                              "it; raise its max.message.bytes",
                              in->relay->refused, incoming->id);
            }
        }
        relay_pause(in->relay, is_confirmed ? 0 : RELAY_RETRY_MS);
    } while (!is_confirmed && !relay_is_stopping(in->relay));
    return is_confirmed;
}

static bool
acknowledge_to_kafka(void *connection, const struct incoming *incoming)
{
    const rd_kafka_message_t *message = incoming->message;
    (void)connection;
    /* This fails if another relay has got the partition. That relay repeats the message. */
    (void)rd_kafka_offset_store(message->rkt, message->partition, message->offset);
    return true;
}

static void
free_kafka_message(void *message)
{
    rd_kafka_message_destroy(message);
}

/* Commits the offsets and leaves the group, unless the broker does not answer in time. */
static void
close_kafka_in(void *connection)
{
    struct kafka_in *in = connection;
    rd_kafka_t *handle = in->consumer->handle;
    rd_kafka_queue_t *queue = rd_kafka_queue_new(handle);
    rd_kafka_error_t *error = rd_kafka_consumer_close_queue(handle, queue);
    int64_t until_us = clock_monotonic_us() + RELAY_DRAIN_MS * INT64_C(1000);
    while (error == NULL && !rd_kafka_consumer_closed(handle) && clock_monotonic_us() < until_us) {
        (void)rd_kafka_queue_poll_callback(queue, RELAY_TICK_MS);
    }
    rd_kafka_error_destroy(error);
    rd_kafka_queue_destroy(queue);
    kafka_close(in->consumer);
    kafka_close(in->producer);
    mem_free(in);
}

const struct source kafka_source = {.open = open_kafka_in,
                                    .receive = receive_from_kafka,
                                    .refuse = refuse_to_kafka,
                                    .acknowledge = acknowledge_to_kafka,
                                    .free_message = free_kafka_message,
                                    .close = close_kafka_in};
