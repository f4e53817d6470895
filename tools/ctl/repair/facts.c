/* See facts.h. Thread: main. */
#include "repair/facts.h"

#include <string.h>

#include "common/clock.h"
#include "machine/lineage.h"
#include "repair/reads.h"
#include "tools/json.h"

/* -- Attributes ------------------------------------------------------------------------------ */

const struct machine *
repair_definition(const struct repair *run, const json_t *record)
{
    const struct definition *found =
        registry_find(run->catalog.registry, REGISTRY_PUBLISHED, bytes_text(run->machine),
                      (uint32_t)json_integer_at(record, "machine_version"));
    return found != NULL ? found->machine : NULL;
}

int32_t
repair_find_attribute(const struct repair *run, const struct machine *version, const char *name)
{
    return lineage_find(run->latest, LINEAGE_ATTRIBUTE, version, bytes_text(name));
}

bool
repair_is_personal(const struct repair *run, const char *name)
{
    return lineage_is_personal(run->latest, bytes_text(name));
}

json_t *
repair_value(const struct repair *run, const json_t *record, const char *name)
{
    const char *key = NULL;
    json_t *value = NULL, *found = NULL;
    json_object_foreach(json_object_get(record, "attributes"), key, value)
    {
        /* A rename removes the old name and sets the new one. */
        if ((found == NULL || json_is_null(found)) &&
            lineage_is_same(run->latest, LINEAGE_ATTRIBUTE, bytes_text(key), bytes_text(name))) {
            found = value;
        }
    }
    return found;
}

bool
repair_is_converted(const struct repair *run, const char *name, int64_t from, int64_t to)
{
    for (const struct machine *version = run->latest;
         version != NULL && machine_version(version) > from; version = lineage_before(version)) {
        const int32_t attribute = repair_find_attribute(run, version, name);
        if (machine_version(version) <= to && attribute >= 0 &&
            (lineage_sets(version, (uint16_t)attribute) ||
             lineage_renames_values(version, (uint16_t)attribute))) {
            return true;
        }
    }
    return false;
}

/* -- Histories ------------------------------------------------------------------------------- */

bool
repair_is_same_order(const json_t *now, const json_t *then)
{
    return now != NULL && then != NULL &&
           json_integer_at(now, "created_at") == json_integer_at(then, "created_at") &&
           repair_has_text(now, "machine", repair_text(then, "machine"));
}

bool
repair_has_mark(const json_t *event, const char *mark)
{
    return strncmp(repair_text(event, "request_id"), mark, strlen(mark)) == 0;
}

static bool
is_erasure_event(const json_t *event)
{
    return repair_has_text(event, "event", "@forget");
}

bool
repair_is_scheduled(const json_t *erasure)
{
    return repair_has_text(erasure, "actor", "timer") && repair_has_text(erasure, "reason", "");
}

json_t *
repair_last_erasure(const json_t *history, int64_t version)
{
    for (size_t i = json_array_size(history); i-- > 0;) {
        json_t *event = json_array_get(history, i);
        if (json_integer_at(event, "version") <= version && is_erasure_event(event)) {
            return event;
        }
    }
    return NULL;
}

bool
repair_was_erased(const json_t *history, int64_t version)
{
    bool is_erased = false;
    for (size_t i = 0; i < json_array_size(history); i++) {
        const json_t *event = json_array_get(history, i);
        if (json_integer_at(event, "version") <= version) {
            is_erased = is_erasure_event(event) ||
                        (is_erased && !repair_has_mark(event, REPAIR_MARK_ERASED));
        }
    }
    return is_erased;
}

json_t *
repair_effective_events(const json_t *history, const json_t *base)
{
    const int64_t base_seq = json_integer_at(base, "seq");
    json_t *events = json_array();
    for (size_t i = 0; i < json_array_size(history); i++) {
        json_t *event = json_array_get(history, i);
        if (json_integer_at(event, "seq") > base_seq) {
            (void)json_array_append(events, event);
        }
    }
    int64_t undone_seq = INT64_MAX; /* The events from this seq on are undone. */
    for (size_t i = json_array_size(events); i-- > 0;) {
        const json_t *event = json_array_get(events, i);
        const int64_t seq = json_integer_at(event, "seq"),
                      undoes = json_integer_at(event, "undoes");
        if (seq < undone_seq && undoes > base_seq) {
            undone_seq = undoes;
        }
        if (seq >= undone_seq) {
            (void)json_array_remove(events, i);
        }
    }
    return events;
}

json_t *
repair_last_entry(const json_t *history)
{
    for (size_t i = json_array_size(history); i-- > 0;) {
        json_t *event = json_array_get(history, i);
        if (!repair_has_text(event, "from", repair_text(event, "to"))) {
            return event;
        }
    }
    /* A migration can end an order without changing the name of its state. */
    return json_array_get(history, 0);
}

bool
repair_is_due(int64_t period_us, int64_t since_us)
{
    return period_us > 0 && since_us + period_us <= clock_wall_us();
}

json_t *
repair_make_amendment(const struct repair *run, const json_t *order, const char *mark,
                      json_t *values)
{
    return json_pack("{s:O, s:O, s:o, s:s, s:b, s:o}", "id", json_object_get(order, "id"),
                     "expect_version", json_object_get(order, "version"), "attributes", values,
                     "reason", run->ctl->reason, "dry_run", (int)run->ctl->dry_run, "request_id",
                     json_sprintf("%s%" JSON_INTEGER_FORMAT, mark, json_integer_at(order, "seq")));
}
