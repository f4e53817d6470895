/* Unique values: among the live orders of a machine, no two may have the same value of a unique
 * attribute. An order is live until it reaches a final state. Thread: state. These functions write
 * only to scratch memory, so that a refused command changes nothing (state.h).
 *
 * An order claims the value of a unique attribute as soon as it is set. The value is free again
 * when it is changed or removed, or when the order reaches a final state. */
#include "common/assert.h"
#include "common/attributes.h"
#include "light.h"
#include "machine/lineage.h"
#include "orders/orders.h"
#include "resources/resources.h"
#include "state.h"

static struct bytes
unique_key(struct apply *apply, uint16_t machine, uint16_t attribute, struct bytes value)
{
    uint8_t *key = arena_alloc(&apply->scratch, 4 + value.size);
    put_le16(key, machine);
    put_le16(key + 2, attribute);
    memcpy(key + 4, value.data, value.size);
    return bytes_make(key, 4 + value.size);
}

/* Finds the order that has the unique value. Takes into account the changes of the current command
 * and log entry, which are not in the store yet. Returns false if no order has the value. */
static bool
unique_holder(struct apply *apply, uint16_t machine, const struct unique_write *unique,
              struct bytes *holder_out)
{
#if !defined(QO_MUTANT_UNIQUE_STORE_ONLY)
    if (overlay_get(&apply->group_unique, unique->key, holder_out) ||
        overlay_get(&apply->unique, unique->key, holder_out)) {
        return holder_out->data != NULL;
    }
#endif
    if (light_is_active(apply)) {
        if (!store_lacks_unique(apply->store, machine, unique->attribute, unique->value)) {
            light_needs_disk(apply);
        }
        return false;
    }
    buf_clear(&apply->fetched);
    bool found = apply->view != NULL
                     ? store_view_get_unique(apply->view, machine, unique->attribute, unique->value,
                                             &apply->fetched)
                     : store_get_unique(apply->store, machine, unique->attribute, unique->value,
                                        &apply->fetched);
    *holder_out = buf_bytes(&apply->fetched);
    return found;
}

static struct unique_write *
unique_add(struct apply *apply, const struct definition *definition, uint16_t attribute,
           struct bytes value, struct change *change)
{
    uint16_t number = definition->attribute_numbers[attribute];
    struct bytes key = unique_key(apply, definition->machine_number, number, value);
    struct unique_write *unique = &change->uniques[change->uniques_count++];
    QO_ASSERT(number != RECORD_NONE);
    *unique = (struct unique_write){
        .attribute = number, .key = key, .value = bytes_make(key.data + 4, key.size - 4)};
    return unique;
}

/* Returns the value of the attribute if an order in this state claims it, otherwise BYTES_NONE. */
static struct bytes
unique_value(const struct definition *definition, uint16_t state, struct bytes attributes,
             struct bytes name)
{
    struct attribute attribute;
    const struct machine *machine = definition->machine;
    int32_t index = machine_attribute_find(machine, name);
    bool claims = index >= 0 && machine_attribute_unique(machine, (uint16_t)index) &&
                  !machine_state_final(machine, state);
    return claims && attributes_find(attributes, name, &attribute) ? attribute.value : BYTES_NONE;
}

/* Frees the value, unless another order has already claimed it. That can happen if the other order
 * has triggered this change: an order may claim a value first, and then send the event that makes
 * the holder free it (claims_may_owe()). */
static void
unique_free(struct apply *apply, const struct definition *definition, uint16_t attribute,
            struct bytes value, struct change *change)
{
    struct bytes holder;
    struct unique_write *unique = unique_add(apply, definition, attribute, value, change);
    unique->frees = true;
    if (apply->owes && unique_holder(apply, definition->machine_number, unique, &holder) &&
        !bytes_equal(holder, change->id)) {
        change->uniques_count--;
    }
}

/* Called if order.amend moves the order to another definition. Frees values of attributes that are
 * not unique in the new definition. */
static void
free_dropped_uniques(struct apply *apply, const struct order_record *record, struct change *change)
{
    uint16_t count;
    const struct definition *left = change->left;
    const struct machine *machine = change->definition->machine;
    const uint16_t *uniques = machine_uniques(left->machine, &count);
    for (uint16_t i = 0; i < count; i++) {
        struct bytes name = machine_attribute_name(left->machine, uniques[i]);
        int32_t now =
            lineage_find(lineage_newer(machine, left->machine), LINEAGE_ATTRIBUTE, machine, name);
        struct bytes before = unique_value(left, record->state, record->attributes, name);
        if (before.data != NULL && (now < 0 || !machine_attribute_unique(machine, (uint16_t)now))) {
            unique_free(apply, left, uniques[i], before, change);
        }
    }
}

static bool
refuse_value(struct apply *apply, struct bytes attribute, struct bytes holder,
             struct outcome *outcome)
{
    outcome->error = QO_NOT_UNIQUE;
    outcome->attribute = attribute;
    outcome->held_by = arena_copy(apply->results, holder);
    return false;
}

/* Updates the claim of one attribute. Returns false if another order has the value. */
static bool
update_claim(struct apply *apply, const struct order_record *record, uint16_t attribute,
             const struct machine_step *step, struct change *change, struct outcome *outcome)
{
    const struct definition *definition = change->definition;
    struct bytes name = machine_attribute_name(definition->machine, attribute), holder;
    struct bytes before = BYTES_NONE;
    if (record->version > 0) {
        struct bytes old_name =
            change->left == definition
                ? name
                : lineage_name_in(lineage_newer(definition->machine, change->left->machine),
                                  record->attributes, name);
        before = unique_value(change->left, record->state, record->attributes, old_name);
    }
    struct bytes after = unique_value(definition, step->to, step->held, name);
    if (bytes_equal(before, after)) {
        return true;
    }
    if (before.data != NULL) {
        unique_free(apply, definition, attribute, before, change);
    }
    if (after.data == NULL) {
        return true;
    }
    struct unique_write *claim = unique_add(apply, definition, attribute, after, change);
    if (unique_holder(apply, definition->machine_number, claim, &holder)) {
        if (!claims_may_owe(apply, step)) {
            return refuse_value(apply, name, holder, outcome);
        }
        claim->owed_by = arena_copy(&apply->scratch, holder);
        apply->owes = true;
    }
    return true;
}

bool
uniques_decide(struct apply *apply, const struct order_record *record,
               const struct machine_step *step, struct change *change, struct outcome *outcome)
{
    uint16_t count, count_left = 0;
    const struct machine *machine = change->definition->machine;
    const uint16_t *uniques = machine_uniques(machine, &count);
    bool amended = change->left != change->definition;
    if (amended) {
        (void)machine_uniques(change->left->machine, &count_left);
    }
    bool stays_immutable = record->version > 0 && !machine_state_final(machine, step->to) &&
                           !machine_has_rules(machine) && step->rule != MACHINE_NO_RULE;
    if (count + count_left == 0 || stays_immutable) {
        return true;
    }
    uint32_t room = 2 * ((uint32_t)count + count_left);
    change->uniques = arena_alloc(&apply->scratch, room * sizeof change->uniques[0]);
    if (amended) {
        free_dropped_uniques(apply, record, change);
    }
    for (uint16_t i = 0; i < count; i++) {
        if (!update_claim(apply, record, uniques[i], step, change, outcome)) {
            return false;
        }
    }
    QO_POST(change->uniques_count <= room);
    return true;
}

/* Returns the name of the unique attribute with this number in the registry, or BYTES_NONE if the
 * definition has no such attribute. */
static struct bytes
unique_name(const struct definition *definition, uint16_t number)
{
    uint16_t count;
    const uint16_t *uniques = machine_uniques(definition->machine, &count);
    for (uint16_t i = 0; i < count; i++) {
        if (definition->attribute_numbers[uniques[i]] == number) {
            return machine_attribute_name(definition->machine, uniques[i]);
        }
    }
    return BYTES_NONE;
}

/* Reports whether order `id` still has the value of `unique`, which another order has claimed. */
static bool
still_has(struct apply *apply, struct bytes id, const struct unique_write *unique)
{
    struct order_record record;
    struct prepared_operation prepared = order_prepare(apply, id);
    bool exists = order_load(apply, id, &prepared, &record);
    QO_ASSERT(exists); /* No command removes a live order. */
    const struct definition *definition = order_definition(apply, &record);
    struct bytes name = unique_name(definition, unique->attribute);
    return name.data != NULL &&
           bytes_equal(unique_value(definition, record.state, record.attributes, name),
                       unique->value);
}

bool
uniques_settled(struct apply *apply, const struct change *change, struct outcome *outcome)
{
    for (uint32_t i = 0; apply->owes && i < change->uniques_count; i++) {
        const struct unique_write *unique = &change->uniques[i];
        if (unique->owed_by.data != NULL && still_has(apply, unique->owed_by, unique)) {
            return refuse_value(apply, unique_name(change->definition, unique->attribute),
                                unique->owed_by, outcome);
        }
    }
    return true;
}
