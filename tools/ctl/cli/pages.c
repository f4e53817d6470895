/* See pages.h. Thread: main. */
#include "cli/pages.h"

#include <stdio.h>
#include <unistd.h>

#include "bulk/report.h"
#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "common/assert.h"
#include "common/clock.h"
#include "tools/json.h"
#include "tools/results.h"

enum { INDEX_PAUSE_US = 100000 };

static bool
is_one_object(const struct pages *pages)
{
    return pages->ctl->format == FORMAT_JSON || pages->ctl->format == FORMAT_YAML;
}

/* With --all, shows how many rows have been fetched, unless the rows themselves appear on the
 * terminal as they arrive. Each count overwrites the previous one. The function writes directly to
 * the file descriptor, because this program's `stderr` is line-buffered. */
static void
print_row_count(const struct pages *pages)
{
    if (pages->ctl->given[KEY_ALL] && isatty(STDERR_FILENO) == 1 &&
        (isatty(STDOUT_FILENO) == 0 || is_one_object(pages))) {
        (void)dprintf(STDERR_FILENO, "\r%llu %s%s", (unsigned long long)pages->count, pages->name,
                      json_is_null(pages->next) ? "\n" : "");
    }
}

void
pages_add(struct pages *pages, json_t *rows, json_t *next)
{
    QO_PRE(json_is_array(rows) && next != NULL);
    pages->count += json_array_size(rows);
    json_decref(pages->next);
    pages->next = next;
    if (!is_one_object(pages)) {
        if (pages->ctl->format == FORMAT_TABLE) {
            table_print_page(stdout, rows, pages->columns, pages->columns_count, pages->widths);
        } else {
            ctl_print_rows(pages->ctl, rows, pages->columns, pages->columns_count);
        }
        json_decref(rows);
    } else if (pages->rows == NULL) {
        pages->rows = rows;
    } else {
        (void)json_array_extend(pages->rows, rows);
        json_decref(rows);
    }
    print_row_count(pages);
}

void
pages_end(struct pages *pages, bool is_ok)
{
    bool more = pages->next != NULL && !json_is_null(pages->next);
    if (is_ok && is_one_object(pages)) {
        json_t *page = json_object();
        json_set(page, pages->name, json_incref(pages->rows));
        json_set(page, "more", json_boolean(more));
        json_set(page, pages->option, json_incref(pages->next));
        if (pages->if_incomplete != NULL) {
            json_set(page, "complete", json_boolean(!pages->is_incomplete));
        }
        ctl_print_json(pages->ctl, page);
        json_decref(page);
    } else if (is_ok && json_is_string(pages->next)) {
        fprintf(stderr,
                "This is not the end of the list. Continue with --%s '%s'%s, or use --all.\n",
                pages->option, json_string_value(pages->next),
                pages->further_options != NULL ? pages->further_options : "");
    } else if (is_ok && json_is_integer(pages->next)) {
        fprintf(stderr,
                "This is not the end of the history. Continue with --from-version %lld, or use "
                "--all.\n",
                (long long)json_integer_value(pages->next));
    }
    if (is_ok && pages->is_incomplete && !is_one_object(pages)) {
        fprintf(stderr, "%s\n", pages->if_incomplete);
    }
    json_decref(pages->rows);
    json_decref(pages->next);
}

struct qo_result *
pages_await_index(struct ctl *ctl, struct qo_request *request, bool *is_incomplete)
{
    int64_t end_us = clock_monotonic_us() + (int64_t)ctl->timeout_ms * 1000;
    int64_t progress_us = 0;
    for (;;) {
        struct qo_result *result = ctl_call(ctl, request);
        struct qo_value complete;
        if (*is_incomplete || result == NULL || !qo_result_value(result, "complete", &complete) ||
            complete.boolean) {
            return result;
        }
        if (clock_monotonic_us() + INDEX_PAUSE_US >= end_us) {
            fprintf(stderr, "quorderctl: orders may be missing, because the index is still being "
                            "built.\n" CTL_INDEX_ADVICE "\n");
            *is_incomplete = true;
            return result;
        }
        qo_result_free(result);
        bulk_progress(&progress_us, "waiting for the index to be built");
        (void)usleep(INDEX_PAUSE_US);
    }
}

bool
pages_continue(struct qo_request *request, const struct qo_result *result)
{
    json_t *cursor = json_of_key(result, "cursor");
    bool more = json_is_string(cursor);
    if (more) {
        (void)qo_request_set_text(request, "cursor", json_string_value(cursor));
    }
    json_decref(cursor);
    return more;
}

int
pages_fetch(struct pages *pages, struct qo_request *request,
            json_t *(*make_rows)(const struct ctl *ctl, const struct qo_result *result))
{
    struct ctl *ctl = pages->ctl;
    bool all = ctl->given[KEY_ALL];
    int status = EXIT_OK;
    if (all || ctl->limit > 0) {
        (void)qo_request_set_integer(request, "limit", all ? QO_LIMIT_MAX : (int64_t)ctl->limit);
    }
    if (ctl->cursor != NULL) {
        (void)qo_request_set_text(request, "cursor", ctl->cursor);
    }
    for (bool more = true; more && status == EXIT_OK;) {
        struct qo_result *result = ctl_call(ctl, request);
        status = ctl_check_result(ctl, result);
        more = false;
        if (status == EXIT_OK) {
            json_t *cursor = json_of_key(result, "cursor");
            json_t *rows = make_rows(ctl, result);
            /* An empty page may be followed by others. So a user who wants one page gets the first
             * one that has rows. */
            more = json_is_string(cursor) && (all || json_array_size(rows) == 0);
            if (more) {
                (void)qo_request_set_text(request, "cursor", json_string_value(cursor));
            }
            if (pages->if_incomplete != NULL) {
                json_t *complete = json_of_key(result, "complete");
                pages->is_incomplete = json_is_false(complete);
                json_decref(complete);
            }
            pages_add(pages, rows, cursor);
        }
        qo_result_free(result);
    }
    pages_end(pages, status == EXIT_OK);
    return status;
}
