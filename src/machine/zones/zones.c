/* See machine/zones.h. Thread: any that may block on disk. */
#include "machine/zones.h"

#include <stdlib.h>

#include "common/moment.h"
#include "common/source.h"
#include "decide/calendar.h"
#include "decide/zone.h"
#include "language/decode.h"
#include "language/tree.h"
#include "opened.h"
#include "zones/tzif.h"

#define SECOND_US INT64_C(1000000)

enum { UPDATES_AHEAD_DAYS = 731, HOLIDAYS_AHEAD_DAYS = 90 };

/* -- Places in the source ---------------------------------------------------------------------- */

static const struct node *
value_of(const struct node *map, struct bytes name)
{
    const struct node *key = map->first;
    while (!bytes_equal(key->text, name)) {
        key = key->next->next;
    }
    return key->next;
}

/* `source` is valid, has no byte order mark, and has this keyword. */
static size_t
find_keyword(struct bytes source, const struct definition_calendar *calendar, const char *keyword)
{
    struct arena arena = {0};
    struct machine_findings unused = {.errors_count = 0};
    const struct node *all = value_of(tree_read(source, &arena, &unused), bytes_text("calendars"));
    const size_t at = value_of(value_of(all, calendar->name), bytes_text(keyword))->at;
    arena_free(&arena);
    return at;
}

/* -- Rules ------------------------------------------------------------------------------------- */

struct bytes
zones_of_machine(const struct machine *machine)
{
    return machine->definition.zones_text;
}

/* Appends the zone's line to `text`, into which `zone_out` points. The caller frees its
 * transitions. */
static bool
read_local(struct bytes name, struct buf *text, struct zone *zone_out, char why[TZIF_WHY_SIZE])
{
    const size_t start = text->size;
    *zone_out = (struct zone){.transitions = NULL};
    if (!tzif_append_line(name, text, why)) {
        return false;
    }
    struct cursor line = cursor_of(bytes_make(text->data + start, text->size - start));
    return (decode_zone(&line, zone_out) && cursor_done(&line)) || tzif_reject(name, why);
}

static int
compare_zones(const void *a, const void *b)
{
    return bytes_compare(((const struct definition_calendar *)a)->zone,
                         ((const struct definition_calendar *)b)->zone);
}

static bool
append_all(const struct definition *definition, struct bytes source, struct buf *compiled,
           struct machine_findings *findings)
{
    const size_t start = compiled->size, count = definition->calendars_count;
    struct definition_calendar sorted[QO_CALENDARS_MAX];
    char why[TZIF_WHY_SIZE];
    memcpy(sorted, definition->calendars, count * sizeof *sorted);
    qsort(sorted, count, sizeof *sorted, compare_zones);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && bytes_equal(sorted[i].zone, sorted[i - 1].zone)) {
            continue;
        }
        struct zone zone;
        const bool is_read = read_local(sorted[i].zone, compiled, &zone, why);
        mem_free(zone.transitions);
        if (!is_read || compiled->size - start > QO_ZONES_BYTES_MAX ||
            compiled->size > QO_COMPILED_MAX) {
            compiled->size = start;
            return findings_error(source, find_keyword(source, &sorted[i], "zone"), findings, "%s",
                                  is_read ? "the rules of the zones are too large: use fewer"
                                          : why);
        }
    }
    return true;
}

bool
zones_append_local(struct bytes source, struct buf *compiled, struct machine_error *error_out)
{
    struct machine *machine = machine_open(buf_bytes(compiled));
    struct machine_findings findings = {.errors_count = 0};
    QO_PRE(machine != NULL && zones_of_machine(machine).size == 0);
    const bool is_complete =
        machine->definition.calendars_count == 0 ||
        append_all(&machine->definition, source_without_mark(source), compiled, &findings);
    if (!is_complete) {
        *error_out = findings.errors[0];
    }
    machine_close(machine);
    return is_complete;
}

enum qo_error
zones_compile_local(struct bytes source, struct buf *compiled_out, struct machine_error *error_out)
{
    QO_PRE(compiled_out->size == 0);
    if (machine_compile(source, compiled_out, error_out) == QO_OK &&
        zones_append_local(source, compiled_out, error_out)) {
        return QO_OK;
    }
    buf_clear(compiled_out);
    return QO_INVALID_MACHINE;
}

struct machine *
zones_open_stored(struct bytes source, struct bytes zones)
{
    struct buf compiled = {0};
    struct machine_error unused;
    struct machine *machine = NULL;
    if (machine_compile(source, &compiled, &unused) == QO_OK) {
        buf_append(&compiled, zones.data, zones.size);
        machine = machine_open(buf_bytes(&compiled));
    }
    buf_free(&compiled);
    return machine;
}

/* -- Aging ------------------------------------------------------------------------------------- */

void
zones_find_updates(const struct machine *machine, int64_t now_us,
                   void (*report)(void *context, const struct zone_update *update), void *context)
{
    const int64_t now = now_us / SECOND_US, until = now + (int64_t)UPDATES_AHEAD_DAYS * ZONE_DAY;
    struct buf text = {0};
    char unused[TZIF_WHY_SIZE]; /* A new version reports it. */
    for (uint16_t i = 0; i < machine->definition.zones_count; i++) {
        const struct zone *stored = &machine->definition.zones[i];
        struct zone local;
        buf_clear(&text);
        const int64_t from = read_local(stored->name, &text, &local, unused)
                                 ? zone_first_difference(stored, &local, now, until)
                                 : until;
        if (from < until) {
            report(context, &(struct zone_update){stored->name, stored->release, local.release,
                                                  from * SECOND_US});
        }
        mem_free(local.transitions);
    }
    buf_free(&text);
}

void
zones_warn_of_holidays(const struct machine *machine, struct bytes source, int64_t now_us,
                       struct machine_findings *findings)
{
    source = source_without_mark(source);
    for (uint16_t i = 0; i < machine->definition.calendars_count && !findings->more; i++) {
        const struct definition_calendar *calendar = &machine->definition.calendars[i];
        const uint32_t count = definition_holidays_count(calendar);
        const int64_t last = count > 0 ? definition_holiday(calendar, count - 1) : INT64_MAX;
        if (last <= now_us / DAY_US + HOLIDAYS_AHEAD_DAYS) {
            char date[MOMENT_TEXT_SIZE];
            moment_to_text(last * DAY_US, date);
            (void)findings_warning(source, find_keyword(source, calendar, "closed"), findings,
                                   "the holidays of `%s` end on %.10s: add the next ones",
                                   QUOTE(calendar->name), date);
        }
    }
}
