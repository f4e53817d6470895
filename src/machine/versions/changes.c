/*
 * See machine/changes.h. Thread: any; pure.
 *
 * Each part of the old version must have the same excerpt in the new one. So renames and new parts
 * are safe, and the comments that begin with "Safe" are the rest of the safe list. Each needs a row
 * in tests/unit/apply/mutations.h, or for calendars in tests/unit/machine/calendars_test.c.
 */
#include "machine/changes.h"

#include "language/code.h"
#include "machine/lineage.h"
#include "machine/replaces.h"
#include "machine/rules.h"
#include "machine/translate.h"
#include "versions/calendars.h"
#include "versions/excerpt.h"

/* The charges for each edge or enum value, and for each version between the two. */
enum { LOOKUP_COST = 8, STEPS_COST = 1024 };

static const char changed[] = "has changed";
static const char removed[] = "is removed";

struct version_pair {
    const struct machine *from, *to;
    struct excerpts olds, news;
    const uint64_t *old_rules, *new_rules; /* The hashes of their excerpts. */
    struct unsafe_changes *changes;
};

static void
open_version(struct excerpts *excerpts, const struct machine *version, const struct machine *from)
{
    struct definition *heading = &excerpts->heading;
    excerpts_open(excerpts, version, from);
    /* Safe: these decide nothing about an existing order. */
    heading->description = BYTES_NONE;
    heading->acyclic = false;
    heading->initial = 0;                         /* See keeps_creations(). */
    heading->keep = heading->forget = BYTES_NONE; /* See changes_affect_retention(). */
}

static void
add_unsafe(struct version_pair *pair, const char *part, struct bytes name, const char *how)
{
    struct unsafe_changes *changes = pair->changes;
    if (changes->count < UNSAFE_CHANGES_MAX) {
        changes->of[changes->count++] = (struct unsafe_change){part, name, how};
    }
}

/* -- Attributes, kinds, states and calendars --------------------------------------------------- */

static bool
keeps_attribute(struct version_pair *pair, struct definition_attribute old,
                struct definition_attribute now)
{
    /* Safe: a new enum value. */
    for (uint32_t i = old.values; i < old.values + old.values_count; i++) {
        pair->changes->cost += LOOKUP_COST;
        if (!definition_has_value(&pair->to->definition, &now, pair->from->definition.texts[i])) {
            return false;
        }
    }
    old.values_count = now.values_count = 0;
    /* Safe: a new index, except that it limits the size of a list. */
    old.indexed = old.indexed || (now.indexed && now.type != MACHINE_LIST);
    old.personal = now.personal = false; /* See changes_affect_retention(). */
    return excerpt_attribute(&pair->olds, old) == excerpt_attribute(&pair->news, now);
}

static bool
is_sent_with_events(const struct version_pair *pair, uint16_t old)
{
    const struct definition *from = &pair->from->definition;
    pair->changes->cost += from->rules_count;
    for (uint16_t i = 0; i < from->rules_count; i++) {
        const struct definition_rule *rule = &from->rules[i];
        if (set_contains(&rule->requires, old) || set_contains(&rule->accepts, old)) {
            return true;
        }
    }
    return false;
}

/* Reports whether a migrated order would reject a name that it now accepts for the attribute. A
 * `set` or `drop` stops the translation of a rename, even one in a much earlier version. */
static bool
loses_a_name(const struct version_pair *pair, uint16_t old, struct bytes own)
{
    const struct machine *to = pair->to;
    for (struct bytes name = lineage_next_name(to, LINEAGE_ATTRIBUTE, own); !bytes_equal(name, own);
         name = lineage_next_name(to, LINEAGE_ATTRIBUTE, name)) {
        for (const struct machine *version = to; version != NULL; version = version->before) {
            pair->changes->cost += LOOKUP_COST;
        }
        if (translate_name(to, to, name) < 0 && translate_name(to, pair->from, name) >= 0) {
            return is_sent_with_events(pair, old);
        }
    }
    return false;
}

/* Safe: a removed attribute that nothing refers to. An order with a value has its own hazard. */
static void
diff_attributes(struct version_pair *pair)
{
    for (uint16_t i = 0; i < machine_attribute_count(pair->to); i++) {
        const struct definition_attribute *now = &pair->to->definition.attributes[i];
        int32_t old = pair->news.attributes[i];
        if (old < 0 && now->required) {
            add_unsafe(pair, "attribute", now->name, "is new and required");
        } else if (old >= 0 &&
                   !keeps_attribute(pair, pair->from->definition.attributes[old], *now)) {
            add_unsafe(pair, "attribute", now->name, changed);
        } else if (old >= 0 && loses_a_name(pair, (uint16_t)old, now->name)) {
            add_unsafe(pair, "attribute", now->name, "is rejected under its old name");
        }
    }
}

/* Safe: a kind that orders only supplied is listed under `resources`, for a new state to hold. */
static bool
keeps_kind(struct version_pair *pair, struct definition_kind old, struct definition_kind now)
{
    now.used = now.used && old.used;
    return excerpt_kind(&pair->olds, old) == excerpt_kind(&pair->news, now);
}

/* `first_of` chooses a value that is free in every kind that the attribute names, held or not. */
static bool
restricts_choices(const struct version_pair *pair, const struct definition_kind *now)
{
    int32_t attribute = now->used ? pair->news.attributes[now->attribute] : -1;
    bool names_others = false;
    for (int32_t old = -1;
         attribute >= 0 && machine_names_resource(pair->from, (uint16_t)attribute, &old);) {
        if (bytes_equal(machine_kind_name(pair->from, (uint16_t)old), now->name)) {
            return false;
        }
        names_others = true;
    }
    return names_others;
}

static void
diff_kinds(struct version_pair *pair)
{
    const struct definition *to = &pair->to->definition;
    for (uint16_t i = 0; i < to->kinds_count; i++) {
        if (restricts_choices(pair, &to->kinds[i])) {
            add_unsafe(pair, "resource kind", to->kinds[i].name, "is added to an attribute");
        }
    }
    for (uint16_t i = 0; i < pair->from->definition.kinds_count; i++) {
        const struct definition_kind *old = &pair->from->definition.kinds[i];
        int32_t now = definition_find(to->kinds, to->kinds_count, sizeof *old, old->name);
        if (now < 0 || !keeps_kind(pair, *old, to->kinds[now])) {
            add_unsafe(pair, "resource kind", old->name, now < 0 ? removed : changed);
        }
    }
}

static int32_t
new_state(const struct version_pair *pair, uint16_t old)
{
    return lineage_find(pair->to, LINEAGE_STATE, pair->to, machine_state_name(pair->from, old));
}

static void
diff_states(struct version_pair *pair)
{
    for (uint16_t i = 0; i < machine_state_count(pair->from); i++) {
        const struct definition_state *old = &pair->from->definition.states[i];
        int32_t now = new_state(pair, i);
        if (now < 0 || excerpt_state(&pair->olds, *old) !=
                           excerpt_state(&pair->news, pair->to->definition.states[now])) {
            add_unsafe(pair, "state", old->name, now < 0 ? removed : changed);
        }
    }
}

/* Safe: a removed calendar. If a rule used it, that rule or its enum has changed too. */
static void
diff_calendars(struct version_pair *pair)
{
    for (uint16_t i = 0; i < pair->from->definition.calendars_count; i++) {
        const struct definition_calendar *old = &pair->from->definition.calendars[i];
        const struct definition_calendar *now =
            definition_find_calendar(&pair->to->definition, old->name);
        pair->changes->cost += LOOKUP_COST + old->holidays.size;
        if (now != NULL && !calendars_share_zone(old, now, &pair->changes->cost)) {
            add_unsafe(pair, "calendar", old->name,
                       bytes_equal(old->zone, now->zone) ? "has other rules from tzdata"
                                                         : "has another zone");
        } else if (now != NULL && !calendars_close_alike(old, now)) {
            add_unsafe(pair, "calendar", old->name, "has other closed days");
        }
    }
}

/* -- Events ------------------------------------------------------------------------------------ */

static const uint64_t *
hash_rules(struct excerpts *excerpts)
{
    const struct definition *all = &excerpts->version->definition;
    uint64_t *hashes = arena_alloc(&excerpts->arena, (all->rules_count + 1U) * sizeof *hashes);
    for (uint16_t i = 0; i < all->rules_count; i++) {
        struct definition_rule rule = all->rules[i];
        /* Safe: an event accepts a new attribute. */
        rule.accepts = excerpt_shared(excerpts, rule.accepts, excerpts->old);
        hashes[i] = excerpt_rule(excerpts, rule);
    }
    return hashes;
}

/* Returns the next edge of the same event out of the same state, or NULL. */
static const struct definition_edge *
next_edge(const struct machine *machine, const struct definition_edge *edge)
{
    const struct definition_edge *end =
        machine->definition.edges + machine->first_edge[edge->from + 1];
    return edge + 1 < end && edge[1].event == edge->event ? edge + 1 : NULL;
}

/* Compares an event in the states that both versions have. */
static bool
keeps_event(const struct version_pair *pair, uint16_t old_event, uint16_t event)
{
    for (uint16_t i = 0; i < machine_state_count(pair->from); i++) {
        int32_t state = new_state(pair, i);
        pair->changes->cost += LOOKUP_COST;
        if (state < 0) {
            continue;
        }
        const struct definition_edge *old = machine_edge(pair->from, i, old_event);
        const struct definition_edge *now = machine_edge(pair->to, (uint16_t)state, event);
        while (old != NULL && now != NULL && new_state(pair, old->to) == now->to &&
               pair->old_rules[old->rule] == pair->new_rules[now->rule]) {
            pair->changes->cost += LOOKUP_COST;
            old = next_edge(pair->from, old);
            now = next_edge(pair->to, now);
        }
        if (old != NULL || now != NULL) {
            return false;
        }
    }
    return true;
}

/* The first state counts, because a live order may create another one and then send it events. */
static bool
keeps_creations(const struct version_pair *pair)
{
    const struct definition *from = &pair->from->definition;
    const struct definition *to = &pair->to->definition;
    bool keeps = from->creations_count == to->creations_count &&
                 new_state(pair, from->initial) == to->initial;
    for (uint16_t i = 0; keeps && i < from->creations_count; i++) {
        keeps = new_state(pair, from->creations[i].to) == to->creations[i].to &&
                pair->old_rules[from->creations[i].rule] == pair->new_rules[to->creations[i].rule];
    }
    return keeps;
}

static void
diff_events(struct version_pair *pair)
{
    pair->old_rules = hash_rules(&pair->olds);
    pair->new_rules = hash_rules(&pair->news);
    if (!keeps_creations(pair)) {
        add_unsafe(pair, "event", bytes_text(EVENT_RESERVED), changed);
    }
    for (uint16_t i = 0; i < machine_event_count(pair->from); i++) {
        struct bytes name = machine_event_name(pair->from, i);
        int32_t now = machine_event_find(pair->to, name);
        if (now < 0 || !keeps_event(pair, i, (uint16_t)now)) {
            add_unsafe(pair, "event", name, now < 0 ? removed : changed);
        }
    }
}

/* -- Steps under `migrate` --------------------------------------------------------------------- */

/* Safe: a value for a new attribute, which no old rule reads. But with another attribute as its
 * bound, that value would restrict the old rules. */
static bool
may_get_value(const struct version_pair *pair, struct bytes name)
{
    int32_t now = lineage_find(pair->to, LINEAGE_ATTRIBUTE, pair->to, name);
    const struct definition_attribute *all = pair->to->definition.attributes;
    return lineage_find(pair->to, LINEAGE_ATTRIBUTE, pair->from, name) < 0 &&
           (now < 0 ||
            (all[now].min.kind != BOUND_ATTRIBUTE && all[now].max.kind != BOUND_ATTRIBUTE));
}

static bool
reads_personal(const struct version_pair *pair, const struct machine *version, struct bytes code)
{
    if (code.size == 0) {
        return false;
    }
    pair->changes->cost += code.size;
    struct attribute_set reads = code_reads(&version->definition, code);
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        if (set_contains(&reads, i) &&
            lineage_is_personal(pair->to, machine_attribute_name(version, i))) {
            return true;
        }
    }
    return false;
}

/* Safe: `states`, `attributes` and `drop`. Unless they only rename, the orders that they
 * affect have their own hazard. */
static void
diff_steps(struct version_pair *pair, const struct machine *version)
{
    struct definition_migration rest = *version->definition.migration;
    const bool skips = replaces_skips(machine_version(pair->from), pair->to, version);
    rest.states.count = rest.attributes.count = rest.drops.count = rest.replaces = 0;
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        struct bytes name = machine_attribute_name(version, i);
        struct bytes late = lineage_late_source(version, i);
        bool writes =
            !skips && rest.defaults[i].size + rest.sets[i].size + rest.values[i].count > 0;
        if (late.data != NULL && lineage_find(pair->to, LINEAGE_ATTRIBUTE, pair->from, late) >= 0) {
            add_unsafe(pair, "attribute", late, "is renamed late");
        } else if (writes && !may_get_value(pair, name)) {
            add_unsafe(pair, "attribute", name, "gets other values under `migrate`");
        } else if (writes && !lineage_is_personal(pair->to, name) &&
                   (reads_personal(pair, version, rest.defaults[i]) ||
                    reads_personal(pair, version, rest.sets[i]))) {
            add_unsafe(pair, "attribute", name, "would keep personal data");
        }
        rest.defaults[i] = rest.sets[i] = BYTES_NONE;
        rest.values[i].count = 0;
    }
    if (!definition_migration_is_empty(&rest)) {
        add_unsafe(pair, "section", bytes_text("migrate"), "has another step");
    }
}

void
changes_find(struct unsafe_changes *changes, const struct machine *from, const struct machine *to)
{
    if (changes->from == from && changes->to == to) {
        return;
    }
    *changes = (struct unsafe_changes){.from = from, .to = to};
    struct version_pair pair = {.from = from, .to = to, .changes = changes};
    open_version(&pair.olds, from, from);
    open_version(&pair.news, to, from);
    if (excerpt_heading(&pair.olds) != excerpt_heading(&pair.news)) {
        add_unsafe(&pair, "machine", machine_name(to), changed);
    }
    diff_attributes(&pair);
    diff_kinds(&pair);
    diff_states(&pair);
    diff_calendars(&pair);
    diff_events(&pair);
    for (const struct machine *version = to; version != from; version = version->before) {
        if (lineage_has_migration(version)) {
            changes->cost += STEPS_COST;
            diff_steps(&pair, version);
        }
    }
    changes->cost += pair.olds.cost + pair.news.cost;
    excerpts_close(&pair.olds);
    excerpts_close(&pair.news);
}

/* -- Changes that apply with the upload -------------------------------------------------------- */

static uint64_t
hash_owner(const struct machine *version, uint8_t index, const struct machine *from)
{
    struct definition_owner owner = version->definition.owners[index];
    struct excerpts excerpts;
    open_version(&excerpts, version, from);
    /* Safe: `sees` gains an attribute that no existing order has, whatever its version. */
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        struct bytes name = machine_attribute_name(version, i);
        const struct machine *old = from;
        while (old != NULL && lineage_find(version, LINEAGE_ATTRIBUTE, old, name) < 0) {
            old = old->before;
        }
        if (old == NULL) {
            set_remove(&owner.sees, i);
        }
    }
    uint64_t hash = excerpt_owner(&excerpts, owner);
    excerpts_close(&excerpts);
    return hash;
}

bool
changes_affect_owners(const struct machine *from, const struct machine *to)
{
    bool differs = from->definition.owners_count != to->definition.owners_count;
    for (uint8_t i = 0; !differs && i < from->definition.owners_count; i++) {
        differs = !bytes_equal(from->definition.owners[i].role, to->definition.owners[i].role) ||
                  hash_owner(from, i, from) != hash_owner(to, i, from);
    }
    return differs;
}

bool
changes_affect_retention(const struct machine *from, const struct machine *to)
{
    bool differs = from->definition.keep_us != to->definition.keep_us ||
                   from->definition.forget_us != to->definition.forget_us;
    for (uint16_t i = 0; !differs && i < machine_attribute_count(from); i++) {
        struct bytes name = machine_attribute_name(from, i);
        differs = lineage_is_personal(from, name) != lineage_is_personal(to, name);
    }
    return differs;
}
