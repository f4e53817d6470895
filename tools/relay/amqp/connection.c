/* See connection.h. Thread: the worker. */
#include "amqp/connection.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/source.h"
#include "tls/context.h"
#include "tools/notice.h"

bool
rabbit_fail(struct rabbit *rabbit, const char *format, ...)
{
    char text[RELAY_LOG_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (!relay_is_overdue(rabbit->relay)) { /* Otherwise the relay itself has ended the call. */
        relay_problem(SUBJECT_BROKER, "waiting for the broker at %s: %s",
                      rabbit->relay->address.brokers, text);
    }
    rabbit->is_broken = true;
    return false;
}

bool
rabbit_check_status(struct rabbit *rabbit, int status)
{
    if (status == AMQP_STATUS_SSL_PEER_VERIFY_FAILED) {
        return rabbit_fail(rabbit, "its certificate is expired, not for this host, or not from a "
                                   "trusted CA (--amqp-ca-file)");
    }
    if (status == AMQP_STATUS_SSL_CONNECTION_FAILED) {
        return rabbit_fail(
            rabbit, "the TLS handshake failed; %s",
            relay_explain_outage(rabbit->relay, "check that this is its port for TLS"));
    }
    return status == AMQP_STATUS_OK || rabbit_fail(rabbit, "%s", amqp_error_string2(status));
}

/* Returns N of "PRECONDITION_FAILED - message size ... is larger than ... max size N", else 0. */
static size_t
parse_size_max(amqp_bytes_t reply)
{
    static const char before[] = "max size ";
    char text[ADDRESS_NAME_SIZE];
    (void)snprintf(text, sizeof text, "%.*s", (int)reply.len, (const char *)reply.bytes);
    const char *found = strstr(text, "- message size ") != NULL ? strstr(text, before) : NULL;
    return found != NULL ? strtoul(found + strlen(before), NULL, 10) : 0;
}

static void
note_blocking(struct rabbit *rabbit, const amqp_method_t *method)
{
    if (method->id == AMQP_CONNECTION_BLOCKED_METHOD) {
        amqp_bytes_t reason = ((const amqp_connection_blocked_t *)method->decoded)->reason;
        (void)snprintf(rabbit->blocked, sizeof rabbit->blocked, "%.*s", (int)reason.len,
                       (const char *)reason.bytes);
    } else if (method->id == AMQP_CONNECTION_UNBLOCKED_METHOD) {
        rabbit->blocked[0] = '\0';
    }
}

/* Fails if the broker has sent a method that ends the channel, the connection or the consumer. */
static bool
check_method(struct rabbit *rabbit, const amqp_method_t *method)
{
    amqp_bytes_t text;
    if (method->id == AMQP_CONNECTION_CLOSE_METHOD) {
        text = ((const amqp_connection_close_t *)method->decoded)->reply_text;
    } else if (method->id == AMQP_CHANNEL_CLOSE_METHOD) {
        text = ((const amqp_channel_close_t *)method->decoded)->reply_text;
        rabbit->size_max = parse_size_max(text);
        if (rabbit->size_max != 0 && rabbit->expects_too_large) {
            rabbit->is_broken = true;
            return false;
        }
    } else {
        note_blocking(rabbit, method);
        return method->id != AMQP_BASIC_CANCEL_METHOD ||
               rabbit_fail(rabbit, "the queue was deleted or is unavailable");
    }
    return rabbit_fail(rabbit, "%.*s", (int)text.len, (const char *)text.bytes);
}

static bool
check_rpc(struct rabbit *rabbit, amqp_rpc_reply_t reply)
{
    if (reply.reply_type == AMQP_RESPONSE_LIBRARY_EXCEPTION) {
        return rabbit_check_status(rabbit, reply.library_error);
    }
    return reply.reply_type == AMQP_RESPONSE_NORMAL ||
           (check_method(rabbit, &reply.reply) && rabbit_fail(rabbit, "unexpected reply"));
}

bool
rabbit_check_reply(struct rabbit *rabbit)
{
    return check_rpc(rabbit, amqp_get_rpc_reply(rabbit->state));
}

/* -- Opening --------------------------------------------------------------------------------- */

/* Reads the file for each connection, so that a new password needs no restart. */
static bool
read_password(const struct relay *relay, char password[ADDRESS_SIZE])
{
    uint8_t bytes[2 * ADDRESS_SIZE];
    if (relay->password_file == NULL) {
        memcpy(password, relay->address.password, ADDRESS_SIZE);
        return true;
    }
    FILE *file = fopen(relay->password_file, "re");
    if (file == NULL) {
        relay_problem(SUBJECT_BROKER, "cannot read --password-file %s: %s", relay->password_file,
                      strerror(errno));
        return false;
    }
    size_t size = fread(bytes, 1, sizeof bytes, file);
    (void)fclose(file);
    if (source_read_word(bytes_make(bytes, size), password, ADDRESS_SIZE) == 0) {
        relay_problem(SUBJECT_BROKER, "--password-file %s is empty, too long or not text",
                      relay->password_file);
        return false;
    }
    return true;
}

static amqp_socket_t *
create_socket(const struct relay *relay, amqp_connection_state_t state)
{
    amqp_socket_t *socket =
        relay->address.tls ? amqp_ssl_socket_new(state) : amqp_tcp_socket_new(state);
    QO_ASSERT(socket != NULL);
    if (!relay->address.tls) {
        return socket;
    }
    /* OpenSSL checks the host as a part of the certificate. The check of librabbitmq would reject
     * certificates for IP addresses. */
    amqp_ssl_socket_set_verify_peer(socket, 1);
    amqp_ssl_socket_set_verify_hostname(socket, 0);
    if (!tls_expect_server(amqp_ssl_socket_get_context(socket), relay->address.server.host,
                           relay->amqp_ca_file)) {
        relay_problem(SUBJECT_BROKER, "cannot read certificates (PEM) from --amqp-ca-file %s",
                      relay->amqp_ca_file != NULL ? relay->amqp_ca_file : "");
        return NULL;
    }
    return socket;
}

bool
amqp_check_options(const struct relay *relay)
{
    char password[ADDRESS_SIZE];
    amqp_connection_state_t state = amqp_new_connection();
    QO_ASSERT(state != NULL);
    bool is_valid = read_password(relay, password) && create_socket(relay, state) != NULL;
    (void)amqp_destroy_connection(state);
    return is_valid;
}

static bool
check_connect(struct rabbit *rabbit, int status)
{
    return status == AMQP_STATUS_SOCKET_ERROR
               ? rabbit_fail(rabbit, "cannot connect; %s",
                             relay_explain_outage(rabbit->relay,
                                                  "check that it runs at this host and port"))
               : rabbit_check_status(rabbit, status);
}

static bool
check_login(struct rabbit *rabbit, amqp_rpc_reply_t reply)
{
    const struct relay *relay = rabbit->relay;
    if (reply.reply_type == AMQP_RESPONSE_LIBRARY_EXCEPTION && !relay->address.tls) {
        return rabbit_fail(rabbit, "the login did not complete (%s); %s",
                           amqp_error_string2(reply.library_error),
                           relay_explain_outage(relay, "a port for TLS needs amqps://"));
    }
    if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION &&
        reply.reply.id == AMQP_CONNECTION_CLOSE_METHOD &&
        ((const amqp_connection_close_t *)reply.reply.decoded)->reply_code == AMQP_ACCESS_REFUSED) {
        return rabbit_fail(
            rabbit,
            "ACCESS_REFUSED for the user '%s'; check the name, and the password in --password-file",
            relay->address.user);
    }
    return check_rpc(rabbit, reply);
}

static bool
open_channel(struct rabbit *rabbit)
{
    rabbit->published = 0;
    if (amqp_channel_open(rabbit->state, RABBIT_CHANNEL) != NULL) {
        (void)amqp_confirm_select(rabbit->state, RABBIT_CHANNEL);
    }
    return rabbit_check_reply(rabbit);
}

bool
rabbit_reopen_channel(struct rabbit *rabbit)
{
    amqp_channel_close_ok_t closed = {0};
    rabbit->is_broken = false;
    rabbit->size_max = 0;
    return rabbit_check_status(rabbit, amqp_send_method(rabbit->state, RABBIT_CHANNEL,
                                                        AMQP_CHANNEL_CLOSE_OK_METHOD, &closed)) &&
           open_channel(rabbit);
}

static bool
log_in(struct rabbit *rabbit, const char *password)
{
    const struct address *address = &rabbit->relay->address;
    /* Without these, the broker would not report a deleted queue, an alarm, or the reason of a
     * failed login. */
    const amqp_field_value_t yes = {.kind = AMQP_FIELD_KIND_BOOLEAN, .value.boolean = 1};
    amqp_table_entry_t capabilities[] = {{amqp_cstring_bytes("consumer_cancel_notify"), yes},
                                         {amqp_cstring_bytes("connection.blocked"), yes},
                                         {amqp_cstring_bytes("authentication_failure_close"), yes}};
    amqp_table_entry_t entries[] = {
        {amqp_cstring_bytes("capabilities"),
         {.kind = AMQP_FIELD_KIND_TABLE, .value.table = {3, capabilities}}},
        {amqp_cstring_bytes("connection_name"),
         {.kind = AMQP_FIELD_KIND_UTF8, .value.bytes = amqp_cstring_bytes("quorder-relay")}}};
    const amqp_table_t properties = {sizeof entries / sizeof entries[0], entries};
    if (!check_login(rabbit, amqp_login_with_properties(rabbit->state, address->vhost, 0,
                                                        AMQP_DEFAULT_FRAME_SIZE, RELAY_HEARTBEAT_S,
                                                        &properties, AMQP_SASL_METHOD_PLAIN,
                                                        address->user, password))) {
        return false;
    }
    return open_channel(rabbit);
}

struct rabbit *
rabbit_open(struct relay *relay)
{
    char password[ADDRESS_SIZE];
    struct timeval limit = {.tv_sec = RELAY_CALL_MS / 1000};
    const struct host_port *server = &relay->address.server;
    struct rabbit *rabbit = mem_zalloc(sizeof *rabbit);
    *rabbit = (struct rabbit){.relay = relay, .state = amqp_new_connection()};
    QO_ASSERT(rabbit->state != NULL);
    (void)amqp_set_handshake_timeout(rabbit->state, &limit);
    (void)amqp_set_rpc_timeout(rabbit->state, &limit);
    amqp_socket_t *socket = create_socket(relay, rabbit->state);
    int port = (int)strtol(server->port, NULL, 10);
    if (socket == NULL || !read_password(relay, password) ||
        !check_connect(rabbit, amqp_socket_open_noblock(socket, server->host, port, &limit)) ||
        !log_in(rabbit, password)) {
        rabbit->is_broken = true;
        rabbit_close(rabbit);
        return NULL;
    }
    relay->has_reached_broker = true;
    /* Otherwise the kernel would continue to send messages after the socket is closed. */
    (void)setsockopt(amqp_get_sockfd(rabbit->state), SOL_SOCKET, SO_LINGER,
                     &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    return rabbit;
}

void
rabbit_close(void *connection)
{
    struct rabbit *rabbit = connection;
    if (rabbit == NULL) {
        return;
    }
    /* The reply shows that the broker has all acknowledgements. */
    if (!rabbit->is_broken && rabbit->blocked[0] == '\0') {
        if (amqp_channel_close(rabbit->state, RABBIT_CHANNEL, AMQP_REPLY_SUCCESS).reply_type ==
            AMQP_RESPONSE_NORMAL) {
            (void)amqp_connection_close(rabbit->state, AMQP_REPLY_SUCCESS);
        }
    }
    (void)amqp_destroy_connection(rabbit->state);
    mem_free(rabbit);
}

/* -- Frames ---------------------------------------------------------------------------------- */

void
rabbit_keep_alive(void *connection)
{
    struct rabbit *rabbit = connection;
    const amqp_frame_t heartbeat = {.frame_type = AMQP_FRAME_HEARTBEAT};
    if (!rabbit->is_broken) {
        (void)rabbit_check_status(rabbit, amqp_send_frame(rabbit->state, &heartbeat));
    }
}

bool
rabbit_next_frame(struct rabbit *rabbit, int wait_ms, amqp_frame_t *frame_out)
{
    struct timeval wait = {.tv_sec = wait_ms / 1000, .tv_usec = wait_ms % 1000 * 1000L};
    amqp_maybe_release_buffers(rabbit->state);
    int status = amqp_simple_wait_frame_noblock(rabbit->state, frame_out, &wait);
    if (status == AMQP_STATUS_TIMEOUT) {
        frame_out->frame_type = 0;
        return true;
    }
    return rabbit_check_status(rabbit, status) &&
           (frame_out->frame_type != AMQP_FRAME_METHOD ||
            check_method(rabbit, &frame_out->payload.method));
}

/* The messages whose outcome rabbit_await_confirms() waits for. */
struct confirms {
    struct outgoing **wave;
    bool *is_settled;
    size_t count, oldest; /* All messages before `oldest` are settled. */
    uint64_t first_tag;
    size_t returned; /* The last message that the broker has returned. */
};

static void
settle_messages(struct confirms *confirms, uint64_t tag, bool is_multiple, bool is_confirmed)
{
    uint64_t last = tag - confirms->first_tag;
    if (tag < confirms->first_tag || last >= confirms->count) {
        return;
    }
    for (size_t i = is_multiple ? confirms->oldest : (size_t)last; i <= last; i++) {
        if (!confirms->is_settled[i] && confirms->wave[i]->obstacle != OBSTACLE_UNROUTED) {
            confirms->wave[i]->is_confirmed = is_confirmed;
            confirms->wave[i]->obstacle = is_confirmed ? OBSTACLE_NONE : OBSTACLE_REJECTED;
        }
        confirms->is_settled[i] = true;
    }
    while (confirms->oldest < confirms->count && confirms->is_settled[confirms->oldest]) {
        confirms->oldest++;
    }
}

static void
handle_confirm(const struct rabbit *rabbit, struct confirms *confirms, const amqp_method_t *method)
{
    const char *broker = rabbit->relay->address.brokers;
    if (method->id == AMQP_BASIC_ACK_METHOD) {
        const amqp_basic_ack_t *ack = method->decoded;
        settle_messages(confirms, ack->delivery_tag, ack->multiple, true);
    } else if (method->id == AMQP_BASIC_NACK_METHOD) {
        const amqp_basic_nack_t *nack = method->decoded;
        settle_messages(confirms, nack->delivery_tag, nack->multiple, false);
        relay_problem(SUBJECT_BROKER,
                      "waiting for the broker at %s: it rejects messages; a queue may be full",
                      broker);
    } else if (method->id == AMQP_BASIC_RETURN_METHOD) {
        const amqp_basic_return_t *returned = method->decoded;
        if (returned->exchange.len == 0) { /* The key is the name of a queue. */
            relay_problem(SUBJECT_BROKER, "waiting for the broker at %s: it has no queue '%.*s'",
                          broker, (int)returned->routing_key.len,
                          (const char *)returned->routing_key.bytes);
        }
    }
}

static bool
has_message_id(const amqp_basic_properties_t *properties, const struct qo_event *event)
{
    char id[sizeof((struct notice *)NULL)->id];
    (void)snprintf(id, sizeof id, "%llu-%llu", (unsigned long long)event->epoch,
                   (unsigned long long)event->seq);
    return (properties->_flags & AMQP_BASIC_MESSAGE_ID_FLAG) != 0 &&
           bytes_equal(bytes_make(properties->message_id.bytes, properties->message_id.len),
                       bytes_text(id));
}

/* A returned message has no delivery tag. Messages return in sequence, before their confirmations.
 */
static void
mark_returned(struct confirms *confirms, const amqp_basic_properties_t *properties)
{
    for (size_t i = confirms->returned; i < confirms->count; i++) {
        if (confirms->count == 1 || has_message_id(properties, confirms->wave[i]->event)) {
            confirms->wave[i]->obstacle = OBSTACLE_UNROUTED;
            confirms->returned = i;
            return;
        }
    }
}

static void
serve_long_wait(const struct rabbit *rabbit, int64_t waited_us)
{
    const struct relay *relay = rabbit->relay;
    if (rabbit->blocked[0] != '\0') {
        relay_problem(SUBJECT_BROKER, "waiting for the broker at %s: it blocks publishers: %s",
                      relay->address.brokers, rabbit->blocked);
    } else if (waited_us > RELAY_CALL_MS * INT64_C(1000)) {
        relay_report_silence(relay);
    }
    if (relay->keep_alive != NULL && relay->connection != NULL) {
        relay->keep_alive(relay->connection); /* `in` reads from another connection. */
    }
}

bool
rabbit_await_confirms(struct rabbit *rabbit, struct outgoing **wave, size_t count)
{
    struct confirms confirms = {.wave = wave,
                                .is_settled = mem_zalloc(count * sizeof(bool)),
                                .count = count,
                                .first_tag = rabbit->published - count + 1};
    int64_t began_us = clock_monotonic_us(), served_us = began_us;
    amqp_frame_t frame;
    while (confirms.oldest < count && rabbit_next_frame(rabbit, RELAY_TICK_MS, &frame)) {
        if (frame.frame_type == AMQP_FRAME_METHOD) {
            handle_confirm(rabbit, &confirms, &frame.payload.method);
        } else if (frame.frame_type == AMQP_FRAME_HEADER) {
            mark_returned(&confirms, frame.payload.properties.decoded);
        } else if (relay_is_overdue(rabbit->relay)) {
            rabbit->is_broken = true;
            break;
        } else if (clock_monotonic_us() - served_us > RELAY_RETRY_MS * INT64_C(1000)) {
            served_us = clock_monotonic_us();
            serve_long_wait(rabbit, served_us - began_us);
        }
    }
    mem_free(confirms.is_settled);
    return !rabbit->is_broken;
}
