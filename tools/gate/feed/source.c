/* See source.h. Thread: receive_events() runs on the thread of the source's client. */
#include "source.h"

#include "callers.h"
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
        exchange_resume(stream->exchange);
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

void
source_resume_all(struct source *source)
{
    while (filters_next_found(&source->filters) != NULL) {
    }
    resume_filters(&source->filters.named);
    resume_filters(&source->filters.general);
}

/* Among the streams that wait with this filter, resumes those that need a keep-alive message, and
 * those that must end. */
static void
resume_idle(const struct source *source, struct filter *filter, int64_t now_us)
{
    uint64_t end_seq = source->window.next_seq;
    bool is_available = pulse_is_recent(source->pulse.answered_us, now_us);
    struct stream **place = &filter->waiting;
    while (*place != NULL) {
        struct stream *stream = *place;
        if (now_us - stream->written_us < GATE_BEAT_MS * INT64_C(1000) - 500000 &&
            !(stream->owes_position && is_available) && !stream_has_expired(stream)) {
            place = &stream->next;
            continue;
        }
        *place = stream->next;
        stream->send_alive = true;
        stream->next_seq = stream->next_seq < end_seq ? end_seq : stream->next_seq;
        exchange_resume(stream->exchange);
    }
}

/* -- The subscription ------------------------------------------------------------------------ */

/* `seq` is the next event of the subscription, which may lie beyond the end of the window. */
static void
skip_to(struct source *source, uint64_t seq)
{
    struct window *window = &source->window;
    if (seq <= window->next_seq) {
        return;
    }
    /* A subscription from 1 begins at the oldest event that the cluster has kept. All other gaps
     * are events of machines that the token may not see. */
    if (window->next_seq > 1 && seq - window->next_seq < GATE_WINDOW_EVENTS) {
        window_hide_until(window, seq);
        return;
    }
    uint64_t epoch = window->epoch;
    window_reset(window, seq);
    window->epoch = epoch;
    /* The streams are now behind the window, so they read from the cluster (feed.read), which
     * reports whether their position is lost. */
    source_resume_all(source);
}

static void
add_events(struct source *source, const struct qo_feed_batch *batch)
{
    for (size_t i = 0; i < batch->events_count; i++) {
        struct frame *frame = source->streams->gate->for_owners
                                  ? frame_make_owned(&batch->events[i], NULL)
                                  : frame_make(&batch->events[i]);
        if (strcmp(batch->events[i].event, "@forget") == 0) {
            window_erase(&source->window, frame->id);
        }
        skip_to(source, frame->seq);
        window_add(&source->window, frame);
        filters_find(&source->filters, frame, batch->epoch);
    }
    if (batch->failure == NULL) {
        skip_to(source, batch->next_seq);
    }
    struct filter *found = NULL;
    while ((found = filters_next_found(&source->filters)) != NULL) {
        resume_filter(found);
    }
}

static void
receive_events(const struct qo_feed_batch *batch, void *context)
{
    struct source *source = context;
    struct streams *streams = source->streams;
    pthread_mutex_lock(&streams->mutex);
    /* During shutdown, closing the client also closes the subscription. */
    bool is_needed = !source->closing && !streams->ending;
    if (is_needed) {
        source->window.epoch = batch->epoch;
        add_events(source, batch);
    }
    if (is_needed && batch->failure != NULL) {
        /* Each stream now reads from the cluster itself, and learns whether its position still
         * exists and its token is still valid. */
        qo_feed_close(source->feed);
        source->feed = NULL;
        source->kept_seq = batch->failure->first_seq;
        atomic_store(&streams->gate->seen_seq, 0);
        source_resume_all(source);
    }
    pthread_mutex_unlock(&streams->mutex);
}

void
source_open_feed(struct source *source, uint64_t high_seq, uint64_t epoch)
{
    /* Owners read past events from a node, because they may have lost the order since. */
    uint64_t behind = source->streams->gate->for_owners ? 0 : GATE_WINDOW_BEHIND;
    uint64_t first_seq = high_seq < behind ? 1 : high_seq - behind + 1;
    if (source->kept_seq > first_seq && source->kept_seq <= high_seq + 1) {
        first_seq = source->kept_seq;
    }
    if (source->feed != NULL && source->window.epoch == 0) {
        source->window.epoch = epoch;
    }
    if (source->feed != NULL || source->streams->ending) {
        return;
    }
    struct qo_feed_options options = {.from_seq = first_seq, .epoch = epoch};
    window_reset(&source->window, options.from_seq);
    source->window.epoch = epoch;
    source->feed = qo_feed_open(source_client(source), &options, receive_events, source);
}

/* -- Life ------------------------------------------------------------------------------------ */

struct source *
source_find(struct streams *streams, struct caller *caller)
{
    LIST_EACH (struct source, source, &streams->sources, link) {
        if (source->caller == caller) {
            return source;
        }
    }
    struct source *source = mem_zalloc(sizeof *source);
    source->streams = streams;
    source->caller = caller_retain(caller);
    source->window.bytes_max = caller != NULL ? GATE_TOKEN_WINDOW_BYTES_MAX : GATE_WINDOW_BYTES_MAX;
    source->removal = (struct removal){.window = &source->window, .mutex = &streams->mutex};
    source->pulse.mutex = &streams->mutex;
    source->used_us = clock_monotonic_us();
    list_append(&streams->sources, &source->link);
    return source;
}

struct qo_client *
source_client(const struct source *source)
{
    return source->caller != NULL ? caller_client(source->caller) : source->streams->client;
}

bool
source_tick(struct source *source, int64_t now_us)
{
    const struct list *lists[] = {&source->filters.named, &source->filters.general};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        LIST_EACH (struct filter, filter, lists[i], link) {
            resume_idle(source, filter, now_us);
        }
    }
    source->used_us = source->streams_count > 0 ? now_us : source->used_us;
    /* A caller's source would keep its caller from making room for other tokens. */
    int64_t linger_us =
        (source->caller != NULL ? GATE_TOKEN_LINGER_MS : GATE_LINGER_MS) * INT64_C(1000);
    if (now_us - source->used_us > linger_us) {
        return source->removal.is_pending || source->pulse.is_pending;
    }
    if (source->streams_count > 0) {
        pulse_check(&source->pulse, source_client(source), now_us);
    }
    if (source->feed != NULL) {
        removal_check(&source->removal, source_client(source));
    }
    return true;
}

void
source_free(struct source *source)
{
    QO_PRE(source->streams_count == 0);
    if (source->feed != NULL) {
        qo_feed_close(source->feed);
    }
    window_reset(&source->window, 0);
    caller_release(source->caller);
    mem_free(source);
}
