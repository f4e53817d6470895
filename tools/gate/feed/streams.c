/* See streams.h. Fills the window, the gateway's cache of the latest events (window.h), and resumes
 * the streams that wait for an event. Thread: see streams.h. */
#include "streams.h"

#include "common/assert.h"
#include "common/clock.h"
#include "streams_state.h"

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
resume_filters(const struct list *list)
{
    LIST_EACH (struct filter, filter, list, link) {
        resume_filter(filter);
    }
}

/* Resumes all streams that wait for an event. */
static void
resume_all(struct streams *streams)
{
    while (filters_next_found(&streams->filters) != NULL) {
    }
    resume_filters(&streams->filters.named);
    resume_filters(&streams->filters.general);
}

void
streams_resume_postponed(struct streams *streams, bool all)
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

/* -- The window ------------------------------------------------------------------------------ */

/* `seq` is the next event of the subscription. If it lies beyond the end of the window, the cluster
 * has removed the events in between, so the window restarts at `seq`. */
static void
skip_removed(struct streams *streams, uint64_t seq)
{
    if (seq > streams->window.next_seq) {
        window_reset(&streams->window, seq);
        /* The streams are now behind the window, so they read from the cluster (feed.read), which
         * reports that their position is lost. */
        resume_all(streams);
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
        /* The subscription has failed. Close it, so that each stream reads from the cluster itself
         * and learns whether its position still exists. During shutdown this is not needed, because
         * closing the client also closes the subscription. */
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

void
streams_open_feed(struct streams *streams, uint64_t high_seq, uint64_t epoch)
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

/* Among the streams that wait with this filter, resumes those that need a keep-alive message. */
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
    const struct list *lists[] = {&streams->filters.named, &streams->filters.general};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        LIST_EACH (struct filter, filter, lists[i], link) {
            resume_idle(filter, streams->window.next_seq, now_us);
        }
    }
    streams_reclaim_pages(streams, now_us);
    streams_resume_postponed(streams, true);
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
    streams_resume_postponed(streams, true);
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
