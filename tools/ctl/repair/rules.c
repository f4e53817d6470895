/* See rules.h. Thread: main. */
#include "repair/rules.h"

#include "machine/lineage.h"
#include "machine/outline.h"
#include "repair/facts.h"
#include "repair/reads.h"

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
