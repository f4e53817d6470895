/* report: prints the results of searches for people. Thread: main. */
#ifndef CTL_EXPLORE_REPORT_H
#define CTL_EXPLORE_REPORT_H

#include <jansson.h>
#include <stdbool.h>

/* Prints the lines that show a failure (lines.h) to stderr. */
void report_flow(json_t *flow);
/* After a trap, prints to stderr the entries that were never accepted, and whether the search
 * depends on the date. */
void report_unaccepted(json_t *result);
/* Prints the searches of a file that have passed to stdout. `results` is a list of results of
 * search_run(), each with its `line`. */
void report_searches(const char *path, json_t *results, bool shows_tried);

#endif
