/* See reading.h. Thread: main. */
#include "files/reading.h"

#include <stdio.h>

#include "tools/json.h"
#include "tools/text.h"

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
        json_set(sums, "excluded", json_natural(records_excluded(records)->rows));
        json_set(sums, "excluded_values", json_incref(records_excluded(records)->values));
    }
}

static void
print_excluded_value(json_t *entry)
{
    struct buf text = {0};
    text_show(&text, bytes_text(json_string_value(json_object_get(entry, "value"))));
    buf_format(&text, "' in '");
    text_show(&text, bytes_text(json_string_value(json_object_get(entry, "column"))));
    printf("  %lld excluded with '%.*s'\n", (long long)json_integer_at(entry, "rows"),
           BYTES_FORMAT(text));
    buf_free(&text);
}

void
reading_end_summary(const struct ctl *ctl, const struct records *records)
{
    json_t *values = records_excluded(records)->values;
    unsigned long long count = records_excluded(records)->rows;
    if (ctl->wheres_count > 0) {
        printf("; --where excluded %llu other row%s", count, count == 1 ? "" : "s");
    }
    printf("\n");
    for (size_t i = 0; i < json_array_size(values); i++) {
        print_excluded_value(json_array_get(values, i));
        count -= (unsigned long long)json_integer_at(json_array_get(values, i), "rows");
    }
    if (count > 0) {
        printf("  %llu excluded with other values\n", count);
    }
}
