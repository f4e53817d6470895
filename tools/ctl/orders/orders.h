/*
 * orders: prints the orders and receipts of a result.
 *
 * Thread: main.
 */
#ifndef CTL_ORDERS_ORDERS_H
#define CTL_ORDERS_ORDERS_H

#include <jansson.h>

#include "ctl.h"
#include "tools/table.h"

/* The columns for a list of orders. */
enum { ORDERS_COLUMNS = 6 };
extern const struct table_column orders_columns[ORDERS_COLUMNS];

/* Converts the orders of a result to a JSON array. If the output format is a table and the read is
 * linearizable, also formats attributes that are timestamps as readable times. */
json_t *orders_rows(struct ctl *ctl, const struct qo_result *result);

/* These print a successful result that contains one order, or one receipt (the answer to a creation
 * or transition). */
void orders_print(struct ctl *ctl, const struct qo_result *result);
void orders_print_receipt(struct ctl *ctl, const struct qo_result *result);

#endif
