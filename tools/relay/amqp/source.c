/* Reads an AMQP queue as its only consumer. Refused messages use a second connection, so that their
 * confirmations do not mix with deliveries. Thread: the worker. */
#include <stdio.h>
#include <string.h>

#include "amqp/refused.h"
#include "common/assert.h"
#include "in/source.h"
#include "metrics.h"

struct delivery {
    uint64_t tag;
    amqp_pool_t pool; /* Owns `properties`. */
    amqp_basic_properties_t *properties;
    struct buf body;
    struct delivery *next;
};

struct amqp_in {
    struct rabbit *consumer;
    struct rabbit *publisher; /* For --refused; NULL until it is needed. */
    bool is_publishing;
    bool is_unreadable; /* The library cannot decode a message. */
    bool is_stream;
    uint32_t consumers_count; /* Of the queue, at the last confirm_queue(). */
    /* Deliveries that the caller has not received yet; at most IN_MESSAGES_MAX. */
    struct delivery *first, *last;
};

/* -- Receiving ------------------------------------------------------------------------------- */

/* Reading also notices that the broker has closed an idle publisher. */
static void
serve_publisher(struct amqp_in *in)
{
    amqp_frame_t frame;
    if (in->publisher != NULL && !in->is_publishing &&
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
free_delivery(void *message)
{
    struct delivery *delivery = message;
    empty_amqp_pool(&delivery->pool);
    buf_free(&delivery->body);
    mem_free(delivery);
}

static bool
read_content_frame(struct amqp_in *in, uint8_t type, amqp_frame_t *frame_out)
{
    struct rabbit *rabbit = in->consumer;
    int status = amqp_simple_wait_frame(rabbit->state, frame_out);
    in->is_unreadable = type == AMQP_FRAME_HEADER && status == AMQP_STATUS_BAD_AMQP_DATA;
    return rabbit_check_status(rabbit, status) &&
           (frame_out->frame_type == type ||
            rabbit_fail(rabbit, "the connection ended inside a message"));
}

/* Replaces amqp_read_message(), which fails if the name of a header is empty. */
static bool
read_content(struct amqp_in *in, struct delivery *delivery)
{
    amqp_frame_t frame;
    if (!read_content_frame(in, AMQP_FRAME_HEADER, &frame)) {
        return false;
    }
    uint64_t body_size = frame.payload.properties.body_size;
    amqp_bytes_t raw;
    void *decoded = NULL;
    amqp_pool_alloc_bytes(&delivery->pool, frame.payload.properties.raw.len, &raw);
    QO_ASSERT(raw.bytes != NULL);
    memcpy(raw.bytes, frame.payload.properties.raw.bytes, raw.len);
    int status = amqp_decode_properties(AMQP_BASIC_CLASS, &delivery->pool, raw, &decoded);
    delivery->properties = decoded;
    bool is_read = rabbit_check_status(in->consumer, status);
    while (is_read && delivery->body.size < body_size) {
        is_read = read_content_frame(in, AMQP_FRAME_BODY, &frame);
        if (is_read) {
            buf_append(&delivery->body, frame.payload.body_fragment.bytes,
                       frame.payload.body_fragment.len);
        }
    }
    return is_read;
}

/* Reads the next method, and sets `method_out` to 0 if none arrives. Queues a delivery. */
static bool
read_method(struct amqp_in *in, int wait_ms, amqp_method_number_t *method_out)
{
    enum { POOL_PAGE_SIZE = 1024 };
    amqp_frame_t frame;
    if (!rabbit_next_frame(in->consumer, wait_ms, &frame)) {
        return false;
    }
    *method_out = frame.frame_type == AMQP_FRAME_METHOD ? frame.payload.method.id : 0;
    if (*method_out == AMQP_QUEUE_DECLARE_OK_METHOD) {
        in->consumers_count =
            ((const amqp_queue_declare_ok_t *)frame.payload.method.decoded)->consumer_count;
    }
    if (*method_out != AMQP_BASIC_DELIVER_METHOD) {
        return true;
    }
    struct delivery *delivery = mem_zalloc(sizeof *delivery);
    delivery->tag = ((const amqp_basic_deliver_t *)frame.payload.method.decoded)->delivery_tag;
    init_amqp_pool(&delivery->pool, POOL_PAGE_SIZE);
    if (!read_content(in, delivery)) {
        free_delivery(delivery);
        return false;
    }
    *(in->first == NULL ? &in->first : &in->last->next) = delivery;
    in->last = delivery;
    return true;
}

static void
describe_delivery(struct delivery *delivery, struct incoming *incoming_out)
{
    const amqp_basic_properties_t *properties = delivery->properties;
    *incoming_out = (struct incoming){.body = buf_bytes(&delivery->body), .message = delivery};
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
    amqp_method_number_t method = 0;
    if (wait_ms > 0) {
        serve_publisher(in);
    }
    if (in->consumer->is_broken || (in->first == NULL && !read_method(in, wait_ms, &method))) {
        return RECEIVED_FAILURE;
    }
    struct delivery *delivery = in->first;
    if (delivery == NULL) {
        if (wait_ms > 0) {
            relay_resolved(SUBJECT_BROKER, "the broker delivers messages");
            metrics_progress();
        }
        return RECEIVED_NOTHING;
    }
    in->first = delivery->next;
    describe_delivery(delivery, incoming_out);
    return RECEIVED_MESSAGE;
}

/* -- Settling -------------------------------------------------------------------------------- */

static bool
refuse_to_queue(void *connection, const struct incoming *incoming, enum qo_code code,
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
        in->is_publishing = true;
        bool is_stored = in->publisher != NULL &&
                         rabbit_publish_refused(in->publisher, delivery->properties,
                                                &delivery->body, qo_code_name(code), error);
        in->is_publishing = false;
        if (is_stored) {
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
    metrics_progress();
    return rabbit_check_status(
        in->consumer, amqp_basic_ack(in->consumer->state, RABBIT_CHANNEL, delivery->tag, 0));
}

/* An acknowledgement has no reply. A passive declaration has one, and takes the same way to the
 * queue. The library's own call would keep the deliveries that arrive meanwhile in a pool, which it
 * cannot release under a steady load. */
static bool
confirm_queue(void *connection)
{
    struct amqp_in *in = connection;
    struct rabbit *rabbit = in->consumer;
    amqp_queue_declare_t declare = {.queue = amqp_cstring_bytes(rabbit->relay->address.name),
                                    .passive = 1};
    amqp_method_number_t method = 0;
    if (rabbit->is_broken ||
        !rabbit_check_status(rabbit, amqp_send_method(rabbit->state, RABBIT_CHANNEL,
                                                      AMQP_QUEUE_DECLARE_METHOD, &declare))) {
        return false;
    }
    while (method != AMQP_QUEUE_DECLARE_OK_METHOD && read_method(in, RELAY_CALL_MS, &method)) {
        if (method == 0 && relay_is_overdue(rabbit->relay)) {
            return rabbit_fail(rabbit, "it does not respond");
        }
        if (method == 0) {
            relay_problem(SUBJECT_BROKER, "waiting for the broker at %s: it does not respond",
                          rabbit->relay->address.brokers);
        }
    }
    return !rabbit->is_broken;
}

/* -- Opening and closing --------------------------------------------------------------------- */

/* Fails unless the queue exists and has at most `own` consumers. */
static bool
check_consumers(struct amqp_in *in, uint32_t own)
{
    if (!confirm_queue(in)) {
        return false;
    }
    if (in->consumers_count > own) {
        relay_problem(SUBJECT_BROKER, "waiting: another consumer reads the queue '%s'",
                      in->consumer->relay->address.name);
        metrics_progress(); /* This relay stands by. */
    }
    return in->consumers_count <= own;
}

/* Returns NULL unless the broker has answered the last call by closing the channel with `code`. */
static const amqp_channel_close_t *
find_refusal(const struct rabbit *rabbit, uint16_t code)
{
    amqp_rpc_reply_t reply = amqp_get_rpc_reply(rabbit->state);
    const amqp_channel_close_t *refusal = reply.reply.decoded;
    bool is_closed = reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION &&
                     reply.reply.id == AMQP_CHANNEL_CLOSE_METHOD;
    return is_closed && refusal->reply_code == code ? refusal : NULL;
}

/* AMQP cannot ask for the type of a queue, and a stream's headers also appear in forwarded
 * messages. So the relay requests a consumer that all types reject before they deliver a message: a
 * stream because it has no prefetch count, and the other types because it has an offset. */
static bool
check_queue_type(struct amqp_in *in)
{
    struct rabbit *rabbit = in->consumer;
    amqp_table_entry_t offset = {
        amqp_cstring_bytes("x-stream-offset"),
        {.kind = AMQP_FIELD_KIND_UTF8, .value.bytes = amqp_cstring_bytes("next")}};
    if (amqp_basic_qos(rabbit->state, RABBIT_CHANNEL, 0, 0, 0) != NULL) {
        (void)amqp_basic_consume(rabbit->state, RABBIT_CHANNEL,
                                 amqp_cstring_bytes(rabbit->relay->address.name), amqp_empty_bytes,
                                 0, 0, 0, (amqp_table_t){1, &offset});
    }
    const amqp_channel_close_t *refusal = find_refusal(rabbit, AMQP_PRECONDITION_FAILED);
    if (refusal != NULL) {
        char reason[RELAY_LOG_SIZE];
        (void)snprintf(reason, sizeof reason, "%.*s", (int)refusal->reply_text.len,
                       (const char *)refusal->reply_text.bytes);
        in->is_stream = strstr(reason, "prefetch count is not set") != NULL;
    } else { /* An older broker ignores the offset. The next connection omits this check. */
        rabbit->relay->has_no_streams = rabbit_check_reply(rabbit);
    }
    rabbit->is_broken = true;
    return refusal != NULL && !in->is_stream && rabbit_reopen_channel(rabbit);
}

/* Quorum queues ignore the flag `exclusive`, so the relay also counts the consumers. If the broker
 * refuses the flag, clears `*is_exclusive` and logs nothing. */
static bool
start_consuming(struct amqp_in *in, bool *is_exclusive)
{
    struct rabbit *rabbit = in->consumer;
    amqp_connection_state_t state = rabbit->state;
    /* RabbitMQ ignores the agreed frame size when it delivers headers, and adds some of its own. */
    int status = amqp_tune_connection(state, amqp_get_channel_max(state), IN_AMQP_FRAME_MAX,
                                      amqp_get_heartbeat(state));
    if (!rabbit_check_status(rabbit, status) || !check_consumers(in, 0) ||
        (!rabbit->relay->has_no_streams && !check_queue_type(in))) {
        return false;
    }
    if (amqp_basic_qos(state, RABBIT_CHANNEL, 0, IN_MESSAGES_MAX, 0) != NULL) {
        (void)amqp_basic_consume(
            state, RABBIT_CHANNEL, amqp_cstring_bytes(rabbit->relay->address.name),
            amqp_cstring_bytes(rabbit->relay->name), 0, 0, *is_exclusive, amqp_empty_table);
    }
    if (*is_exclusive && find_refusal(rabbit, AMQP_ACCESS_REFUSED) != NULL) {
        *is_exclusive = false;
        rabbit->is_broken = true;
        return false;
    }
    return rabbit_check_reply(rabbit) && check_consumers(in, 1);
}

static bool
close_queue(void *connection)
{
    struct amqp_in *in = connection;
    bool can_continue = !in->is_unreadable && !in->is_stream;
    if (in->is_stream) {
        relay_log("the queue '%s' is a stream, so each restart of the relay would skip messages; "
                  "use a quorum queue or a classic queue",
                  in->consumer->relay->address.name);
    }
    if (in->is_unreadable) {
        /* Each new connection would count towards the delivery limit of the other messages. */
        relay_log("cannot decode the headers of a message in the queue '%s'; move this message "
                  "away with another client, and start the relay again",
                  in->consumer->relay->address.name);
    }
    while (in->first != NULL) {
        struct delivery *next = in->first->next;
        free_delivery(in->first);
        in->first = next;
    }
    rabbit_close(in->consumer);
    rabbit_close(in->publisher);
    mem_free(in);
    return can_continue;
}

static struct amqp_in *
open_consumer(struct relay *relay, bool *is_exclusive)
{
    struct rabbit *consumer = rabbit_open(relay);
    if (consumer == NULL) {
        return NULL;
    }
    struct amqp_in *in = mem_zalloc(sizeof *in);
    in->consumer = consumer;
    /* With a stream or an unreadable message, the first receive fails, which ends the relay. */
    if (!start_consuming(in, is_exclusive) && !in->is_unreadable && !in->is_stream) {
        (void)close_queue(in);
        return NULL;
    }
    return in;
}

static void *
open_queue(struct relay *relay, uint64_t epoch)
{
    (void)epoch; /* A queue has no place for it. */
    bool is_exclusive = true;
    struct amqp_in *in = open_consumer(relay, &is_exclusive);
    /* A classic queue with x-single-active-consumer refuses the flag. */
    return is_exclusive ? in : open_consumer(relay, &is_exclusive);
}

const struct source amqp_source = {
    .open = open_queue,
    .receive = receive_from_queue,
    .refuse = refuse_to_queue,
    .acknowledge = acknowledge_to_queue,
    .confirm = confirm_queue,
    .free_message = free_delivery,
    .keep_alive = keep_queue_alive,
    .close = close_queue,
    .remedy_for_restore = "the queue no longer has the messages since the backup, so let their "
                          "senders publish them to another queue, and apply that queue before you "
                          "start this relay again"};
