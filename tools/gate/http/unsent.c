/* See unsent.h, which names the threads. */
#include "unsent.h"

#include <pthread.h>
#include <sys/socket.h>

#include "common/assert.h"
#include "gate_limits.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list responses; /* Oldest first. */
static size_t total_bytes;

static void
uncount(struct unsent *unsent)
{
    if (unsent->fd >= 0) {
        list_remove(&responses, &unsent->link);
    }
    total_bytes -= unsent->bytes;
    unsent->bytes = 0;
    unsent->fd = -1;
}

/* The loop of an evicted response frees it when it notices that the connection has ended. */
static void
evict_down_to(size_t limit, int64_t now_us)
{
    LIST_EACH (struct unsent, oldest, &responses, link) {
        if (total_bytes <= limit ||
            now_us - oldest->added_us <= GATE_RESPONSE_GRACE_MS * INT64_C(1000)) {
            break;
        }
        (void)shutdown(oldest->fd, SHUT_RDWR);
        uncount(oldest);
    }
}

static bool
add_within(struct unsent *unsent, struct unsent fields, size_t limit)
{
    QO_PRE(!unsent->is_added);
    if (fields.bytes <= GATE_SMALL_RESPONSE_BYTES) {
        return true;
    }
    pthread_mutex_lock(&mutex);
    *unsent = fields;
    unsent->is_added = true;
    total_bytes += unsent->bytes;
    evict_down_to(limit, unsent->added_us);
    if (unsent->fd >= 0) {
        list_append(&responses, &unsent->link);
    }
    bool fits = total_bytes <= limit;
    pthread_mutex_unlock(&mutex);
    return fits;
}

bool
unsent_add_result(struct unsent *unsent, size_t bytes, int64_t now_us)
{
    return add_within(unsent, (struct unsent){.fd = -1, .bytes = bytes, .added_us = now_us},
                      GATE_RESULTS_BYTES_MAX);
}

bool
unsent_add_response(struct unsent *unsent, size_t bytes, int fd, int64_t now_us)
{
    return add_within(unsent, (struct unsent){.fd = fd, .bytes = bytes, .added_us = now_us},
                      GATE_RESPONSES_BYTES_MAX);
}

void
unsent_remove(struct unsent *unsent)
{
    if (unsent->is_added) {
        pthread_mutex_lock(&mutex);
        uncount(unsent);
        pthread_mutex_unlock(&mutex);
        unsent->is_added = false;
    }
}
