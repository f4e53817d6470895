/* The commands `order create`, `transition`, `get` and `history`; see also orders.h. Thread:
 * main. */
#include "orders/orders.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/pages.h"
#include "commands.h"
#include "machines/cache.h"
#include "orders/notes.h"
#include "orders/preview.h"
#include "orders/transitions.h"
#include "tools/json.h"
#include "tools/results.h"

static const struct table_column receipt_columns[] = {
    {"id", "id", TABLE_PLAIN},
    {"machine", "machine", TABLE_PLAIN},
    {"event", "event", TABLE_PLAIN},
    {"from", "from", TABLE_PLAIN},
    {"to", "to", TABLE_PLAIN},
    {"version", "version", TABLE_PLAIN},
    {"seq", "seq", TABLE_PLAIN},
    {"at", "at", TABLE_TIME},
    {"replayed", "replayed", TABLE_PLAIN},
    {"chosen", "chosen", TABLE_PLAIN}, /* Only with --first-of. */
};
static const struct table_column order_columns[] = {
    {"id", "id", TABLE_PLAIN},
    {"machine", "machine", TABLE_PLAIN},
    {"machine version", "machine_version", TABLE_PLAIN},
    {"state", "state", TABLE_PLAIN},
    {"version", "version", TABLE_PLAIN},
    {"attributes", "attributes", TABLE_PLAIN},
    {"created", "created_at", TABLE_TIME},
    {"updated", "updated_at", TABLE_TIME},
    {"in this state since", "entered_at", TABLE_TIME},
    {"seq", "seq", TABLE_PLAIN},
    {"final", "final", TABLE_PLAIN},
    {"allowed", "allowed", TABLE_PLAIN},
    {"deadline", "deadline", TABLE_PLAIN},
};
const struct table_column orders_columns[ORDERS_COLUMNS] = {
    {"ID", "id", TABLE_PLAIN},           {"MACHINE", "machine", TABLE_PLAIN},
    {"STATE", "state", TABLE_PLAIN},     {"VERSION", "version", TABLE_PLAIN},
    {"SINCE", "entered_at", TABLE_TIME}, {"ATTRIBUTES", "attributes", TABLE_PLAIN},
};
static const struct table_column event_columns[] = {
    {"VERSION", "version", TABLE_PLAIN},
    {"SEQ", "seq", TABLE_PLAIN},
    {"AT", "at", TABLE_TIME},
    {"AFTER", "after", TABLE_SPAN},
    {"EVENT", "event", TABLE_PLAIN},
    {"FROM", "from", TABLE_PLAIN},
    {"TO", "to", TABLE_PLAIN},
    {"ACTOR", "actor", TABLE_PLAIN},
    {"REASON", "reason", TABLE_PLAIN},
    {"ATTRIBUTES", "attributes", TABLE_PLAIN},
    {"NOTES", "notes", TABLE_PLAIN}, /* Only if an event has notes. */
};
#define COUNT(columns) (uint32_t)(sizeof(columns) / sizeof(columns)[0])

void
orders_print_receipt(struct ctl *ctl, const struct qo_result *result)
{
    json_t *receipt = json_of_receipt(qo_result_receipt(result));
    json_set(receipt, "request_id", json_text(ctl->request_id));
    bool has_chosen = json_object_get(receipt, "chosen") != NULL;
    ctl_print_object(ctl, receipt, receipt_columns, COUNT(receipt_columns) - (has_chosen ? 0 : 1));
    json_decref(receipt);
}

void
orders_print(struct ctl *ctl, const struct qo_result *result)
{
    json_t *orders = orders_rows(ctl, result);
    ctl_print_object(ctl, json_array_get(orders, 0), order_columns, COUNT(order_columns));
    json_decref(orders);
}

/* Sends a creation or transition, and prints the receipt. */
static int
send_and_print(struct ctl *ctl, struct qo_request *request)
{
    struct qo_attributes *attributes = NULL;
    ctl_set_subject(ctl, request);
    if (!ctl_read_attributes(ctl, &attributes)) {
        return EXIT_USAGE;
    }
    ctl_make_request_id(ctl, "request id");
    request->attributes = attributes;
    request->actor = ctl->actor;
    request->reason = ctl->reason;
    request->request_id = ctl->request_id;
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        orders_print_receipt(ctl, result);
    }
    qo_result_free(result);
    qo_attributes_free(attributes);
    return status;
}

int
run_order_create(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_CREATE,
                                 .id = ctl->arguments[0],
                                 .machine = ctl->arguments[1],
                                 .machine_version = ctl->machine_version};
    return send_and_print(ctl, &request);
}

int
run_order_transition(struct ctl *ctl)
{
    if (ctl->selection != NULL) {
        return transitions_run(ctl);
    }
    if (ctl->refused_path != NULL) {
        fprintf(stderr, "quorderctl: --refused requires --selection.\n");
        return EXIT_USAGE;
    }
    if (ctl->dry_run) {
        return preview_transition(ctl);
    }
    struct qo_request request = {.method = QO_METHOD_TRANSITION,
                                 .id = ctl->arguments[0],
                                 .event = ctl->arguments[1],
                                 .expect_version = ctl->expect_version,
                                 .expect_state = ctl->expect_state};
    return send_and_print(ctl, &request);
}

/* If the output is a table, converts attributes that are timestamps to readable times. The types of
 * the attributes are in the machine's definition. Fetching the definition needs a leader, and a
 * local read must not wait for one. So this function does nothing after a local read. */
static void
format_times(struct ctl *ctl, json_t *rows)
{
    struct machine_cache cache = {.ctl = ctl};
    for (size_t i = 0; i < json_array_size(rows) && ctl->format == FORMAT_TABLE &&
                       ctl->consistency == QO_LINEARIZABLE;
         i++) {
        machine_cache_format_times(&cache, json_array_get(rows, i));
    }
    machine_cache_free(&cache);
}

json_t *
orders_rows(struct ctl *ctl, const struct qo_result *result)
{
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(result, &count);
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        json_add(rows, json_of_order(&orders[i]));
    }
    format_times(ctl, rows);
    return rows;
}

/* Prints several orders. Ids without an order are reported on standard error. */
static int
get_many(struct ctl *ctl)
{
    size_t ids_count = (size_t)ctl->arguments_count;
    const char *const *ids = (const char *const *)ctl->arguments;
    json_t *rows = json_array();
    int status = EXIT_OK;
    bool is_any_missing = false;
    for (size_t done = 0; done < ids_count && status == EXIT_OK;) {
        struct qo_request request = {.method = QO_METHOD_GET_MANY,
                                     .ids = ids + done,
                                     .ids_count = ids_count - done,
                                     .consistency = ctl->consistency,
                                     .min_seq = ctl->min_seq};
        struct qo_result *result = ctl_call(ctl, &request);
        status = ctl_check_result(ctl, result);
        json_t *orders = status == EXIT_OK ? orders_rows(ctl, result) : json_array();
        size_t got = json_array_size(orders);
        if (status == EXIT_OK && got == 0) { /* Otherwise the loop would never end. */
            fprintf(stderr, "quorderctl: the node has returned none of the orders; try again.\n");
            status = EXIT_ERROR;
        }
        for (size_t i = 0; i < got; i++) {
            json_t *order = json_array_get(orders, i);
            if (json_is_null(order)) {
                fprintf(stderr, "quorderctl: there is no order '%s'.\n", ids[done + i]);
                is_any_missing = true;
            } else {
                json_add(rows, json_incref(order));
            }
        }
        done += got;
        json_decref(orders);
        qo_result_free(result);
    }
    if (status == EXIT_OK) {
        ctl_print_rows(ctl, rows, orders_columns, ORDERS_COLUMNS);
    }
    json_decref(rows);
    return status == EXIT_OK && is_any_missing ? EXIT_ERROR : status;
}

/* Prints a note if the order waits for its erasure, which only its history reports. The order is
 * already printed, so a failure of this read does not fail the command. */
static void
note_pending_erasure(struct ctl *ctl, const char *id)
{
    struct qo_request request = {.method = QO_METHOD_HISTORY,
                                 .id = id,
                                 .descending = true,
                                 .limit = 1,
                                 .consistency = ctl->consistency,
                                 .min_seq = ctl->min_seq};
    struct qo_result *result = ctl_call(ctl, &request);
    json_t *pending =
        qo_result_code(result) == QO_CODE_OK ? json_of_key(result, "erasure_pending") : json_null();
    if (json_is_true(pending)) {
        fprintf(
            stderr,
            "This order waits for its erasure: it keeps its personal data until it has ended.\n");
    }
    json_decref(pending);
    qo_result_free(result);
}

int
run_order_get(struct ctl *ctl)
{
    if (ctl->arguments_count > 1) {
        if (ctl->given[KEY_AS_OF]) {
            fprintf(stderr, "quorderctl: --as-of requires a single ID.\n");
            return EXIT_USAGE;
        }
        return get_many(ctl);
    }
    struct qo_request request = {.method = QO_METHOD_GET,
                                 .id = ctl->arguments[0],
                                 .consistency = ctl->consistency,
                                 .min_seq = ctl->min_seq,
                                 .as_of_us = ctl->as_of_us};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        orders_print(ctl, result);
    }
    qo_result_free(result);
    if (status == EXIT_OK && ctl->format == FORMAT_TABLE && !ctl->given[KEY_AS_OF]) {
        note_pending_erasure(ctl, request.id);
    }
    return status;
}

/* Converts a page of events to rows. For a table, adds notes and the time since the previous event.
 * `*last_us` is the time of the last event on the previous page, or 0. */
static json_t *
make_event_rows(struct pages *pages, const struct qo_event *events, size_t count, int64_t *last_us)
{
    const struct ctl *ctl = pages->ctl;
    bool descending = ctl->given[KEY_DESCENDING];
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *row = json_of_event(&events[i]);
        int64_t before_us = descending ? (i + 1 < count ? events[i + 1].at_us : 0) : *last_us;
        if (ctl->format == FORMAT_TABLE && before_us != 0) {
            json_set(row, "after", json_integer(events[i].at_us - before_us));
        }
        *last_us = events[i].at_us;
        if (ctl->format == FORMAT_TABLE && notes_set(row)) {
            pages->columns_count = COUNT(event_columns);
        }
        json_add(rows, row);
    }
    return rows;
}

int
run_order_history(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_HISTORY,
                                 .id = ctl->arguments[0],
                                 .from_version = ctl->from_version,
                                 .descending = ctl->given[KEY_DESCENDING],
                                 .limit = (uint32_t)ctl->limit,
                                 .consistency = ctl->consistency,
                                 .min_seq = ctl->min_seq};
    struct pages pages = {.ctl = ctl,
                          .name = "events",
                          .option = "from_version",
                          .columns = event_columns,
                          .columns_count = COUNT(event_columns) - 1};
    bool all = ctl->given[KEY_ALL];
    request.limit = all ? QO_LIMIT_MAX : request.limit;
    int status = EXIT_OK;
    int64_t last_us = 0;
    for (bool more = true; more && status == EXIT_OK;) {
        struct qo_result *result = ctl_call(ctl, &request);
        status = ctl_check_result(ctl, result);
        more = false;
        if (status == EXIT_OK) {
            size_t count = 0;
            const struct qo_event *events = qo_result_events(result, &count);
            more = qo_result_page(result)->more && count > 0;
            if (more) {
                uint64_t last = events[count - 1].version;
                request.from_version = request.descending ? last - 1 : last + 1;
            }
            json_t *rows = make_event_rows(&pages, events, count, &last_us);
            format_times(ctl, rows);
            pages_add(&pages, rows, more ? json_natural(request.from_version) : json_null());
        }
        qo_result_free(result);
        more = more && all;
    }
    pages_end(&pages, status == EXIT_OK);
    return status;
}
