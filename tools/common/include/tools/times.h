/* times: parses options whose value is a time. Thread: main. */
#ifndef TOOLS_TIMES_H
#define TOOLS_TIMES_H

#include "common/times.h"

/* Reads the value of an option. Returns false after printing a sentence that begins with `what`,
 * such as "--as-of". */
bool parse_time_us(const char *what, const char *text, int64_t *us_out);

#endif
