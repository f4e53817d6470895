/* See tools/times.h. Thread: main. */
#include "tools/times.h"

#include <stdio.h>

bool
parse_time_us(const char *what, const char *text, int64_t *us_out)
{
    char why[TIME_WHY_SIZE];
    if (time_read(bytes_text(text), us_out, why)) {
        return true;
    }
    fprintf(stderr, "%s must be a time: %s.\n", what, why);
    return false;
}
