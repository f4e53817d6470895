/* Reads an AMQP queue as its only consumer. Refused messages use a second connection, so that their
 * confirmations do not mix with deliveries. Thread: the worker. */
#include <string.h>

#include "amqp/connection.h"
#include "in/source.h"

struct amqp_in {
    struct rabbit *consumer;
    struct rabbit *publisher; /* For --refused; NULL until it is needed. */
};

struct delivery {
    uint64_t tag;
    amqp_message_t content;
};

/* Fails unless the queue exists and has at most `own` consumers. */
static bool
check_consumers(struct rabbit *rabbit, uint32_t own)
{
    const char *queue = rabbit->relay->address.name;
    const amqp_queue_declare_ok_t *found = amqp_queue_declare(
        rabbit->state, RABBIT_CHANNEL, amqp_cstring_bytes(queue), 1, 0, 0, 0, amqp_empty_table);
    if (found == NULL) {
        return rabbit_check_reply(rabbit);
    }
    if (found->consumer_count > own) {
        relay_problem(SUBJECT_BROKER, "waiting: another consumer reads the queue '%s'", queue);
    }
    return found->consumer_count <= own;
}

/* Quorum queues ignore the flag `exclusive`, so the relay also counts the consumers. */
static bool
start_consuming(struct rabbit *rabbit)
{
    if (!check_consumers(rabbit, 0)) {
        return false;
    }
    if (amqp_basic_qos(rabbit->state, RABBIT_CHANNEL, 0, RELAY_INCOMING_MAX, 0) != NULL) {
        (void)amqp_basic_consume(
            rabbit->state, RABBIT_CHANNEL, amqp_cstring_bytes(rabbit->relay->address.name),
            amqp_cstring_bytes(rabbit->relay->name), 0, 0, 1, amqp_empty_table);
    }
    return rabbit_check_reply(rabbit) && check_consumers(rabbit, 1);
}

static void *
open_queue(struct relay *relay)
{
    struct rabbit *rabbit = rabbit_open(relay);
    if (rabbit == NULL || !start_consuming(rabbit)) {
        rabbit_close(rabbit);
        return NULL;
    }
    struct amqp_in *in = mem_zalloc(sizeof *in);
    in->consumer = rabbit;
    return in;
}

/* Reading also notices that the broker has closed an idle publisher. */
static void
serve_publisher(struct amqp_in *in)
{
    amqp_frame_t frame;
    if (in->publisher != NULL &&
        (in->publisher->is_broken || !rabbit_next_frame(in->publisher, 0, &frame))) {
        rabbit_close(in->publisher);
        in->publisher = NULL;
    }
}

static void
keep_queue_alive(void *connection)
{
    struct amqp_in *in = connection;
    rabbit_keep_alive(in->consumer);
    serve_publisher(in);
}

static void
describe_delivery(struct delivery *delivery, struct incoming *incoming_out)
{
    const amqp_basic_properties_t *properties = &delivery->content.properties;
    *incoming_out = (struct incoming){
        .body = bytes_make(delivery->content.body.bytes, delivery->content.body.len),
        .message = delivery};
    if ((properties->_flags & AMQP_BASIC_MESSAGE_ID_FLAG) != 0 && properties->message_id.len > 0) {
        incoming_out->id_size = properties->message_id.len; /* At most 255 in AMQP. */
        memcpy(incoming_out->id, properties->message_id.bytes, incoming_out->id_size);
    }
    if ((properties->_flags & AMQP_BASIC_TIMESTAMP_FLAG) != 0) {
        incoming_out->sent_us = incoming_time_us((int64_t)properties->timestamp, 1000000);
    }
}

static enum received
receive_from_queue(void *connection, int wait_ms, struct incoming *incoming_out)
{
    struct amqp_in *in = connection;
    struct rabbit *rabbit = in->consumer;
    amqp_frame_t frame;
    if (wait_ms > 0) {
        serve_publisher(in);
    }
    if (rabbit->is_broken || !rabbit_next_frame(rabbit, wait_ms, &frame)) {
        return RECEIVED_FAILURE;
    }
    if (frame.frame_type != AMQP_FRAME_METHOD ||
        frame.payload.method.id != AMQP_BASIC_DELIVER_METHOD) {
        return RECEIVED_NOTHING;
    }
    struct delivery *delivery = mem_zalloc(sizeof *delivery);
    delivery->tag = ((const amqp_basic_deliver_t *)frame.payload.method.decoded)->delivery_tag;
    if (amqp_read_message(rabbit->state, RABBIT_CHANNEL, &delivery->content, 0).reply_type !=
        AMQP_RESPONSE_NORMAL) {
        mem_free(delivery);
        (void)rabbit_fail(rabbit, "the connection ended inside a message");
        return RECEIVED_FAILURE;
    }
    describe_delivery(delivery, incoming_out);
    return RECEIVED_MESSAGE;
}

/* The broker would also route the copy to the queues in the header CC. */
static bool
is_copied_header(amqp_bytes_t key)
{
    struct bytes name = bytes_make(key.bytes, key.len);
    return !bytes_equal(name, bytes_text(HEADER_CODE)) &&
           !bytes_equal(name, bytes_text(HEADER_ERROR)) && !bytes_equal(name, bytes_text("CC"));
}

static amqp_table_entry_t
text_header(const char *name, const char *value)
{
    return (amqp_table_entry_t){
        amqp_cstring_bytes(name),
        {.kind = AMQP_FIELD_KIND_UTF8, .value.bytes = amqp_cstring_bytes(value)}};
}

/* Returns whether the broker has confirmed the copy. */
static bool
publish_copy(struct rabbit *rabbit, const amqp_message_t *content, const char *code,
             const char *error)
{
    amqp_basic_properties_t properties = content->properties;
    amqp_table_t original =
        (properties._flags & AMQP_BASIC_HEADERS_FLAG) != 0 ? properties.headers : amqp_empty_table;
    amqp_table_entry_t *headers = mem_alloc(((size_t)original.num_entries + 2) * sizeof *headers);
    int count = 0;
    for (int i = 0; i < original.num_entries; i++) {
        if (is_copied_header(original.entries[i].key)) {
            headers[count++] = original.entries[i];
        }
    }
    headers[count++] = text_header(HEADER_CODE, code);
    headers[count++] = text_header(HEADER_ERROR, error);
    properties.headers = (amqp_table_t){count, headers};
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    properties._flags |= AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG;
    /* The copy must not expire, and the broker rejects the `user_id` of another user. */
    properties._flags &= ~(amqp_flags_t)(AMQP_BASIC_EXPIRATION_FLAG | AMQP_BASIC_USER_ID_FLAG);
    int status = amqp_basic_publish(rabbit->state, RABBIT_CHANNEL, amqp_empty_bytes,
                                    amqp_cstring_bytes(rabbit->relay->refused), 1, 0, &properties,
                                    content->body);
    rabbit->published++;
    mem_free(headers);
    struct outgoing copy = {.is_confirmed = false}, *wave = &copy;
    return rabbit_check_status(rabbit, status) && rabbit_await_confirms(rabbit, &wave, 1) &&
           copy.is_confirmed;
}

static bool
refuse_to_queue(void *connection, const struct incoming *incoming, const char *code,
                const char *error)
{
    struct amqp_in *in = connection;
    struct relay *relay = in->consumer->relay;
    const struct delivery *delivery = incoming->message;
    /* If the consumer is broken, the broker delivers the message again. */
    while (!in->consumer->is_broken) {
        if (in->publisher == NULL) {
            in->publisher = rabbit_open(relay);
        }
        if (in->publisher != NULL && publish_copy(in->publisher, &delivery->content, code, error)) {
            return true;
        }
        relay_pause(relay, RELAY_RETRY_MS);
        if (relay_is_stopping(relay)) {
            break;
        }
        keep_queue_alive(in);
    }
    return false;
}

static bool
acknowledge_to_queue(void *connection, const struct incoming *incoming)
{
    struct amqp_in *in = connection;
    const struct delivery *delivery = incoming->message;
    return rabbit_check_status(
        in->consumer, amqp_basic_ack(in->consumer->state, RABBIT_CHANNEL, delivery->tag, 0));
}

static void
free_delivery(void *message)
{
    struct delivery *delivery = message;
    amqp_destroy_message(&delivery->content);
    mem_free(delivery);
}

static void
close_queue(void *connection)
{
    struct amqp_in *in = connection;
    rabbit_close(in->consumer);
    rabbit_close(in->publisher);
    mem_free(in);
}

const struct source amqp_source = {.open = open_queue,
                                   .receive = receive_from_queue,
                                   .refuse = refuse_to_queue,
                                   .acknowledge = acknowledge_to_queue,
                                   .free_message = free_delivery,
                                   .keep_alive = keep_queue_alive,
                                   .close = close_queue};
