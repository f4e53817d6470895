/*
 * print: writes an order, a receipt or an event as JSON without building a tree of json_t.
 *
 * The tree would cost a quarter of the gateway's time, and most of the relay's. The bytes are those
 * of json_print() with JSON_COMPACT for the tree of tools/results.h.
 *
 * Each function returns a string that the caller releases with free().
 *
 * Thread: any.
 */
#ifndef TOOLS_PRINT_H
#define TOOLS_PRINT_H

#include <stdint.h>

#include "quorder.h"

/* These return NULL for the rare values that need the tree, such as numbers with an exponent.
 * print_order() adds the key `applied_seq` to those of the order. */
char *print_order(const struct qo_order *order, uint64_t applied_seq);
char *print_receipt(const struct qo_receipt *receipt);

/* Builds the tree if it is needed, so it never returns NULL. */
char *print_event(const struct qo_event *event);

#endif
