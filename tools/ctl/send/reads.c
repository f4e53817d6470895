/* Reads the orders of rows, and their histories. See sending.h. Thread: main. */
#include <string.h>

#include "bulk/window.h"
#include "calls.h"
#include "cli/failures.h"
#include "common/clock.h"
#include "machine/outline.h"
#include "send/repeats.h"
#include "send/used_ids.h"
#include "tables/values.h"
#include "tools/json.h"
#include "tools/results.h"

int64_t
sending_expired_us(const struct sending *sending)
{
    int64_t now_us = clock_wall_us() + sending->clock_offset_us, expired_us = INT64_MIN;
    for (uint32_t i = 0; i < sending->versions.count; i++) {
        struct bytes unused;
        int64_t keep_us = machine_keep(sending->versions.list[i], &unused);
        expired_us = keep_us != 0 && now_us - keep_us > expired_us ? now_us - keep_us : expired_us;
    }
    return expired_us;
}

/* An invalid id would fail the read of all orders. */
static bool
is_valid_id(const char *id)
{
    char why[VALUE_WHY_SIZE];
    return id[0] != '\0' && strlen(id) <= QO_ID_MAX && value_is_text(bytes_text(id), why);
}

int
sending_read_orders(struct sending *sending, struct row *const *rows, uint32_t count,
                    json_t *orders)
{
    const char *ids[QO_IDS_MAX];
    uint32_t places[QO_IDS_MAX] = {0}, wanted = 0;
    int status = EXIT_OK;
    for (uint32_t i = 0; i < count; i++) {
        json_add(orders, json_null());
        ids[wanted] = rows_order(&sending->rows, rows[i]);
        places[wanted] = i;
        wanted += is_valid_id(ids[wanted]) ? 1 : 0;
    }
    for (uint32_t done = 0; done < wanted && status == EXIT_OK;) {
        struct qo_request request = {
            .method = QO_METHOD_GET_MANY, .ids = ids + done, .ids_count = wanted - done};
        struct qo_result *result = ctl_call(sending->ctl, &request);
        size_t got = 0;
        status = ctl_check_result(sending->ctl, result);
        const struct qo_order *found = status == EXIT_OK ? qo_result_orders(result, &got) : NULL;
        for (size_t i = 0; i < got && done < wanted; i++) {
            (void)json_array_set_new(orders, places[done++], json_of_order(&found[i]));
        }
        status = status == EXIT_OK && got == 0 ? EXIT_ERROR : status;
        qo_result_free(result);
    }
    return status;
}

struct histories {
    struct sending *sending;
    struct row **rows;
    history_visitor *visit;
    void *context;
    int status;
};

static struct qo_request
history_request(const struct sending *sending, const struct row *row, uint64_t from_version)
{
    return (struct qo_request){.method = QO_METHOD_HISTORY,
                               .id = rows_order(&sending->rows, row),
                               .from_version = from_version,
                               .limit = QO_LIMIT_MAX};
}

/* Appends a page to `history`. Returns the first version of the next page, or 0. */
static uint64_t
add_history_page(struct histories *read, const struct qo_result *page, json_t *history)
{
    size_t count = 0;
    if (read->status != EXIT_OK || qo_result_code(page) == QO_CODE_NOT_FOUND) {
        return 0;
    }
    read->status = ctl_check_result(read->sending->ctl, page);
    const struct qo_event *events = qo_result_events(page, &count);
    for (size_t i = 0; i < count; i++) {
        json_add(history, json_of_event(&events[i]));
    }
    return count > 0 && qo_result_page(page)->more ? events[count - 1].version + 1 : 0;
}

static void
finish_history(void *context, void *item, const struct qo_result *result)
{
    struct histories *read = context;
    struct row **row = (struct row **)item;
    json_t *history = json_array();
    for (uint64_t next = add_history_page(read, result, history); next != 0;) {
        struct qo_request request = history_request(read->sending, *row, next);
        struct qo_result *page = bulk_call(read->sending->ctl, &request);
        next = add_history_page(read, page, history);
        qo_result_free(page);
    }
    if (read->status == EXIT_OK) {
        read->visit(read->context, (uint32_t)(row - read->rows), history);
    }
    json_decref(history);
}

int
sending_read_histories(struct sending *sending, struct row **rows, uint32_t count,
                       history_visitor *visit, void *context)
{
    struct histories read = {.sending = sending, .rows = rows, .visit = visit, .context = context};
    struct bulk_window window = {.ctl = sending->ctl, .finish = finish_history, .context = &read};
    for (uint32_t i = 0; i < count && read.status == EXIT_OK; i++) {
        if (rows[i] != NULL) {
            struct qo_request request = history_request(sending, rows[i], 0);
            bulk_send(&window, &request, (void *)&rows[i]);
        }
    }
    bulk_drain(&window);
    return read.status;
}

struct lookup {
    struct sending *sending;
    struct row *rows[QO_IDS_MAX];
    json_t *orders;
};

static void
compare_rows(void *context, uint32_t index, json_t *history)
{
    const struct lookup *lookup = context;
    json_t *order = json_array_get(lookup->orders, index);
    if (lookup->sending->ctl->request_id_column != NULL) {
        used_ids_find(lookup->sending, lookup->rows[index], order, history);
    } else {
        repeats_find(lookup->sending, lookup->rows[index], order, history);
    }
}

int
sending_look_up(struct sending *sending, struct row *first)
{
    struct lookup lookup = {.sending = sending, .orders = json_array()};
    const struct row *end = sending->rows.list + sending->rows.count;
    uint32_t count = 0;
    for (struct row *row = first; row < end && count < QO_IDS_MAX; row++) {
        if (row->match == MATCH_UNKNOWN) {
            lookup.rows[count++] = row;
            for (struct row *same = row; same != NULL; same = same->next) {
                same->match = MATCH_NONE;
            }
        }
    }
    int status = sending_read_orders(sending, lookup.rows, count, lookup.orders);
    for (uint32_t i = 0; i < count && status == EXIT_OK; i++) {
        json_t *order = json_array_get(lookup.orders, i);
        /* The first event is never a row, but it may be an import. */
        if (!versions_own(&sending->versions, order) ||
            (json_integer_at(order, "version") <= 1 && sending->ctl->request_id_column == NULL)) {
            compare_rows(&lookup, i, NULL);
            lookup.rows[i] = NULL;
        }
    }
    if (status == EXIT_OK) {
        status = sending_read_histories(sending, lookup.rows, count, compare_rows, &lookup);
    }
    json_decref(lookup.orders);
    return status;
}
