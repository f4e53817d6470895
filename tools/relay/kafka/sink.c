/* Publishes events to a Kafka topic, as CloudEvents in binary mode. Thread: the worker. */
#include <stdio.h>
#include <stdlib.h>

#include "kafka/client.h"
#include "out/sink.h"
#include "tools/notice.h"

struct kafka_out {
    struct kafka *producer;
    char source[2 * QO_NAME_MAX]; /* `ce_source`. Together with it, `ce_id` is globally unique. */
    size_t part_max;              /* Events that are sent together. */
};

static void *
open_kafka_out(struct relay *relay)
{
    const struct qo_request request = {.method = QO_METHOD_HELLO};
    struct qo_result *result = relay_try(relay, &request);
    const struct qo_hello *hello = result != NULL ? qo_result_hello(result) : NULL;
    struct kafka *producer = hello != NULL ? kafka_open_producer(relay, relay->address.name) : NULL;
    struct kafka_out *out = NULL;
    if (producer != NULL) {
        out = mem_zalloc(sizeof *out);
        out->producer = producer;
        out->part_max = SIZE_MAX;
        (void)snprintf(out->source, sizeof out->source, "/quorder/%s", hello->cluster_id);
    }
    qo_result_free(result);
    return out;
}

static void
produce_event(struct kafka_out *out, struct outgoing *outgoing)
{
    enum { HEADERS_MAX = 8 };
    char key[QO_ID_MAX + 1];
    struct notice notice = notice_make(outgoing->event);
    rd_kafka_headers_t *headers = rd_kafka_headers_new(HEADERS_MAX);
    (void)snprintf(key, sizeof key, "%s", outgoing->event->id);
    kafka_set_header(headers, "ce_specversion", "1.0");
    kafka_set_header(headers, "ce_id", notice.id);
    kafka_set_header(headers, "ce_source", out->source);
    kafka_set_header(headers, "ce_type", notice.type);
    kafka_set_header(headers, "ce_subject", key);
    kafka_set_header(headers, "ce_time", notice.time);
    kafka_set_header(headers, "content-type", "application/json");
    if (notice.traceparent != NULL) {
        kafka_set_header(headers, "traceparent", notice.traceparent);
    }
    kafka_produce(out->producer, &(struct kafka_message){.key = key,
                                                         .key_size = strlen(key),
                                                         .value = notice.body,
                                                         .value_size = strlen(notice.body),
                                                         .headers = headers,
                                                         .is_confirmed = &outgoing->is_confirmed});
    free(notice.body);
}

static bool
publish_part(struct kafka_out *out, struct outgoing **part, size_t count)
{
    out->producer->is_too_large = false;
    for (size_t i = 0; i < count && !out->producer->is_broken; i++) {
        if (!part[i]->is_confirmed) {
            produce_event(out, part[i]);
        }
    }
    return kafka_flush(out->producer);
}

/* A topic's max.message.bytes limits a whole batch, and librdkafka does not split a rejected one.
 * So the parts of a wave are halved until they fit. */
static bool
publish_to_kafka(void *connection, struct outgoing **wave, size_t count)
{
    struct kafka_out *out = connection;
    for (size_t done = 0; done < count;) {
        size_t size = count - done < out->part_max ? count - done : out->part_max;
        if (relay_is_overdue(out->producer->relay) || !publish_part(out, wave + done, size)) {
            return false;
        }
        if (out->producer->is_too_large && size > 1) {
            out->part_max = size / 2;
            continue;
        }
        if (out->producer->is_too_large) {
            wave[done]->obstacle = OBSTACLE_TOO_LARGE;
            out->part_max = SIZE_MAX; /* Small parts do not help with this event. */
        }
        done += size;
    }
    return true;
}

static bool
is_kafka_healthy(void *connection)
{
    struct kafka_out *out = connection;
    (void)rd_kafka_poll(out->producer->handle, 0);
    return !out->producer->is_broken;
}

static void
close_kafka_out(void *connection)
{
    struct kafka_out *out = connection;
    kafka_close(out->producer);
    mem_free(out);
}

const struct sink kafka_sink = {.open = open_kafka_out,
                                .publish = publish_to_kafka,
                                .is_healthy = is_kafka_healthy,
                                .close = close_kafka_out,
                                .size_setting = "max.message.bytes"};
