/* See outlet.h. Thread: that of the HTTP request. */
#include "outlet.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "gate.h"
#include "login.h"
#include "net/connections.h"
#include "net/listener.h"
#include "oidc/oidc.h"
#include "sse.h"
#include "websocket.h"

bool
outlet_admit(struct exchange *exchange)
{
    struct gate *gate = exchange->gate;
    bool is_owner = gate->for_owners && exchange->user != NULL;
    exchange->address =
        is_owner ? login_hash(exchange) : proxies_hash_client(&gate->proxies, exchange->connection);
    if (exchange->user != NULL) {
        exchange->ends_us = user_stream_end_us(exchange->user, clock_wall_us());
    }
    pthread_mutex_lock(&gate->addresses_mutex);
    exchange->is_stream =
        addresses_add(&gate->addresses, exchange->address, gate->address_streams_max);
    pthread_mutex_unlock(&gate->addresses_mutex);
    return exchange->is_stream;
}

enum MHD_Result
outlet_reject_address(struct exchange *exchange)
{
    return exchange_problem(exchange, MHD_HTTP_TOO_MANY_REQUESTS, "overloaded",
                            "Your IP address has too many open feeds.", 10);
}

void
outlet_release(struct exchange *exchange)
{
    struct gate *gate = exchange->gate;
    if (exchange->is_stream) {
        pthread_mutex_lock(&gate->addresses_mutex);
        addresses_remove(&gate->addresses, exchange->address);
        pthread_mutex_unlock(&gate->addresses_mutex);
    }
}

static enum MHD_Result
respond_stream(struct exchange *exchange, struct MHD_Response *response)
{
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Content-Type", "text/event-stream");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    (void)MHD_add_response_header(response, "X-Accel-Buffering", "no"); /* For nginx as a proxy. */
    exchange_count(exchange, false);
    return exchange_respond(exchange, MHD_HTTP_OK, response);
}

enum outlet_end
outlet_check(const struct exchange *exchange)
{
    const struct gate *gate = exchange->gate;
    if (atomic_load(&gate->stopping)) {
        return OUTLET_STOPPING;
    }
    if (exchange->ends_us != 0 && clock_wall_us() >= exchange->ends_us) {
        return OUTLET_EXPIRED;
    }
    if (exchange->user != NULL &&
        !provider_has_key(oidc_provider(gate->oidc), exchange->user->key)) {
        return OUTLET_REVOKED;
    }
    return atomic_load(&exchange->is_closed) ? OUTLET_CLOSED : OUTLET_OPEN;
}

bool
outlet_duplicate_socket(const struct exchange *exchange, struct channel *channel_out)
{
    if (exchange->gate->cert_file != NULL) {
        return true;
    }
    int fd = fcntl(socket_of(exchange->connection), F_DUPFD_CLOEXEC, 0);
    if (listener_admits(exchange->gate, fd)) {
        channel_out->fd = fd;
    } else if (fd >= 0) {
        (void)close(fd);
    }
    return channel_out->fd >= 0;
}

enum MHD_Result
outlet_reject_files(struct exchange *exchange)
{
    return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                            "This gateway has reached its limit of open files.", 10);
}

bool
outlet_detach(struct exchange *exchange, const struct channel *channel)
{
    /* The library ends its last requests after their loop has stopped. */
    if (channel->fd < 0 || loop_current() == NULL) {
        return false;
    }
    (void)connections_set_state(connection_of(exchange->connection), CONNECTION_DETACHED);
    exchange->connection = NULL; /* It also held the following strings. */
    exchange->method = exchange->origin = exchange->token = NULL;
    (void)setsockopt(channel->fd, IPPROTO_TCP, TCP_CORK, &(int){0}, sizeof(int));
    (void)setsockopt(channel->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return true;
}

enum MHD_Result
outlet_respond(struct exchange *exchange, MHD_ContentReaderCallback read, void *context)
{
    if (websocket_is_requested(exchange)) {
        return websocket_respond(exchange, read, context);
    }
    struct channel channel = CHANNEL_CLOSED;
    if (!outlet_duplicate_socket(exchange, &channel)) {
        return outlet_reject_files(exchange);
    }
    return respond_stream(exchange, sse_open(exchange, channel, read, context));
}

static ssize_t
/* NOLINTNEXTLINE(readability-non-const-parameter): the library dictates the signature. */
read_nothing(void *context, uint64_t position, char *buffer, size_t size)
{
    (void)context;
    (void)position;
    (void)buffer;
    (void)size;
    return MHD_CONTENT_READER_END_OF_STREAM;
}

/* With chunked encoding, libmicrohttpd 0.9.75 would send the last chunk after the
 * headers, where clients expect the next response. So the connection is closed instead. */
enum MHD_Result
outlet_respond_head(struct exchange *exchange)
{
    struct MHD_Response *response =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, QO_KIB(1u), read_nothing, NULL, NULL);
    (void)MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
    return respond_stream(exchange, response);
}
