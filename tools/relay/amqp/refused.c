/* See refused.h. Thread: the worker. */
#include "amqp/refused.h"

#include <poll.h>
#include <stdio.h>

#include "in/source.h"

/* The broker would also route the copy to the queues in the header CC. */
static bool
is_copied_header(amqp_bytes_t key)
{
    static const char *const omitted[] = {HEADER_CODE, HEADER_ERROR, HEADER_SHORTENED, "CC"};
    for (size_t i = 0; i < sizeof omitted / sizeof omitted[0]; i++) {
        if (bytes_equal(bytes_make(key.bytes, key.len), bytes_text(omitted[i]))) {
            return false;
        }
    }
    return true;
}

static amqp_table_entry_t
text_header(const char *name, const char *value)
{
    return (amqp_table_entry_t){
        amqp_cstring_bytes(name),
        {.kind = AMQP_FIELD_KIND_UTF8, .value.bytes = amqp_cstring_bytes(value)}};
}

/* Properties cannot be split. The spare bytes are for the frame itself, and for the headers that
 * the broker adds when it delivers the copy. */
static bool
fits_frame(struct rabbit *rabbit, amqp_basic_properties_t *properties)
{
    enum { SPARE_SIZE = 256 };
    amqp_bytes_t frame = {.len = (size_t)amqp_get_frame_max(rabbit->state) - SPARE_SIZE};
    frame.bytes = mem_alloc(frame.len);
    bool fits = amqp_encode_properties(AMQP_BASIC_CLASS, properties, frame) >= 0;
    mem_free(frame.bytes);
    return fits;
}

/* During an alarm, the broker stops reading. A write would then block without a line in the log,
 * and the consumer's connection would miss its heartbeats. */
static bool
send_when_writable(struct rabbit *rabbit, const amqp_frame_t *frame)
{
    struct relay *relay = rabbit->relay;
    struct pollfd socket = {.fd = amqp_get_sockfd(rabbit->state), .events = POLLOUT};
    for (int64_t waited_ms = RELAY_WAIT_MS; poll(&socket, 1, RELAY_WAIT_MS) == 0;
         waited_ms += RELAY_WAIT_MS) {
        if (relay_is_overdue(relay)) {
            return rabbit_fail(rabbit, "it does not read the copy of a refused message");
        }
        if (waited_ms >= RELAY_CALL_MS) {
            relay_problem(SUBJECT_BROKER,
                          "waiting for the broker at %s: it does not read the copy of a refused "
                          "message; it may be short of memory or disk space",
                          relay->address.brokers);
        }
        relay->keep_alive(relay->connection);
    }
    return rabbit_check_status(rabbit, amqp_send_frame(rabbit->state, frame));
}

/* Replaces amqp_basic_publish(), with frames that fit into a writable socket. */
static bool
send_copy(struct rabbit *rabbit, amqp_basic_properties_t *properties, const struct buf *body)
{
    enum { FRAGMENT_SIZE = AMQP_FRAME_MIN_SIZE - 8 };
    amqp_basic_publish_t publish = {.routing_key = amqp_cstring_bytes(rabbit->relay->refused),
                                    .mandatory = 1};
    amqp_frame_t frame = {.frame_type = AMQP_FRAME_HEADER,
                          .channel = RABBIT_CHANNEL,
                          .payload.properties = {.class_id = AMQP_BASIC_CLASS,
                                                 .body_size = body->size,
                                                 .decoded = properties}};
    rabbit->published++;
    bool is_sent =
        rabbit_check_status(rabbit, amqp_send_method(rabbit->state, RABBIT_CHANNEL,
                                                     AMQP_BASIC_PUBLISH_METHOD, &publish)) &&
        send_when_writable(rabbit, &frame);
    frame.frame_type = AMQP_FRAME_BODY;
    for (size_t at = 0; is_sent && at < body->size; at += FRAGMENT_SIZE) {
        size_t rest = body->size - at;
        frame.payload.body_fragment =
            (amqp_bytes_t){rest < FRAGMENT_SIZE ? rest : FRAGMENT_SIZE, body->data + at};
        is_sent = send_when_writable(rabbit, &frame);
    }
    return is_sent;
}

bool
rabbit_publish_refused(struct rabbit *rabbit, const amqp_basic_properties_t *original,
                       const struct buf *body, const char *code, const char *error)
{
    char size[sizeof "18446744073709551615"];
    amqp_basic_properties_t properties = *original;
    amqp_table_t table =
        (properties._flags & AMQP_BASIC_HEADERS_FLAG) != 0 ? properties.headers : amqp_empty_table;
    amqp_table_entry_t *headers = mem_alloc(((size_t)table.num_entries + 3) * sizeof *headers);
    int count = 0;
    headers[count++] = text_header(HEADER_CODE, code);
    headers[count++] = text_header(HEADER_ERROR, error);
    for (int i = 0; i < table.num_entries; i++) {
        if (is_copied_header(table.entries[i].key)) {
            headers[count++] = table.entries[i];
        }
    }
    properties.headers = (amqp_table_t){count, headers};
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    properties._flags |= AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG;
    /* The copy must not expire, and the broker rejects the `user_id` of another user. */
    properties._flags &= ~(amqp_flags_t)(AMQP_BASIC_EXPIRATION_FLAG | AMQP_BASIC_USER_ID_FLAG);
    if (!fits_frame(rabbit, &properties)) {
        (void)snprintf(size, sizeof size, "%zu", body->size);
        headers[2] = text_header(HEADER_SHORTENED, size);
        properties.headers.num_entries = 3;
    }
    bool is_sent = send_copy(rabbit, &properties, body);
    mem_free(headers);
    struct outgoing copy = {.is_confirmed = false}, *wave = &copy;
    return is_sent && rabbit_await_confirms(rabbit, &wave, 1) && copy.is_confirmed;
}
