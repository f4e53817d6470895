/* Releases or rejects a single record. See tables/records.h. Thread: main. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "tables/records.h"
#include "tables/sizes.h"
#include "tools/text.h"

void
record_release(struct record *record)
{
    mem_free(record->id);
    mem_free(record->problem);
    json_decref(record->attributes);
    json_decref(record->source);
    json_decref(record->rows);
    json_decref(record->lines);
    json_decref(record->unknown_terms);
    buf_free(&record->money_notes);
    *record = (struct record){.line = 0};
}

/* Removes the incomplete UTF-8 sequences that remain where a message was truncated. The messages
 * are written to the file of refused records (--refused), which must be valid UTF-8. */
static void
drop_cut_characters(char *text)
{
    const struct bytes all = bytes_text(text);
    bool hidden = false;
    size_t kept = 0;
    for (size_t at = 0; at < all.size;) {
        size_t start = at;
        if (text_next(all, &at, &hidden) != UINT32_MAX) {
            memmove(text + kept, text + start, at - start);
            kept += at - start;
        }
    }
    text[kept] = '\0';
}

bool
record_reject(struct record *record, const char *format, ...)
{
    if (record->problem == NULL) {
        va_list arguments;
        record->problem = mem_alloc(RECORD_WHY_SIZE);
        va_start(arguments, format);
        (void)vsnprintf(record->problem, RECORD_WHY_SIZE, format, arguments);
        va_end(arguments);
        drop_cut_characters(record->problem);
    }
    return false;
}

bool
record_check_sizes(struct record *record)
{
    char why[SIZES_WHY_SIZE];
    return record->problem == NULL && (sizes_check(record->machine, record->attributes, why) ||
                                       record_reject(record, "%s", why));
}
