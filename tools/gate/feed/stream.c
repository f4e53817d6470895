/* See streams_state.h. Writes the events of one stream (an open HTTP request for the feed). They
 * come from the window, a buffer of the newest events that all streams share, or from pages of
 * events that the stream fetches itself with feed.read. Thread: see streams.h. */
#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/clock.h"
#include "http/allowance.h"
#include "outlet.h"
#include "owners/answers.h"
#include "streams_state.h"
#include "tools/results.h"
#include "tools/times.h"

/* Suspends the connection until the stream is removed from `list`. */
static ssize_t
suspend_in(struct stream **list, struct stream *stream)
{
    stream->next = *list;
    *list = stream;
    return 0;
}

/* Reports whether the next event of the stream is in the window or will arrive there. */
static bool
is_in_window(const struct stream *stream)
{
    const struct window *window = &stream->source->window;
    return stream->source->feed != NULL && stream->next_seq >= stream->window_seq &&
           stream->next_seq >= window->first_seq &&
           (stream->next_seq >= window->next_seq || window_at(window, stream->next_seq) != NULL) &&
           (stream->epoch == 0 || stream->epoch == window->epoch) &&
           filter_fits_epoch(stream->filter, window->epoch);
}

bool
stream_has_expired(const struct stream *stream)
{
    /* A gateway for owners serves nothing while access control is off. */
    return outlet_check(stream->exchange) != OUTLET_OPEN ||
           (stream->filter->owner != NULL && !atomic_load(&stream->streams->gate->access_on));
}

/* -- Writing --------------------------------------------------------------------------------- */

struct room { /* The unused part of the outlet's buffer. */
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
    if (stream->filter->owner != NULL) {
        const char *text = frame_text_for(frame, stream->filter->owner);
        if (stream->has_notices || strncmp(text, OWNER_GONE_LINE, strlen(OWNER_GONE_LINE)) != 0) {
            put_text(stream, room, text, strlen(text));
        }
        return;
    }
    const char *rest = frame->text;
    for (uint32_t i = 0; stream->iso && i < frame->times_count; i++) {
        const char *number = frame->text + frame->time_offsets[i];
        char time[TIME_TEXT_SIZE], *end = NULL;
        time_to_text(strtoll(number, &end, 10), time);
        put_text(stream, room, rest, (size_t)(number - rest));
        put_text(stream, room, "\"", 1);
        put_text(stream, room, time, strlen(time));
        put_text(stream, room, "\"", 1);
        rest = end;
    }
    put_text(stream, room, rest, (size_t)(frame->text + frame->size - rest));
}

static void
put_position(struct stream *stream, struct room *room, const char *event)
{
    char text[96];
    int size = snprintf(text, sizeof text, "id: %llu-%llu\nevent: %s\ndata: {}\n\n",
                        (unsigned long long)stream->epoch,
                        (unsigned long long)(stream->next_seq - 1), event);
    put_text(stream, room, text, (size_t)size);
}

/* Writes a keep-alive message in the format of server-sent events: a comment line, and an `id` line
 * with the stream's position but no data. A browser sends this position back when it reconnects.
 * Clients take the position as a sign of life, so during an outage only the comment is sent. */
static void
put_alive(struct stream *stream, struct room *room)
{
    char text[96];
    int size = 0;
    bool is_available = stream->is_confirmed ||
                        pulse_is_recent(stream->source->pulse.answered_us, clock_monotonic_us());
    stream->is_confirmed = false;
    stream->owes_position = !is_available;
    if (!is_available || stream->epoch == 0 || stream->next_seq == 0) {
        size = snprintf(text, sizeof text, ": here\n\n");
    } else if (stream->has_notices) {
        put_position(stream, room, "position");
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
    json_t *details = stream->filter->owner != NULL ? json_pack("{s:s}", "code", "position_lost")
                                                    : json_of_failure(failure);
    char *data = json_dumps(details, JSON_COMPACT);
    char head[96];
    uint64_t first = failure->first_seq > 0 ? failure->first_seq : 1;
    int size = snprintf(head, sizeof head, "id: %llu-%llu\nevent: position_lost\ndata: ",
                        (unsigned long long)failure->epoch, (unsigned long long)(first - 1));
    put_text(stream, room, head, (size_t)size);
    put_text(stream, room, data, strlen(data));
    put_text(stream, room, "\n\n", 2);
    stream->outdated = !filter_fits_epoch(stream->filter, failure->epoch);
    if (failure->epoch != stream->epoch) {
        /* A restore reuses sequence numbers, but a client can also name any epoch. */
        const struct source *source = stream->source;
        bool has_past_events = source->caller != NULL && source->window.epoch == failure->epoch;
        stream->window_seq = has_past_events ? source->window.next_seq : 0;
    }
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
    exchange_resume(stream->exchange);
    pthread_mutex_unlock(&streams->mutex);
}

/* Requests the next page and suspends the connection until it arrives. */
static ssize_t
request_page(struct stream *stream)
{
    struct streams *streams = stream->streams;
    QO_PRE(stream->page == NULL && streams->pages_count <= GATE_PAGES_MAX);
    if (streams->pages_count == GATE_PAGES_MAX || !allowance_admits_page(stream->exchange)) {
        return suspend_in(&streams->postponed, stream);
    }
    struct qo_request *request = filter_make_request(stream->filter->wanted, GATE_PAGE_EVENTS);
    request->deadline_ms = GATE_DEADLINE_MS;
    (void)qo_request_set_integer(request, "from_seq", (int64_t)stream->next_seq);
    if (stream->epoch != 0) {
        (void)qo_request_set_integer(request, "epoch", (int64_t)stream->epoch);
    }
    enum qo_code code = qo_call_async(source_client(stream->source), request, receive_page, stream);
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
        streams_resume_postponed(stream->streams, false);
    }
}

void
streams_reclaim_pages(struct streams *streams, int64_t now_us)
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

/* Writes the events of the page that the stream has fetched. If the fetch failed with
 * `position_lost`, writes that error to the client instead. Returns false if the fetch failed with
 * any other error. The stream must then end if `stream->rejected` is set, and otherwise try again
 * later. */
static bool
put_page(struct stream *stream, struct room *room)
{
    size_t count = 0;
    const struct qo_failure *failure = qo_result_failure(stream->page);
    stream->is_ready = false;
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
        const struct qo_event *event = &events[stream->page_next++];
        const char *owner = stream->filter->owner;
        struct frame *frame = owner != NULL ? frame_make_owned(event, owner) : frame_make(event);
        struct filters *filters = &stream->source->filters;
        if (stream->filter->match != NULL) { /* The cluster cannot filter events by `match`. */
            bool is_updated = stream->filter->epoch == filters->epoch;
            filter_learn(filters, stream->filter, frame, is_updated ? filters->latest_seq : 0);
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
        source_open_feed(stream->source, page->high_seq, page->epoch);
        drop_page(stream);
    }
    return true;
}

static void
put_window(struct stream *stream, struct room *room)
{
    const struct window *window = &stream->source->window;
    stream->epoch = window->epoch != 0 ? window->epoch : stream->epoch;
    if (stream->has_notices && !stream->is_ready && stream->epoch != 0 && !stream->owes_position) {
        put_position(stream, room, "ready");
        stream->is_ready = true;
    }
    while (room->left > 0 && stream->next_seq < window->next_seq && is_in_window(stream)) {
        const struct frame *frame = window_at(window, stream->next_seq++);
        if (frame != &frame_hidden && filter_matches(stream->filter, frame)) {
            put_frame(stream, room, frame);
        }
    }
}

/* -- Callbacks of the outlet ----------------------------------------------------------------- */

/* Writes as many events as possible, or suspends the connection if there is nothing to write. */
static ssize_t
write_stream(struct stream *stream, char *buffer, size_t size)
{
    struct streams *streams = stream->streams;
    struct room room = {buffer, size};
    bool had_page = false;
    bool has_failed = false;
    put_rest(stream, &room);
    if (stream->outdated || stream_has_expired(stream)) {
        return room.left < size ? (ssize_t)(size - room.left) : MHD_CONTENT_READER_END_OF_STREAM;
    }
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
        has_failed = !put_page(stream, &room);
        if (has_failed && stream->rejected && room.left == size) {
            return MHD_CONTENT_READER_END_OF_STREAM;
        }
    }
    if (room.left > 0 && !has_failed && stream->page == NULL && is_in_window(stream)) {
        put_window(stream, &room);
    }
    int64_t idle_us = clock_monotonic_us() - stream->written_us;
    if (room.left == size && idle_us > GATE_BEAT_MS * INT64_C(1000)) {
        put_alive(stream, &room);
    }
    if (room.left < size) {
        stream->written_us = clock_monotonic_us();
        return (ssize_t)(size - room.left);
    }
    if (has_failed) {
        return suspend_in(&streams->postponed, stream);
    }
    if (is_in_window(stream)) {
        return suspend_in(&stream->filter->waiting, stream);
    }
    /* If the last page reached the end of the feed, pause for up to 1 s. Afterwards the stream
     * reads from the window, whose subscription put_page() has requested. */
    return had_page && stream->at_end ? suspend_in(&streams->postponed, stream)
                                      : request_page(stream);
}

ssize_t
stream_read(void *context, uint64_t position, char *buffer, size_t size)
{
    struct stream *stream = context;
    struct streams *streams = stream->streams;
    (void)position;
    pthread_mutex_lock(&streams->mutex);
    ssize_t written =
        streams->ending ? MHD_CONTENT_READER_END_OF_STREAM : write_stream(stream, buffer, size);
    pthread_mutex_unlock(&streams->mutex);
    return written;
}

void
stream_free(struct stream *stream)
{
    if (stream == NULL) {
        return;
    }
    struct streams *streams = stream->streams;
    pthread_mutex_lock(&streams->mutex);
    drop_page(stream);
    filter_leave(&stream->source->filters, stream->filter);
    QO_ASSERT(stream->source->streams_count > 0);
    stream->source->streams_count--;
    pthread_mutex_unlock(&streams->mutex);
    buf_free(&stream->rest);
    mem_free(stream);
}
