/*
 * pages: prints a list that the cluster returns in pages. Prints one page, or every page with
 * --all.
 *
 * Tables and JSON Lines (-o jsonl) are printed page by page, so that a list can have any length.
 * With -o json or yaml, the output is one object, which is printed at the end.
 *
 * Thread: main.
 */
#ifndef CTL_PAGES_H
#define CTL_PAGES_H

#include "ctl.h"
#include "tools/table.h"

struct pages {
    struct ctl *ctl;
    const char *name;   /* The key of the list in JSON output, such as "orders". */
    const char *option; /* The parameter that requests the next page, such as "cursor". */
    /* Options that the next page also needs, each after a space. May be NULL. */
    const char *further_options;
    const struct table_column *columns;
    uint32_t columns_count;
    /* For a result with the key `complete`: the warning if that is false. Otherwise NULL. */
    const char *if_incomplete;
    bool is_incomplete;
    size_t widths[TABLE_COLUMNS_MAX];
    json_t *rows; /* With -o json or yaml: the rows of all pages so far. */
    json_t *next; /* The value of `option` that requests the next page, or null. */
    uint64_t count;
};

/* Prints a page. With -o json or yaml, keeps its rows for pages_end() instead. Takes ownership of
 * `rows` and `next`; `next` is null after the last page. */
void pages_add(struct pages *pages, json_t *rows, json_t *next);
/* Sends `request` once for each page, and prints the rows that `make_rows` makes from each result.
 * `request` must come from qo_request_new(). Returns the exit status. */
int pages_fetch(struct pages *pages, struct qo_request *request,
                json_t *(*make_rows)(const struct ctl *ctl, const struct qo_result *result));
/* Like ctl_call(), for a page of order.list. While an index is being built, repeats the request for
 * up to --timeout. After that, it warns, sets `*is_incomplete`, and returns the incomplete page.
 * Pass the same flag, at first false, for all pages: once it is set, the function does not wait. */
struct qo_result *pages_await_index(struct ctl *ctl, struct qo_request *request,
                                    bool *is_incomplete);
/* Changes `request` so that it returns the page after `result`. Returns false if `result` is the
 * last page. */
bool pages_continue(struct qo_request *request, const struct qo_result *result);
/* Ends the output. For JSON and YAML, prints the object with all rows. For other formats, explains
 * how to get the next page, if there is one. Prints nothing if `is_ok` is false, which means that
 * the request for a page has failed. */
void pages_end(struct pages *pages, bool is_ok);

#endif
