/* Publishes events to an AMQP exchange. Thread: the worker. */
#include <stdlib.h>

#include "amqp/connection.h"
#include "metrics.h"
#include "out/sink.h"
#include "tools/notice.h"

struct amqp_out {
    struct rabbit *rabbit;
    size_t size_max; /* The broker's limit on a message; SIZE_MAX until one has exceeded it. */
};

static void *
open_exchange(struct relay *relay)
{
    struct rabbit *rabbit = rabbit_open(relay);
    if (rabbit == NULL) {
        return NULL;
    }
    /* A passive declaration only checks that the exchange exists, and ignores the type. */
    (void)amqp_exchange_declare(rabbit->state, RABBIT_CHANNEL,
                                amqp_cstring_bytes(relay->address.name),
                                amqp_cstring_bytes("topic"), 1, 0, 0, 0, amqp_empty_table);
    if (!rabbit_check_reply(rabbit)) {
        rabbit_close(rabbit);
        return NULL;
    }
    rabbit->expects_too_large = true;
    struct amqp_out *out = mem_alloc(sizeof *out);
    *out = (struct amqp_out){rabbit, SIZE_MAX};
    return out;
}

static bool
publish_event(struct rabbit *rabbit, const struct qo_event *event, const struct notice *notice)
{
    amqp_table_entry_t trace = {amqp_cstring_bytes("traceparent"), {.kind = AMQP_FIELD_KIND_UTF8}};
    amqp_basic_properties_t properties = {
        ._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG |
                  AMQP_BASIC_MESSAGE_ID_FLAG | AMQP_BASIC_TIMESTAMP_FLAG | AMQP_BASIC_TYPE_FLAG,
        .content_type = amqp_cstring_bytes("application/json"),
        .delivery_mode = AMQP_DELIVERY_PERSISTENT,
        .message_id = amqp_cstring_bytes(notice->id),
        .timestamp = (uint64_t)(event->at_us / 1000000),
        .type = amqp_cstring_bytes(notice->type)};
    if (notice->traceparent != NULL) {
        trace.value.value.bytes = amqp_cstring_bytes(notice->traceparent);
        properties._flags |= AMQP_BASIC_HEADERS_FLAG;
        properties.headers = (amqp_table_t){1, &trace};
    }
    if (relay_is_overdue(rabbit->relay)) {
        rabbit->is_broken = true;
        return false;
    }
    /* Mandatory, so that the broker returns a message that reaches no queue. */
    int status = amqp_basic_publish(
        rabbit->state, RABBIT_CHANNEL, amqp_cstring_bytes(rabbit->relay->address.name),
        properties.type, 1, 0, &properties, amqp_cstring_bytes(notice->body));
    rabbit->published++;
    return rabbit_check_status(rabbit, status);
}

/* Waits for the outcome of the last `count` messages. Returns false if the channel is closed. */
static bool
settle_part(struct amqp_out *out, struct outgoing **part, size_t count)
{
    bool is_open = count == 0 || rabbit_await_confirms(out->rabbit, part, count);
    for (size_t i = 0; i < count; i++) {
        if (part[i]->obstacle == OBSTACLE_UNROUTED) {
            metrics_count(COUNTER_EVENTS_UNROUTED, 1);
        }
    }
    if (out->rabbit->size_max != 0 && count == 1) {
        part[0]->obstacle = OBSTACLE_TOO_LARGE;
    }
    return is_open;
}

/* The broker closes the channel after a message that is too large, and does not name the message.
 * So a message above the known limit is sent alone. */
static bool
send_wave(struct amqp_out *out, struct outgoing **wave, size_t count)
{
    size_t first = 0; /* The first message without an outcome. */
    bool is_open = true;
    for (size_t i = 0; is_open && i < count; i++) {
        struct notice notice = notice_make(wave[i]->event);
        bool is_large = strlen(notice.body) > out->size_max;
        is_open = (!is_large || settle_part(out, wave + first, i - first)) &&
                  publish_event(out->rabbit, wave[i]->event, &notice) &&
                  (!is_large || settle_part(out, wave + i, 1));
        first = is_large ? i + 1 : first;
        free(notice.body);
    }
    return is_open && settle_part(out, wave + first, count - first);
}

static bool
publish_to_exchange(void *connection, struct outgoing **wave, size_t count)
{
    struct amqp_out *out = connection;
    if (send_wave(out, wave, count)) {
        return true;
    }
    if (out->rabbit->size_max == 0) {
        return false;
    }
    out->size_max = out->rabbit->size_max;
    return rabbit_reopen_channel(out->rabbit);
}

static bool
is_exchange_healthy(void *connection)
{
    struct amqp_out *out = connection;
    amqp_frame_t frame;
    return !out->rabbit->is_broken && rabbit_next_frame(out->rabbit, 0, &frame);
}

static void
keep_exchange_alive(void *connection)
{
    rabbit_keep_alive(((struct amqp_out *)connection)->rabbit);
}

static int
get_exchange_socket(void *connection)
{
    return amqp_get_sockfd(((struct amqp_out *)connection)->rabbit->state);
}

static void
close_exchange(void *connection)
{
    struct amqp_out *out = connection;
    rabbit_close(out->rabbit);
    mem_free(out);
}

const struct sink amqp_sink = {.open = open_exchange,
                               .publish = publish_to_exchange,
                               .is_healthy = is_exchange_healthy,
                               .keep_alive = keep_exchange_alive,
                               .get_socket = get_exchange_socket,
                               .close = close_exchange,
                               .size_setting = "max_message_size"};
