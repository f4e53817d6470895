/*
 * delays: parses the value of --retry, for consumers and queue workers.
 *
 * Thread: main.
 */
#ifndef CTL_CLI_DELAYS_H
#define CTL_CLI_DELAYS_H

#include <jansson.h>
#include <stdbool.h>

/* Appends delays such as "1s,10s" to a list, in milliseconds. Returns false after printing why they
 * are invalid. */
bool delays_read(const char *text, json_t *delays);

#endif
