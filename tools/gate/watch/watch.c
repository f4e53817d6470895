/* See watch.h, which names the threads. */
#include "watch.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "feed/outlet.h"
#include "feed/pulse.h"
#include "feed/websocket.h"
#include "http/params.h"
#include "shelf.h"
#include "tools/json.h"

/* One name of a watch. */
struct slot {
    struct list_link link; /* In `article->slots`. */
    struct watch *watch;
    struct article *article;
    int64_t sent; /* -1 before the first event. */
};

struct watch {
    struct list_link link; /* In `shelf->open` if `is_open`, else in `shelf->opening`. */
    struct shelf *shelf;
    struct exchange *exchange;
    bool is_websocket, is_open, is_suspended, has_ended;
    struct problem problem; /* The reason why it could not open. */
    uint64_t since;         /* The first values must come from calls with a higher number. */
    uint32_t fresh_count;   /* The leading slots that have such a value. */
    int64_t written_us;
    struct buf text; /* Events that the outlet has not taken yet, from `text_taken` on. */
    size_t text_taken;
    uint32_t slots_count;
    struct slot slots[];
};

/* -- Notifications --------------------------------------------------------------------------- */

static void
resume_watch(struct watch *watch)
{
    if (watch->is_suspended) {
        watch->is_suspended = false;
        exchange_resume(watch->exchange);
    }
}

/* Resumes a request that waits for its first values. */
static void
finish_opening(struct watch *watch)
{
    list_remove(&watch->shelf->opening, &watch->link);
    list_append(&watch->shelf->open, &watch->link);
    watch->is_open = true;
    resume_watch(watch);
}

void
watch_notify_change(const struct article *article)
{
    LIST_EACH (struct slot, slot, &article->slots, link) {
        if (slot->watch->is_open) {
            resume_watch(slot->watch);
        }
    }
}

void
watch_notify_read(struct shelf *shelf)
{
    LIST_EACH (struct watch, watch, &shelf->opening, link) {
        while (watch->fresh_count < watch->slots_count &&
               watch->slots[watch->fresh_count].article->read_number > watch->since) {
            watch->fresh_count++;
        }
        if (watch->fresh_count == watch->slots_count) {
            finish_opening(watch);
        }
    }
}

void
watch_notify_failure(struct shelf *shelf, const struct problem *problem, bool is_final)
{
    LIST_EACH (struct watch, watch, &shelf->opening, link) {
        watch->problem = *problem;
        watch->problem.json = json_deep_copy(problem->json);
        finish_opening(watch);
    }
    if (is_final) {
        LIST_EACH (struct watch, watch, &shelf->open, link) {
            watch->has_ended = true;
            resume_watch(watch);
        }
    }
}

/* -- Writing --------------------------------------------------------------------------------- */

static bool
has_expired(const struct watch *watch)
{
    return outlet_check(watch->exchange) != OUTLET_OPEN;
}

/* A WebSocket gets `alive`, but only while the cluster answers. Server-sent events always get a
 * comment instead, because their readers may take every line `data:` for a level. */
static bool
needs_beat(const struct watch *watch, int64_t now_us)
{
    return now_us - watch->written_us >= (GATE_BEAT_MS - 1000) * INT64_C(1000) &&
           (!watch->is_websocket || pulse_is_recent(watch->shelf->answered_us, now_us));
}

static void
put_level(struct buf *out, const struct article *article)
{
    json_t *name = json_text(article->name);
    char *quoted = json_dumps(name, JSON_ENCODE_ANY);
    QO_ASSERT(quoted != NULL);
    buf_format(out, "event: level\ndata: {\"name\":%s,\"available\":%" PRId64 "}\n\n", quoted,
               article->available);
    free(quoted);
    json_decref(name);
}

/* Fills `watch->text` with the values that have changed, or else with a keep-alive message if one
 * is due. */
static void
put_changes(struct watch *watch)
{
    int64_t now_us = clock_monotonic_us();
    for (uint32_t i = 0; i < watch->slots_count; i++) {
        struct slot *slot = &watch->slots[i];
        if (slot->sent != slot->article->available) {
            slot->sent = slot->article->available;
            put_level(&watch->text, slot->article);
        }
    }
    if (watch->text.size == 0 && needs_beat(watch, now_us)) {
        buf_format(&watch->text, "%s",
                   watch->is_websocket ? "event: alive\ndata: {}\n\n" : ": here\n\n");
    }
    watch->written_us = watch->text.size > 0 ? now_us : watch->written_us;
}

/* Returns the number of bytes written. Suspends the connection if there is nothing to write. */
static ssize_t
write_levels(struct watch *watch, char *buffer, size_t size)
{
    if (watch->text.size == 0) {
        if (watch->has_ended || has_expired(watch)) {
            return MHD_CONTENT_READER_END_OF_STREAM;
        }
        put_changes(watch);
    }
    if (watch->text.size == 0) {
        watch->is_suspended = true;
        return 0;
    }
    size_t left = watch->text.size - watch->text_taken;
    size_t fits = left < size ? left : size;
    memcpy(buffer, watch->text.data + watch->text_taken, fits);
    watch->text_taken += fits;
    if (fits == left) {
        buf_free(&watch->text);
        watch->text_taken = 0;
    }
    return (ssize_t)fits;
}

static ssize_t
read_watch(void *context, uint64_t position, char *buffer, size_t size)
{
    struct watch *watch = context;
    struct watches *watches = watch->shelf->watches;
    (void)position;
    pthread_mutex_lock(&watches->mutex);
    ssize_t written = write_levels(watch, buffer, size);
    pthread_mutex_unlock(&watches->mutex);
    return written;
}

/* -- One watch ------------------------------------------------------------------------------- */

static enum MHD_Result
respond_watch(struct exchange *exchange)
{
    struct watch *watch = exchange->watch;
    struct problem problem = watch->problem;
    if (problem.json != NULL) {
        watch->problem.json = NULL;
        return exchange_respond_problem(exchange, problem.status, problem.json,
                                        problem.retry_after_s);
    }
    return exchange->is_head ? outlet_respond_head(exchange)
                             : outlet_respond(exchange, read_watch, watch);
}

/* Returns false if the gateway watches too many articles. */
static bool
add_slots(struct watch *watch, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        struct article *article =
            shelf_add(watch->shelf, json_string_value(json_array_get(names, i)));
        if (article == NULL) {
            return false;
        }
        const struct slot *last = LIST_ITEM(article->slots.last, struct slot, link);
        if (last == NULL || last->watch != watch) { /* Otherwise the name is a duplicate. */
            struct slot *slot = &watch->slots[watch->slots_count++];
            *slot = (struct slot){.watch = watch, .article = article, .sent = -1};
            list_append(&article->slots, &slot->link);
        }
    }
    return true;
}

/* The caller holds the mutex. */
static void
remove_watch(struct watch *watch)
{
    struct shelf *shelf = watch->shelf;
    for (uint32_t i = 0; i < watch->slots_count; i++) {
        struct slot *slot = &watch->slots[i];
        list_remove(&slot->article->slots, &slot->link);
        shelf_drop(shelf, slot->article);
    }
    list_remove(watch->is_open ? &shelf->open : &shelf->opening, &watch->link);
    shelf_free_if_unused(shelf);
    json_decref(watch->problem.json);
    buf_free(&watch->text);
    mem_free(watch);
}

/* Requests the first values, which will resume the exchange. Returns false if there is no room for
 * its articles. The caller holds the mutex. */
static bool
open_watch(struct exchange *exchange, const json_t *names)
{
    struct shelf *shelf =
        shelf_find(exchange->gate->watches, exchange->caller, param_text(exchange, "kind"));
    struct watch *watch = mem_zalloc(sizeof *watch + json_array_size(names) * sizeof(struct slot));
    watch->shelf = shelf;
    watch->exchange = exchange;
    watch->is_websocket = websocket_is_requested(exchange);
    watch->since = shelf->reads_started;
    list_append(&shelf->opening, &watch->link);
    if (!add_slots(watch, names)) {
        remove_watch(watch);
        return false;
    }
    exchange->watch = watch;
    watch->is_suspended = true;
    shelf_read(shelf);
    return true;
}

enum MHD_Result
watch_begin(struct exchange *exchange, const json_t *names)
{
    struct watches *watches = exchange->gate->watches;
    if (!exchange->is_head && !outlet_admit(exchange)) {
        return outlet_reject_address(exchange);
    }
    pthread_mutex_lock(&watches->mutex);
    bool opens = !watches->ending && open_watch(exchange, names);
    pthread_mutex_unlock(&watches->mutex);
    if (opens) {
        exchange_suspend(exchange, respond_watch);
        return MHD_YES;
    }
    return exchange_problem(exchange, MHD_HTTP_SERVICE_UNAVAILABLE, "overloaded",
                            "This gateway cannot watch more resources now. Try again.", 10);
}

void
watch_free(struct watch *watch)
{
    if (watch != NULL) {
        struct watches *watches = watch->shelf->watches;
        pthread_mutex_lock(&watches->mutex);
        remove_watch(watch);
        pthread_mutex_unlock(&watches->mutex);
    }
}

/* -- All watches ----------------------------------------------------------------------------- */

struct watches *
watches_new(struct gate *gate)
{
    struct watches *watches = mem_zalloc(sizeof *watches);
    watches->gate = gate;
    pthread_mutex_init(&watches->mutex, NULL);
    return watches;
}

static void
resume_idle_watches(const struct shelf *shelf, int64_t now_us)
{
    LIST_EACH (struct watch, watch, &shelf->open, link) {
        if (needs_beat(watch, now_us) || has_expired(watch)) {
            resume_watch(watch);
        }
    }
}

void
watches_tick(struct watches *watches)
{
    int64_t now_us = clock_monotonic_us();
    pthread_mutex_lock(&watches->mutex);
    bool beats = now_us - watches->beat_us >= 1000000;
    watches->beat_us = beats ? now_us : watches->beat_us;
    LIST_EACH (struct shelf, shelf, &watches->shelves, link) {
        shelf_tick(shelf, now_us);
        if (beats) {
            resume_idle_watches(shelf, now_us);
        }
    }
    pthread_mutex_unlock(&watches->mutex);
}

void
watches_count(struct watches *watches, uint32_t *streams_out, uint32_t *articles_out)
{
    *streams_out = 0;
    pthread_mutex_lock(&watches->mutex);
    LIST_EACH (struct shelf, shelf, &watches->shelves, link) {
        *streams_out += shelf->open.count;
    }
    *articles_out = watches->articles_count;
    pthread_mutex_unlock(&watches->mutex);
}

void
watches_end(struct watches *watches)
{
    struct problem problem = {0};
    problem_of_code(QO_CODE_CLOSED, &problem);
    pthread_mutex_lock(&watches->mutex);
    watches->ending = true;
    LIST_EACH (struct shelf, shelf, &watches->shelves, link) {
        watch_notify_failure(shelf, &problem, true);
    }
    pthread_mutex_unlock(&watches->mutex);
    json_decref(problem.json);
}

void
watches_free(struct watches *watches)
{
    QO_PRE(watches->shelves.count == 0);
    pthread_mutex_destroy(&watches->mutex);
    mem_free(watches);
}
