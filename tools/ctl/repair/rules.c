/* See rules.h. Thread: main. */
#include "repair/rules.h"

#include "machine/events.h"
#include "machine/lineage.h"
#include "machine/outline.h"
#include "machine/owners.h"
#include "machine/probe.h"
#include "machine/rules.h"
#include "repair/facts.h"
#include "repair/reads.h"

struct reader_search {
    const struct machine *machine;
    uint16_t from, event, attribute;
    const struct declared_effect *effect; /* NULL while the event's own `set` is examined. */
    bool is_found;
};

static bool
code_reads_attribute(struct bytes code, uint16_t attribute)
{
    if (code.size == 0) {
        return false;
    }
    const struct probe_terms terms = probe_terms(code, NULL);
    return terms.reads[attribute] || terms.tests[attribute];
}

/* An assignment does not name its event, so it counts for each event that has the same target. */
static void
check_assignment(void *context, const struct probe_assignment *assignment)
{
    struct reader_search *search = context;
    const struct bytes receiver =
        assignment->event.data != NULL ? assignment->event : assignment->machine;
    bool belongs = false;
    if (search->effect != NULL) {
        belongs = receiver.data != NULL && bytes_equal(receiver, search->effect->name);
    } else if (receiver.data == NULL) {
        const int32_t target = machine_attribute_find(search->machine, assignment->target);
        belongs = machine_event_sets(search->machine, search->event, (uint16_t)target);
    }
    search->is_found |= belongs && code_reads_attribute(assignment->code, search->attribute);
}

static void
check_effect(void *context, const struct declared_effect *effect)
{
    struct reader_search *search = context;
    search->is_found |= effect->attribute == search->attribute;
    search->effect = effect;
    probe_each_assignment(search->machine, check_assignment, search);
    search->effect = NULL;
}

static void
check_conditions_and_timeouts(struct reader_search *search)
{
    const struct machine *machine = search->machine;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        const struct machine_way way = machine_way(machine, i);
        search->is_found |= way.from == search->from && way.event == search->event &&
                            code_reads_attribute(probe_way(machine, i).when, search->attribute);
    }
    for (uint32_t i = 0; i < machine_timeouts_count(machine, search->from); i++) {
        const struct machine_timeout timeout = machine_timeout(machine, search->from, i);
        search->is_found |=
            timeout.event == search->event &&
            bytes_equal(timeout.attribute, machine_attribute_name(machine, search->attribute));
    }
}

/* The `owners` that applied to an event are those of the version that was the latest at its time,
 * which can be any from the order's own version on. */
static bool
is_owner_named_by(const struct repair *run, const struct machine *own, struct bytes role,
                  const char *name)
{
    bool is_named = false;
    for (const struct machine *version = run->latest; version != lineage_before(own);
         version = lineage_before(version)) {
        const int32_t owner = owners_find_role(version, role);
        const int32_t attribute = repair_find_attribute(run, version, name);
        is_named |= owner >= 0 && attribute >= 0 &&
                    bytes_equal(owners_attribute(version, (uint32_t)owner),
                                machine_attribute_name(version, (uint16_t)attribute));
    }
    return is_named;
}

/* Reports whether the attribute can have decided who may send the event. */
static bool
admits_owner(const struct repair *run, const struct reader_search *search, const char *name)
{
    const struct machine *machine = search->machine;
    bool admits = false;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        const struct machine_way way = machine_way(machine, i);
        if (way.from != search->from || way.event != search->event) {
            continue;
        }
        const struct machine_roles roles = machine_way_roles(machine, i);
        for (uint32_t role = 0; role < roles.count; role++) {
            admits |= is_owner_named_by(run, machine, roles.list[role], name);
        }
    }
    return admits;
}

bool
repair_event_reads(const struct repair *run, const json_t *event, const char *name)
{
    const struct machine *machine = repair_definition(run, event);
    const struct bytes event_name = bytes_text(repair_text(event, "event"));
    const int32_t number = machine_event_find(machine, event_name);
    const int32_t from = machine_state_find(machine, bytes_text(repair_text(event, "from")));
    const int32_t attribute = repair_find_attribute(run, machine, name);
    if (number < 0 || from < 0 || attribute < 0) {
        return false;
    }
    struct reader_search search = {.machine = machine,
                                   .from = (uint16_t)from,
                                   .event = (uint16_t)number,
                                   .attribute = (uint16_t)attribute};
    /* An event spends what the order held before it, and shows no resources if that was nothing.
     * Its sender is also checked before it. */
    if (machine_event_books(machine, search.event, search.attribute) ||
        admits_owner(run, &search, name)) {
        return true;
    }
    /* An event that brings a value reads that one, and not the order's. */
    if (repair_value(run, event, name) != NULL &&
        !machine_event_sets(machine, search.event, search.attribute)) {
        return false;
    }
    int32_t kind = -1;
    search.is_found =
        machine_names_resource(machine, search.attribute, &kind) &&
        (json_object_get(event, "resources") != NULL || json_object_get(event, "levels") != NULL);
    check_conditions_and_timeouts(&search);
    probe_each_assignment(machine, check_assignment, &search);
    machine_each_effect(machine, from, event_name, check_effect, &search);
    return search.is_found;
}

bool
repair_event_may_compute(const struct repair *run, const json_t *event, const char *name)
{
    const struct machine *machine = repair_definition(run, event);
    const int32_t number = machine_event_find(machine, bytes_text(repair_text(event, "event")));
    const int32_t attribute = repair_find_attribute(run, machine, name);
    return number >= 0 && attribute >= 0 &&
           machine_event_sets(machine, (uint16_t)number, (uint16_t)attribute);
}

static bool
event_may_set(const struct machine *machine, uint16_t event, uint16_t attribute)
{
    bool is_set = machine_event_sets(machine, event, attribute);
    for (uint32_t i = 0; i < machine_ways_count(machine) && !is_set; i++) {
        is_set = machine_way(machine, i).event == event &&
                 (machine_way_requires(machine, i, attribute) ||
                  machine_way_accepts(machine, i, attribute));
    }
    return is_set;
}

bool
repair_event_may_set_personal(const struct repair *run, const json_t *event)
{
    const struct machine *machine = repair_definition(run, event);
    const int32_t number = machine_event_find(machine, bytes_text(repair_text(event, "event")));
    bool may_set = number < 0; /* An amendment or an erasure. */
    for (uint16_t i = 0; i < machine_attribute_count(machine) && !may_set; i++) {
        may_set = lineage_is_personal(run->latest, machine_attribute_name(machine, i)) &&
                  event_may_set(machine, (uint16_t)number, i);
    }
    return may_set;
}
