/* Decides and writes index rows, which find orders by the value of an attribute. Thread: state.
 * Only indexes_write() changes the store; the other functions write scratch memory only. */
#include "common/assert.h"
#include "common/attributes.h"
#include "cost.h"
#include "machine/match.h"
#include "orders/orders.h"
#include "state.h"
#include "wire/reader.h"

static struct bytes
indexed_value(struct bytes attributes, const struct machine_index *index)
{
    struct attribute attribute;
    return attributes.data != NULL &&
                   attributes_find(attributes, index_name_in(index, attributes), &attribute)
               ? attribute.value
               : BYTES_NONE;
}

/* Returns how many rows an index has for a value at most. */
static uint64_t
count_rows(const struct machine_index *index, struct bytes value)
{
    if (value.data == NULL || (index->form & MATCH_ITEMS) == 0) {
        return value.data != NULL;
    }
    struct wire_reader reader = wire_reader_of(value);
    uint32_t items = wire_read_array(&reader);
    return reader.failed                       ? 1
           : items < MACHINE_INDEXED_ITEMS_MAX ? items
                                               : MACHINE_INDEXED_ITEMS_MAX;
}

static uint64_t
cost_of_differences(const struct match_values *values, const struct match_values *others)
{
    uint64_t cost = 0;
    for (uint32_t i = 0; i < values->count; i++) {
        cost += match_values_have(others, values->of[i]) ? 0 : COST_ROW + values->of[i].size;
    }
    return cost;
}

/* A changed quantity costs nothing, because it changes no row. */
static uint64_t
cost_of_names(const struct machine_index *index, struct bytes before, struct bytes after)
{
    struct match_values old, new;
    match_values_read(index->form, before, index_name_in(index, before), &old);
    match_values_read(index->form, after, index_name_in(index, after), &new);
    uint64_t cost = cost_of_differences(&old, &new) + cost_of_differences(&new, &old);
    match_values_free(&old);
    match_values_free(&new);
    return cost;
}

uint64_t
indexes_cost(const struct definition *definition, struct bytes before, struct bytes after)
{
    const struct machine_indexes *indexes = definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    uint64_t cost = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_index *index = &indexes->items[i];
        struct bytes old = indexed_value(before, index);
        struct bytes new = indexed_value(after, index);
        if (bytes_equal(old, new)) {
            continue;
        }
        if ((index->form & MATCH_NAMES) != 0) {
            cost += cost_of_names(index, before, after);
        } else {
            cost +=
                COST_ROW * (count_rows(index, old) + count_rows(index, new)) + old.size + new.size;
        }
    }
    return cost;
}

void
indexes_decide(struct apply *apply, const struct order_record *record,
               const struct machine_step *step, struct change *change)
{
    struct bytes before = record->version > 0 ? record->attributes : BYTES_NONE;
    uint64_t cost = indexes_cost(change->definition, before, step->held);
    cost_add(apply, cost);
    change->reindexed = cost > 0;
    change->created_at = record->created_at;
    if (change->reindexed) {
        change->attributes_before = arena_copy(&apply->scratch, before);
        change->attributes_after = arena_copy(&apply->scratch, step->held);
    }
}

/* Calls `write` with a row for each of the `values` that is not among the `others`. */
static void
write_differences(struct store *store, struct store_indexed row, const struct match_values *values,
                  const struct match_values *others,
                  void (*write)(struct store *store, const struct store_indexed *row))
{
    for (uint32_t i = 0; i < values->count; i++) {
        if (!match_values_have(others, values->of[i])) {
            row.value = values->of[i];
            write(store, &row);
        }
    }
}

/* Writes the rows of a loose index, or of one with items or names. */
static void
write_in_form(struct store *store, const struct machine_index *index, struct store_indexed row,
              const struct change *change)
{
    struct match_values old, new;
    match_values_read(index->form, change->attributes_before,
                      index_name_in(index, change->attributes_before), &old);
    match_values_read(index->form, change->attributes_after,
                      index_name_in(index, change->attributes_after), &new);
    write_differences(store, row, &old, &new, store_delete_indexed);
    write_differences(store, row, &new, &old, store_put_indexed);
    match_values_free(&old);
    match_values_free(&new);
}

static void
replace_value(struct store *store, struct store_indexed row, struct bytes before,
              struct bytes after)
{
    if (before.data != NULL) {
        row.value = before;
        store_delete_indexed(store, &row);
    }
#if defined(QO_MUTANT_INDEXED_ONCE)
    after = before.data == NULL ? after : BYTES_NONE;
#endif
    if (after.data != NULL) {
        row.value = after;
        store_put_indexed(store, &row);
    }
}

void
indexes_write(struct apply *apply, const struct change *change)
{
    const struct machine_indexes *indexes = change->definition->indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_index *index = &indexes->items[i];
        const struct store_indexed row = {.machine = change->definition->machine_number,
                                          .attribute = index->number,
                                          .created_at = change->created_at,
                                          .id = change->id};
        struct bytes before = indexed_value(change->attributes_before, index);
        struct bytes after = indexed_value(change->attributes_after, index);
        if (bytes_equal(before, after)) {
            continue;
        }
        if (index->form != 0) {
            write_in_form(apply->store, index, row, change);
        } else {
            replace_value(apply->store, row, before, after);
        }
    }
}
