/* See review.h. Thread: main. */
#include "versions/review.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "bulk/report.h"
#include "bulk/window.h"
#include "cli/failures.h"
#include "machine/lineage.h"
#include "machine/replaces.h"
#include "tools/json.h"
#include "tools/results.h"

struct review {
    struct ctl *ctl;
    const struct machine *latest;
    struct hazard_report *report;
    struct bulk_skips skips;
    /* The items of `histories` are orders, which were read before their events. */
    struct bulk_window orders, histories;
    json_t *live; /* The ids from review_add_live(), as keys. Such an order may end meanwhile. */
    json_t *rows; /* The lines that the file already had, as keys. */
    int status;
};

static uint32_t
version_of(const json_t *record)
{
    return (uint32_t)json_integer_at(record, "machine_version");
}

static const char *
id_of(const json_t *order)
{
    return json_string_value(json_object_get(order, "id"));
}

/* -- Rows -------------------------------------------------------------------------------------- */

struct passage {
    const json_t *order, *events;
    bool is_complete; /* Retention has removed no event. */
    uint32_t wrong; /* The version of the replaced section, or 0 if the order has not passed one. */
    size_t next;    /* The position of the event after that migration, or 0 if it was removed. */
};

static struct passage
find_passage(const struct review *review, const json_t *order, const json_t *events, bool is_live)
{
    const size_t count = json_array_size(events);
    struct passage passage = {
        order, events, .is_complete = json_integer_at(json_array_get(events, 0), "version") == 1};
    uint32_t first = passage.is_complete ? UINT32_MAX : 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t version = version_of(json_array_get(events, i));
        first = version < first ? version : first;
    }
    passage.wrong = replaces_find_passed(first, version_of(order), review->latest);
    /* An amendment may have moved the order back. */
    for (size_t i = count; is_live && passage.wrong == 0 && i-- > 0;) {
        passage.wrong =
            replaces_find_passed(first, version_of(json_array_get(events, i)), review->latest);
    }
    for (size_t i = 0; i < count; i++) {
        const json_t *event = json_array_get(events, i);
        bool has_arrived = i > 0 ? version_of(json_array_get(events, i - 1)) < passage.wrong
                                 : version_of(event) == passage.wrong &&
                                       json_is_true(json_object_get(event, "migration"));
        passage.next = has_arrived && version_of(event) >= passage.wrong ? i + 1 : passage.next;
    }
    return passage;
}

/* Returns the known values after the first `count` events, without the personal ones. */
static json_t *
find_values(const struct review *review, const struct passage *passage, size_t count)
{
    json_t *values = json_copy(json_object_get(passage->order, "attributes"));
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    for (size_t i = count; i < json_array_size(passage->events); i++) {
        json_object_foreach(json_object_get(json_array_get(passage->events, i), "attributes"), name,
                            value)
        {
            (void)json_object_del(values, name);
        }
    }
    for (size_t i = 0; i < count; i++) {
        (void)json_object_update(values,
                                 json_object_get(json_array_get(passage->events, i), "attributes"));
    }
    json_object_foreach_safe(values, next, name, value)
    {
        if (json_is_null(value) || lineage_is_personal(review->latest, bytes_text(name))) {
            (void)json_object_del(values, name);
        }
    }
    return values;
}

static void
list_order(struct review *review, const struct passage *passage)
{
    const json_t *order = passage->order;
    const size_t count = json_array_size(passage->events), next = passage->next;
    json_t *later = json_array();
    bool has_moved_on = json_is_true(json_object_get(order, "final"));
    for (size_t i = next; i < count; i++) {
        const json_t *event = json_array_get(passage->events, i);
        json_add(later, json_incref(json_object_get(event, "event")));
        has_moved_on = has_moved_on || !json_is_true(json_object_get(event, "migration"));
    }
    const char *code = !passage->is_complete ? "removed" : has_moved_on ? "moved_on" : "amended";
    const char *message = !passage->is_complete ? "retention has removed a part of its history"
                          : has_moved_on ? "it has changed or ended since the wrong migration"
                                         : "it was amended with its migration";
    json_t *row =
        json_pack("{s:s, s:s, s:s, s:O, s:O, s:O, s:O, s:o, s:o, s:o, s:o}", "id", id_of(order),
                  "code", code, "message", message, "version", json_object_get(order, "version"),
                  "machine_version", json_object_get(order, "machine_version"), "state",
                  json_object_get(order, "state"), "final", json_object_get(order, "final"),
                  "before", next > 0 ? find_values(review, passage, next - 1) : json_null(),
                  "after", next > 0 ? find_values(review, passage, next) : json_null(), "now",
                  find_values(review, passage, count), "later", later);
    char *line = json_dumps(row, JSON_COMPACT);
    const bool is_new = json_object_get(review->rows, line) == NULL;
    bulk_skip(&review->skips, is_new ? json_incref(row) : NULL, "Not corrected: '%s', because %s.",
              id_of(order), message);
    free(line);
    json_decref(row);
}

/* -- Reads ------------------------------------------------------------------------------------- */

/* Reports whether the result is a success. An order that retention has removed needs no review. */
static bool
check_read(struct review *review, const struct qo_result *result)
{
    if (review->status == EXIT_OK && qo_result_code(result) != QO_CODE_NOT_FOUND) {
        review->status = ctl_check_result(review->ctl, result);
    }
    return review->status == EXIT_OK && qo_result_code(result) == QO_CODE_OK;
}

/* Appends the events that the order had when it was read. Returns the next version to read, or 0.
 */
static uint64_t
add_events(json_t *events, const json_t *order, const struct qo_result *page)
{
    json_t *all = json_of_key(page, "events");
    const json_int_t last = json_integer_at(order, "version");
    json_int_t version = last;
    for (size_t i = 0; i < json_array_size(all); i++) {
        version = json_integer_at(json_array_get(all, i), "version");
        if (version <= last) {
            (void)json_array_append(events, json_array_get(all, i));
        }
    }
    json_decref(all);
    return version < last ? (uint64_t)version + 1 : 0;
}

static struct qo_request
history_request(const json_t *order, uint64_t from_version)
{
    return (struct qo_request){.method = QO_METHOD_HISTORY,
                               .id = id_of(order),
                               .from_version = from_version,
                               .limit = QO_LIMIT_MAX};
}

/* Returns NULL if a read has failed. */
static json_t *
read_events(struct review *review, const json_t *order, const struct qo_result *first_page)
{
    json_t *events = json_array();
    bool is_read = check_read(review, first_page);
    for (uint64_t next = is_read ? add_events(events, order, first_page) : 0; next != 0;) {
        struct qo_request request = history_request(order, next);
        struct qo_result *page = bulk_call(review->ctl, &request);
        is_read = check_read(review, page);
        next = is_read ? add_events(events, order, page) : 0;
        qo_result_free(page);
    }
    if (!is_read) {
        json_decref(events);
    }
    return is_read ? events : NULL;
}

static void
finish_history(void *context, void *item, const struct qo_result *result)
{
    struct review *review = context;
    json_t *order = item, *events = read_events(review, order, result);
    const bool is_live = json_object_get(review->live, id_of(order)) != NULL;
    const struct passage passage = find_passage(review, order, events, is_live);
    if (events != NULL && (is_live || passage.wrong != 0)) {
        list_order(review, &passage);
    }
    if (events != NULL && !is_live && passage.wrong != 0) {
        struct arena arena = {0};
        hazard_report_add(
            review->report, bytes_text(id_of(order)),
            hazard_new(&arena, HAZARD_REPLACED,
                       "the ended order may keep wrong values from `migrate` of version %u",
                       passage.wrong));
        arena_free(&arena);
    }
    json_decref(events);
    json_decref(order);
}

static void
read_history(struct review *review, json_t *order)
{
    struct qo_request request = history_request(order, 0);
    bulk_send(&review->histories, &request, order);
}

static void
finish_order(void *context, void *item, const struct qo_result *result)
{
    (void)item;
    if (check_read(context, result)) {
        read_history(context, json_of_result(result));
    }
}

/* Returns the lines of the file as keys. Ends a last line that a full disk has cut off. */
static json_t *
read_rows(const char *path, FILE *appended)
{
    json_t *rows = json_object();
    struct stat found;
    /* Reading a pipe or a terminal would block. */
    FILE *file = path != NULL && stat(path, &found) == 0 && S_ISREG(found.st_mode)
                     ? fopen(path, "re")
                     : NULL;
    if (file != NULL) {
        char *line = NULL;
        size_t room = 0;
        while (getline(&line, &room, file) > 0) {
            (void)json_object_setn_new_nocheck(rows, line, strcspn(line, "\n"), json_true());
            if (feof(file)) {
                (void)fputc('\n', appended);
            }
        }
        free(line);
        (void)fclose(file);
    }
    return rows;
}

struct review *
review_open(struct ctl *ctl, const struct machine *latest, struct hazard_report *report,
            bool is_final)
{
    struct review *review = mem_zalloc(sizeof *review);
    if (!bulk_skips_append(&review->skips, ctl, "uncorrected orders")) {
        mem_free(review);
        return NULL;
    }
    if (review->skips.file != NULL) {
        /* An interrupted run leaves whole rows. */
        (void)setvbuf(review->skips.file, NULL, _IOLBF, 0);
    }
    review->skips.prints_all = is_final && review->skips.file == NULL;
    review->rows = read_rows(ctl->refused_path, review->skips.file);
    review->ctl = review->orders.ctl = review->histories.ctl = ctl;
    review->orders.context = review->histories.context = review;
    review->orders.finish = finish_order;
    review->histories.finish = finish_history;
    review->latest = latest;
    review->report = report;
    review->live = json_object();
    return review;
}

bool
review_add_live(struct review *review, const json_t *ids)
{
    for (size_t i = 0; i < json_array_size(ids) && review->status == EXIT_OK; i++) {
        struct qo_request request = {.method = QO_METHOD_GET,
                                     .id = json_string_value(json_array_get(ids, i))};
        if (json_object_get(review->live, request.id) == NULL) {
            json_set(review->live, request.id, json_true());
            bulk_send(&review->orders, &request, NULL);
        }
    }
    bulk_drain(&review->orders);
    bulk_drain(&review->histories);
    return review->status == EXIT_OK &&
           (review->skips.file == NULL || ferror(review->skips.file) == 0);
}

void
review_check_ended(struct review *review, const struct qo_order *order)
{
    if (review->status == EXIT_OK && json_object_get(review->live, order->id) == NULL &&
        replaces_find_passed(0, (uint32_t)order->machine_version, review->latest) != 0) {
        read_history(review, json_of_order(order));
    }
}

int
review_close(struct review *review, uint64_t *count_out)
{
    bulk_drain(&review->histories);
    int status = bulk_skips_close(&review->skips) ? review->status : EXIT_ERROR;
    *count_out = review->skips.count;
    json_decref(review->live);
    json_decref(review->rows);
    mem_free(review);
    return status;
}
