/*
 * See lineage_compare() in machine/lineage.h. Thread: any; pure.
 *
 * Each keyword of a part is reduced to a hash. The hashes use the last names of states and
 * attributes, and sets are added up, so a rename changes none of them.
 */
#include "common/hash.h"
#include "language/expression.h"
#include "machine/outline.h"
#include "versions/aliases.h"
#include "versions/calendars.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { KEYWORDS_MAX = 12, DIFFERENCE_SIZE = 1024 };

struct side {
    const struct machine *machine, *latest;
};

struct keyword_hashes {
    uint64_t of[KEYWORDS_MAX];
};

/* -- Hashes ------------------------------------------------------------------------------------ */

static uint64_t
mix(uint64_t first, uint64_t second)
{
    const uint64_t both[] = {first, second};
    return hash_xxh64(bytes_make(both, sizeof both));
}

static uint64_t
hash_part(struct side side, enum lineage_part part, uint16_t index)
{
    return hash_xxh64(lineage_last_name(side.latest, part, part_name(side.machine, part, index)));
}

static uint64_t
hash_attribute(struct side side, uint16_t attribute)
{
    return hash_part(side, LINEAGE_ATTRIBUTE, attribute);
}

static uint64_t
hash_attributes(struct side side, const struct attribute_set *set)
{
    uint64_t sum = 0;
    for (uint16_t i = 0; i < machine_attribute_count(side.machine); i++) {
        sum += set_contains(set, i) ? hash_attribute(side, i) : 0;
    }
    return sum;
}

static uint64_t
hash_kinds(struct side side, uint32_t kinds)
{
    uint64_t sum = 0;
    for (uint16_t i = 0; i < machine_kind_count(side.machine); i++) {
        sum += (kinds >> i & 1U) != 0 ? hash_xxh64(machine_kind_name(side.machine, i)) : 0;
    }
    return sum;
}

static uint64_t
hash_texts(struct side side, uint32_t first, uint32_t count)
{
    uint64_t sum = 0;
    for (uint32_t i = first; i < first + count; i++) {
        sum += hash_xxh64(side.machine->definition.texts[i]);
    }
    return sum;
}

static uint64_t
hash_code(struct side side, struct bytes code)
{
    uint64_t hash = 0;
    for (struct cursor cursor = cursor_of(code); code.size > 0 && !cursor_done(&cursor);) {
        uint8_t operation = cursor_u8(&cursor);
        hash = mix(hash, operation);
        switch (expression_properties(operation)->argument) {
        case ARGUMENT_NONE:
            break;
        case ARGUMENT_ATTRIBUTE:
            hash = mix(hash, hash_attribute(side, cursor_u8(&cursor)));
            break;
        case ARGUMENT_LE64:
            hash = mix(hash, cursor_le64(&cursor));
            break;
        case ARGUMENT_BYTES16:
            hash = mix(hash, hash_xxh64(cursor_bytes16(&cursor)));
            break;
        }
    }
    return hash;
}

static uint64_t
hash_bound(struct side side, const struct definition_bound *bound)
{
    return mix(bound->kind, bound->kind == BOUND_ATTRIBUTE ? hash_attribute(side, bound->attribute)
                            : bound->kind == BOUND_NUMBER
                                ? hash_xxh64(bytes_make(&bound->number, sizeof bound->number))
                                : (uint64_t)bound->integer);
}

/* -- The keywords of each part ----------------------------------------------------------------- */

static const char *const machine_keywords[] = {"description", "initial",   "acyclic", "keep",
                                               "forget",      "resources", "owners",  NULL};

static struct keyword_hashes
hash_heading(struct side side)
{
    const struct definition *all = &side.machine->definition;
    uint64_t resources = 0;
    uint64_t owners = 0;
    for (uint16_t i = 0; i < all->kinds_count; i++) {
        resources += all->kinds[i].used ? mix(hash_xxh64(all->kinds[i].name),
                                              hash_attribute(side, all->kinds[i].attribute))
                                        : 0;
    }
    for (uint8_t i = 0; i < all->owners_count; i++) {
        const struct definition_owner *owner = &all->owners[i];
        uint64_t is = owner->attribute == OWNER_IS_ID ? 0 : hash_attribute(side, owner->attribute);
        owners += mix(hash_xxh64(owner->role), mix(is, hash_attributes(side, &owner->sees)));
    }
    return (struct keyword_hashes){
        {hash_xxh64(all->description), hash_part(side, LINEAGE_STATE, all->initial), all->acyclic,
         (uint64_t)all->keep_us, (uint64_t)all->forget_us, resources, owners}};
}

static const char *const attribute_keywords[] = {"type",   "values",  "required", "immutable",
                                                 "unique", "indexed", "personal", "min",
                                                 "max",    "money",   NULL};

static struct keyword_hashes
hash_declaration(struct side side, uint16_t attribute)
{
    const struct definition_attribute *one = &side.machine->definition.attributes[attribute];
    return (struct keyword_hashes){
        {one->type, hash_texts(side, one->values, one->values_count), one->required, one->immutable,
         one->unique, mix(one->indexed, one->loose), one->personal, hash_bound(side, &one->min),
         hash_bound(side, &one->max),
         one->money.data == NULL
             ? 0
             : hash_xxh64(lineage_last_name(side.latest, LINEAGE_ATTRIBUTE, one->money))}};
}

static const char *const state_keywords[] = {"final", "has", "holds", "timeout", NULL};
enum { STATE_TIMEOUT = 3 };

static struct keyword_hashes
hash_state(struct side side, uint16_t state)
{
    const struct definition_state *one = &side.machine->definition.states[state];
    uint64_t timeouts = 0;
    for (uint8_t i = 0; i < one->timeouts_count; i++) {
        const struct definition_timeout *timeout = &one->timeouts[i];
        uint64_t time =
            mix((uint64_t)timeout->us, timeout->at ? hash_attribute(side, timeout->attribute) : 0);
        timeouts += mix(time, hash_xxh64(machine_event_name(side.machine, timeout->event)));
    }
    return (struct keyword_hashes){
        {one->final, hash_attributes(side, &one->has), hash_kinds(side, one->holds), timeouts}};
}

static const char *const event_keywords[] = {"from",    "to",      "when",   "requires",
                                             "accepts", "set",     "spends", "supplies",
                                             "then",    "restart", "roles",  NULL};

static uint64_t
hash_effects(struct side side, const struct definition_rule *rule)
{
    const struct definition *all = &side.machine->definition;
    uint64_t hash = 0;
    for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
        const struct definition_effect *effect = &all->effects[i];
        hash = mix(mix(hash, mix(effect->optional, effect->creates)),
                   mix(hash_attribute(side, effect->attribute), hash_xxh64(effect->name)));
        for (uint32_t k = effect->withs; k < effect->withs + effect->withs_count; k++) {
            hash += mix(hash_xxh64(all->withs[k].name), hash_code(side, all->withs[k].value));
        }
    }
    return hash;
}

/* Adds one entry of an event. `place` identifies its state, and its position among the entries for
 * that state. */
static void
add_entry(struct side side, uint64_t place, uint16_t to, uint16_t index,
          struct keyword_hashes *sums)
{
    const struct definition *all = &side.machine->definition;
    const struct definition_rule *rule = &all->rules[index];
    uint64_t sets = 0;
    uint64_t supplies = 0;
    for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
        sets +=
            mix(hash_attribute(side, all->sets[i].attribute), hash_code(side, all->sets[i].value));
    }
    for (uint32_t i = rule->supplies; i < rule->supplies + rule->supplies_count; i++) {
        const struct definition_supply *supply = &all->supplies[i];
        supplies += mix(hash_kinds(side, 1U << supply->kind) + supply->how,
                        hash_attribute(side, supply->attribute));
    }
    const struct keyword_hashes own = {
        {0, hash_part(side, LINEAGE_STATE, to), hash_code(side, rule->when),
         hash_attributes(side, &rule->requires),
         hash_attributes(side, &rule->accepts) + rule->accepts_given, sets,
         hash_kinds(side, rule->spends), supplies, hash_effects(side, rule), rule->restart,
         hash_texts(side, rule->roles, rule->roles_count) + rule->roles_given}};
    for (uint32_t i = 0; i < KEYWORDS_MAX; i++) {
        sums->of[i] += own.of[i] == 0 ? 0 : mix(place, own.of[i]);
    }
}

/* The entries for a state in which `other` does not accept the event count only under `from`. */
static struct keyword_hashes
hash_event(struct side side, uint16_t event, const struct machine *other, uint16_t other_event)
{
    const struct definition *all = &side.machine->definition;
    struct keyword_hashes sums = {{0}};
    for (uint16_t state = 0; state < all->states_count; state++) {
        const struct definition_edge *edge = machine_edge(side.machine, state, event);
        const struct definition_edge *end = all->edges + side.machine->first_edge[state + 1];
        int32_t same = lineage_find(side.latest, LINEAGE_STATE, other, all->states[state].name);
        bool is_shared = same >= 0 && machine_accepts(other, (uint16_t)same, other_event);
        uint64_t place = hash_part(side, LINEAGE_STATE, state);
        sums.of[0] += edge != NULL ? place : 0;
        for (; is_shared && edge != NULL && edge < end && edge->event == event; edge++) {
            add_entry(side, place++, edge->to, edge->rule, &sums);
        }
    }
    return sums;
}

static struct keyword_hashes
hash_creations(struct side side)
{
    const struct definition *all = &side.machine->definition;
    struct keyword_hashes sums = {{0}};
    for (uint16_t i = 0; i < all->creations_count; i++) {
        add_entry(side, i, all->creations[i].to, all->creations[i].rule, &sums);
    }
    return sums;
}

/* -- Lines ------------------------------------------------------------------------------------- */

struct comparison {
    struct side from, to;
    lineage_difference_fn *report;
    void *context;
    char line[DIFFERENCE_SIZE];
};

static __attribute__((format(printf, 2, 3))) void
add_words(struct comparison *comparison, const char *format, ...)
{
    size_t size = strlen(comparison->line);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(comparison->line + size, sizeof comparison->line - size, format, arguments);
    va_end(arguments);
}

static void
end_line(struct comparison *comparison)
{
    if (comparison->line[0] != '\0') {
        comparison->report(comparison->context, bytes_text(comparison->line));
        comparison->line[0] = '\0';
    }
}

static void
add_keywords(struct comparison *comparison, const char *part, struct bytes name,
             const char *const *keywords, struct keyword_hashes from, struct keyword_hashes to)
{
    for (uint32_t i = 0; keywords[i] != NULL; i++) {
        if (from.of[i] != to.of[i] && comparison->line[0] == '\0') {
            add_words(comparison, "~ %s %.*s: %s", part, BYTES_FORMAT(name), keywords[i]);
        } else if (from.of[i] != to.of[i]) {
            add_words(comparison, ", %s", keywords[i]);
        }
    }
}

static void
add_timeouts(struct comparison *comparison, const struct machine *machine, uint16_t state)
{
    uint32_t count = machine_timeouts_count(machine, state);
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_time time = machine_timeout_text(machine, state, i);
        struct bytes event = machine_event_name(machine, machine_timeout(machine, state, i).event);
        add_words(comparison, "%s%.*s %s %s", i == 0 ? "" : " and ", BYTES_FORMAT(event),
                  time.at ? "at" : "after", time.text);
    }
    add_words(comparison, "%s", count == 0 ? "none" : "");
}

static void
compare_state(struct comparison *comparison, uint16_t old, uint16_t state)
{
    const struct keyword_hashes from = hash_state(comparison->from, old);
    const struct keyword_hashes to = hash_state(comparison->to, state);
    add_keywords(comparison, "state", machine_state_name(comparison->to.machine, state),
                 state_keywords, from, to);
    if (from.of[STATE_TIMEOUT] != to.of[STATE_TIMEOUT]) {
        add_words(comparison, " (");
        add_timeouts(comparison, comparison->to.machine, state);
        add_words(comparison, ", was ");
        add_timeouts(comparison, comparison->from.machine, old);
        add_words(comparison, ")");
    }
}

static void
compare_parts(struct comparison *comparison, enum lineage_part part, const char *word)
{
    const struct machine *from = comparison->from.machine;
    const struct machine *to = comparison->to.machine;
    for (uint16_t i = 0; i < part_count(from, part); i++) {
        if (lineage_find(to, part, to, part_name(from, part, i)) < 0) {
            add_words(comparison, "- %s %.*s", word, BYTES_FORMAT(part_name(from, part, i)));
            end_line(comparison);
        }
    }
    for (uint16_t i = 0; i < part_count(to, part); i++) {
        struct bytes name = part_name(to, part, i);
        int32_t old = lineage_find(to, part, from, name);
        if (old >= 0 && part_find(from, part, name) < 0) {
            add_words(comparison, "~ %s %.*s: renamed from %.*s", word, BYTES_FORMAT(name),
                      BYTES_FORMAT(part_name(from, part, (uint16_t)old)));
        }
        if (old < 0) {
            add_words(comparison, "+ %s %.*s", word, BYTES_FORMAT(name));
        } else if (part == LINEAGE_STATE) {
            compare_state(comparison, (uint16_t)old, i);
        } else {
            add_keywords(comparison, word, name, attribute_keywords,
                         hash_declaration(comparison->from, (uint16_t)old),
                         hash_declaration(comparison->to, i));
        }
        end_line(comparison);
    }
}

static void
compare_events(struct comparison *comparison)
{
    const struct machine *from = comparison->from.machine;
    const struct machine *to = comparison->to.machine;
    add_keywords(comparison, "event", bytes_text(EVENT_RESERVED), event_keywords,
                 hash_creations(comparison->from), hash_creations(comparison->to));
    end_line(comparison);
    for (uint16_t i = 0; i < machine_event_count(from); i++) {
        if (machine_event_find(to, machine_event_name(from, i)) < 0) {
            add_words(comparison, "- event %.*s", BYTES_FORMAT(machine_event_name(from, i)));
            end_line(comparison);
        }
    }
    for (uint16_t i = 0; i < machine_event_count(to); i++) {
        struct bytes name = machine_event_name(to, i);
        int32_t old = machine_event_find(from, name);
        if (old < 0) {
            add_words(comparison, "+ event %.*s", BYTES_FORMAT(name));
        } else {
            add_keywords(comparison, "event", name, event_keywords,
                         hash_event(comparison->from, (uint16_t)old, to, i),
                         hash_event(comparison->to, i, from, (uint16_t)old));
        }
        end_line(comparison);
    }
}

static void
compare_calendars(struct comparison *comparison)
{
    static const char *const keywords[] = {"zone", "closed", NULL};
    const struct definition *from = &comparison->from.machine->definition;
    const struct definition *to = &comparison->to.machine->definition;
    uint64_t unused = 0;
    for (uint16_t i = 0; i < from->calendars_count; i++) {
        if (definition_find_calendar(to, from->calendars[i].name) == NULL) {
            add_words(comparison, "- calendar %.*s", BYTES_FORMAT(from->calendars[i].name));
            end_line(comparison);
        }
    }
    for (uint16_t i = 0; i < to->calendars_count; i++) {
        const struct definition_calendar *now = &to->calendars[i];
        const struct definition_calendar *old = definition_find_calendar(from, now->name);
        if (old == NULL) {
            add_words(comparison, "+ calendar %.*s", BYTES_FORMAT(now->name));
        } else {
            const struct keyword_hashes differences = {
                {!calendars_share_zone(old, now, &unused), !calendars_close_alike(old, now)}};
            add_keywords(comparison, "calendar", now->name, keywords, (struct keyword_hashes){{0}},
                         differences);
        }
        end_line(comparison);
    }
}

static void
list_steps(struct comparison *comparison, const struct machine *version)
{
    const struct definition_migration *migration = version->definition.migration;
    if (migration != NULL && migration->replaces != 0) {
        add_words(comparison, "+ migrate: replaces version %u", migration->replaces);
        end_line(comparison);
    }
    for (uint32_t i = 0; migration != NULL && i < migration->states.count; i++) {
        const struct definition_mapping *mapping = &migration->states.items[i];
        if (is_late_name(version, LINEAGE_STATE, mapping->old)) {
            add_words(comparison, "+ migrate: move %.*s to %.*s", BYTES_FORMAT(mapping->old),
                      BYTES_FORMAT(machine_state_name(version, mapping->to)));
            end_line(comparison);
        }
    }
    for (uint16_t i = 0; migration != NULL && i < machine_attribute_count(version); i++) {
        if (lineage_late_source(version, i).data != NULL) {
            add_words(comparison, "+ migrate: move %.*s to %.*s",
                      BYTES_FORMAT(lineage_late_source(version, i)),
                      BYTES_FORMAT(machine_attribute_name(version, i)));
            end_line(comparison);
        }
        if (migration->values[i].count > 0) {
            add_words(comparison, "+ migrate: values %.*s",
                      BYTES_FORMAT(machine_attribute_name(version, i)));
            end_line(comparison);
        }
        if (migration->sets[i].size > 0 || migration->defaults[i].size > 0) {
            add_words(comparison, "+ migrate: %s %.*s",
                      migration->sets[i].size > 0 ? "set" : "default",
                      BYTES_FORMAT(machine_attribute_name(version, i)));
            end_line(comparison);
        }
    }
}

void
lineage_compare(const struct machine *from, const struct machine *to, lineage_difference_fn *report,
                void *context)
{
    struct comparison comparison = {{from, to}, {to, to}, report, context, ""};
    add_keywords(&comparison, "machine", machine_name(to), machine_keywords,
                 hash_heading(comparison.from), hash_heading(comparison.to));
    end_line(&comparison);
    compare_calendars(&comparison);
    compare_parts(&comparison, LINEAGE_ATTRIBUTE, "attribute");
    compare_parts(&comparison, LINEAGE_STATE, "state");
    compare_events(&comparison);
    for (; to != from; to = to->before) {
        list_steps(&comparison, to);
    }
}
