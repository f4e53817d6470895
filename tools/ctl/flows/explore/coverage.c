/* See coverage.h. A compiled definition has no entries, but *ways* (machine/outline.h). Ways count
 * as one entry if they differ only in the state that they leave. Thread: main. */
#include "flows/explore/coverage.h"

#include "machine/outline.h"
#include "machine/probe.h"
#include "tools/json.h"

struct coverage_entry {
    uint16_t event, rule;
    uint16_t to; /* RECORD_NONE if the order stays in its state. */
    bool is_used;
};

struct coverage_machine {
    struct coverage_machine *next;
    const struct definition *definition;
    bool is_expected;
    struct coverage_entry *entries;
    uint32_t entries_count;
};

struct coverage_refusal {
    struct coverage_refusal *next;
    const struct definition *definition;
    uint16_t event;
    struct trial_refusal effect;
};

void
coverage_free(struct coverage *coverage)
{
    arena_free(&coverage->arena);
}

static struct coverage_entry
entry_of_way(const struct machine *machine, uint32_t number)
{
    const struct machine_way way = machine_way(machine, number);
    return (struct coverage_entry){way.event, probe_way(machine, number).rule,
                                   way.to == way.from ? RECORD_NONE : way.to, false};
}

static struct coverage_entry *
find_entry(const struct coverage_machine *machine, struct coverage_entry wanted)
{
    for (uint32_t i = 0; i < machine->entries_count; i++) {
        struct coverage_entry *entry = &machine->entries[i];
        if (entry->event == wanted.event && entry->rule == wanted.rule && entry->to == wanted.to) {
            return entry;
        }
    }
    return NULL;
}

static struct coverage_machine *
find_or_add_machine(struct coverage *coverage, const struct definition *definition)
{
    struct coverage_machine **link = &coverage->machines;
    while (*link != NULL && (*link)->definition != definition) {
        link = &(*link)->next;
    }
    if (*link == NULL) {
        uint32_t ways = machine_ways_count(definition->machine);
        struct coverage_machine *added = *link = arena_zalloc(&coverage->arena, sizeof *added);
        added->definition = definition;
        added->entries = arena_alloc(&coverage->arena, ways * sizeof *added->entries);
        for (uint32_t way = 0; way < ways; way++) {
            const struct coverage_entry entry = entry_of_way(definition->machine, way);
            if (find_entry(added, entry) == NULL) {
                added->entries[added->entries_count++] = entry;
            }
        }
    }
    return *link;
}

void
coverage_expect(struct coverage *coverage, const struct definition *definition)
{
    find_or_add_machine(coverage, definition)->is_expected = true;
}

static void
add_refusal(struct coverage *coverage, const struct trial_change *change,
            const struct trial_refusal *effect)
{
    struct coverage_refusal **link = &coverage->refusals;
    for (; *link != NULL; link = &(*link)->next) {
        const struct coverage_refusal *known = *link;
        if (known->definition == change->definition && known->event == change->event &&
            known->effect.error == effect->error &&
            bytes_equal(known->effect.event, effect->event)) {
            return;
        }
    }
    *link = arena_alloc(&coverage->arena, sizeof **link);
    **link = (struct coverage_refusal){
        .definition = change->definition,
        .event = change->event,
        .effect = {arena_copy(&coverage->arena, effect->event), effect->error}};
}

void
coverage_add(struct coverage *coverage, const struct trial_result *result)
{
    for (uint32_t i = 0; i < result->changes_count; i++) {
        const struct trial_change *change = &result->changes[i];
        const struct coverage_entry used = {change->event, change->rule,
                                            change->to == change->from ? RECORD_NONE : change->to,
                                            true};
        struct coverage_entry *entry =
            find_entry(find_or_add_machine(coverage, change->definition), used);
        if (entry != NULL) { /* A creation has no entry. */
            entry->is_used = true;
        }
        for (uint32_t n = 0; n < change->refusals_count; n++) {
            add_refusal(coverage, change, &change->refusals[n]);
        }
    }
}

static json_t *
json_of_event(const struct definition *definition, uint16_t event)
{
    json_t *object = json_object();
    json_set(object, "machine", json_bytes(machine_name(definition->machine)));
    json_set(object, "event", json_bytes(definition_event_name(definition, event)));
    return object;
}

static json_t *
json_of_entry(const struct coverage_machine *covered, const struct coverage_entry *entry)
{
    const struct machine *machine = covered->definition->machine;
    json_t *object = json_of_event(covered->definition, entry->event), *from = json_array();
    struct bytes when = BYTES_NONE;
    for (uint32_t way = 0; way < machine_ways_count(machine); way++) {
        if (find_entry(covered, entry_of_way(machine, way)) == entry) {
            json_add(from, json_bytes(machine_state_name(machine, machine_way(machine, way).from)));
            when = probe_way(machine, way).when_text;
        }
    }
    json_set(object, "from", from);
    if (when.size > 0) {
        json_set(object, "when", json_bytes(when));
    }
    return object;
}

json_t *
coverage_unused(const struct coverage *coverage)
{
    json_t *list = json_array();
    for (const struct coverage_machine *one = coverage->machines; one != NULL; one = one->next) {
        for (uint32_t i = 0; one->is_expected && i < one->entries_count; i++) {
            if (!one->entries[i].is_used) {
                json_add(list, json_of_entry(one, &one->entries[i]));
            }
        }
    }
    return list;
}

json_t *
coverage_refused(const struct coverage *coverage)
{
    json_t *list = json_array();
    for (const struct coverage_refusal *one = coverage->refusals; one != NULL; one = one->next) {
        json_t *object = json_of_event(one->definition, one->event);
        json_set(object, "effect", json_bytes(one->effect.event));
        json_set(object, "code", json_text(error_code(one->effect.error)));
        json_add(list, object);
    }
    return list;
}
