/* summary: prints a report (report.h) for the operator of `quorderd restore`. Thread: main. */
#ifndef SERVER_LOST_SUMMARY_H
#define SERVER_LOST_SUMMARY_H

#include <jansson.h>
#include <stdbool.h>

void summary_print(const json_t *report, bool is_closed);
/* Prints how to open the closed cluster whose first member has this node directory. */
void summary_print_opening(const char *directory);
/* Prints a warning if the erasures that an earlier restore has lost are not all known. */
void summary_print_unknown(const json_t *report);

#endif
