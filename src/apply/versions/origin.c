/* See origin.h. Thread: any; pure. */
#include "versions/origin.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "machine/lineage.h"
#include "machine/replaces.h"

/* An order with more migrations since the wrong one counts as having a later event. */
enum { MIGRATIONS_MAX = 16 };

/* The order before one of the migrations at the end of its history, and that migration. */
struct point {
    struct order_side order;
    struct bytes changes;
    int64_t at;
};

struct past {
    const struct migration_input *input;
    struct point points[MIGRATIONS_MAX + 1]; /* Newest first. The first is the present state. */
    uint32_t count;
    bool is_cut; /* The event before the last point was removed. */
};

static bool
read_event(const struct past *past, uint64_t version, struct event_record *event)
{
    const struct order_history *history = &past->input->history;
    return history->read(history->context, version, event);
}

static const struct machine *
machine_of(const struct past *past, uint16_t definition)
{
    const struct order_history *history = &past->input->history;
    return registry_get(history->registry, history->view, definition)->machine;
}

/* Adds the points, but not yet their attributes. */
static void
read_migrations(struct past *past)
{
    struct event_record event;
    for (uint64_t version = past->input->record->version; past->count <= MIGRATIONS_MAX;
         version--) {
        past->is_cut = !read_event(past, version, &event);
        if (past->is_cut || !event.is_migration) {
            return;
        }
        past->points[past->count++] =
            (struct point){.order = {machine_of(past, event.left), event.from, BYTES_NONE},
                           .changes = arena_copy(past->input->arena, event.attributes),
                           .at = event.at};
    }
}

/* Returns the lowest version that the order is known to have had, or 0 if its creation is removed.
 */
static uint32_t
find_first_version(const struct past *past)
{
    struct event_record event;
    uint32_t first =
        read_event(past, 1, &event) ? machine_version(machine_of(past, event.definition)) : 0;
    for (uint32_t i = 0; i < past->count; i++) {
        uint32_t version = machine_version(past->points[i].order.machine);
        first = version < first ? version : first;
    }
    return first;
}

/* -- Values ------------------------------------------------------------------------------------ */

/* The values of a point, by the attributes of its version. */
struct rewind {
    const struct machine *machine;
    struct attribute values[QO_DECLARED_ATTRIBUTES_MAX];
    bool is_unknown[QO_DECLARED_ATTRIBUTES_MAX];
    uint32_t unknown_count;
};

/* Takes the unknown values from a list. If it `is_complete`, the others are absent. */
static void
take_values(struct rewind *rewind, struct bytes list, bool is_complete, struct arena *arena)
{
    for (uint16_t i = 0; i < machine_attribute_count(rewind->machine); i++) {
        struct attribute found = {.type = VALUE_NIL};
        if (rewind->is_unknown[i] &&
            (attributes_find(list, machine_attribute_name(rewind->machine, i), &found) ||
             is_complete)) {
            rewind->values[i] =
                (struct attribute){.type = found.type, .value = arena_copy(arena, found.value)};
            rewind->is_unknown[i] = false;
            rewind->unknown_count--;
        }
    }
}

/* Sets the attributes of a point. Returns false if an event with one of its values was removed. */
static bool
rewind_values(struct past *past, uint32_t point)
{
    const struct migration_input *input = past->input;
    struct rewind rewind = {.machine = past->points[point].order.machine};
    const uint16_t count = machine_attribute_count(rewind.machine);
    for (uint16_t i = 0; i < count; i++) {
        struct bytes name = machine_attribute_name(rewind.machine, i);
        for (uint32_t k = 1; k <= point && !rewind.is_unknown[i]; k++) {
            rewind.is_unknown[i] =
                attributes_find(past->points[k].changes, name, &rewind.values[i]);
        }
        rewind.unknown_count += rewind.is_unknown[i];
        if (!attributes_find(input->record->attributes, name, &rewind.values[i])) {
            rewind.values[i].type = VALUE_NIL;
        }
    }
    /* This ends within QO_SNAPSHOT_EVERY events. */
    for (uint64_t version = input->record->version - point; rewind.unknown_count > 0; version--) {
        struct event_record event;
        if (!read_event(past, version, &event)) {
            return false;
        }
        bool has_all = version % QO_SNAPSHOT_EVERY == 0;
        take_values(&rewind, has_all ? event.held : event.attributes, has_all || version == 1,
                    input->arena);
    }

    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    for (uint16_t i = 0; i < count; i++) {
        if (rewind.values[i].type != VALUE_NIL) {
            attributes_append(&builder, machine_attribute_name(rewind.machine, i),
                              rewind.values[i].type, rewind.values[i].value);
        }
    }
    past->points[point].order.attributes = arena_copy(input->arena, attributes_built(&builder));
    buf_free(&list);
    return true;
}

/* Reports whether a migration of `from` at the time `at` gives exactly `to`. */
static bool
leads_to(const struct migration_input *input, struct order_side from, struct order_side to,
         int64_t at)
{
    const struct machine_command command = {.state = from.state,
                                            .held = from.attributes,
                                            .id = input->id,
                                            .now = at,
                                            .arena = input->arena,
                                            .budget = input->budget};
    struct migrated_order result;
    struct machine_refusal refusal;
    struct hazards ignored = {.arena = input->arena};
    if (!lineage_migrate(from.machine, to.machine, input->level, &command, &result, &refusal)) {
        return false;
    }
    const uint32_t kept = hazards_of_values(
        &ignored, (struct order_side){to.machine, to.state, result.attributes}, to);
    return kept == attributes_count(result.attributes) && kept == attributes_count(to.attributes) &&
           bytes_equal(result.state, machine_state_name(to.machine, to.state));
}

/* An amendment can send values or a state with its migration, which no later migration would
 * repeat. A migration that was itself a correction has started from an earlier point. */
static bool
is_repeatable(struct past *past, uint32_t origin)
{
    bool is_valid = true;
    for (uint32_t i = origin; i > 0 && is_valid; i--) {
        struct point *before = &past->points[i];
        struct buf merged = {0};
        attributes_merge(&merged, before->order.attributes, before->changes);
        past->points[i - 1].order.attributes = arena_copy(past->input->arena, buf_bytes(&merged));
        buf_free(&merged);
        is_valid = false;
        for (uint32_t start = i; start <= origin && !is_valid; start++) {
            is_valid = leads_to(past->input, past->points[start].order, past->points[i - 1].order,
                                before->at);
        }
    }
    return is_valid;
}

/* -- The origin -------------------------------------------------------------------------------- */

static uint32_t
find_wrong_version(const struct past *past, uint32_t first_version, uint32_t point)
{
    return replaces_find_passed(first_version, machine_version(past->points[point].order.machine),
                                past->input->to);
}

/* Returns the oldest point in a range from which an amendment has moved the order back, or 0. */
static uint32_t
find_retreat(const struct past *past)
{
    uint32_t at = past->count - 1;
    while (at > 0 &&
           (machine_version(past->points[at].order.machine) <= machine_version(past->input->from) ||
            find_wrong_version(past, 0, at) == 0)) {
        at--;
    }
    return at;
}

/* Completes the point `at`. Returns the reason why it cannot be the origin, or NULL. */
static const char *
check_point(struct past *past, uint32_t first_version, uint32_t at)
{
    if (at == past->count) {
        return past->is_cut || first_version == 0 ? "its history is incomplete"
                                                  : "it has a later event";
    }
    return !rewind_values(past, at)   ? "its history is incomplete"
           : !is_repeatable(past, at) ? "it was amended with its migration"
                                      : NULL;
}

struct order_side
origin_find(const struct migration_input *input, struct hazards *hazards)
{
    const struct order_side present = {input->from, input->record->state,
                                       input->record->attributes};
    const struct machine *replacing = replaces_newest(input->to);
    if (replacing == NULL || machine_version(replacing) <= machine_version(input->from)) {
        return present;
    }
    struct past past = {.input = input, .points = {{.order = present}}, .count = 1};
    read_migrations(&past);
    uint32_t at = find_retreat(&past);
    if (find_wrong_version(&past, 0, at) == 0) {
        return present;
    }
    const uint32_t first_version = find_first_version(&past);
    const uint32_t wrong = find_wrong_version(&past, first_version, at);
    if (wrong == 0) {
        return present;
    }
    while (at < past.count && find_wrong_version(&past, first_version, at) != 0) {
        at++;
    }
    const char *why = check_point(&past, first_version, at);
    if (why != NULL) {
        hazards_add(hazards, HAZARD_REPLACED,
                    "the order may keep wrong values from `migrate` of version %u, because %s",
                    wrong, why);
    }
    return why == NULL ? past.points[at].order : present;
}
