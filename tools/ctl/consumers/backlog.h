/*
 * backlog: reads a consumer's unprocessed events before a command discards them, and prints them
 * afterwards to standard error.
 *
 * Thread: main.
 */
#ifndef CTL_CONSUMERS_BACKLOG_H
#define CTL_CONSUMERS_BACKLOG_H

#include "ctl.h"

struct backlog {
    struct qo_result *result; /* Of consumer.list, as ctl_call() returns it. */
    json_t *consumer;         /* NULL if it could not be read. */
    json_t *failed;           /* The oldest failed events, or NULL. */
};

/* Does not print a node's error, because most commands proceed without the backlog. */
struct backlog backlog_fetch(struct ctl *ctl);
void backlog_free(struct backlog *backlog);

/* Returns the number of events that wait for a retry or are dead letters. */
json_int_t backlog_failed_count(const struct backlog *backlog);
/* Reports whether the node has stopped counting early. `pending_seq` may then be too low. */
bool backlog_is_incomplete(const struct backlog *backlog);
bool backlog_is_empty(const struct backlog *backlog);

/* Prints indented lines, which continue the caller's message. */
void backlog_print(const struct backlog *backlog);

#endif
