/* See budget.h, which names the threads. */
#include "budget.h"

#include <pthread.h>

#include "gate_limits.h"
#include "net/heap.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* Also protects all charges. */
static struct list uploads;                               /* The unfinished ones, oldest first. */
static size_t uploading_bytes, complete_bytes;

static size_t
limit_for(size_t charge_bytes)
{
    return charge_bytes > GATE_SMALL_BODY_BYTES ? GATE_BODIES_BYTES_MAX - GATE_BODIES_SPARE_BYTES
                                                : GATE_BODIES_BYTES_MAX;
}

static void
evict_upload(struct charge *charge)
{
    list_remove(&uploads, &charge->link);
    uploading_bytes -= charge->bytes;
    buf_free(&charge->upload);
    *charge = (struct charge){.state = CHARGE_EVICTED};
}

/* Adds `more` bytes to a charge. May evict other uploads that began before `evictable_us`. */
static bool
grow_charge(size_t more, struct charge *charge, int64_t evictable_us)
{
    bool is_upload = charge->state == CHARGE_UPLOADING;
    size_t limit = limit_for(charge->bytes + more);
    if (complete_bytes + more > limit) {
        return false;
    }
    size_t available = limit - complete_bytes;
    if (is_upload && available > GATE_UPLOADS_BYTES_MAX) {
        available = GATE_UPLOADS_BYTES_MAX;
    }
    LIST_EACH (struct charge, oldest, &uploads, link) {
        if (uploading_bytes + more <= available || oldest->began_us >= evictable_us) {
            break;
        }
        if (oldest != charge) {
            evict_upload(oldest);
        }
    }
    if (uploading_bytes + more > available) {
        return false;
    }
    charge->bytes += more;
    *(is_upload ? &uploading_bytes : &complete_bytes) += more;
    return true;
}

/* Enlarges the buffer of an upload to at least `size` bytes, or evicts the upload. */
static void
grow_upload(size_t size, struct charge *charge, int64_t now_us)
{
    size_t capacity = 1;
    while (capacity < size) {
        capacity *= 2;
    }
    int64_t evictable_us = capacity > GATE_SMALL_BODY_BYTES
                               ? now_us - (GATE_UPLOAD_GRACE_MS * INT64_C(1000))
                               : INT64_MAX;
    if (grow_charge(capacity - charge->bytes, charge, evictable_us)) {
        charge->upload.data = mem_realloc(charge->upload.data, capacity);
        charge->upload.capacity = capacity;
    } else {
        evict_upload(charge);
    }
}

void
budget_append(struct charge *charge, struct bytes part, int64_t now_us)
{
    pthread_mutex_lock(&mutex);
    QO_PRE(charge->state != CHARGE_COMPLETE);
    if (charge->state == CHARGE_EMPTY) {
        *charge = (struct charge){.state = CHARGE_UPLOADING, .began_us = now_us};
        list_append(&uploads, &charge->link);
    }
    if (charge->state == CHARGE_UPLOADING && charge->upload.size + part.size > charge->bytes) {
        grow_upload(charge->upload.size + part.size, charge, now_us);
    }
    if (charge->state == CHARGE_UPLOADING) {
        buf_append(&charge->upload, part.data, part.size);
    }
    pthread_mutex_unlock(&mutex);
}

bool
budget_finish_upload(struct charge *charge, struct buf *body_out)
{
    pthread_mutex_lock(&mutex);
    if (charge->state == CHARGE_UPLOADING) {
        list_remove(&uploads, &charge->link);
        uploading_bytes -= charge->bytes;
        complete_bytes += charge->bytes;
        *body_out = charge->upload;
        *charge = (struct charge){.state = CHARGE_COMPLETE, .bytes = charge->bytes};
    }
    pthread_mutex_unlock(&mutex);
    heap_count_bodies((int64_t)charge->bytes);
    return charge->state != CHARGE_EVICTED;
}

enum budget_verdict
budget_reserve(struct charge *charge, size_t bytes)
{
    QO_PRE(charge->state == CHARGE_COMPLETE);
    if (charge->bytes + bytes > limit_for(charge->bytes + bytes)) {
        return BUDGET_TOO_LARGE;
    }
    pthread_mutex_lock(&mutex);
    bool is_granted = grow_charge(bytes, charge, INT64_MAX);
    pthread_mutex_unlock(&mutex);
    if (!is_granted) {
        return BUDGET_EXHAUSTED;
    }
    heap_count_bodies((int64_t)bytes);
    return BUDGET_GRANTED;
}

void
budget_release(struct charge *charge)
{
    pthread_mutex_lock(&mutex);
    if (charge->state == CHARGE_UPLOADING) {
        evict_upload(charge);
    }
    pthread_mutex_unlock(&mutex);
    if (charge->state == CHARGE_COMPLETE) {
        heap_count_bodies(-(int64_t)charge->bytes); /* Before another loop can take these bytes. */
        pthread_mutex_lock(&mutex);
        complete_bytes -= charge->bytes;
        pthread_mutex_unlock(&mutex);
    }
    *charge = (struct charge){0};
}
