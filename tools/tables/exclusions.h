/*
 * exclusions: counts the rows that --where (selection.h) excludes, by their values, and finds the
 * orders of which it selects only a part.
 *
 * Thread: main. Memory: a limited number of values for each column, and a hash of each id.
 */
#ifndef TOOLS_FILES_EXCLUSIONS_H
#define TOOLS_FILES_EXCLUSIONS_H

#include "selection.h"

struct exclusions {
    struct record_exclusions result;
    json_t *counts[RECORD_WHERES_MAX]; /* For each condition, the rows by value; may be NULL. */
    struct seen selected, excluded;    /* The ids that have such a row. */
    struct seen split; /* The ids that have both, with the line of an excluded row. */
};

/* Counts a row that the condition with this index excludes. */
void exclusions_add_value(struct exclusions *exclusions, uint32_t condition, struct bytes value);
/* Call this for every row that is only a part of its order or resource. */
void exclusions_add_id(struct exclusions *exclusions, struct bytes id, bool is_selected,
                       uint64_t line);
/* Completes `result` after the last row. */
void exclusions_finish(struct exclusions *exclusions, const struct selection *selection);
void exclusions_free(struct exclusions *exclusions);

#endif
