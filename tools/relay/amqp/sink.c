/* Publishes events to an AMQP exchange. Thread: the worker. */
#include <stdlib.h>

#include "amqp/connection.h"
#include "out/sink.h"
#include "tools/notice.h"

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
    return rabbit;
}

static bool
publish_event(struct rabbit *rabbit, const struct qo_event *event)
{
    struct notice notice = notice_make(event);
    amqp_table_entry_t trace = {amqp_cstring_bytes("traceparent"), {.kind = AMQP_FIELD_KIND_UTF8}};
    amqp_basic_properties_t properties = {
        ._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG |
                  AMQP_BASIC_MESSAGE_ID_FLAG | AMQP_BASIC_TIMESTAMP_FLAG | AMQP_BASIC_TYPE_FLAG,
        .content_type = amqp_cstring_bytes("application/json"),
        .delivery_mode = AMQP_DELIVERY_PERSISTENT,
        .message_id = amqp_cstring_bytes(notice.id),
        .timestamp = (uint64_t)(event->at_us / 1000000),
        .type = amqp_cstring_bytes(notice.type)};
    if (notice.traceparent != NULL) {
        trace.value.value.bytes = amqp_cstring_bytes(notice.traceparent);
        properties._flags |= AMQP_BASIC_HEADERS_FLAG;
        properties.headers = (amqp_table_t){1, &trace};
    }
    /* Not mandatory: the bindings of the exchange may select only some events. */
    int status = amqp_basic_publish(
        rabbit->state, RABBIT_CHANNEL, amqp_cstring_bytes(rabbit->relay->address.name),
        properties.type, 0, 0, &properties, amqp_cstring_bytes(notice.body));
    rabbit->published++;
    free(notice.body);
    return rabbit_check_status(rabbit, status);
}

static bool
publish_to_exchange(void *connection, struct outgoing **wave, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!publish_event(connection, wave[i]->event)) {
            return false;
        }
    }
    return rabbit_await_confirms(connection, wave, count);
}

static bool
is_exchange_healthy(void *connection)
{
    struct rabbit *rabbit = connection;
    amqp_frame_t frame;
    return !rabbit->is_broken && rabbit_next_frame(rabbit, 0, &frame);
}

const struct sink amqp_sink = {.open = open_exchange,
                               .publish = publish_to_exchange,
                               .is_healthy = is_exchange_healthy,
                               .keep_alive = rabbit_keep_alive,
                               .close = rabbit_close};
