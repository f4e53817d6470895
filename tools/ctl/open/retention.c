/* Plans the holds of an opening, and checks the definitions. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "machines/cache.h"
#include "open/opening.h"
#include "tools/json.h"

#define MERGED_HOLD "restored"

/* -- Definitions ------------------------------------------------------------------------------- */

static bool
lasts(int64_t period_us, int64_t wanted_us)
{
    return period_us == 0 || (wanted_us != 0 && period_us >= wanted_us);
}

static bool
has_periods(const struct machine *machine, const json_t *periods)
{
    struct bytes text;
    return machine != NULL &&
           lasts(machine_keep(machine, &text), json_integer_at(periods, "keep_us")) &&
           lasts(machine_forget(machine, &text), json_integer_at(periods, "forget_us"));
}

/* Checks the mark instead of the file, because the operator may store a corrected definition. */
static bool
is_marked(struct machine_cache *cache, const char *name, const char *attribute)
{
    const struct machine *machine = machine_cache_get(cache, name, 0);
    while (machine != NULL) {
        int32_t at = machine_attribute_find(machine, bytes_text(attribute));
        if (at >= 0 && machine_attribute_personal(machine, (uint16_t)at)) {
            return true;
        }
        uint32_t version = machine_version(machine);
        machine = version > 1 ? machine_cache_get(cache, name, version - 1) : NULL;
    }
    return false;
}

static void
check_marks(struct opening *opening, struct machine_cache *cache, const json_t *item)
{
    const char *machine = opening_text(item, "machine");
    const json_t *attributes = json_object_get(item, "attributes");
    for (size_t i = 0; i < json_array_size(attributes); i++) {
        const char *attribute = json_string_value(json_array_get(attributes, i));
        if (!is_marked(cache, machine, attribute)) {
            json_add(opening->obstacles,
                     json_sprintf("A later definition of %s marks `%s` as personal, and erasures "
                                  "would miss it. Store it again with `machine put`, as listed.",
                                  machine, attribute));
        }
    }
}

/* -- Holds ------------------------------------------------------------------------------------- */

/* A hold's machine is "" if it covers all. */
static bool
covers(const json_t *hold, const char *machine)
{
    const char *own = opening_text(hold, "machine");
    return hold != NULL && (own[0] == '\0' || strcmp(own, machine) == 0);
}

/* Adds a hold to `wanted`. It replaces the one with its name, so it must cover that one too. */
static void
want_hold(json_t *wanted, const json_t *existing, const char *name, const char *machine)
{
    const json_t *other = json_object_get(wanted, name);
    other = other != NULL ? other : json_object_get(existing, name);
    bool is_wide = machine[0] == '\0' ||
                   (other != NULL && strcmp(opening_text(other, "machine"), machine) != 0);
    json_set(wanted, name,
             json_pack("{s:s, s:s*}", "name", name, "machine", is_wide ? NULL : machine));
}

static void
want_period(struct opening *opening, json_t *wanted, const json_t *existing, const char *machine)
{
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, MERGED_HOLD "-%s", machine);
    want_hold(wanted, existing, name, machine);
    json_add(opening->notes,
             json_sprintf("A later definition keeps the orders of %s for longer. Once it is stored "
                          "again, release the hold %s.",
                          machine, name));
}

static json_t *
list_wanted(struct opening *opening, struct machine_cache *cache, const json_t *existing)
{
    const json_t *holds = opening_items(opening, RESTRICTION_HOLDS, "holds");
    const json_t *periods = opening_items(opening, RESTRICTION_RETENTION, "periods");
    json_t *wanted = json_object();
    for (size_t i = 0; i < json_array_size(holds); i++) {
        const json_t *hold = json_array_get(holds, i);
        const char *machine = opening_text(hold, "machine");
        /* A machine that is newer than the restored state may be stored again. */
        bool exists = machine[0] != '\0' && machine_cache_get(cache, machine, 0) != NULL;
        want_hold(wanted, existing, opening_text(hold, "name"), exists ? machine : "");
    }
    for (size_t i = 0; i < json_array_size(periods); i++) {
        const char *machine = opening_text(json_array_get(periods, i), "machine");
        const struct machine *latest = machine_cache_get(cache, machine, 0);
        if (!has_periods(latest, json_array_get(periods, i))) {
            want_period(opening, wanted, existing, machine);
        }
    }
    return wanted;
}

/* The hold has no `seq`, because the numbers of lost events will belong to others. keep.status does
 * not show whether an existing hold has one, so a closed cluster always gets the request. */
static void
plan_hold(struct opening *opening, const json_t *existing, json_t *hold)
{
    const char *name = opening_text(hold, "name"), *machine = opening_text(hold, "machine");
    if (opening->is_closed || opening_has_option(opening, KEY_FORCE) ||
        !covers(json_object_get(existing, name), machine)) {
        opening_add_step(opening,
                         json_sprintf("put the hold %s on %s", name,
                                      machine[0] != '\0' ? machine : "all machines"),
                         "keep.hold", json_incref(hold));
    }
}

static void
plan_holds(struct opening *opening, json_t *existing, json_t *wanted)
{
    json_t *all = json_copy(existing);
    json_object_update(all, wanted);
    if (json_object_size(all) > QO_HOLDS_MAX) {
        want_hold(wanted, existing, MERGED_HOLD, "");
    }
    json_decref(all);
    bool adds_merged = json_object_get(wanted, MERGED_HOLD) != NULL &&
                       json_object_get(existing, MERGED_HOLD) == NULL;
    size_t count = json_object_size(existing) + adds_merged;
    if (count > QO_HOLDS_MAX) {
        json_add(opening->obstacles,
                 json_sprintf("The cluster has reached its limit of %u holds, and needs another. "
                              "Release one: nothing is removed before `timeouts resume`.",
                              QO_HOLDS_MAX));
    }
    for (void *at = json_object_iter(wanted); at != NULL; at = json_object_iter_next(wanted, at)) {
        const char *name = json_object_iter_key(at);
        if (json_object_get(existing, name) != NULL || strcmp(name, MERGED_HOLD) == 0 ||
            ++count <= QO_HOLDS_MAX) {
            plan_hold(opening, existing, json_object_iter_value(at));
        } else {
            json_add(opening->notes,
                     json_sprintf("The hold %s exceeds the limit, so the hold `" MERGED_HOLD
                                  "` replaces it.",
                                  name));
        }
    }
}

/* A removal is not repeated here, because it may be the reason for the restore. */
static void
note_removals(struct opening *opening)
{
    const json_t *machines = json_object_get(opening->report, "removals");
    for (size_t i = 0; i < json_array_size(machines); i++) {
        json_add(
            opening->notes,
            json_sprintf("The restore may have brought back orders of %s that retention had "
                         "removed. Retention removes them again after `timeouts resume`, except "
                         "live orders, and those under a hold or a longer `keep`. These keep their "
                         "personal data, so repeat each erasure request that had found no order.",
                         json_string_value(json_array_get(machines, i))));
    }
}

void
opening_plan_retention(struct opening *opening)
{
    struct machine_cache cache = {.ctl = opening->ctl};
    const json_t *personal = opening_items(opening, RESTRICTION_PERSONAL, "personal");
    for (size_t i = 0; i < json_array_size(personal); i++) {
        check_marks(opening, &cache, json_array_get(personal, i));
    }
    if (opening->reapplies) {
        json_t *existing = opening_list(opening, "keep.status", json_object(), "holds");
        json_t *wanted = list_wanted(opening, &cache, existing);
        plan_holds(opening, existing, wanted);
        note_removals(opening);
        json_decref(wanted);
        json_decref(existing);
    }
    machine_cache_free(&cache);
}
