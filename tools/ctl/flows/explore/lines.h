/*
 * lines: writes the lines of a flow that shows a failure. Each function appends strings that begin
 * with `#> ` to the JSON list `flow`.
 *
 * Thread: main.
 */
#ifndef CTL_EXPLORE_LINES_H
#define CTL_EXPLORE_LINES_H

#include <jansson.h>

#include "rehearsal/situation.h"

/* Appends a line of a file, as flow_next() returns it. */
void lines_add_text(json_t *flow, struct bytes text);
/* Appends a command that has led to the situation `after`. */
void lines_add_command(json_t *flow, const struct trial_command *command,
                       const struct situation *after);
/* Appends as many `wait` lines as the time needs. */
void lines_add_wait(json_t *flow, int64_t us);
/* Rounds a time up to whole milliseconds, the smallest unit of `wait`. */
int64_t lines_round_wait(int64_t us);

#endif
