/* See draft.h: reads the top-level keys of a definition, and the names of its attributes, states
 * and events. Thread: any. */
#include "read.h"

#include <stdlib.h>

#include "common/source.h"
#include "quantity.h"

enum { TOP_MACHINE, TOP_VERSION, TOP_DESCRIPTION, TOP_INITIAL, TOP_ACYCLIC, TOP_ATTRIBUTES };
enum {
    TOP_RESOURCES = TOP_ATTRIBUTES + 1,
    TOP_STATES,
    TOP_EVENTS,
    TOP_KEEP,
    TOP_FORGET,
    TOP_OWNERS,
    TOP_MIGRATE,
    TOP_CALENDARS,
    TOP_WORDS
};
static const struct vocabulary top_vocabulary = {
    "a definition",
    {"machine", "version", "description", "initial", "acyclic", "attributes", "resources", "states",
     "events", "keep", "forget", "owners", "migrate", "calendars"}};

uint32_t
read_version_number(const struct node *value)
{
    uint64_t version = 0;
    bool valid = value->kind == NODE_TEXT && value->text.size > 0 && value->text.size <= 10 &&
                 value->text.data[0] != '0'; /* Quotes are allowed: some programs add them. */
    for (size_t i = 0; valid && i < value->text.size; i++) {
        valid = value->text.data[i] >= '0' && value->text.data[i] <= '9';
        version = version * 10 + (uint64_t)(value->text.data[i] - '0');
    }
    return valid && version <= DEFINITION_VERSION_MAX ? (uint32_t)version : 0;
}

static void
read_version(struct draft *draft, struct pair pair)
{
    const struct node *value = pair.value;
    uint32_t version = read_version_number(value);
    if (version == 0) {
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`version` must be a whole number from 1 to 2147483648");
        return;
    }
    draft->definition.version = version;
    draft->version = value;
    source_locate(draft->source, value->at, &draft->definition.line, &draft->definition.column);
}

/* Reads `keep` or `forget`. */
static void
read_period(struct draft *draft, struct pair pair, const char *example, struct bytes *text_out,
            int64_t *us_out)
{
    if (pair.key == NULL) {
        return;
    }
    if (pair.value->kind != NODE_TEXT || !quantity_period(pair.value->text, us_out)) {
        *us_out = 0;
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`%s` must be a duration from 1s to 36500d, such as %s: a whole "
                          "number without leading zeros, and ms, s, m, h, d or w",
                          QUOTE(pair.key->text), example);
        return;
    }
    const struct bytes text = pair.value->text;
    *text_out = quantity_stored_period(draft->arena, text, *us_out);
    if (text.data[text.size - 1] == 'm') {
        DRAFT_HARM(draft, pair.value, MACHINE_MINUTES,
                   "`%s: %s` is in minutes, not months: give months in days, or write "
                   "`%llds` if you mean minutes",
                   QUOTE(pair.key->text), QUOTE(text), (long long)(*us_out / KEEP_US_MIN));
    }
}

/* Checks `forget` against `keep` and the attributes, which must have been read. */
static void
check_forget(struct draft *draft, struct pair forget)
{
    const struct definition *definition = &draft->definition;
    if (definition->forget_us == 0) {
        return;
    }
    if (definition->keep_us != 0 && definition->forget_us >= definition->keep_us) {
        (void)DRAFT_ERROR(draft, forget.value,
                          "`forget` must be shorter than `keep`, which removes the whole order "
                          "after %s: shorten `forget`, or remove it",
                          QUOTE(definition->keep));
    }
    if (!definition_has_personal(definition)) {
        (void)DRAFT_ERROR(draft, forget.key,
                          "`forget` erases personal attributes, but there are none: add `personal: "
                          "true` to an attribute");
    }
}

/* Reads `machine`, `version`, `description`, `acyclic`, `keep` and `forget`. */
static void
read_heading(struct draft *draft, const struct pair *pairs)
{
    struct definition *definition = &draft->definition;
    struct pair machine = pairs[TOP_MACHINE], description = pairs[TOP_DESCRIPTION];
    (void)read_name(draft, machine.value, read_blame(machine), "`machine`");
    read_version(draft, pairs[TOP_VERSION]);
    read_boolean(draft, pairs[TOP_ACYCLIC], &definition->acyclic);
    read_period(draft, pairs[TOP_KEEP], "400d", &definition->keep, &definition->keep_us);
    read_period(draft, pairs[TOP_FORGET], "90d", &definition->forget, &definition->forget_us);
    definition->name = machine.value->text;
    definition->description = bytes_make("", 0);
    if (description.key != NULL) {
        if (description.value->kind != NODE_TEXT) {
            (void)DRAFT_ERROR(draft, description.value,
                              "`description` must be a string: put quotes around it");
        }
        definition->description = description.value->text;
    }
}

/* -- Names ----------------------------------------------------------------------------------- */

/* Returns whether `key` is a new name: not one of the first `count` in `names`. If it is new but
 * not a valid name, adds an error and still returns true, so that references to it cause no further
 * errors. */
static bool
check_new_name(struct draft *draft, const struct draft_names *names, uint32_t count,
               const struct node *key, const char *what)
{
    (void)read_name(draft, key, key, what);
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(names->sorted[i].name, key->text)) {
            return DRAFT_ERROR(draft, key, "duplicate key `%s`: keep one of them%s",
                               QUOTE(key->text),
                               names == &draft->events ? ", with both entries in a list" : "");
        }
    }
    return true;
}

/* Reads the keys of a map such as `states`. Returns false if the value is not a map, or has more
 * than `max` keys. */
static bool
read_names(struct draft *draft, struct pair pair, const char *what, uint32_t max,
           struct draft_names *names)
{
    if (pair.key == NULL) {
        return true;
    }
    if (pair.value->kind != NODE_MAP) {
        return DRAFT_ERROR(draft, read_blame(pair), "`%s` must be a map with the name of %s as key",
                           QUOTE(pair.key->text), what);
    }
    uint32_t count = 0;
    names->sorted = arena_zalloc(draft->arena, max * sizeof names->sorted[0]);
    for (const struct node *key = pair.value->first; key != NULL; key = key->next->next) {
        if (count == max) {
            return DRAFT_ERROR(draft, key, "`%s` has too many keys: use at most %u",
                               QUOTE(pair.key->text), max);
        }
        if (check_new_name(draft, names, count, key, what)) {
            names->sorted[count++] = (struct draft_name){key->text, key, key->next};
        }
    }
    qsort(names->sorted, count, sizeof names->sorted[0], bytes_compare_items);
    names->count = (uint16_t)count;
    names->in_source = arena_zalloc(draft->arena, (count + 1) * sizeof names->in_source[0]);
    uint32_t next = 0;
    for (const struct node *key = pair.value->first; key != NULL; key = key->next->next) {
        int32_t index = draft_find(names, key->text);
        QO_ASSERT(index >= 0);
        if (names->sorted[index].key == key) { /* A duplicate key is not in `sorted`. */
            names->in_source[next++] = (uint16_t)index;
        }
    }
    QO_POST(next == count);
    return true;
}

/* Moves `create` from the events to a separate field: it describes the creation of an order, and is
 * not an event between states. */
static void
separate_create(struct draft *draft)
{
    struct draft_names *events = &draft->events;
    int32_t found = draft_find(events, bytes_text(EVENT_RESERVED));
    if (found < 0) {
        return;
    }
    draft->create = events->sorted[found];
    events->count--;
    memmove(&events->sorted[found], &events->sorted[found + 1],
            (size_t)(events->count - found) * sizeof events->sorted[0]);
    uint16_t kept = 0;
    for (uint16_t i = 0; i <= events->count; i++) {
        uint16_t index = events->in_source[i];
        if (index != found) {
            events->in_source[kept++] = (uint16_t)(index - (index > found));
        }
    }
    QO_POST(kept == events->count);
}

/* Reads all names first: any part of a definition may refer to a later one. */
static bool
read_all_names(struct draft *draft, const struct pair *pairs)
{
    struct definition *definition = &draft->definition;
    bool known = read_names(draft, pairs[TOP_ATTRIBUTES], "an attribute",
                            QO_DECLARED_ATTRIBUTES_MAX, &draft->attributes);
    known = read_names(draft, pairs[TOP_STATES], "a state", QO_STATES_MAX, &draft->states) && known;
    known =
        read_names(draft, pairs[TOP_EVENTS], "an event", QO_EVENTS_MAX, &draft->events) && known;
    known = read_names(draft, pairs[TOP_CALENDARS], "a calendar", QO_CALENDARS_MAX,
                       &draft->calendars) &&
            known;
    if (!known) {
        return false;
    }
    separate_create(draft);
    definition->attributes_count = draft->attributes.count;
    definition->states_count = draft->states.count;
    definition->events_count = draft->events.count;
    definition->attributes =
        mem_zalloc(definition->attributes_count * sizeof definition->attributes[0]);
    definition->states = mem_zalloc(definition->states_count * sizeof definition->states[0]);
    definition->events = mem_zalloc(definition->events_count * sizeof definition->events[0]);
    draft->attribute_nodes = arena_zalloc(draft->arena, (definition->attributes_count + 1u) *
                                                            sizeof draft->attribute_nodes[0]);
    draft->state_nodes =
        arena_zalloc(draft->arena, definition->states_count * sizeof draft->state_nodes[0]);
    return true;
}

/* -- The whole definition -------------------------------------------------------------------- */

bool
draft_read(struct draft *draft, const struct node *root)
{
    static const uint32_t needed[] = {TOP_MACHINE, TOP_VERSION, TOP_INITIAL, TOP_STATES,
                                      TOP_EVENTS};
    struct pair pairs[TOP_WORDS];
    if (root->kind != NODE_MAP) {
        return DRAFT_ERROR(draft, root, "a definition is a map that begins with `machine: <name>`");
    }
    words_read(draft, root, &top_vocabulary, TOP_WORDS, pairs);
    if (!words_need_all(draft, root, &top_vocabulary, pairs, needed,
                        sizeof needed / sizeof needed[0])) {
        return false;
    }
    read_heading(draft, pairs);
    if (!read_all_names(draft, pairs)) {
        return false;
    }
    if (!read_index(draft, &draft->states, pairs[TOP_INITIAL].value, read_blame(pairs[TOP_INITIAL]),
                    &draft->definition.initial)) {
        draft->edges_unknown = true;
    }
    for (uint16_t i = 0; i < draft->attributes.count; i++) {
        read_attribute(draft, draft->attributes.in_source[i]);
    }
    check_forget(draft, pairs[TOP_FORGET]);
    definition_compare_enums(&draft->definition);
    read_bounds(draft);
    read_currencies(draft);
    read_calendars(draft);
    read_owners(draft, pairs[TOP_OWNERS]);
    read_resources(draft, pairs[TOP_RESOURCES]);
    for (uint16_t i = 0; i < draft->states.count; i++) {
        read_state(draft, draft->states.in_source[i]);
    }
    read_events(draft);
    read_migrate(draft, pairs[TOP_MIGRATE]);
    draft->definition.rules_used =
        /* Uses the draft's rules, because draft_finish() has not yet copied them to the
         * definition. */
        draft->creations_count > 0 ||
        definition_uses_rules(&draft->definition, draft->rules, draft->rules_count);
    return true;
}
