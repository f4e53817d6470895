/*
 * consumers: the functions that the `consumer` commands share. The first argument of each command
 * is the name of the consumer.
 *
 * Thread: main. Memory: the caller owns each json_t that is returned.
 */
#ifndef CTL_CONSUMERS_CONSUMERS_H
#define CTL_CONSUMERS_CONSUMERS_H

#include "ctl.h"

/* -- consumers.c ----------------------------------------------------------------------------- */

/* Returns a request with the consumer's name, if the command has one. */
struct qo_request *consumer_request(const struct ctl *ctl, const char *method,
                                    enum qo_effect effect);
/* Sets a parameter, and takes ownership of `value`. */
void consumer_set_json(struct qo_request *request, const char *key, json_t *value);
/* Sends the request, and prints its warnings and an object with those keys of the result that
 * `keys` lists, at most two. If `keys` is empty, the table format prints nothing. Frees the
 * request, and returns the exit status. */
int consumer_call(struct ctl *ctl, struct qo_request *request, const char *const keys[]);
/* Does the part of consumer_call() that follows the call. Frees nothing. */
int consumer_print_result(struct ctl *ctl, struct qo_result *result, const char *const keys[]);
/* Like ctl_call(), for a consumer.list whose caller needs no lag. */
struct qo_result *consumers_call_without_lag(struct ctl *ctl, struct qo_request *request);
/* Returns the list `consumers` of consumer.list, whose lag may not be counted, or NULL after a
 * failure. Sets the exit status. */
json_t *consumers_fetch_settings(struct ctl *ctl, int *status_out);
/* Returns the first consumer of a consumer.list, or NULL if `result` is NULL or a failure. */
json_t *consumer_of_result(const struct qo_result *result);
/* Calls previous_print() for the settings of two items of consumer.list. */
bool consumer_print_previous(const struct ctl *ctl, const json_t *before, const json_t *after);

/* -- reasons.c ------------------------------------------------------------------------------- */

/* After `position_lost`. If events are unprocessed, that replay refuses, and names the latest safe
 * start. Without the hold, retention could overtake the consumer again within seconds. */
#define CONSUMER_LOST_ADVICE                                                                       \
    "Pause retention with `keep hold`, run `consumer replay` with --since now, and follow its "    \
    "advice. Then run `consumer start`, and release the hold once the workers have caught up."

/* Explains why an item of consumer.list makes no progress. Returns JSON null if nothing hinders it.
 */
json_t *consumer_reason(json_t *consumer);

/* -- since.c --------------------------------------------------------------------------------- */

/* Finds the position of the consumer's first event at or after --since. Returns the exit status. */
int consumer_find_since(struct ctl *ctl, uint64_t *seq_out);

#endif
