/* See apply/personal.h. Thread: any. */
#include "apply/personal.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "common/limits.h"
#include "machine/lineage.h"
#include "machine/machine.h"

static struct personal
empty_list(struct arena *arena)
{
    return (struct personal){
        .names = arena_alloc(arena, QO_DECLARED_ATTRIBUTES_MAX * sizeof(struct bytes)),
        .found = arena_alloc(arena, QO_DECLARED_ATTRIBUTES_MAX * sizeof(bool))};
}

/* Returns whether the list has the name. `place_out` gets its index, or the index at which to
 * insert it. */
static bool
search_name(const struct personal *personal, struct bytes name, uint32_t *place_out)
{
    uint32_t low = 0, high = personal->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (bytes_compare(personal->names[middle], name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *place_out = low;
    return low < personal->count && bytes_equal(personal->names[low], name);
}

/* Adds the name unless the list has it, and returns its index. */
static uint32_t
add_name(struct personal *personal, struct bytes name)
{
    uint32_t place;
    if (!search_name(personal, name, &place)) {
        QO_ASSERT(personal->count < QO_DECLARED_ATTRIBUTES_MAX); /* See personal_fits(). */
        for (uint32_t i = personal->count++; i > place; i--) {
            personal->names[i] = personal->names[i - 1];
            personal->found[i] = personal->found[i - 1];
        }
        personal->names[place] = name;
        personal->found[place] = false;
    }
    return place;
}

struct personal
personal_list(const struct registry *registry, enum registry_view view, uint16_t machine,
              struct arena *arena)
{
    struct personal personal = empty_list(arena);
    const struct machine *latest = NULL;
    for (uint32_t i = registry_count(registry, view); i > 0 && latest == NULL; i--) {
        const struct definition *definition = registry_get(registry, view, i - 1);
        latest = definition->machine_number == machine ? definition->machine : NULL;
    }
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
            struct bytes name = machine_attribute_name(version, i);
            while (machine_attribute_personal(version, i) && !personal_has(&personal, name)) {
                (void)add_name(&personal, name);
                name = lineage_next_name(latest, LINEAGE_ATTRIBUTE, name);
            }
        }
    }
    return personal;
}

bool
personal_has(const struct personal *personal, struct bytes name)
{
    uint32_t place;
    return search_name(personal, name, &place);
}

void
personal_find(struct personal *personal, struct bytes attributes)
{
    if (attributes.data == NULL) {
        return;
    }
    struct attributes_iterator iterator = attributes_begin(attributes);
    struct attribute attribute;
    uint32_t place;
    while (attributes_next(&iterator, &attribute)) {
        if (attribute.type != VALUE_NIL && search_name(personal, attribute.name, &place)) {
            personal->found[place] = true;
        }
    }
}

void
personal_merge(struct personal *sum, const struct personal *more, struct arena *arena)
{
    if (sum->names == NULL) {
        *sum = empty_list(arena);
    }
    QO_ASSERT(sum->names != NULL);
    for (uint32_t i = 0; i < more->count; i++) {
        uint32_t place = add_name(sum, more->names[i]);
        sum->found[place] = sum->found[place] || more->found[i];
    }
}

bool
personal_fits(const struct registry *registry, const struct definition *latest,
              const struct machine *machine)
{
    struct arena arena = {0};
    const struct personal personal =
        personal_list(registry, REGISTRY_STATE, latest->machine_number, &arena);
    uint32_t count = personal.count;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i), alias = name;
        if (machine_attribute_personal(machine, i) ||
            personal_has(&personal, lineage_next_name(machine, LINEAGE_ATTRIBUTE, name))) {
            do {
                count += !personal_has(&personal, alias);
                alias = lineage_next_name(machine, LINEAGE_ATTRIBUTE, alias);
            } while (!bytes_equal(alias, name));
        }
    }
    arena_free(&arena);
    return count <= QO_DECLARED_ATTRIBUTES_MAX;
}
