/* See failing.h. Thread: main. */
#include "orders/failing.h"

#include "calls.h"
#include "cli/failures.h"
#include "cli/pages.h"
#include "machine/lineage.h"
#include "orders/attempts.h"
#include "tools/json.h"
#include "tools/results.h"
#include "versions/catalog.h"

enum {
    EXAMINED_MAX = 10000, /* Orders examined for one page of the output. */
    BATCH_ORDERS = 250,
    FIRST_BATCH_EVENTS = 8, /* Enough for most healthy orders. */
    BATCH_EVENTS = 250,
    FAILED_VERSION_MIN = 3, /* The creation, a take and its failure. */
};

static const struct table_column columns[] = {
    {"ID", "id", TABLE_PLAIN},
    {"STATE", "state", TABLE_PLAIN},
    {"ATTEMPTS", "attempts", TABLE_PLAIN},
    {"FIRST FAILURE", "first_failure_at", TABLE_TIME},
    {"LAST REASON", "last_reason", TABLE_PLAIN},
};

struct search {
    struct ctl *ctl;
    struct filters *filters;
    const struct machine *latest;
    json_t *states; /* The keys are the states that can have failing orders. */
    json_t *cursor; /* Continues after the last examined order; null at the end of the list. */
};

/* -- One order ------------------------------------------------------------------------------- */

/* Reads backwards from the listed version, so that the result matches the listed state. */
static int
read_attempts(struct ctl *ctl, const struct qo_order *order, struct attempts *attempts)
{
    struct qo_request request = {.method = QO_METHOD_HISTORY,
                                 .id = order->id,
                                 .from_version = order->version,
                                 .descending = true,
                                 .limit = FIRST_BATCH_EVENTS,
                                 .consistency = ctl->consistency,
                                 .min_seq = order->seq};
    int status = EXIT_OK;
    for (bool more = true; more; request.limit = BATCH_EVENTS) {
        struct qo_result *result = ctl_ask(ctl, &request);
        if (qo_result_code(result) != QO_CODE_NOT_FOUND) { /* Retention may have removed it. */
            status = ctl_check_result(ctl, result);
        }
        size_t count = 0;
        const struct qo_event *events = qo_result_events(result, &count);
        more = count > 0;
        for (size_t i = 0; i < count && more; i++) {
            more = attempts_add(attempts, &events[i]);
            request.from_version = events[i].version - 1;
        }
        more = more && qo_result_page(result)->more;
        qo_result_free(result);
    }
    return status;
}

static json_t *
make_failing_row(const struct ctl *ctl, const struct qo_order *order,
                 const struct attempts *attempts)
{
    const struct state_change *last = &attempts->last_failure;
    const char *reason = last->is_timeout ? "timeout" : last->reason;
    json_t *row = json_of_order(order);
    json_set(row, "attempts",
             attempts->is_truncated && ctl->format == FORMAT_TABLE
                 ? json_sprintf("%u+", attempts->count)
                 : json_natural(attempts->count));
    json_set(row, "first_failure_at", json_integer(attempts->first_failure_us));
    json_set(row, "last_reason", json_text(reason[0] != '\0' ? reason : NULL));
    json_set(row, "truncated", json_boolean(attempts->is_truncated));
    return row;
}

/* Appends a row if the order is failing. */
static int
examine_order(const struct search *search, const struct qo_order *order, json_t *rows)
{
    if (order->version < FAILED_VERSION_MIN ||
        json_object_get(search->states, order->state) == NULL) {
        return EXIT_OK;
    }
    struct attempts attempts = {
        .latest = search->latest, .failed = search->ctl->failed, .has_ended = order->is_final};
    int status = read_attempts(search->ctl, order, &attempts);
    if (attempts.is_failing) {
        json_add(rows, make_failing_row(search->ctl, order, &attempts));
    }
    return status;
}

/* -- Pages ----------------------------------------------------------------------------------- */

/* Examines the next batch of orders, and lets `rows` grow to at most `rows_max`. A cursor exists
 * only for the end of a batch, so a batch with too many failing orders is fetched again, without
 * the surplus. */
static int
examine_batch(struct search *search, json_t *rows, size_t rows_max)
{
    size_t size = BATCH_ORDERS, wanted = rows_max - json_array_size(rows);
    int status = EXIT_OK;
    for (bool fits = false; !fits && status == EXIT_OK;) {
        (void)qo_request_set_integer(search->filters->request, "limit", (int64_t)size);
        struct qo_result *result = filters_fetch(search->filters);
        status = ctl_check_result(search->ctl, result);
        size_t count = 0;
        const struct qo_order *orders = qo_result_orders(result, &count);
        json_t *found = json_array();
        fits = true;
        for (size_t i = 0; i < count && fits && status == EXIT_OK; i++) {
            status = examine_order(search, &orders[i], found);
            fits = json_array_size(found) <= wanted;
            size = i;
        }
        if (fits && status == EXIT_OK) {
            (void)json_array_extend(rows, found);
            json_decref(search->cursor);
            search->cursor = json_of_key(result, "cursor");
            (void)pages_continue(search->filters->request, result);
        }
        json_decref(found);
        qo_result_free(result);
    }
    return status;
}

static int
fill_page(struct search *search, json_t *rows)
{
    size_t rows_max = search->filters->limit > 0 ? search->filters->limit : QO_LIMIT_DEFAULT;
    int status = EXIT_OK;
    for (uint32_t examined = 0; examined < EXAMINED_MAX; examined += BATCH_ORDERS) {
        status = examine_batch(search, rows, rows_max);
        if (status != EXIT_OK || json_is_null(search->cursor) ||
            json_array_size(rows) == rows_max) {
            break;
        }
    }
    return status;
}

static int
print_failing_pages(struct search *search)
{
    struct pages pages = {.ctl = search->ctl,
                          .name = "orders",
                          .option = "cursor",
                          .columns = columns,
                          .columns_count = sizeof columns / sizeof columns[0]};
    int status = EXIT_OK;
    for (bool more = true; more && status == EXIT_OK;) {
        json_t *rows = json_array();
        status = fill_page(search, rows);
        more = (search->ctl->given & OWN(KEY_ALL)) != 0 && json_is_string(search->cursor);
        /* An empty first page would print the header before the column widths are known. */
        if (status == EXIT_OK && (!more || json_array_size(rows) > 0)) {
            pages_add(&pages, json_incref(rows), json_incref(search->cursor));
        }
        json_decref(rows);
    }
    pages_end(&pages, status == EXIT_OK);
    return status;
}

/* -- The command ----------------------------------------------------------------------------- */

/* Fills `search->states`. Without --state, also lets the node skip all other states, because most
 * orders have usually ended. */
static void
select_states(struct search *search)
{
    json_t *names = json_array();
    for (const struct machine *version = search->latest; version != NULL;
         version = lineage_before(version)) {
        for (uint16_t i = 0; i < machine_state_count(version); i++) {
            json_t *name = json_bytes(machine_state_name(version, i));
            if (json_object_get(search->states, json_string_value(name)) == NULL &&
                attempts_may_fail_in(version, i, search->ctl->failed)) {
                json_set(search->states, json_string_value(name), json_true());
                json_add(names, json_incref(name));
            }
            json_decref(name);
        }
    }
    struct buf raw = {0};
    if (search->ctl->states_count == 0 && json_array_size(names) <= QO_FILTER_NAMES_MAX &&
        json_to_messagepack(names, &raw)) {
        (void)qo_request_set_raw(search->filters->request, "states", raw.data, raw.size);
    }
    buf_free(&raw);
    json_decref(names);
}

/* Rejects a misspelt name, which would otherwise look as if no order were failing. */
static int
check_names(struct ctl *ctl, const struct machine *latest)
{
    struct qo_failure failure = {
        .code = QO_CODE_NOT_FOUND, .what = "machine", .message = "There is no such machine."};
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        if (ctl->failed == NULL || machine_event_find(version, bytes_text(ctl->failed)) >= 0) {
            return filters_check_state(ctl);
        }
    }
    if (latest != NULL) {
        failure.what = "event";
        failure.message = "The machine has no such event.";
        ctl->subject_event = ctl->failed;
    }
    return ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
}

int
failing_print(struct filters *filters)
{
    struct ctl *ctl = filters->ctl;
    struct catalog catalog;
    bool is_open = catalog_open(&catalog, ctl, ctl->arguments[0]);
    struct search search = {.ctl = ctl,
                            .filters = filters,
                            .latest = catalog_latest(&catalog, bytes_text(ctl->arguments[0])),
                            .states = json_object()};
    int status = is_open ? check_names(ctl, search.latest) : catalog_report_failure(&catalog);
    if (status == EXIT_OK) {
        select_states(&search);
        status = print_failing_pages(&search);
    }
    json_decref(search.states);
    json_decref(search.cursor);
    catalog_close(&catalog);
    return status;
}
