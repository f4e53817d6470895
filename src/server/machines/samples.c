/* See samples.h. Thread: reader. */
#include "machines/samples.h"

#include "common/attributes.h"
#include "machine/lineage.h"
#include "wire/writer.h"

#include <string.h>

/* Returns the value under any name of the attribute, or no data. */
static struct bytes
find_value(const struct machine *latest, struct bytes list, struct bytes name)
{
    struct attribute found;
    return attributes_find(list, lineage_name_in(latest, list, name), &found) ? found.value
                                                                              : BYTES_NONE;
}

/* Returns false if the change already has a sample, or if the list is full. */
static bool
note_change(struct samples *samples, const char *change, struct bytes attribute)
{
    for (uint32_t i = 0; i < samples->count; i++) {
        if (strcmp(samples->seen[i].change, change) == 0 &&
            bytes_equal(samples->seen[i].attribute, attribute)) {
            return false;
        }
    }
    if (samples->count == QO_PLAN_SAMPLES_MAX) {
        return false;
    }
    samples->seen[samples->count++] =
        (struct sample){change, arena_copy(&samples->names, attribute)};
    return true;
}

static void
put_value(struct buf *out, const char *key, struct bytes name, struct bytes value)
{
    wire_put_text(out, bytes_text(key));
    wire_put_map(out, value.data != NULL);
    if (value.data != NULL) {
        wire_put_text(out, name);
        wire_put_object(out, value);
    }
}

/* Returns the reason for which the values of a sample are omitted, or NULL. */
static const char *
find_reason_to_hide(const struct migration_input *input, const struct migration *migration,
                    struct bytes name, struct bytes before, struct bytes after)
{
    if (lineage_is_personal(input->to, name) ||
        (after.data != NULL && lineage_copies_personal(migration->origin, input->to))) {
        return "personal";
    }
    return before.size > QO_PLAN_VALUE_MAX || after.size > QO_PLAN_VALUE_MAX ? "large" : NULL;
}

static void
add_sample(struct samples *samples, const struct migration_input *input,
           const struct migration *migration, struct bytes any_name)
{
    struct bytes name = lineage_last_name(input->to, LINEAGE_ATTRIBUTE, any_name);
    struct bytes before = find_value(input->to, migration->moved, name);
    struct bytes after = find_value(input->to, migration->step.held, name);
    if (bytes_equal(before, after)) {
        return;
    }
    bool is_renamed = bytes_equal(find_value(input->to, migration->renamed, name), after);
    const char *change = before.data == NULL  ? "added"
                         : after.data == NULL ? "dropped"
                         : is_renamed         ? "renamed"
                                              : "replaced";
    if (!note_change(samples, change, name)) {
        return;
    }
    const char *hidden = find_reason_to_hide(input, migration, name, before, after);
    struct buf *out = &samples->encoded;
    wire_put_map(out, hidden != NULL ? 4 : 5);
    wire_put_key(out, "attribute");
    wire_put_text(out, name);
    wire_put_key(out, "change");
    wire_put_text(out, bytes_text(change));
    wire_put_key(out, "id");
    wire_put_text(out, input->id);
    if (hidden != NULL) {
        wire_put_key(out, "hidden");
        wire_put_text(out, bytes_text(hidden));
    } else {
        put_value(out, "before", name, before);
        put_value(out, "after", name, after);
    }
}

void
plan_samples_add(struct samples *samples, const struct migration_input *input,
                 const struct migration *migration)
{
    const struct bytes lists[] = {migration->moved, migration->step.held};
    for (size_t i = 0; migration->changes_values && i < sizeof lists / sizeof lists[0]; i++) {
        struct attributes_iterator iterator = attributes_begin(lists[i]);
        for (struct attribute one; attributes_next(&iterator, &one);) {
            add_sample(samples, input, migration, one.name);
        }
    }
}

void
plan_samples_put(struct buf *out, const struct samples *samples)
{
    wire_put_array(out, samples->count);
    if (samples->count > 0) {
        buf_append(out, samples->encoded.data, samples->encoded.size);
    }
}

void
plan_samples_free(struct samples *samples)
{
    buf_free(&samples->encoded);
    arena_free(&samples->names);
}
