/* See machine_read_empty() in machine/machine.h: corrects an empty list that a client sent in place
 * of an empty map, and the reverse. Thread: any; pure. */
#include "common/arena.h"
#include "common/attributes.h"
#include "machine/machine.h"

/* Replaces an empty list by an empty map, or the reverse, if the declaration needs that. Returns
 * whether it did. */
static bool
correct_empty(const struct machine *machine, struct attribute *attribute)
{
    static const uint8_t list[] = {0x90}, map[] = {0x80};
    int32_t index = machine_attribute_find(machine, attribute->name);
    if (index < 0 || attribute->value.size != 1) {
        return false;
    }
    enum machine_type type = machine_attribute_type(machine, (uint16_t)index);
    bool wants_map = type == MACHINE_MAP || type == MACHINE_COUNTS || type == MACHINE_AMOUNTS;
    if (wants_map && attribute->type == VALUE_LIST) {
        attribute->type = VALUE_MAP;
        attribute->value = bytes_make(map, 1);
        return true;
    }
    if (type == MACHINE_LIST && attribute->type == VALUE_MAP) {
        attribute->type = VALUE_LIST;
        attribute->value = bytes_make(list, 1);
        return true;
    }
    return false;
}

bool
machine_read_empty(const struct machine *machine, struct arena *arena, struct bytes *brought)
{
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    struct attributes_iterator iterator = attributes_begin(*brought);
    struct attribute attribute;
    bool changed = false;
    while (attributes_next(&iterator, &attribute)) {
        changed = correct_empty(machine, &attribute) || changed;
        attributes_append(&builder, attribute.name, attribute.type, attribute.value);
    }
    if (changed) {
        *brought = arena_copy(arena, attributes_built(&builder));
    }
    buf_free(&list);
    return changed;
}
