/* See streams.h. Keeps the sources (source.h), and the streams that wait for a page. Thread: see
 * streams.h. */
#include "streams.h"

#include "common/assert.h"
#include "common/clock.h"
#include "streams_state.h"

void
streams_resume_postponed(struct streams *streams, bool all)
{
    while (streams->postponed != NULL) {
        struct stream *stream = streams->postponed;
        streams->postponed = stream->next;
        exchange_resume(stream->exchange);
        if (!all) {
            break;
        }
    }
}

struct streams *
streams_new(struct gate *gate, const char *endpoints)
{
    struct qo_options options = {
        .endpoints = endpoints, .name = "quorder-gate feed/" QO_TOOLS_VERSION, .token = ""};
    struct qo_client *client = qo_client_open(&options);
    if (client == NULL) {
        return NULL;
    }
    struct streams *streams = mem_zalloc(sizeof *streams);
    streams->gate = gate;
    streams->client = client;
    pthread_mutex_init(&streams->mutex, NULL);
    return streams;
}

void
streams_tick(struct streams *streams)
{
    int64_t now_us = clock_monotonic_us();
    struct list unused = {0};
    pthread_mutex_lock(&streams->mutex);
    LIST_EACH (struct source, source, &streams->sources, link) {
        if (!source_tick(source, now_us)) {
            source->closing = true;
            list_remove(&streams->sources, &source->link);
            list_append(&unused, &source->link);
        }
    }
    streams_reclaim_pages(streams, now_us);
    streams_resume_postponed(streams, true);
    pthread_mutex_unlock(&streams->mutex);
    LIST_EACH (struct source, source, &unused, link) {
        source_free(source);
    }
}

uint32_t
streams_count(struct streams *streams)
{
    uint32_t count = 0;
    pthread_mutex_lock(&streams->mutex);
    LIST_EACH (struct source, source, &streams->sources, link) {
        count += source->streams_count;
    }
    pthread_mutex_unlock(&streams->mutex);
    return count;
}

void
streams_end(struct streams *streams)
{
    pthread_mutex_lock(&streams->mutex);
    streams->ending = true;
    LIST_EACH (struct source, source, &streams->sources, link) {
        source_resume_all(source);
    }
    streams_resume_postponed(streams, true);
    pthread_mutex_unlock(&streams->mutex);
    qo_client_close(streams->client); /* Ends page requests, which resumes the last streams. */
}

void
streams_free(struct streams *streams)
{
    QO_PRE(streams->ending && streams->pages_count == 0);
    LIST_EACH (struct source, source, &streams->sources, link) {
        source->feed = NULL; /* Closing its client has freed it. */
        source_free(source);
    }
    pthread_mutex_destroy(&streams->mutex);
    mem_free(streams);
}
