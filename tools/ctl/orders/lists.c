/* The commands `order list` and `order count`. Thread: main. */
#include <stdio.h>

#include "calls.h"
#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "cli/pages.h"
#include "commands.h"
#include "orders/filters.h"
#include "orders/orders.h"
#include "orders/overview.h"
#include "orders/search.h"
#include "tools/json.h"
#include "tools/results.h"

/* -- order list ------------------------------------------------------------------------------ */

static void
print_page(struct filters *filters, struct pages *pages, const struct qo_result *result)
{
    json_t *cursor = json_text(qo_result_page(result)->cursor);
    if (filters->ctl->format != FORMAT_JSONL) {
        json_t *rows = orders_rows(filters->ctl, result);
        range_fill_column(&filters->range, rows);
        pages_add(pages, rows, cursor);
        return;
    }
    size_t count = 0;
    const struct qo_order *orders = qo_result_orders(result, &count);
    struct buf lines = {0};
    for (size_t i = 0; i < count; i++) {
        append_order_json(&lines, &orders[i]);
        buf_put_u8(&lines, '\n');
    }
    if (count > 0) {
        (void)fwrite(lines.data, 1, lines.size, stdout);
    }
    buf_free(&lines);
    pages->count += count;
    pages_add(pages, json_array(), cursor);
}

/* With --all, prints all pages; otherwise only the first page that has orders. With --match, an
 * empty page can be followed by pages with orders. */
static int
print_pages(struct filters *filters)
{
    struct ctl *ctl = filters->ctl;
    struct pages pages = {.ctl = ctl,
                          .name = "orders",
                          .option = "cursor",
                          .columns = orders_columns,
                          .columns_count = ORDERS_COLUMNS};
    bool all = ctl->given[KEY_ALL];
    int status = EXIT_OK;
    range_extend_pages(&filters->range, &pages);
    for (bool more = true; more && status == EXIT_OK;) {
        struct qo_result *result = filters_fetch(filters);
        status = ctl_check_result(ctl, result);
        const char *cursor = status == EXIT_OK ? qo_result_page(result)->cursor : NULL;
        size_t count = 0;
        (void)qo_result_orders(result, &count);
        if (status == EXIT_OK && cursor == NULL && pages.count + count == 0) {
            status = filters_check_state(ctl);
        }
        if (status == EXIT_OK) {
            print_page(filters, &pages, result);
        }
        more = cursor != NULL && (all || count == 0);
        if (more) {
            filters_continue(filters, cursor);
        }
        qo_result_free(result);
    }
    pages_end(&pages, status == EXIT_OK);
    return status;
}

static int
print_filtered(struct ctl *ctl, enum search_output output)
{
    struct filters filters;
    bool all = ctl->given[KEY_ALL];
    bool only_failing = ctl->given[KEY_FAILING];
    if (ctl->failed != NULL && !only_failing) {
        fprintf(stderr, "quorderctl: --failed requires --failing.\n");
        return EXIT_USAGE;
    }
    ctl->subject_machine = ctl->arguments[0];
    int status = filters_open(&filters, ctl, all ? QO_LIMIT_MAX : ctl->limit);
    bool reads_histories =
        ctl->given[KEY_FAILING] || ctl->given[KEY_WHY] || ctl->given[KEY_LAST_REASON];
    if (status == EXIT_OK) {
        status = reads_histories ? search_print(&filters, output) : print_pages(&filters);
    }
    filters_close(&filters);
    return status;
}

int
run_order_list(struct ctl *ctl)
{
    return print_filtered(ctl, SEARCH_ORDERS);
}

/* -- order count ----------------------------------------------------------------------------- */

static void
print_counts(const struct ctl *ctl, const struct qo_result *result)
{
    static const struct table_column columns[] = {{"STATE", "state", TABLE_PLAIN},
                                                  {"ORDERS", "orders", TABLE_PLAIN}};
    json_t *object = json_of_result(result), *counts = json_object_get(object, "states");
    if (ctl->format == FORMAT_TABLE) {
        json_t *rows = json_array();
        const char *state = NULL;
        json_t *orders = NULL;
        json_object_set(counts, "total", json_object_get(object, "total"));
        json_object_foreach(counts, state, orders)
        {
            json_t *row = json_object();
            json_set(row, "state", json_text(state));
            json_set(row, "orders", json_incref(orders));
            json_add(rows, row);
        }
        ctl_print_rows(ctl, rows, columns, 2);
        json_decref(rows);
    } else {
        (void)json_object_del(object, "applied_seq");
        ctl_print_json(ctl, object);
    }
    json_decref(object);
}

static void
warn_about_count(const struct qo_result *result)
{
    struct qo_value complete;
    if (qo_result_value(result, "complete", &complete) && !complete.boolean) {
        fprintf(stderr, "quorderctl: there may be more orders: with --match the count stops at "
                        "20,000 ended orders and 20,000 in each other state, and an index may "
                        "still be incomplete.\n");
    }
}

static int
count_by_state(struct ctl *ctl)
{
    struct qo_attributes *match = NULL;
    ctl->subject_machine = ctl->arguments[0];
    if (!ctl_read_match(ctl, &match)) {
        return EXIT_USAGE;
    }
    struct qo_request *request = qo_request_new("order.count", QO_EFFECT_NONE);
    ctl_set_consistency(ctl, request);
    (void)qo_request_set_text(request, "machine", ctl->arguments[0]);
    if (match != NULL) {
        (void)qo_request_set_attributes(request, "match", match);
    }
    struct qo_result *result = ctl_call(ctl, request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        print_counts(ctl, result);
        warn_about_count(result);
    }
    qo_result_free(result);
    qo_request_free(request);
    qo_attributes_free(match);
    return status;
}

int
run_order_count(struct ctl *ctl)
{
    int own = ctl->given_count - ctl->given[KEY_CONSISTENCY] - ctl->given[KEY_MIN_SEQ];
    if (ctl->arguments_count == 0 && own != 0) {
        fprintf(stderr, "quorderctl: missing argument MACHINE, which filters and --why require.\n");
        return EXIT_USAGE;
    }
    if (ctl->arguments_count == 0) {
        return overview_print(ctl);
    }
    if (ctl->given[KEY_WHY]) {
        return print_filtered(ctl, SEARCH_GROUPS);
    }
    if (own > (ctl->given[KEY_MATCH] ? 1 : 0)) {
        fprintf(stderr, "quorderctl: a plain count accepts only the filter --match; for other "
                        "filters, add --why.\n");
        return EXIT_USAGE;
    }
    return count_by_state(ctl);
}
