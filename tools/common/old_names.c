/* See tools/old_names.h. Thread: any. */
#include "tools/old_names.h"

#include <string.h>

#include "machine/holder.h"
#include "machine/lineage.h"
#include "machine/replaces.h"
#include "tools/json.h"

/* Returns linked copies of the versions, because the caller may share the originals. Linking starts
 * again after a gap. */
static struct machine **
link_copies(const struct machine *const *versions, size_t count)
{
    struct machine **copies = (struct machine **)mem_zalloc(count * sizeof *copies);
    for (size_t i = 0; i < count; i++) {
        struct machine_error error;
        copies[i] = machine_open(machine_compiled(versions[i]));
        if (i > 0 && machine_version(copies[i - 1]) + 1 == machine_version(copies[i]) &&
            !lineage_link(copies[i], copies[i - 1], &error)) {
            machine_close(copies[i]);
            copies[i] = machine_open(machine_compiled(versions[i]));
        }
    }
    return copies;
}

/* `later` maps values of `step` to their last names. Returns the same for the version before. */
static json_t *
undo_value_renames(const struct machine *step, int32_t attribute, json_t *later)
{
    json_t *earlier = json_copy(later);
    struct bytes old, renamed;
    for (uint32_t i = 0;
         attribute >= 0 &&
         (old = lineage_renamed_value(step, (uint16_t)attribute, i, &renamed)).data != NULL;
         i++) {
        json_t *last = json_object_getn(later, (const char *)renamed.data, renamed.size);
        (void)json_object_setn_new(earlier, (const char *)old.data, old.size,
                                   last != NULL ? json_incref(last) : json_bytes(renamed));
    }
    json_decref(later);
    return earlier;
}

/* Adds a version to the last row, or else a row. The versions of a name come newest first. */
static void
add_version(json_t *table, struct bytes name, struct bytes old, uint32_t version, json_t *values)
{
    size_t count = json_array_size(table);
    if (bytes_equal(name, old) && json_object_size(values) == 0) {
        return;
    }
    if (count > 0) {
        const struct old_name last = old_names_row(table, count - 1);
        if (last.first == version + 1 && bytes_equal(bytes_text(last.name), name) &&
            bytes_equal(bytes_text(last.old), old) && json_equal(last.values, values)) {
            json_set(json_array_get(table, count - 1), "first", json_natural(version));
            return;
        }
    }
    json_t *row = json_object();
    json_set(row, "name", json_bytes(name));
    json_set(row, "old", json_bytes(old));
    json_set(row, "first", json_natural(version));
    json_set(row, "last", json_natural(version));
    json_set(row, "values", json_incref(values));
    json_add(table, row);
}

/* Returns the name under which the version before `step` holds the attribute that `version` calls
 * `name`, or no data. */
static struct bytes
find_name_before(const struct machine *latest, const struct machine *step,
                 const struct machine *version, struct bytes name)
{
    const struct machine *before = lineage_before(step);
    int32_t held = holder_find(latest, before != NULL ? before : step, version, name);
    if (held < 0 || (before == NULL && holder_is_replaced(latest, step, name))) {
        return BYTES_NONE;
    }
    if (before != NULL) {
        /* After a late mapping, erasure may know only the new name. */
        struct bytes old = machine_attribute_name(before, (uint16_t)held);
        bool escapes_erasure = !lineage_is_same(latest, LINEAGE_ATTRIBUTE, old, name) &&
                               lineage_is_personal(latest, name) &&
                               !lineage_is_personal(latest, old);
        return escapes_erasure ? BYTES_NONE : old;
    }
    struct bytes old = lineage_renamed_from(step, (uint16_t)held);
    return old.data != NULL ? old : machine_attribute_name(step, (uint16_t)held);
}

/* Maps the values of the version before `first` to their names in `version`. Unlike one step back,
 * this follows `replaces`, whose effect depends on the order's version. */
static json_t *
trace_values(const struct machine *latest, const struct machine *first,
             const struct machine *version, struct bytes name)
{
    json_t *values = json_object();
    for (const struct machine *step = version; step != lineage_before(first);
         step = lineage_before(step)) {
        if (lineage_has_migration(step) &&
            !replaces_skips(machine_version(first) - 1, version, step)) {
            values = undo_value_renames(step, holder_find(latest, step, version, name), values);
        }
    }
    return values;
}

static void
add_rows(json_t *table, const struct machine *latest, const struct machine *version,
         struct bytes name)
{
    json_t *values = json_object();
    for (const struct machine *step = version; step != NULL && machine_version(step) > 1;
         step = lineage_before(step)) {
        if (replaces_newest(version) == NULL) {
            values = undo_value_renames(step, holder_find(latest, step, version, name), values);
        } else {
            json_decref(values);
            values = trace_values(latest, step, version, name);
        }
        struct bytes old = find_name_before(latest, step, version, name);
        if (old.data != NULL) {
            add_version(table, name, old, machine_version(step) - 1, values);
        }
    }
    json_decref(values);
}

json_t *
old_names_find(const struct machine *const *versions, size_t count, uint32_t *oldest_out)
{
    struct machine **copies = link_copies(versions, count);
    const struct machine *latest = copies[count - 1];
    json_t *table = json_array(), *seen = json_object();
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        for (uint16_t i = 0; i < machine_attribute_count(version); i++) {
            struct bytes name = machine_attribute_name(version, i);
            if (json_object_getn(seen, (const char *)name.data, name.size) == NULL) {
                (void)json_object_setn_new(seen, (const char *)name.data, name.size, json_true());
                add_rows(table, latest, version, name);
            }
        }
        if (oldest_out != NULL) {
            *oldest_out = machine_version(version) > 1 ? machine_version(version) - 1 : 1;
        }
    }
    for (size_t i = count; i > 0; i--) {
        machine_close(copies[i - 1]);
    }
    mem_free((void *)copies);
    json_decref(seen);
    return table;
}

struct old_name
old_names_row(const json_t *table, size_t index)
{
    const json_t *row = json_array_get(table, index);
    return (struct old_name){.name = json_string_value(json_object_get(row, "name")),
                             .old = json_string_value(json_object_get(row, "old")),
                             .first = (uint32_t)json_integer_at(row, "first"),
                             .last = (uint32_t)json_integer_at(row, "last"),
                             .values = json_object_get(row, "values")};
}

void
old_names_add_newer(const json_t *table, uint64_t version, json_t *attributes)
{
    for (size_t i = 0; i < json_array_size(table); i++) {
        const struct old_name row = old_names_row(table, i);
        json_t *value = json_object_get(attributes, row.old);
        if (version >= row.first && version <= row.last && value != NULL &&
            json_object_get(attributes, row.name) == NULL) {
            json_t *renamed = json_is_string(value)
                                  ? json_object_get(row.values, json_string_value(value))
                                  : NULL;
            json_set(attributes, row.name, json_incref(renamed != NULL ? renamed : value));
        }
    }
}
