/*
 * notes: builds a one-line summary of an event: its cause, the resources that it took or freed, the
 * effects on other orders that were refused, and whether it was imported.
 *
 * Thread: any.
 */
#ifndef CTL_ORDERS_NOTES_H
#define CTL_ORDERS_NOTES_H

#include <jansson.h>
#include <stdbool.h>

/* The request ids of `order import` have this prefix and this number of hexadecimal digits. The
 * events of an imported order have the times of the import, not the order's original times. */
#define NOTES_IMPORTED "import-"
enum { NOTES_IMPORTED_DIGITS = 32 };

/* Sets the key `notes` of an event in JSON (tools/results.h) to a summary such as "caused by m-1
 * (seq 41); takes driver/d-7". Returns false if there is nothing to explain. */
bool notes_set(json_t *event);

#endif
