/* See findings.h. Thread: any. */
#include "findings.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/assert.h"

/* Returns the size of the UTF-8 character that begins at `at`, or 1 if the text ends before the
 * character does. */
static size_t
character_size(struct bytes text, size_t at)
{
    QO_PRE(text.data != NULL && at < text.size);
    uint8_t head = text.data[at];
    size_t size = head < 0xc0 ? 1 : head < 0xe0 ? 2 : head < 0xf0 ? 3 : 4;
    return size <= text.size - at ? size : 1;
}

struct quoted
findings_quote(struct bytes text)
{
    enum { SHOWN_MAX = 72 }; /* Longer than any valid name. */
    struct quoted quoted;
    size_t used = 0;
    for (size_t i = 0; i < text.size;) {
        size_t size = character_size(text, i);
        if (used + size > SHOWN_MAX) {
            memcpy(quoted.text + used, "...", 3);
            used += 3;
            break;
        }
        memcpy(quoted.text + used, text.data + i, size);
        if (text.data[i] < 0x20) {
            quoted.text[used] = '?';
        }
        used += size;
        i += size;
    }
    QO_ASSERT(used < sizeof quoted.text);
    quoted.text[used] = '\0';
    return quoted;
}

static void write_why(struct machine_error *error_out, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

static void
write_why(struct machine_error *error_out, const char *format, va_list arguments)
{
    int size = vsnprintf(error_out->why, sizeof error_out->why, format, arguments);
    QO_ASSERT(size > 0);
    if ((size_t)size >= sizeof error_out->why) {
        /* Removes the last character, which may be incomplete. */
        size_t end = sizeof error_out->why - 1;
        while (end > 0 && ((uint8_t)error_out->why[end - 1] & 0xc0) == 0x80) {
            end--;
        }
        if (end > 0 && (uint8_t)error_out->why[end - 1] >= 0xc0) {
            end--;
        }
        error_out->why[end] = '\0';
    }
}

static void add_finding(struct bytes source, size_t at, struct machine_findings *findings,
                        bool warns, const char *format, va_list arguments)
    __attribute__((format(printf, 5, 0)));

/* Adds an error or a warning. If there are several errors at one position, only the first is added,
 * since it may be the cause of the others. A warning is omitted only if the same warning is already
 * at that position. */
static void
add_finding(struct bytes source, size_t at, struct machine_findings *findings, bool warns,
            const char *format, va_list arguments)
{
    struct machine_error *list = warns ? findings->warnings : findings->errors;
    uint32_t *count = warns ? &findings->warnings_count : &findings->errors_count;
    struct machine_error found = {.at = at};
    if (*count == MACHINE_FINDINGS_MAX && findings->more) {
        return; /* The list is full. Thousands more may follow. */
    }
    write_why(&found, format, arguments);
    for (uint32_t i = 0; i < *count; i++) {
        if (list[i].at == at && (!warns || strcmp(list[i].why, found.why) == 0)) {
            return;
        }
    }
    if (*count == MACHINE_FINDINGS_MAX) {
        findings->more = true;
        return;
    }
    source_locate(source, at, &found.line, &found.column); /* Reads the source up to `at`. */
    list[(*count)++] = found;
}

bool
findings_omits_error(const struct machine_findings *findings, size_t at)
{
    bool omits = findings->errors_count == MACHINE_FINDINGS_MAX && findings->more;
    for (uint32_t i = 0; i < findings->errors_count && !omits; i++) {
        omits = findings->errors[i].at == at;
    }
    return omits;
}

bool
findings_error(struct bytes source, size_t at, struct machine_findings *findings,
               const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add_finding(source, at, findings, false, format, arguments);
    va_end(arguments);
    return false;
}

void
findings_harm(struct bytes source, size_t at, struct machine_findings *findings,
              enum machine_harm harm, const char *format, ...)
{
    struct machine_error *first = &findings->harms[harm];
    va_list arguments;
    if (first->line == 0) {
        va_start(arguments, format);
        write_why(first, format, arguments);
        va_end(arguments);
        source_locate(source, at, &first->line, &first->column);
    }
    va_start(arguments, format);
    add_finding(source, at, findings, true, format, arguments);
    va_end(arguments);
}

bool
findings_warning(struct bytes source, size_t at, struct machine_findings *findings,
                 const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    add_finding(source, at, findings, true, format, arguments);
    va_end(arguments);
    return false;
}

bool
findings_odd_character(struct bytes source, const struct source_odd *odd,
                       struct machine_findings *findings)
{
    return odd->instead != NULL
               ? findings_error(source, odd->at, findings, "found %s: write %s", odd->what,
                                odd->instead)
               : findings_error(source, odd->at, findings,
                                "found %s, which is invisible: remove it", odd->what);
}
