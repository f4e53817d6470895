/* preview: the command `order transition --dry-run`. Thread: main. */
#ifndef CTL_ORDERS_PREVIEW_H
#define CTL_ORDERS_PREVIEW_H

#include "ctl.h"

/* Prints the events that the transition would cause, or its refusal. Returns the exit status. */
int preview_transition(struct ctl *ctl);

/* Returns a dry run with the options of the command line. Call ctl_read_attributes() first. */
struct qo_request *preview_make_request(const struct ctl *ctl, const char *id, const char *event,
                                        uint64_t expect_version);
/* Prints the closing notes of a dry run, which has not shown `omitted` effects. */
void preview_print_end(long long omitted);

#endif
