/*
 * print_order: writes an order or a receipt as JSON without building a tree of json_t.
 *
 * These are the answers to the most frequent requests, and the tree would cost a quarter of the
 * gateway's time. The bytes are those of print_json() (print.h) for the tree of tools/results.h.
 *
 * Each function returns a string that the caller releases with free(). It returns NULL for the rare
 * values that need the tree, such as floating-point numbers.
 *
 * Thread: any.
 */
#ifndef GATE_HTTP_PRINT_ORDER_H
#define GATE_HTTP_PRINT_ORDER_H

#include <stdint.h>

#include "quorder.h"

/* Adds the key `applied_seq` to those of the order. */
char *print_order(const struct qo_order *order, uint64_t applied_seq);
char *print_receipt(const struct qo_receipt *receipt);

#endif
