/*
 * walk: switches orders back and forth between two states with libquorder. Each order has one
 * command in flight. A program can use walk with only one client.
 */
#ifndef WALK_H
#define WALK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <quorder.h>

/* Receives an answer, on the client's thread. Returns whether to send the order's next command. */
typedef bool (*walk_fn)(const struct qo_result *result);

/* Creates `count` orders of the machine `toggle`, with the ids `name`-0, `name`-1 and so on, and
 * starts to send them commands. */
void walk_begin(struct qo_client *client, const char *name, size_t count, walk_fn answered);
/* Waits until the callback has returned false for every order. */
void walk_end(void);

int64_t walk_now_us(void); /* Returns the time of the monotonic clock. */

#endif
