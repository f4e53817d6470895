/*
 * failures: reports what went wrong with a request, and what to do next.
 *
 * Messages go to standard error. With -o json, jsonl or yaml the error also goes to standard
 * output, as an object with the key `error`.
 *
 * Thread: main.
 */
#ifndef CTL_FAILURES_H
#define CTL_FAILURES_H

#include "ctl.h"

#define CTL_INDEX_ADVICE                                                                           \
    "To wait for the index, add --timeout 10m. quorderctl cluster status shows its progress."

/* Returns EXIT_OK if the result is a success. Otherwise reports the failure and returns the exit
 * status for it. */
int ctl_check_result(struct ctl *ctl, const struct qo_result *result);
/* Reports a failure for which there is no `struct qo_result`. Returns the exit status for it. */
int ctl_report_failure(struct ctl *ctl, enum qo_outcome outcome, const struct qo_failure *failure,
                       const char *request_id);
/* The same, without the explanation on standard error. */
int ctl_report_in_json(const struct ctl *ctl, enum qo_outcome outcome,
                       const struct qo_failure *failure, const char *request_id);
/* Prints only the messages of ctl_report_failure(), without the JSON object. `request_id` may be
 * NULL. */
void ctl_explain_failure(struct ctl *ctl, enum qo_outcome outcome, const struct qo_failure *failure,
                         const char *request_id);
int ctl_exit_status(enum qo_outcome outcome, enum qo_code code);
/* Returns whether a node has rejected the request because its store is damaged. */
bool ctl_is_store_damaged(const struct qo_failure *failure);
/* Returns whether the request failed because a TLS certificate was rejected, in which case a retry
 * is useless. */
bool ctl_rejects_certificate(const struct qo_failure *failure);

/* Appends the meaning of a not_found error, such as "there is no order 'o-1'". `what` is the kind
 * of the missing object, such as "order"; the error has it under the key `what`. */
void ctl_describe_missing(const struct ctl *ctl, const char *what, struct buf *out);

/* Call this after a version of a machine could not be fetched. Repeats the request to get its
 * error, reports that error, and returns the exit status. */
int ctl_report_machine(struct ctl *ctl, const char *name, uint64_t version);

/* Returns EXIT_OK if a process listens at --node, or if --node is not given. Otherwise reports that
 * the node is unreachable, and returns EXIT_UNREACHABLE at once. Without this check, a request
 * would keep retrying for the whole --timeout. */
int ctl_check_node(const struct ctl *ctl);

/* Returns advice for an unreachable cluster. If only the default address was tried, the advice
 * explains how to start a node. */
const char *ctl_unreachable_advice(const struct ctl *ctl);

#endif
