/*
 * policy: everything that operators have configured in a store, as a value that outlives the store.
 *
 *   level, access_on
 *   principals    by name: may, roles, machines, tokens
 *   holds         by name: machine (null: all), seq (0: all events)
 *   consumers     by name: stopped (the reason, or null), delivery (a hash of the settings that
 *                 decide who receives which data), secret_version, command (its `consumer put`)
 *   machines      by name: keep, forget (microseconds; 0: forever), personal
 *   definitions   a list: machine, version, source
 *   audit         the last audit record: number, at
 *
 * Thread: main.
 */
#ifndef SERVER_LOST_POLICY_H
#define SERVER_LOST_POLICY_H

#include <jansson.h>

#include "store/store.h"

json_t *policy_read(struct store *store);
/* Returns the policy with which to compare that of a later epoch. If that epoch went further back
 * than the present restore, it has not removed the principals that it never had. So the result is
 * the restored policy, except for the objects that, by the audit logs, only `restored` has changed
 * since the histories branched. */
json_t *policy_baseline(struct store *restored, struct store *later);
/* Moves the commands of earlier epochs to `superseded` if an operator has changed their object in
 * the epoch of `later`, because they could undo its restrictions. `previous` is the last policy of
 * the epoch before it. */
void policy_move_superseded(struct store *restored, const json_t *previous, struct store *later,
                            json_t *report);

/* Adds the differences to a report (report.h): restrictions as data, and all others as commands. */
void policy_compare(const json_t *before, const json_t *after, json_t *report);
/* Adds the consumers that are stopped, so that `cluster open` does not start them. */
void policy_report_idle(const json_t *policy, json_t *report);

/* These append an option to the words of a command: once for each value, or once with all. */
void policy_add_options(json_t *words, const char *option, const json_t *values);
void policy_add_joined(json_t *words, const char *option, const json_t *values);

#endif
