/* See reading.h. Thread: main. */
#include "files/reading.h"

#include <stdio.h>

#include "tools/json.h"

_Static_assert((int)FILTERS_MAX <= (int)RECORD_WHERES_MAX, "every --where must fit");

struct record_options
reading_options(const struct ctl *ctl)
{
    return (struct record_options){.program = "quorderctl",
                                   .path = ctl->arguments[0],
                                   .encoding = ctl->encoding,
                                   .decimal_mark = ctl->decimal_mark,
                                   .date_order = (enum date_order)ctl->date_order,
                                   .maps = ctl->maps,
                                   .states = ctl->states,
                                   .wheres = ctl->wheres,
                                   .maps_count = ctl->maps_count,
                                   .states_count = ctl->states_count,
                                   .wheres_count = ctl->wheres_count};
}

void
reading_add_excluded(const struct ctl *ctl, const struct records *records, json_t *sums)
{
    if (ctl->wheres_count > 0) {
        json_set(sums, "excluded", json_natural(records_excluded(records)));
    }
}

void
reading_end_summary(const struct ctl *ctl, const struct records *records)
{
    unsigned long long count = records_excluded(records);
    if (ctl->wheres_count > 0) {
        printf("; --where excluded %llu other row%s", count, count == 1 ? "" : "s");
    }
    printf("\n");
}
