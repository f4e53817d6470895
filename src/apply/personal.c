/* See apply/personal.h. Thread: any. */
#include "apply/personal.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "common/limits.h"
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
        QO_ASSERT(personal->count < QO_DECLARED_ATTRIBUTES_MAX); /* See forget_personal_fits(). */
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
    uint32_t definitions = registry_count(registry, view);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, view, i);
        uint16_t attributes = definition->machine_number == machine
                                  ? machine_attribute_count(definition->machine)
                                  : 0;
        for (uint16_t n = 0; n < attributes; n++) {
            if (machine_attribute_personal(definition->machine, n)) {
                (void)add_name(&personal, machine_attribute_name(definition->machine, n));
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
