/* See model.h. Thread: any. */
#include "generate/model.h"

#include "generate/names.h"
#include "machine/holder.h"
#include "machine/outline.h"
#include "machine/owners.h"
#include "tools/json.h"
#include "tools/old_names.h"

static const char *
copy_name(struct arena *arena, struct bytes name)
{
    return arena_format(arena, "%.*s", BYTES_FORMAT(name));
}

static bool
admits_clients(struct machine_roles roles)
{
    return !roles.given || roles.count > 0;
}

static bool
admits_owners(const struct machine *machine, struct machine_roles roles)
{
    for (uint32_t i = 0; i < roles.count; i++) {
        if (owners_find_role(machine, roles.list[i]) >= 0) {
            return true;
        }
    }
    return false;
}

static void
add_states(struct arena *arena, const struct machine *machine, struct model *model)
{
    model->states = arena_zalloc(arena, model->states_count * sizeof *model->states);
    model->state_names = names_alloc(arena, model->states_count);
    for (uint16_t state = 0; state < machine_state_count(machine); state++) {
        model->state_names[state] = copy_name(arena, machine_state_name(machine, state));
        for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
            bool erasable =
                machine_state_final(machine, state) && machine_attribute_personal(machine, i);
            model->states[state].has[i] = !erasable && (machine_attribute_required(machine, i) ||
                                                        machine_state_has(machine, state, i));
        }
    }
}

static void
add_attributes(struct arena *arena, const struct machine *machine, struct model *model)
{
    model->attributes = arena_zalloc(arena, model->attributes_count * sizeof *model->attributes);
    model->attribute_names = names_alloc(arena, model->attributes_count);
    model->enum_names = names_alloc(arena, model->attributes_count);
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct model_attribute *attribute = &model->attributes[i];
        model->attribute_names[i] = copy_name(arena, machine_attribute_name(machine, i));
        attribute->type = machine_attribute_type(machine, i);
        model->enum_names[i] = attribute->type == MACHINE_ENUM ? model->attribute_names[i] : NULL;
        attribute->values_count = machine_enum_count(machine, i);
        attribute->values = names_alloc(arena, attribute->values_count);
        for (uint32_t value = 0; value < attribute->values_count; value++) {
            attribute->values[value] = copy_name(arena, machine_enum_value(machine, i, value));
        }
        attribute->visible = owners_see(machine, UINT32_MAX, machine_attribute_name(machine, i));
        attribute->always = true;
        for (uint32_t state = 0; state < model->states_count; state++) {
            attribute->always = attribute->always && model->states[state].has[i];
        }
    }
}

static void
add_function(struct model *model, struct model_function *function)
{
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        function->has_mandatory = function->has_mandatory || function->uses[i] == USE_MANDATORY;
        function->has_optional = function->has_optional || model_is_optional(function->uses[i]);
    }
    model->function_names[model->functions_count] =
        function->event != NULL ? function->event : "create";
    model->event_names[model->functions_count] = function->event;
    model->has_events = model->has_events || function->event != NULL;
    model->functions[model->functions_count++] = *function;
}

static void
add_creation(const struct machine *machine, struct model *model)
{
    struct model_function function = {.summary = "creates an order."};
    bool is_public = machine_creations_count(machine) == 0;
    for (uint32_t i = 0; i < machine_creations_count(machine); i++) {
        is_public = is_public || admits_clients(machine_creation_roles(machine, i));
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        if (machine_creation_requires(machine, i)) {
            function.uses[i] = USE_MANDATORY;
        } else if (machine_creation_allows(machine, i)) {
            function.uses[i] = USE_OPTIONAL;
        }
    }
    if (is_public) {
        add_function(model, &function);
    }
}

/* Merges one more way of an event into the uses of its earlier ways. */
static void
merge_way(const struct machine *machine, uint32_t way, bool is_first, enum model_use *uses)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        bool needs = machine_way_requires(machine, way, i);
        if (needs && (is_first || uses[i] == USE_MANDATORY)) {
            uses[i] = USE_MANDATORY;
        } else if (needs || uses[i] != USE_NONE || machine_way_accepts(machine, way, i)) {
            bool stays =
                machine_attribute_required(machine, i) || machine_attribute_immutable(machine, i);
            uses[i] = stays ? USE_OPTIONAL : USE_REMOVABLE;
        }
    }
}

static void
add_event(struct arena *arena, const struct machine *machine, uint16_t event, struct model *model)
{
    struct model_function function = {.event =
                                          copy_name(arena, machine_event_name(machine, event))};
    function.targets = arena_zalloc(arena, model->states_count * sizeof *function.targets);
    struct buf sources = {0};
    bool is_public = false;
    int32_t last_source = -1;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.event != event) {
            continue;
        }
        is_public = is_public || admits_clients(machine_way_roles(machine, i));
        function.for_owners =
            function.for_owners || admits_owners(machine, machine_way_roles(machine, i));
        function.targets[way.to] = true;
        merge_way(machine, i, last_source < 0, function.uses);
        if (way.from != last_source) {
            const char *source = model->state_names[way.from];
            buf_append(&sources, " or ", last_source < 0 ? 0 : 4);
            buf_append(&sources, source, strlen(source));
        }
        last_source = way.from;
    }
    if (is_public) {
        function.summary = arena_format(arena, "sends the event %s to an order in %.*s.",
                                        function.event, BYTES_FORMAT(buf_bytes(&sources)));
        add_function(model, &function);
    }
    buf_free(&sources);
}

static struct model_mappings
copy_mappings(struct arena *arena, json_t *object)
{
    uint32_t count = (uint32_t)json_object_size(object);
    struct model_mappings mappings = {names_alloc(arena, count), names_alloc(arena, count), 0};
    const char *old = NULL;
    json_t *name = NULL;
    json_object_foreach(object, old, name)
    {
        mappings.olds[mappings.count] = copy_name(arena, bytes_text(old));
        mappings.news[mappings.count++] = copy_name(arena, bytes_text(json_string_value(name)));
    }
    return mappings;
}

static void
add_renames(struct arena *arena, struct model_versions versions, struct model *model)
{
    json_t *table = old_names_find(versions.items, versions.count, &model->oldest_version);
    model->renames = arena_zalloc(arena, json_array_size(table) * sizeof *model->renames);
    for (size_t i = 0; i < json_array_size(table); i++) {
        const struct old_name row = old_names_row(table, i);
        if (machine_attribute_find(versions.items[versions.count - 1], bytes_text(row.name)) >= 0) {
            model->renames[model->renames_count++] = (struct model_rename){
                copy_name(arena, bytes_text(row.name)), copy_name(arena, bytes_text(row.old)),
                row.first, row.last, copy_mappings(arena, row.values)};
        }
    }
    json_decref(table);
}

static const struct machine *
find_version(struct model_versions versions, uint32_t number)
{
    for (uint32_t i = 0; i < versions.count; i++) {
        if (machine_version(versions.items[i]) == number) {
            return versions.items[i];
        }
    }
    return NULL;
}

/* Maps present enum values to those of `version`, which may be NULL. A merged value is omitted,
 * because it has no single old name. */
static struct model_mappings
invert_values(struct arena *arena, const struct model_rename *rename, const struct machine *version)
{
    const struct model_mappings *values = &rename->values;
    int32_t attribute =
        version != NULL ? machine_attribute_find(version, bytes_text(rename->old)) : -1;
    json_t *inverse = json_object(), *seen = json_object();
    for (uint32_t i = 0; attribute >= 0 && i < machine_enum_count(version, (uint16_t)attribute);
         i++) {
        const char *old = copy_name(arena, machine_enum_value(version, (uint16_t)attribute, i));
        const char *present = old;
        for (uint32_t k = 0; k < values->count; k++) {
            present = strcmp(values->olds[k], old) == 0 ? values->news[k] : present;
        }
        if (json_object_get(seen, present) != NULL) {
            (void)json_object_del(inverse, present);
        } else if (strcmp(present, old) != 0) {
            json_set(inverse, present, json_text(old));
        }
        json_set(seen, present, json_true());
    }
    struct model_mappings mappings = copy_mappings(arena, inverse);
    json_decref(inverse);
    json_decref(seen);
    return mappings;
}

/* An enum with renamed values gets a row for each version, since their values can differ. */
static void
add_sent_renames(struct arena *arena, struct model_versions versions, struct model *model)
{
    model->sent_renames = arena_zalloc(arena, (size_t)model->renames_count * (versions.count + 1) *
                                                  sizeof *model->sent_renames);
    for (uint32_t i = 0; i < model->renames_count; i++) {
        const struct model_rename *rename = &model->renames[i];
        for (struct model_rename row = *rename; row.first <= rename->last;
             row.first = row.last + 1) {
            row.last = rename->values.count > 0 ? row.first : rename->last;
            row.values = invert_values(arena, rename, find_version(versions, row.first));
            model->sent_renames[model->sent_renames_count++] = row;
        }
    }
}

/* Returns the name that a state had before its last rename, or no data. A merge is no rename. */
static struct bytes
find_previous_state(struct model_versions versions, struct bytes state)
{
    const struct machine *step = versions.items[versions.count - 1], *before;
    while ((before = find_version(versions, machine_version(step) - 1)) != NULL &&
           machine_state_find(before, state) >= 0) {
        step = before;
    }
    struct bytes old, name, found = BYTES_NONE;
    uint32_t sources = 0;
    for (uint32_t i = 0; (old = holder_old_state(step, i, &name)).data != NULL; i++) {
        if (bytes_equal(name, state)) {
            found = old;
            sources++;
        }
    }
    return sources == 1 && machine_state_find(step, found) < 0 ? found : BYTES_NONE;
}

static void
add_previous_states(struct arena *arena, struct model_versions versions, struct model *model)
{
    json_t *found = json_object();
    for (uint32_t i = 0; i < model->states_count; i++) {
        struct bytes old = find_previous_state(versions, bytes_text(model->state_names[i]));
        if (old.data != NULL) {
            json_set(found, model->state_names[i], json_bytes(old));
        }
    }
    model->previous_states = copy_mappings(arena, found);
    json_decref(found);
}

/* Maps the states that the latest version no longer has to those that migrations lead them to. */
static struct model_mappings
find_old_states(struct arena *arena, struct model_versions versions, bool only_final)
{
    const struct machine *latest = versions.items[versions.count - 1];
    json_t *found = json_object();
    for (uint32_t n = versions.count; n > 0; n--) {
        struct bytes old, name;
        for (uint32_t i = 0; (old = holder_old_state(versions.items[n - 1], i, &name)).data != NULL;
             i++) {
            int32_t state = machine_state_find(latest, name);
            json_t *last = json_object_getn(found, (const char *)name.data, name.size);
            bool is_wanted = state >= 0
                                 ? !only_final || machine_state_final(latest, (uint16_t)state)
                                 : last != NULL;
            if (is_wanted && machine_state_find(latest, old) < 0) {
                json_set(found, copy_name(arena, old),
                         state >= 0 ? json_bytes(name) : json_incref(last));
            }
        }
    }
    struct model_mappings mappings = copy_mappings(arena, found);
    json_decref(found);
    return mappings;
}

struct model
model_of(struct arena *arena, struct model_versions versions)
{
    const struct machine *machine = versions.items[versions.count - 1];
    uint32_t functions_max = machine_event_count(machine) + 1U;
    struct model model = {
        .name = copy_name(arena, machine_name(machine)),
        .version = machine_version(machine),
        .description = machine_description(machine),
        .attributes_count = machine_attribute_count(machine),
        .states_count = machine_state_count(machine),
        .functions = arena_zalloc(arena, functions_max * sizeof(struct model_function)),
        .function_names = names_alloc(arena, functions_max),
        .event_names = names_alloc(arena, functions_max),
        .has_owners = owners_role_name(machine, 0).data != NULL,
    };
    add_states(arena, machine, &model);
    add_attributes(arena, machine, &model);
    add_renames(arena, versions, &model);
    add_sent_renames(arena, versions, &model);
    add_previous_states(arena, versions, &model);
    model.final_states = find_old_states(arena, versions, true);
    model.old_states = find_old_states(arena, versions, false);
    add_creation(machine, &model);
    for (uint16_t event = 0; event < machine_event_count(machine); event++) {
        add_event(arena, machine, event, &model);
    }
    return model;
}

struct model_function
model_all_optional(const struct model_function *function)
{
    struct model_function copy = *function;
    for (uint32_t i = 0; i < QO_DECLARED_ATTRIBUTES_MAX; i++) {
        copy.uses[i] = copy.uses[i] == USE_MANDATORY ? USE_OPTIONAL : copy.uses[i];
    }
    copy.has_optional = copy.has_optional || copy.has_mandatory;
    copy.has_mandatory = false;
    return copy;
}
