/* See shelf.h. Thread: receive_levels() runs on the thread of the shelf's client. */
#include "shelf.h"

#include <search.h>
#include <stdio.h>

#include "callers.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/results.h"

/* A resource.get in progress. */
struct reading {
    struct shelf *shelf;
    uint64_t number;
    uint32_t count;
    struct article *articles[QO_IDS_MAX];
};

/* -- Articles -------------------------------------------------------------------------------- */

static int
compare_articles(const void *left, const void *right)
{
    return strcmp(((const struct article *)left)->name, ((const struct article *)right)->name);
}

static void
make_due(struct shelf *shelf, struct article *article)
{
    if (!article->is_due && !article->is_reading) {
        list_append(&shelf->due, &article->due_link);
    }
    article->is_due = true;
}

static struct article *
make_article(struct shelf *shelf, const char *name)
{
    size_t size = strlen(name) + 1;
    struct article *article = mem_zalloc(sizeof *article + size);
    article->name = memcpy(article + 1, name, size);
    const void *node = tsearch(article, &shelf->by_name, compare_articles);
    QO_ASSERT(node != NULL);
    list_append(&shelf->articles, &article->link);
    shelf->watches->articles_count++;
    return article;
}

struct article *
shelf_add(struct shelf *shelf, const char *name)
{
    const struct article key = {.name = name};
    struct article **known = (struct article **)tfind(&key, &shelf->by_name, compare_articles);
    if (known == NULL && shelf->watches->articles_count == GATE_WATCH_ARTICLES_MAX) {
        return NULL;
    }
    struct article *article = known != NULL ? *known : make_article(shelf, name);
    make_due(shelf, article);
    return article;
}

void
shelf_drop(struct shelf *shelf, struct article *article)
{
    if (article->slots.count > 0 || article->is_reading) {
        return;
    }
    if (article->is_due) {
        list_remove(&shelf->due, &article->due_link);
    }
    (void)tdelete(article, &shelf->by_name, compare_articles);
    list_remove(&shelf->articles, &article->link);
    shelf->watches->articles_count--;
    mem_free(article);
}

/* -- Reading --------------------------------------------------------------------------------- */

static void
free_reading(struct reading *reading)
{
    struct shelf *shelf = reading->shelf;
    for (uint32_t i = 0; i < reading->count; i++) {
        struct article *article = reading->articles[i];
        article->is_reading = false;
        if (article->is_due) {
            list_append(&shelf->due, &article->due_link);
        }
        shelf_drop(shelf, article);
    }
    shelf->reads_pending--;
    mem_free(reading);
}

/* `resources` has the sequence of the names in the request. */
static void
store_levels(const struct reading *reading, const json_t *resources)
{
    for (uint32_t i = 0; i < reading->count; i++) {
        struct article *article = reading->articles[i];
        int64_t before = article->available;
        article->available =
            json_integer_value(json_object_get(json_array_get(resources, i), "available"));
        article->read_number = reading->number;
        if (article->available != before) {
            watch_notify_change(article);
        }
    }
    watch_notify_read(reading->shelf);
}

/* Open streams outlast an outage, because a browser does not reconnect after status 503. They end
 * if a node rejects the token or the kind. */
static void
report_failure(struct shelf *shelf, const struct qo_result *result)
{
    struct problem problem = {0};
    problem_of_result(result, false, &problem);
    if (shelf->caller != NULL && qo_result_code(result) == QO_CODE_UNAUTHORIZED) {
        caller_note_rejection(shelf->caller);
    }
    bool is_final = problem.status < MHD_HTTP_TOO_MANY_REQUESTS;
    watch_notify_failure(shelf, &problem, is_final);
    json_decref(problem.json);
}

static void
receive_levels(struct qo_result *result, void *context)
{
    struct reading *reading = context;
    struct shelf *shelf = reading->shelf;
    struct watches *watches = shelf->watches;
    json_t *resources =
        qo_result_code(result) == QO_CODE_OK ? json_of_key(result, "resources") : NULL;
    pthread_mutex_lock(&watches->mutex);
    if (resources != NULL) {
        shelf->answered_us = clock_monotonic_us();
        store_levels(reading, resources);
    } else {
        report_failure(shelf, result);
    }
    free_reading(reading);
    shelf_read(shelf);
    shelf_free_if_unused(shelf);
    pthread_mutex_unlock(&watches->mutex);
    json_decref(resources);
    qo_result_free(result);
}

static struct qo_request *
make_levels_request(const struct reading *reading)
{
    struct qo_request *request = qo_request_new("resource.get", QO_EFFECT_NONE);
    json_t *names = json_array();
    struct buf raw = {0};
    for (uint32_t i = 0; i < reading->count; i++) {
        json_add(names, json_text(reading->articles[i]->name));
    }
    (void)json_to_messagepack(names, &raw);
    (void)qo_request_set_text(request, "kind", reading->shelf->kind);
    (void)qo_request_set_raw(request, "names", raw.data, raw.size);
    request->timeout_ms = GATE_WATCH_READ_MS;
    request->deadline_ms = GATE_DEADLINE_MS;
    buf_free(&raw);
    json_decref(names);
    return request;
}

static void
start_reading(struct shelf *shelf)
{
    struct gate *gate = shelf->watches->gate;
    struct reading *reading = mem_zalloc(sizeof *reading);
    reading->shelf = shelf;
    reading->number = ++shelf->reads_started;
    shelf->reads_pending++;
    struct list_link *link = NULL;
    while (reading->count < QO_IDS_MAX && (link = list_pop(&shelf->due)) != NULL) {
        struct article *article = LIST_ITEM(link, struct article, due_link);
        article->is_due = false;
        article->is_reading = true;
        reading->articles[reading->count++] = article;
    }
    struct qo_client *client = shelf->caller != NULL ? caller_client(shelf->caller) : gate->client;
    struct qo_request *request = make_levels_request(reading);
    enum qo_code code = gate_call(gate, client, request, receive_levels, reading);
    qo_request_free(request);
    if (code != QO_CODE_OK) {
        struct problem problem = {0};
        problem_of_code(code, &problem);
        watch_notify_failure(shelf, &problem, false);
        json_decref(problem.json);
        free_reading(reading);
    }
}

void
shelf_read(struct shelf *shelf)
{
    while (!shelf->watches->ending && shelf->reads_pending < GATE_WATCH_READS_MAX &&
           shelf->due.count >= (shelf->reads_pending == 0 ? 1 : QO_IDS_MAX)) {
        start_reading(shelf);
    }
}

void
shelf_tick(struct shelf *shelf, int64_t now_us)
{
    if (now_us - shelf->round_us >= GATE_WATCH_ROUND_MS * INT64_C(1000)) {
        shelf->round_us = now_us;
        LIST_EACH (struct article, article, &shelf->articles, link) {
            make_due(shelf, article);
        }
        shelf_read(shelf);
    }
}

/* -- Life ------------------------------------------------------------------------------------ */

struct shelf *
shelf_find(struct watches *watches, struct caller *caller, const char *kind)
{
    QO_PRE(strlen(kind) <= QO_NAME_MAX);
    LIST_EACH (struct shelf, shelf, &watches->shelves, link) {
        if (shelf->caller == caller && strcmp(shelf->kind, kind) == 0) {
            return shelf;
        }
    }
    struct shelf *shelf = mem_zalloc(sizeof *shelf);
    shelf->watches = watches;
    shelf->caller = caller_retain(caller);
    shelf->round_us = clock_monotonic_us();
    (void)snprintf(shelf->kind, sizeof shelf->kind, "%s", kind);
    list_append(&watches->shelves, &shelf->link);
    return shelf;
}

void
shelf_free_if_unused(struct shelf *shelf)
{
    if (shelf->opening.count == 0 && shelf->open.count == 0 && shelf->reads_pending == 0) {
        QO_ASSERT(shelf->articles.count == 0);
        list_remove(&shelf->watches->shelves, &shelf->link);
        caller_release(shelf->caller);
        mem_free(shelf);
    }
}
