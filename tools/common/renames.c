/* See tools/renames.h. For each machine, an array has the old and the new name of each rename.
 * Thread: any. */
#include "tools/renames.h"

#include "machine/lineage.h"
#include "tools/json.h"

void
renames_add(json_t *renames, const struct machine *version)
{
    struct bytes key = machine_name(version);
    json_t *names = json_object_getn(renames, (const char *)key.data, key.size);
    if (names == NULL) {
        names = json_array();
        (void)json_object_setn_new(renames, (const char *)key.data, key.size, names);
    }
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        struct bytes old = lineage_renamed_from(version, i);
        if (old.data != NULL) {
            json_add(names, json_bytes(old));
            json_add(names, json_bytes(machine_attribute_name(version, i)));
        }
    }
}

void
renames_complete(const json_t *renames, struct bytes machine, json_t *set)
{
    const json_t *names = json_object_getn(renames, (const char *)machine.data, machine.size);
    for (size_t before = 0; before != json_object_size(set);) {
        before = json_object_size(set);
        for (size_t i = 0; i < json_array_size(names); i++) {
            if (json_object_get(set, json_string_value(json_array_get(names, i))) != NULL) {
                json_set(set, json_string_value(json_array_get(names, i ^ 1U)), json_true());
            }
        }
    }
}

void
renames_mark_personal(json_t *set, json_t *renames, const struct machine *version)
{
    for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
        struct bytes name = machine_attribute_name(version, i);
        if (machine_attribute_personal(version, i)) {
            (void)json_object_setn_new(set, (const char *)name.data, name.size, json_true());
        }
    }
    renames_add(renames, version);
    renames_complete(renames, machine_name(version), set);
}
