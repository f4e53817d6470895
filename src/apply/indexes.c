/* Decides and writes index rows, which find orders by the value of an attribute. Thread: state.
 * Only indexes_write() changes the store; the other functions write scratch memory only. */
#include "common/assert.h"
#include "common/attributes.h"
#include "machine/match.h"
#include "state.h"

static struct bytes
indexed_value(bool exists, struct bytes attributes, struct bytes name)
{
    struct attribute attribute;
    return exists && attributes_find(attributes, name, &attribute) ? attribute.value : BYTES_NONE;
}

static void
add_index_write(struct apply *apply, struct change *change, uint16_t attribute, struct bytes value,
                bool leaves)
{
    if (value.data != NULL) {
        change->indexed[change->indexed_count++] =
            (struct index_write){attribute, arena_copy(&apply->scratch, value), leaves};
    }
}

/* Adds a write for each of the `values` that is not among the `others`. */
static void
add_differences(struct apply *apply, struct change *change, uint16_t attribute,
                const struct match_values *values, const struct match_values *others, bool leaves)
{
    for (uint32_t i = 0; i < values->count; i++) {
        if (!match_values_have(others, values->of[i])) {
            add_index_write(apply, change, attribute, values->of[i], leaves);
        }
    }
}

/* Decides the rows of a loose index, or of one with the items of a list. Makes room for them, and
 * for two more writes for each of the `later` indexes. */
static void
decide_in_form(struct apply *apply, const struct machine_index *index, struct bytes before,
               struct bytes after, uint32_t later, struct change *change)
{
    struct match_values old, new;
    match_values_read(index->form, before, index->name, &old);
    match_values_read(index->form, after, index->name, &new);
    if (old.count + new.count > 2) {
        size_t room = change->indexed_count + old.count + new.count + 2 * (size_t)later;
        struct index_write *writes = arena_alloc(&apply->scratch, room * sizeof writes[0]);
        memcpy(writes, change->indexed, change->indexed_count * sizeof writes[0]);
        change->indexed = writes;
    }
    add_differences(apply, change, index->number, &old, &new, true);
    add_differences(apply, change, index->number, &new, &old, false);
    match_values_free(&old);
    match_values_free(&new);
}

void
indexes_decide(struct apply *apply, const struct order_record *record,
               const struct machine_step *step, struct change *change)
{
    const struct machine_indexes *indexes = change->definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    change->indexed_count = 0;
    change->created_at = record->created_at;
    if (count == 0) {
        return;
    }
    change->indexed = arena_alloc(&apply->scratch, 2 * count * sizeof change->indexed[0]);
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_index *index = &indexes->items[i];
        struct bytes before = indexed_value(record->version > 0, record->attributes, index->name);
        struct bytes after = indexed_value(true, step->held, index->name);
        if (bytes_equal(before, after)) {
            continue;
        }
        if (index->form != 0) {
            decide_in_form(apply, index, record->version > 0 ? record->attributes : BYTES_NONE,
                           step->held, count - i - 1, change);
        } else {
            add_index_write(apply, change, index->number, before, true);
#if defined(QO_MUTANT_INDEXED_ONCE)
            after = before.data == NULL ? after : BYTES_NONE;
#endif
            add_index_write(apply, change, index->number, after, false);
        }
    }
}

void
indexes_write(struct apply *apply, const struct change *change)
{
    for (uint32_t i = 0; i < change->indexed_count; i++) {
        const struct index_write *write = &change->indexed[i];
        const struct store_indexed row = {.machine = change->definition->machine_number,
                                          .attribute = write->attribute,
                                          .value = write->value,
                                          .created_at = change->created_at,
                                          .id = change->id};
        if (write->leaves) {
            store_delete_indexed(apply->store, &row);
        } else {
            store_put_indexed(apply->store, &row);
        }
    }
}
