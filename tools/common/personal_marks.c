/* See tools/personal_marks.h. Thread: any. */
#include "tools/personal_marks.h"

#include "machine/lineage.h"
#include "tools/json.h"

/* `names` has the old and the new name of each rename. */
static void
spread_marks(json_t *marks, const json_t *names)
{
    for (size_t before = 0; before != json_object_size(marks);) {
        before = json_object_size(marks);
        for (size_t i = 0; i < json_array_size(names); i++) {
            if (json_object_get(marks, json_string_value(json_array_get(names, i))) != NULL) {
                json_set(marks, json_string_value(json_array_get(names, i ^ 1U)), json_true());
            }
        }
    }
}

void
personal_marks_add(json_t *marks, json_t *renames, const struct machine *machine)
{
    struct bytes key = machine_name(machine);
    json_t *names = json_object_getn(renames, (const char *)key.data, key.size);
    if (names == NULL) {
        names = json_array();
        (void)json_object_setn_new(renames, (const char *)key.data, key.size, names);
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        struct bytes old = lineage_renamed_from(machine, i);
        if (machine_attribute_personal(machine, i)) {
            (void)json_object_setn_new(marks, (const char *)name.data, name.size, json_true());
        }
        if (old.data != NULL) {
            json_add(names, json_bytes(old));
            json_add(names, json_bytes(name));
        }
    }
    spread_marks(marks, names);
}
