/* See streams.h, which explains streams, pages, the window and the threads. */
#include "streams.h"

#include <stdio.h>
#include <stdlib.h>

#include "addresses.h"
#include "callers.h"
#include "common/assert.h"
#include "common/clock.h"
#include "filters.h"
#include "http/exchange.h"
#include "http/params.h"
#include "http/rates.h"
#include "removal.h"
#include "search.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/times.h"
#include "window.h"

struct stream {
    struct streams *streams;
    struct MHD_Connection *connection;
    struct filter *filter;
    uint64_t address;      /* A hash of the client's address; see rates_hash_address(). */
    struct caller *caller; /* NULL without a token. With one, the stream never uses the window, but
                              reads pages with the rights of the token. */
    bool iso;
    uint64_t epoch, next_seq; /* `epoch` is 0 until the first event determines it. */

    /* Text that did not fit into the buffer of libmicrohttpd. */
    struct buf rest;
    size_t rest_written;
    int64_t written_us;

    struct qo_result *page; /* Events that the stream has read itself, without the window. */
    size_t page_next;
    int64_t page_since_us;
    bool at_end;   /* The last page reached the end of the feed. */
    bool rejected; /* A node rejected the filter. The client gets the error when it reconnects. */

    struct stream *next; /* In `waiting` of its filter, in `postponed` or in `with_page`. */
    bool send_alive;     /* Send a keep-alive message next. */
};

struct streams {
    struct gate *gate;
    pthread_mutex_t mutex;
    struct qo_client *client;
    struct qo_feed *feed; /* Fills the window; NULL while there are no streams. */
    struct window window;
    struct removal removal;
    uint64_t kept_seq; /* The oldest retained event, according to the last error of `feed`. */
    struct filters filters;
    struct addresses addresses;
    struct stream *postponed; /* Streams that resume within 1 s, or when a page is freed. */
    struct stream *with_page; /* Streams that have received a page and still read it. */
    uint32_t count, pages_count;
    int64_t used_us;
    bool closing; /* `feed` is being closed, as there are no streams. */
    bool ending;
};

/* -- Waiting --------------------------------------------------------------------------------- */

static void
resume_filter(struct filter *filter)
{
    struct stream *stream = filter->waiting;
    filter->waiting = NULL;
    while (stream != NULL) {
        struct stream *next = stream->next;
        /* No event before `found_seq` matches, so the stream can skip these events. */
        if (filter->found_seq > stream->next_seq) {
            stream->next_seq = filter->found_seq;
        }
        MHD_resume_connection(stream->connection);
        stream = next;
    }
    filter->found_seq = 0;
}

static void
resume_filters(struct filter *first)
{
    for (struct filter *filter = first; filter != NULL; filter = filter->next) {
        resume_filter(filter);
    }
}

/* Resumes all streams that wait for an event. */
static void
resume_all(struct streams *streams)
{
    while (filters_next_found(&streams->filters) != NULL) {
    }
    resume_filters(streams->filters.named);
    resume_filters(streams->filters.general);
}

static void
resume_postponed(struct streams *streams, bool all)
{
    while (streams->postponed != NULL) {
        struct stream *stream = streams->postponed;
        streams->postponed = stream->next;
        MHD_resume_connection(stream->connection);
        if (!all) {
            break;
        }
    }
}

/* Suspends the connection until the stream is removed from `list`. */
static ssize_t
suspend_in(struct stream **list, struct stream *stream)
{
    MHD_suspend_connection(stream->connection);
    stream->next = *list;
    *list = stream;
    return 0;
}

/* -- The window ------------------------------------------------------------------------------ */

/* `seq` is the next event of the subscription. If it lies beyond the end of the window, the cluster
 * has removed the events in between, so the window restarts at `seq`. */
static void
skip_removed(struct streams *streams, uint64_t seq)
{
    if (seq > streams->window.next_seq) {
        window_reset(&streams->window, seq);
        resume_all(streams); /* The streams then read a page, which reports a lost position. */
    }
}

static void
receive_events(const struct qo_feed_batch *batch, void *context)
{
    struct streams *streams = context;
    pthread_mutex_lock(&streams->mutex);
    if (batch->failure == NULL && !streams->closing) {
        skip_removed(streams, batch->events_count > 0 ? batch->events[0].seq : batch->next_seq);
    }
    streams->window.epoch = batch->epoch;
    for (size_t i = 0; !streams->closing && i < batch->events_count; i++) {
        struct frame *frame = frame_make(&batch->events[i]);
        if (strcmp(batch->events[i].event, "@forget") == 0) {
            window_erase(&streams->window, frame->id);
        }
        window_add(&streams->window, frame);
        filters_find(&streams->filters, frame, batch->epoch);
    }
    if (batch->failure != NULL && !streams->closing && !streams->ending) {
        /* The subscription has failed. Close it, so that each stream reads a page and learns if its
         * position still exists. During shutdown, closing the client closes the subscription. */
        qo_feed_close(streams->feed);
        streams->feed = NULL;
        streams->kept_seq = batch->failure->first_seq;
        atomic_store(&streams->gate->seen_seq, 0);
    }
    if (batch->failure != NULL) {
        resume_all(streams);
    }
    struct filter *found = NULL;
    while ((found = filters_next_found(&streams->filters)) != NULL) {
        resume_filter(found);
    }
    pthread_mutex_unlock(&streams->mutex);
}

/* Opens the subscription that fills the window, unless it is open. `high_seq` is the cluster's
 * latest event. `epoch` is 0 if unknown. */
static void
open_feed(struct streams *streams, uint64_t high_seq, uint64_t epoch)
{
    uint64_t first_seq = high_seq < GATE_WINDOW_BEHIND ? 1 : high_seq - GATE_WINDOW_BEHIND + 1;
    if (streams->kept_seq > first_seq && streams->kept_seq <= high_seq + 1) {
        first_seq = streams->kept_seq;
    }
    streams->used_us = clock_monotonic_us();
    if (streams->feed != NULL && streams->window.epoch == 0) {
        streams->window.epoch = epoch;
    }
    if (streams->feed != NULL || streams->closing || streams->ending) {
        return;
    }
    struct qo_feed_options options = {.from_seq = first_seq, .epoch = epoch};
    window_reset(&streams->window, options.from_seq);
    streams->window.epoch = epoch;
    streams->feed = qo_feed_open(streams->client, &options, receive_events, streams);
}

/* Reports whether the next event of the stream is in the window or will arrive there. */
static bool
is_in_window(const struct stream *stream)
{
    const struct window *window = &stream->streams->window;
    return stream->caller == NULL && stream->streams->feed != NULL &&
           stream->next_seq >= window->first_seq &&
           (stream->next_seq >= window->next_seq || window_at(window, stream->next_seq) != NULL) &&
           (stream->epoch == 0 || stream->epoch == window->epoch);
}

/* -- Writing --------------------------------------------------------------------------------- */

struct room { /* The unused part of libmicrohttpd's output buffer. */
    char *at;
    size_t left;
};

/* Writes as much as fits, and stores the remainder in `stream->rest`. */
static void
put_text(struct stream *stream, struct room *room, const char *text, size_t size)
{
    size_t fits = size < room->left ? size : room->left;
    memcpy(room->at, text, fits);
    room->at += fits;
    room->left -= fits;
    if (fits < size) {
        buf_append(&stream->rest, text + fits, size - fits);
    }
}

static void
put_rest(struct stream *stream, struct room *room)
{
    size_t left = stream->rest.size - stream->rest_written;
    size_t fits = left < room->left ? left : room->left;
    if (fits > 0) {
        memcpy(room->at, stream->rest.data + stream->rest_written, fits);
    }
    room->at += fits;
    room->left -= fits;
    stream->rest_written += fits;
    if (fits == left) {
        buf_free(&stream->rest);
        stream->rest_written = 0;
    }
}

static void
put_frame(struct stream *stream, struct room *room, const struct frame *frame)
{
    if (!stream->iso) {
        put_text(stream, room, frame->text, frame->size);
        return;
    }
    char time[TIME_TEXT_SIZE + 2];
    time_to_text(frame->at_us, time + 1);
    size_t size = strlen(time + 1) + 2;
    time[0] = '"';
    time[size - 1] = '"';
    put_text(stream, room, frame->text, frame->at_begin);
    put_text(stream, room, time, size);
    put_text(stream, room, frame->text + frame->at_end, frame->size - frame->at_end);
}

/* Writes a keep-alive message: a comment, and the stream's position as an `id` without an event. A
 * browser sends this position when it reconnects. */
static void
put_alive(struct stream *stream, struct room *room)
{
    char text[96];
    int size = 0;
    if (stream->epoch == 0 || stream->next_seq == 0) {
        size = snprintf(text, sizeof text, ": here\n\n");
    } else {
        size =
            snprintf(text, sizeof text, ": here\nid: %llu-%llu\n\n",
                     (unsigned long long)stream->epoch, (unsigned long long)(stream->next_seq - 1));
    }
    put_text(stream, room, text, (size_t)size);
    stream->send_alive = false;
}

static void
put_lost(struct stream *stream, struct room *room, const struct qo_failure *failure)
{
    json_t *details = json_of_failure(failure);
    char *data = json_dumps(details, JSON_COMPACT);
    char head[96];
    uint64_t first = failure->first_seq > 0 ? failure->first_seq : 1;
    int size = snprintf(head, sizeof head, "id: %llu-%llu\nevent: position_lost\ndata: ",
                        (unsigned long long)failure->epoch, (unsigned long long)(first - 1));
    put_text(stream, room, head, (size_t)size);
    put_text(stream, room, data, strlen(data));
    put_text(stream, room, "\n\n", 2);
    stream->epoch = failure->epoch;
    stream->next_seq = first;
    free(data);
    json_decref(details);
}

/* -- Pages ----------------------------------------------------------------------------------- */

static void
receive_page(struct qo_result *page, void *context)
{
    struct stream *stream = context;
    struct streams *streams = stream->streams;
    pthread_mutex_lock(&streams->mutex);
    stream->page = page;
    stream->page_next = 0;
    stream->page_since_us = clock_monotonic_us();
    stream->next = streams->with_page;
    streams->with_page = stream;
    MHD_resume_connection(stream->connection);
    pthread_mutex_unlock(&streams->mutex);
}

/* Requests the next page and suspends the connection until it arrives. */
static ssize_t
request_page(struct stream *stream)
{
    struct streams *streams = stream->streams;
    QO_PRE(stream->page == NULL && streams->pages_count <= GATE_PAGES_MAX);
    if (streams->pages_count == GATE_PAGES_MAX) {
        return suspend_in(&streams->postponed, stream);
    }
    struct qo_request *request = filter_make_request(stream->filter->wanted, GATE_PAGE_EVENTS);
    request->deadline_ms = GATE_DEADLINE_MS;
    (void)qo_request_set_integer(request, "from_seq", (int64_t)stream->next_seq);
    if (stream->epoch != 0) {
        (void)qo_request_set_integer(request, "epoch", (int64_t)stream->epoch);
    }
    MHD_suspend_connection(stream->connection);
    enum qo_code code =
        stream->caller != NULL
            ? gate_call(streams->gate, caller_client(stream->caller), request, receive_page, stream)
            : qo_call_async(streams->client, request, receive_page, stream);
    qo_request_free(request);
    if (code != QO_CODE_OK) {
        stream->next = streams->postponed;
        streams->postponed = stream;
        return 0;
    }
    streams->pages_count++;
    return 0;
}

static void
drop_page(struct stream *stream)
{
    if (stream->page != NULL) {
        struct stream **place = &stream->streams->with_page;
        while (*place != stream) {
            QO_ASSERT(*place != NULL);
            place = &(*place)->next;
        }
        *place = stream->next;
        qo_result_free(stream->page);
        stream->page = NULL;
        QO_ASSERT(stream->streams->pages_count > 0);
        stream->streams->pages_count--;
        resume_postponed(stream->streams, false);
    }
}

/* Frees the pages of slow clients if other streams are waiting because GATE_PAGES_MAX pages are in
 * use. If such a client continues to read, its stream requests the rest of the page again. */
static void
reclaim_pages(struct streams *streams, int64_t now_us)
{
    struct stream *next = NULL;
    bool full = streams->pages_count == GATE_PAGES_MAX;
    for (struct stream *stream = streams->with_page;
         full && streams->postponed != NULL && stream != NULL; stream = next) {
        next = stream->next;
        if (now_us - stream->page_since_us > GATE_PAGE_TURN_MS * INT64_C(1000)) {
            drop_page(stream);
        }
    }
}

/* Writes the events of the stream's own page, or reports to the client that its position is lost.
 * Returns false after any other error. Then the stream must wait, or end if `rejected` is set. */
static bool
put_page(struct stream *stream, struct room *room)
{
    size_t count = 0;
    const struct qo_failure *failure = qo_result_failure(stream->page);
    if (failure != NULL) {
        bool lost = failure->code == QO_CODE_POSITION_LOST;
        if (lost) {
            put_lost(stream, room, failure);
        }
        stream->rejected = !lost && qo_result_outcome(stream->page) == QO_OUTCOME_REFUSED;
        drop_page(stream);
        return lost;
    }
    const struct qo_event *events = qo_result_events(stream->page, &count);
    while (room->left > 0 && stream->page_next < count) {
        struct frame *frame = frame_make(&events[stream->page_next++]);
        struct filters *filters = &stream->streams->filters;
        if (stream->filter->match != NULL) { /* The cluster cannot filter events by `match`. */
            filter_learn(filters, stream->filter, frame, filters->latest_seq);
        }
        if (stream->filter->match == NULL || filter_matches(stream->filter, frame)) {
            put_frame(stream, room, frame);
        }
        stream->next_seq = frame->seq + 1;
        mem_free(frame);
    }
    if (stream->page_next == count) {
        const struct qo_page *page = qo_result_page(stream->page);
        stream->next_seq = page->next_seq > stream->next_seq ? page->next_seq : stream->next_seq;
        stream->epoch = page->epoch;
        stream->at_end = page->next_seq > page->high_seq;
        if (stream->caller == NULL) {
            open_feed(stream->streams, page->high_seq, page->epoch);
        }
        drop_page(stream);
    }
    return true;
}

static void
put_window(struct stream *stream, struct room *room)
{
    const struct window *window = &stream->streams->window;
    while (room->left > 0 && stream->next_seq < window->next_seq && is_in_window(stream)) {
        const struct frame *frame = window_at(window, stream->next_seq++);
        if (filter_matches(stream->filter, frame)) {
            put_frame(stream, room, frame);
        }
    }
    stream->epoch = window->epoch != 0 ? window->epoch : stream->epoch;
}

/* -- Callbacks of libmicrohttpd --------------------------------------------------------------- */

/* Writes as many events as possible, or suspends the connection if there is nothing to write. */
static ssize_t
write_stream(struct stream *stream, char *buffer, size_t size)
{
    struct streams *streams = stream->streams;
    struct room room = {buffer, size};
    bool had_page = false;
    put_rest(stream, &room);
    if (stream->page != NULL &&
        clock_monotonic_us() - stream->page_since_us > GATE_PAGE_MS_MAX * INT64_C(1000)) {
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (room.left > 0 && stream->send_alive) {
        put_alive(stream, &room);
    }
    if (room.left > 0 && stream->page != NULL) {
        had_page = true;
        stream->at_end = false;
        if (!put_page(stream, &room) && room.left == size) {
            return stream->rejected ? MHD_CONTENT_READER_END_OF_STREAM
                                    : suspend_in(&streams->postponed, stream);
        }
    }
    if (room.left > 0 && stream->page == NULL && is_in_window(stream)) {
        put_window(stream, &room);
    }
    int64_t idle_us = clock_monotonic_us() - stream->written_us;
    if (room.left == size && had_page && idle_us > GATE_BEAT_MS * INT64_C(1000)) {
        put_alive(stream, &room);
    }
    if (room.left < size) {
        stream->written_us = clock_monotonic_us();
        return (ssize_t)(size - room.left);
    }
    if (is_in_window(stream)) {
        return suspend_in(&stream->filter->waiting, stream);
    }
    /* If the last page reached the end of the feed, pause for up to 1 s. The stream then reads from
     * the window, which is being opened, or requests another page if it has a token. */
    return had_page && stream->at_end ? suspend_in(&streams->postponed, stream)
                                      : request_page(stream);
}

static ssize_t
read_stream(void *context, uint64_t position, char *buffer, size_t size)
{
    struct stream *stream = context;
    struct streams *streams = stream->streams;
    (void)position;
    pthread_mutex_lock(&streams->mutex);
    streams->used_us = clock_monotonic_us();
    ssize_t written =
        streams->ending ? MHD_CONTENT_READER_END_OF_STREAM : write_stream(stream, buffer, size);
    pthread_mutex_unlock(&streams->mutex);
    return written;
}

static void
free_stream(void *context)
{
    struct stream *stream = context;
    struct streams *streams = stream->streams;
    pthread_mutex_lock(&streams->mutex);
    drop_page(stream);
    filter_leave(&streams->filters, stream->filter);
    addresses_remove(&streams->addresses, stream->address);
    QO_ASSERT(streams->count > 0);
    streams->count--;
    pthread_mutex_unlock(&streams->mutex);
    if (stream->caller != NULL) {
        callers_release(streams->gate->callers, stream->caller);
    }
    buf_free(&stream->rest);
    mem_free(stream);
}

/* -- New streams ------------------------------------------------------------------------------ */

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
    }
    return true;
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

static ssize_t
read_nothing(void *context, uint64_t position, char *buffer, size_t size)
{
    (void)context;
    (void)position;
    (void)buffer;
    (void)size;
    return MHD_CONTENT_READER_END_OF_STREAM;
}

/* Responds to HEAD. With chunked encoding, libmicrohttpd 0.9.75 would send the last chunk after the
 * headers, where clients expect the next response. So the connection is closed instead. */
static enum MHD_Result
respond_head(struct exchange *exchange)
{
    struct MHD_Response *response =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, QO_KIB(1u), read_nothing, NULL, NULL);
    (void)MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
    return respond_stream(exchange, response);
}

/* Initializes a new `match` filter from `found`, the result of search_orders(), and applies the
 * events since that search. Returns false if the window no longer has all of them. */
static bool
begin_match(struct streams *streams, struct filter *filter, const json_t *found)
{
    const struct window *window = &streams->window;
    uint64_t seq = (uint64_t)json_integer_value(json_object_get(found, "seq")) + 1;
    filter_set_orders(&streams->filters, filter, json_object_get(found, "ids"), seq - 1);
    bool complete = streams->feed == NULL || seq >= window->first_seq;
    for (; complete && seq < window->next_seq; seq++) {
        const struct frame *frame = window_at(window, seq);
        complete = frame != NULL;
        if (complete) {
            filter_learn(&streams->filters, filter, frame, 0);
        }
    }
    return complete;
}

/* Returns a new stream. Returns NULL if there are too many filters, or if the window no longer has
 * all events since the orders of `match` were read. */
static struct stream *
make_stream(struct exchange *exchange, uint64_t epoch, uint64_t seq)
{
    struct gate *gate = exchange->gate;
    struct streams *streams = gate->streams;
    const struct qo_page *page =
        exchange_succeeded(exchange) ? qo_result_page(exchange->result) : NULL;
    struct filter *filter =
        streams->ending ? NULL : filter_join(&streams->filters, exchange->given);
    if (filter == NULL) {
        return NULL;
    }
    gate_note_event(gate, page != NULL ? page->epoch : 0, 0);
    if (page != NULL && exchange->caller == NULL) {
        open_feed(streams, page->high_seq, page->epoch);
    }
    if (filter->match != NULL && filter->streams_count == 1 &&
        !begin_match(streams, filter, exchange->kept)) {
        filter_leave(&streams->filters, filter);
        return NULL;
    }
    uint64_t seen = atomic_load(&gate->seen_seq) + 1;
    uint64_t next = page != NULL && page->next_seq > seen ? page->next_seq : seen;
    struct stream *stream = mem_alloc(sizeof *stream);
    *stream = (struct stream){.streams = streams,
                              .connection = exchange->connection,
                              .filter = filter,
                              .iso = exchange->iso,
                              .epoch = seq == 0 && page != NULL ? page->epoch : epoch,
                              .next_seq = seq != 0 ? seq : next,
                              .send_alive = true};
    streams->count++;
    return stream;
}

static uint64_t
address_of(const struct exchange *exchange)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    return info != NULL ? rates_hash_address(info->client_addr) : 0;
}

/* Begins a stream after a node has accepted the filter and returned the end of the feed. If no node
 * did so in time, only a client that gives its position gets a stream. */
static enum MHD_Result
begin_stream(struct exchange *exchange)
{
    struct streams *streams = exchange->gate->streams;
    uint64_t address = address_of(exchange);
    uint64_t epoch = 0;
    uint64_t seq = 0;
    (void)read_start(exchange, &epoch, &seq);
    if (!exchange_succeeded(exchange) &&
        (seq == 0 || exchange->result == NULL ||
         qo_result_outcome(exchange->result) == QO_OUTCOME_REFUSED)) {
        return exchange_failed(exchange);
    }
    if (exchange->is_head) {
        return respond_head(exchange);
    }
    pthread_mutex_lock(&streams->mutex);
    bool allowed = addresses_add(&streams->addresses, address, exchange->gate->address_streams_max);
    struct stream *stream = allowed ? make_stream(exchange, epoch, seq) : NULL;
    if (stream != NULL) {
        stream->caller = exchange->caller; /* The stream releases it at its end. */
        exchange->caller = NULL;
        stream->address = address;
    } else if (allowed) {
        addresses_remove(&streams->addresses, address);
    }
    pthread_mutex_unlock(&streams->mutex);
    if (!allowed) {
        return exchange_problem(exchange, MHD_HTTP_TOO_MANY_REQUESTS, "overloaded",
                                "This address has too many open feeds.", 10);
    }
    if (stream == NULL) { /* Overload or shutdown. In both cases, the client should retry. */
        return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                                "Too many filters or events. Try again.", 10);
    }
    return respond_stream(exchange,
                          MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, QO_KIB(1u),
                                                            read_stream, stream, free_stream));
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

/* -- All streams ------------------------------------------------------------------------------ */

struct streams *
streams_new(struct gate *gate, const char *endpoints)
{
    struct qo_options options = {.endpoints = endpoints, .name = "quorder-gate feed", .token = ""};
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        return NULL;
    }
    struct streams *streams = mem_zalloc(sizeof *streams);
    streams->gate = gate;
    streams->client = client;
    streams->removal = (struct removal){.window = &streams->window, .mutex = &streams->mutex};
    pthread_mutex_init(&streams->mutex, NULL);
    return streams;
}

/* Resumes the streams of a filter that need a keep-alive message. */
static void
resume_idle(struct filter *filter, uint64_t end_seq, int64_t now_us)
{
    struct stream **place = &filter->waiting;
    while (*place != NULL) {
        struct stream *stream = *place;
        if (now_us - stream->written_us < GATE_BEAT_MS * INT64_C(1000) - 500000) {
            place = &stream->next;
            continue;
        }
        *place = stream->next;
        stream->send_alive = true;
        stream->next_seq = stream->next_seq < end_seq ? end_seq : stream->next_seq;
        MHD_resume_connection(stream->connection);
    }
}

void
streams_tick(struct streams *streams)
{
    int64_t now_us = clock_monotonic_us();
    struct qo_feed *unused = NULL;
    pthread_mutex_lock(&streams->mutex);
    struct filter *const lists[] = {streams->filters.named, streams->filters.general};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (struct filter *filter = lists[i]; filter != NULL; filter = filter->next) {
            resume_idle(filter, streams->window.next_seq, now_us);
        }
    }
    reclaim_pages(streams, now_us);
    resume_postponed(streams, true);
    if (streams->feed != NULL) {
        removal_check(&streams->removal, streams->client);
    }
    if (streams->count == 0 && now_us - streams->used_us > GATE_LINGER_MS * INT64_C(1000)) {
        unused = streams->feed;
        streams->feed = NULL;
        streams->closing = unused != NULL;
    }
    pthread_mutex_unlock(&streams->mutex);
    if (unused != NULL) { /* No lock here: qo_feed_close() waits for receive_events(). */
        qo_feed_close(unused);
        pthread_mutex_lock(&streams->mutex);
        streams->closing = false;
        pthread_mutex_unlock(&streams->mutex);
    }
}

void
streams_end(struct streams *streams)
{
    pthread_mutex_lock(&streams->mutex);
    streams->ending = true;
    resume_all(streams);
    resume_postponed(streams, true);
    pthread_mutex_unlock(&streams->mutex);
    qo_client_close(streams->client); /* Ends page requests, which resumes the last streams. */
}

void
streams_free(struct streams *streams)
{
    QO_PRE(streams->ending && streams->count == 0 && streams->pages_count == 0);
    window_reset(&streams->window, 0);
    addresses_free(&streams->addresses);
    pthread_mutex_destroy(&streams->mutex);
    mem_free(streams);
}
