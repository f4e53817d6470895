/*
 * range: the options --by, --at-least, --below and --prefix of `order list` and `order export`.
 * Without --by, the functions have no effect on requests and output.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_RANGE_H
#define CTL_ORDERS_RANGE_H

#include "cli/pages.h"
#include "common/times.h"
#include "versions/catalog.h"

struct range {
    struct ctl *ctl;
    struct catalog catalog;
    const struct machine *latest; /* NULL if the definitions were not fetched. */
    bool has_type;
    enum machine_type type; /* Of the attribute in --by. */
    int64_t at_least, below;
    /* The bounds that were relative times, as options with absolute times. */
    char resolved[2 * (sizeof " --at-least " + TIME_TEXT_SIZE)];
    char title[QO_NAME_MAX + 1];
    struct table_column columns[TABLE_COLUMNS_MAX];
};

/* Checks the options, and converts the bounds to the attribute's type. The first argument on the
 * command line names the machine. Returns the exit status. Close the range in any case. */
int range_open(struct range *range, struct ctl *ctl);
void range_close(struct range *range);

/* Sets the parameters of a request for order.list. */
void range_set_params(const struct range *range, struct qo_request *request);

/* Adds a column for the attribute to `pages`, and the resolved bounds to its advice for the next
 * page. `pages` must not outlive the range. */
void range_extend_pages(struct range *range, struct pages *pages);
/* Fills that column in `rows`, which are orders as JSON, if the output is a table. */
void range_fill_column(const struct range *range, json_t *rows);

#endif
