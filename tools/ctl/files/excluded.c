/* See excluded.h. Thread: main. */
#include "files/excluded.h"

#include <stdio.h>

#include "tools/json.h"

_Static_assert((int)FILTERS_MAX <= (int)RECORD_WHERES_MAX, "every --where must fit");

void
excluded_add_to_json(const struct ctl *ctl, const struct records *records, json_t *sums)
{
    if (ctl->wheres_count > 0) {
        json_set(sums, "excluded", json_natural(records_excluded(records)));
    }
}

void
excluded_end_line(const struct ctl *ctl, const struct records *records)
{
    unsigned long long count = records_excluded(records);
    if (ctl->wheres_count > 0) {
        printf("; --where excluded %llu other row%s", count, count == 1 ? "" : "s");
    }
    printf("\n");
}
