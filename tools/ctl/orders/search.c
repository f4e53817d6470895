/* See search.h. Thread: main. */
#include "orders/search.h"

#include <assert.h>
#include <fnmatch.h>
#include <string.h>

#include "bulk/report.h"
#include "bulk/tally.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/pages.h"
#include "machine/lineage.h"
#include "orders/diagnosis.h"
#include "tools/json.h"
#include "tools/results.h"
#include "versions/catalog.h"

enum {
    EXAMINED_MAX = 10000, /* Orders examined for one page of the output. */
    BATCH_ORDERS = 250,
};

static const struct table_column failing_columns[] = {
    {"ID", "id", TABLE_PLAIN},
    {"STATE", "state", TABLE_PLAIN},
    {"ATTEMPTS", "attempts", TABLE_PLAIN},
    {"FIRST FAILURE", "first_failure_at", TABLE_TIME},
    {"LAST REASON", "last_reason", TABLE_PLAIN},
};
static const struct table_column why_columns[] = {
    {"ID", "id", TABLE_PLAIN},
    {"STATE", "state", TABLE_PLAIN},
    {"SINCE", "entered_at", TABLE_TIME},
    {"LAST EVENT", "last_event", TABLE_PLAIN},
    {"LAST REASON", "last_reason", TABLE_PLAIN},
};
static const struct table_column group_columns[] = {
    {"ORDERS", "orders", TABLE_PLAIN},
    {"STATE", "state", TABLE_PLAIN},
    {"LAST EVENT", "last_event", TABLE_PLAIN},
    {"LAST REASON", "last_reason", TABLE_PLAIN},
};
#define COUNT(columns) (uint32_t)(sizeof(columns) / sizeof(columns)[0])
static_assert(sizeof why_columns == sizeof failing_columns, "print_matches() has one count");

struct search {
    struct ctl *ctl;
    struct filters *filters;
    const struct machine *latest;
    enum search_output output;
    bool only_failing;
    bool shows_event; /* Rows describe the last event instead of the last failure. */
    json_t *states;   /* The keys are the states that can have failing orders, or else live ones. */
    json_t *cursor;   /* Continues after the last examined order; null at the end of the list. */
};

/* -- One order ------------------------------------------------------------------------------- */

static void
set_attempts(const struct ctl *ctl, json_t *row, const struct attempts *attempts)
{
    json_set(row, "attempts",
             attempts->is_truncated && ctl->format == FORMAT_TABLE
                 ? json_sprintf("%u+", attempts->count)
                 : json_natural(attempts->count));
    json_set(row, "first_failure_at", json_integer(attempts->first_failure_us));
    json_set(row, "truncated", json_boolean(attempts->is_truncated));
}

/* A pasted reason must match itself, even if it has brackets or backslashes. */
static bool
matches_reason(const char *pattern, const char *reason)
{
    return pattern == NULL || strcmp(pattern, reason) == 0 ||
           (strchr(pattern, '*') != NULL && fnmatch(pattern, reason, 0) == 0);
}

/* The rows of one batch of orders. */
struct matches {
    const struct search *search;
    json_t *rows;
    size_t rows_max;
    const struct qo_order *surplus; /* The first match that does not fit, or NULL. */
};

/* Appends a row if the order passes --failing and --last-reason. */
static void
examine_order(void *context, const struct qo_order *order, const struct diagnosis *diagnosis)
{
    struct matches *matches = context;
    const struct search *search = matches->search;
    const char *reason =
        search->shows_event ? diagnosis->reason : attempts_last_reason(&diagnosis->attempts);
    if ((search->only_failing && !diagnosis->attempts.is_failing) ||
        !matches_reason(search->ctl->last_reason, reason) || matches->surplus != NULL) {
        return;
    }
    if (json_array_size(matches->rows) == matches->rows_max) {
        matches->surplus = order;
        return;
    }
    json_t *row = search->output == SEARCH_GROUPS ? json_pack("{s:s}", "state", order->state)
                                                  : json_of_order(order);
    if (search->only_failing) {
        set_attempts(search->ctl, row, &diagnosis->attempts);
    }
    if (search->shows_event) {
        json_set(row, "last_event",
                 json_text(diagnosis->event[0] != '\0' ? diagnosis->event : NULL));
    }
    json_set(row, "last_reason", json_text(reason[0] != '\0' ? reason : NULL));
    json_add(matches->rows, row);
}

static int
examine_orders(struct matches *matches, const struct qo_order *orders, size_t count)
{
    const struct search *search = matches->search;
    const struct qo_order *candidates[BATCH_ORDERS];
    size_t found = 0;
    for (size_t i = 0; i < count && i < BATCH_ORDERS; i++) {
        if (!search->only_failing || (orders[i].version >= ATTEMPTS_VERSION_MIN &&
                                      json_object_get(search->states, orders[i].state) != NULL)) {
            candidates[found++] = &orders[i];
        }
    }
    return diagnosis_read_all(search->ctl, search->latest, candidates, found, examine_order,
                              matches);
}

/* -- Pages ----------------------------------------------------------------------------------- */

/* Examines the next batch of orders, and lets `rows` grow to at most `rows_max`. A cursor exists
 * only for the end of a batch, so a batch with too many matches is fetched again, without
 * the surplus. */
static int
examine_batch(struct search *search, json_t *rows, size_t rows_max)
{
    size_t size = BATCH_ORDERS, wanted = rows_max - json_array_size(rows);
    if (!search->only_failing && search->ctl->last_reason == NULL && wanted < size) {
        size = wanted; /* Every order will match. */
    }
    int status = EXIT_OK;
    for (bool fits = false; !fits && status == EXIT_OK;) {
        (void)qo_request_set_integer(search->filters->request, "limit", (int64_t)size);
        struct qo_result *result = filters_fetch(search->filters);
        status = ctl_check_result(search->ctl, result);
        size_t count = 0;
        const struct qo_order *orders = qo_result_orders(result, &count);
        struct matches found = {.search = search, .rows = json_array(), .rows_max = wanted};
        status = status == EXIT_OK ? examine_orders(&found, orders, count) : status;
        fits = found.surplus == NULL;
        if (!fits) {
            size = (size_t)(found.surplus - orders);
        } else if (status == EXIT_OK) {
            (void)json_array_extend(rows, found.rows);
            json_decref(search->cursor);
            search->cursor = json_of_key(result, "cursor");
            (void)pages_continue(search->filters->request, result);
        }
        json_decref(found.rows);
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
print_matches(struct search *search)
{
    struct pages pages = {.ctl = search->ctl,
                          .name = "orders",
                          .option = "cursor",
                          .columns = search->shows_event ? why_columns : failing_columns,
                          .columns_count = COUNT(why_columns)};
    int status = EXIT_OK;
    range_extend_pages(&search->filters->range, &pages);
    for (bool more = true; more && status == EXIT_OK;) {
        json_t *rows = json_array();
        status = fill_page(search, rows);
        more = search->ctl->given[KEY_ALL] && json_is_string(search->cursor);
        /* An empty first page would print the header before the column widths are known. */
        if (status == EXIT_OK && (!more || json_array_size(rows) > 0)) {
            range_fill_column(&search->filters->range, rows);
            pages_add(&pages, json_incref(rows), json_incref(search->cursor));
        }
        json_decref(rows);
    }
    pages_end(&pages, status == EXIT_OK);
    return status;
}

/* -- Groups ---------------------------------------------------------------------------------- */

static void
group_rows(const struct search *search, json_t *rows, struct tally *tally)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        struct bytes state = bytes_text(json_string_value(json_object_get(row, "state")));
        tally_add(tally,
                  json_pack("{s:o,s:O,s:O}", "state",
                            json_bytes(lineage_last_name(search->latest, LINEAGE_STATE, state)),
                            "last_event", json_object_get(row, "last_event"), "last_reason",
                            json_object_get(row, "last_reason")));
    }
}

static int
print_groups(struct search *search)
{
    struct ctl *ctl = search->ctl;
    struct tally tally = {0};
    uint64_t examined_max = ctl->given[KEY_ALL] ? UINT64_MAX : EXAMINED_MAX, examined = 0;
    int64_t progress_us = 0;
    int status = EXIT_OK;
    while (status == EXIT_OK && !json_is_null(search->cursor) && examined < examined_max) {
        json_t *rows = json_array();
        status = examine_batch(search, rows, BATCH_ORDERS);
        group_rows(search, rows, &tally);
        json_decref(rows);
        examined += BATCH_ORDERS;
        bulk_progress(&progress_us, "%llu orders examined", (unsigned long long)examined);
    }
    bool is_complete = json_is_null(search->cursor) && tally.ungrouped == 0;
    json_t *output = json_pack("{s:o,s:b}", "groups", tally_finish(&tally), "complete",
                               is_complete && !search->filters->is_incomplete);
    if (status == EXIT_OK && ctl->format == FORMAT_TABLE) {
        ctl_print_rows(ctl, json_object_get(output, "groups"), group_columns, COUNT(group_columns));
    } else if (status == EXIT_OK) {
        ctl_print_json(ctl, output);
    }
    if (status == EXIT_OK && !is_complete) {
        (void)fflush(stdout);
        fprintf(stderr, "Not all orders are counted. %s\n",
                tally.ungrouped > 0 ? "They have too many different reasons; add a filter."
                                    : "Add a filter such as --state, or use --all.");
    }
    json_decref(output);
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
                (search->only_failing ? attempts_may_fail_in(version, i, search->ctl->failed)
                                      : !machine_state_final(version, i))) {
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
    bool has_event = false, has_state = ctl->states_count != 1; /* The node checks several. */
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        has_event |=
            ctl->failed == NULL || machine_event_find(version, bytes_text(ctl->failed)) >= 0;
        has_state = has_state || machine_state_find(version, bytes_text(ctl->states[0])) >= 0;
    }
    if (has_event && has_state) {
        return EXIT_OK;
    }
    if (has_event) {
        failure.what = "state";
        failure.message = "The machine has no such state.";
    } else if (latest != NULL) {
        failure.what = "event";
        failure.message = "The machine has no such event.";
        ctl->subject_event = ctl->failed;
    }
    return ctl_report_failure(ctl, QO_OUTCOME_FAILED, &failure, NULL);
}

int
search_print(struct filters *filters, enum search_output output)
{
    struct ctl *ctl = filters->ctl;
    struct catalog catalog;
    bool is_open = catalog_open(&catalog, ctl, ctl->arguments[0]);
    struct search search = {.ctl = ctl,
                            .filters = filters,
                            .latest = catalog_latest(&catalog, bytes_text(ctl->arguments[0])),
                            .output = output,
                            .only_failing = ctl->given[KEY_FAILING],
                            .states = json_object()};
    search.shows_event = !search.only_failing || ctl->given[KEY_WHY] || ctl->last_reason != NULL;
    int status = is_open ? check_names(ctl, search.latest) : catalog_report_failure(&catalog);
    if (status == EXIT_OK && (search.only_failing || output == SEARCH_GROUPS)) {
        select_states(&search);
    }
    if (status == EXIT_OK) {
        status = output == SEARCH_GROUPS ? print_groups(&search) : print_matches(&search);
    }
    json_decref(search.states);
    json_decref(search.cursor);
    catalog_close(&catalog);
    return status;
}
