/* See refused.h. Thread: main. */
#include "files/refused.h"

#include <string.h>

#include "tables/operations.h"

bool
refused_open(struct refused_rows *rows, const struct ctl *ctl, struct records *records,
             const char *path)
{
    rows->records = records;
    if (!bulk_skips_open(&rows->skips, ctl, "refused lines", path)) {
        return false;
    }
    if (rows->skips.file == NULL) {
        return true;
    }
    struct buf head = {0};
    records_put_head(records, &head);
    if (head.size > 0) { /* A JSON file has no header. */
        (void)fwrite(head.data, 1, head.size, rows->skips.file);
    }
    buf_free(&head);
    return true;
}

void
refused_set_reason(struct record *record, const char *message)
{
    json_t *shortened = operations_shorten(message);
    const char *text = json_string_value(shortened);
    size_t size = strlen(text);
    (void)record_reject(record, "%.*s", (int)(size > 0 && text[size - 1] == '.' ? size - 1 : size),
                        text);
    json_decref(shortened);
}

void
refused_add(struct refused_rows *rows, const struct record *record)
{
    bulk_skip(&rows->skips, NULL, "line %llu: %s.", (unsigned long long)record->line,
              record->problem);
    if (rows->skips.file != NULL) {
        struct buf text = {0};
        records_put_refused(rows->records, record, &text);
        (void)fwrite(text.data, 1, text.size, rows->skips.file);
        buf_free(&text);
    }
}

bool
refused_close(struct refused_rows *rows)
{
    return bulk_skips_close(&rows->skips);
}
