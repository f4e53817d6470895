/* See streams.h. Checks a request for the feed and begins its stream. Thread: that of the HTTP
 * request. */
#include <stdlib.h>

#include "common/assert.h"
#include "outlet.h"
#include "search.h"
#include "streams_state.h"
#include "websocket.h"

/* Parses an event id of the form `EPOCH-SEQ`. */
static bool
parse_position(const char *text, uint64_t *epoch_out, uint64_t *seq_out)
{
    char *end = NULL;
    if (text[0] < '0' || text[0] > '9') {
        return false;
    }
    *epoch_out = strtoull(text, &end, 10);
    if (*end != '-' || end[1] < '0' || end[1] > '9') {
        return false;
    }
    *seq_out = strtoull(end + 1, &end, 10);
    return *end == '\0' && *epoch_out <= INT64_MAX && *seq_out < INT64_MAX;
}

/* Reads the client's start position: after the event in the header Last-Event-ID, or else at
 * `from_seq`. Returns false if the header is invalid. `*seq_out` is 0 if neither is given. */
static bool
read_start(const struct exchange *exchange, uint64_t *epoch_out, uint64_t *seq_out)
{
    const json_t *from_seq = json_object_get(exchange->given, "from_seq");
    const char *last =
        MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, "Last-Event-ID");
    *epoch_out = 0;
    *seq_out = 0;
    if (last != NULL && last[0] != '\0') {
        bool valid = parse_position(last, epoch_out, seq_out);
        *seq_out += 1;
        return valid;
    }
    if (from_seq != NULL) {
        uint64_t seq = (uint64_t)json_integer_value(from_seq);
        *seq_out = seq > 0 ? seq : 1;
        *epoch_out = (uint64_t)json_integer_value(json_object_get(exchange->given, "epoch"));
    }
    return true;
}

/* Initializes a new filter that selects orders by the value of an attribute (`match`). `found`
 * lists the orders in which search_orders() found that value. The events since that search are then
 * applied from the window, the gateway's buffer of recent events (window.h). Returns false if the
 * window no longer has all of them. */
static bool
begin_match(struct source *source, struct filter *filter, const json_t *found)
{
    const struct window *window = &source->window;
    uint64_t seq = (uint64_t)json_integer_value(json_object_get(found, "seq")) + 1;
    filter_set_orders(&source->filters, filter, json_object_get(found, "ids"), seq - 1);
    /* The window is outdated if it has no subscription, or is from before a restore. */
    if (source->feed == NULL || window->epoch != filter->epoch) {
        return true;
    }
    bool complete = seq >= window->first_seq;
    for (; complete && seq < window->next_seq; seq++) {
        const struct frame *frame = window_at(window, seq);
        complete = frame != NULL;
        if (complete && frame != &frame_hidden) {
            filter_learn(&source->filters, filter, frame, 0);
        }
    }
    return complete;
}

/* Returns a new stream. Returns NULL if there are too many filters, or if the window no longer has
 * all events that begin_match() needs. */
static struct stream *
make_stream(struct exchange *exchange, uint64_t epoch, uint64_t seq)
{
    struct gate *gate = exchange->gate;
    struct streams *streams = gate->streams;
    const struct qo_page *page =
        exchange_succeeded(exchange) ? qo_result_page(exchange->result) : NULL;
    uint64_t current_epoch = page != NULL ? page->epoch : 0;
    struct source *source = source_find(streams, exchange->caller);
    struct filter *filter = filter_join(&source->filters, exchange->given, current_epoch);
    if (filter == NULL) {
        return NULL;
    }
    gate_note_event(gate, current_epoch, 0);
    if (page != NULL) {
        source_open_feed(source, page->high_seq, page->epoch);
    }
    if (filter->match != NULL && filter->streams_count == 1 &&
        !begin_match(source, filter, exchange->kept)) {
        filter_leave(&source->filters, filter);
        return NULL;
    }
    uint64_t seen = atomic_load(&gate->seen_seq) + 1;
    uint64_t next = page != NULL && page->next_seq > seen ? page->next_seq : seen;
    bool is_window_lost = source->window.epoch < current_epoch; /* It is from before a restore. */
    uint64_t window_end = is_window_lost ? next : source->window.next_seq;
    struct stream *stream = mem_alloc(sizeof *stream);
    *stream =
        (struct stream){.streams = streams,
                        .exchange = exchange,
                        .filter = filter,
                        .source = source,
                        .window_seq = source->caller != NULL ? window_end : 0,
                        .has_notices = websocket_is_requested(exchange) ||
                                       json_is_true(json_object_get(exchange->given, "notices")),
                        .iso = exchange->iso,
                        .epoch = epoch != 0 ? epoch : current_epoch,
                        .next_seq = seq != 0 ? seq : next,
                        .send_alive = true,
                        .is_confirmed = page != NULL};
    if (filter->owner != NULL && page != NULL) {
        stream->window_seq = next > stream->window_seq ? next : stream->window_seq;
        atomic_store(&gate->access_on, true); /* Otherwise the node would have rejected `owner`. */
    }
    source->streams_count++;
    return stream;
}

/* Begins a stream after a node has accepted the filter and returned the end of the feed. If no node
 * has answered in time, the end and the epoch are unknown. The stream then begins only if the
 * client has given a start position, and no `match`. */
static enum MHD_Result
begin_stream(struct exchange *exchange)
{
    struct streams *streams = exchange->gate->streams;
    uint64_t epoch = 0;
    uint64_t seq = 0;
    (void)read_start(exchange, &epoch, &seq);
    if (!exchange_succeeded(exchange) &&
        (seq == 0 || json_object_get(exchange->given, "match") != NULL ||
         exchange->result == NULL || qo_result_outcome(exchange->result) == QO_OUTCOME_REFUSED)) {
        return exchange_failed(exchange);
    }
    if (exchange->is_head) {
        return outlet_respond_head(exchange);
    }
    if (!outlet_admit(exchange)) {
        return outlet_reject_address(exchange);
    }
    pthread_mutex_lock(&streams->mutex);
    struct stream *stream = !streams->ending ? make_stream(exchange, epoch, seq) : NULL;
    pthread_mutex_unlock(&streams->mutex);
    if (stream == NULL) { /* Overload or shutdown. In both cases, the client should retry. */
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                                "This gateway cannot open another feed now. Try again.", 10);
    }
    exchange->stream = stream;
    return outlet_respond(exchange, stream_read, stream);
}

/* Asks a node for the current end of the feed. The same request validates the filter. */
static enum MHD_Result
read_end(struct exchange *exchange)
{
    json_t *wanted = filter_read_query(exchange->given);
    struct qo_request *look = filter_make_request(wanted, 1);
    look->timeout_ms = GATE_GREET_MS;
    enum MHD_Result result = exchange_try(exchange, look, begin_stream);
    qo_request_free(look);
    json_decref(wanted);
    return result;
}

enum MHD_Result
feed_follow(struct exchange *exchange)
{
    uint64_t epoch = 0;
    uint64_t seq = 0;
    if (!read_start(exchange, &epoch, &seq)) {
        return exchange_reject(exchange, "Last-Event-ID",
                               "`Last-Event-ID` must be the `id` of an event, such as 1-42.");
    }
    return json_object_get(exchange->given, "match") != NULL ? search_orders(exchange, read_end)
                                                             : read_end(exchange);
}
