/* Computes effects: the events that an order sends to other orders, and the orders that it creates.
 * See effects.h. Thread: any; pure. */
#include "effects.h"

#include <inttypes.h>
#include <stdio.h>

#include "language/code.h"
#include "opened.h"
#include "wire/reader.h"
#include "wire/writer.h"

/* Returns the id of a new order as MessagePack, such as `o-1.parcel.3`: the id of the order that
 * creates it, the attribute that stores the new id, and the version of the creating order. If this
 * is longer than QO_ID_MAX, 128 bits of a hash replace the id of the creating order. Without the
 * hash, the ids would keep growing in a chain in which each order creates the next. */
static struct bytes
make_order_id(const struct machine_command *command, struct bytes attribute)
{
    char version[24], hash[2 * sizeof(struct sha256) + 1];
    int digits = snprintf(version, sizeof version, ".%" PRIu64, command->version);
    struct bytes front = command->id;
    struct buf id = {0}, encoded = {0};
    if (front.size + 1 + attribute.size + (size_t)digits > QO_ID_MAX) {
        struct sha256 sum = hash_sha256(front);
        hash_hex(bytes_make(sum.bytes, sizeof sum.bytes), hash);
        front = bytes_make(hash, 32);
    }
    buf_append(&id, front.data, front.size);
    buf_put_u8(&id, '.');
    buf_append(&id, attribute.data, attribute.size);
    buf_append(&id, version, (size_t)digits);
    QO_ASSERT(id.size <= QO_ID_MAX);
    wire_put_text(&encoded, buf_bytes(&id));
    struct bytes copy = arena_copy(command->arena, buf_bytes(&encoded));
    buf_free(&id);
    buf_free(&encoded);
    return copy;
}

void
effects_name_orders(const struct machine *machine, const struct definition_rule *rule,
                    const struct machine_command *command, struct attribute_values *values,
                    struct attribute_set *changed)
{
    const struct definition *definition = &machine->definition;
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[rule->effects + i];
        struct value *id = &values->of[effect->attribute];
        if (effect->creates && id->type == VALUE_NIL) {
            struct bytes name = definition->attributes[effect->attribute].name;
            *id = (struct value){VALUE_TEXT, make_order_id(command, name)};
            set_add(changed, effect->attribute);
        }
    }
}

/* Computes the attributes that an effect sends to the other order. An attribute whose expression
 * has no value is omitted. Only the literal `nil` in the definition sends nil. If an expression
 * computes a sum that is out of range, the command continues as if the other order had refused the
 * effect (`fails` in machine/rules.h). */
static void
collect_attributes(struct evaluation *evaluation, const struct definition_effect *effect,
                   struct machine_effect *made)
{
    const struct definition *definition = &evaluation->machine->definition;
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    evaluation->failed = false;
    for (uint32_t i = 0; i < effect->withs_count && !evaluation->failed; i++) {
        const struct definition_with *with = &definition->withs[effect->withs + i];
        struct value value = evaluate(evaluation, with->value);
        evaluation->at = with->name; /* The refusal names the attribute of the other order. */
        /* A failed sum of `counts` can be too large for an attribute. */
        if (!evaluation->failed && (value.type != VALUE_NIL || code_is_nil(with->value))) {
            value_append(&builder, with->name, value);
        }
    }
    made->attributes = value_finish_list(evaluation->command->arena, &builder);
    made->fails = evaluation->failed;
    made->why = evaluation->why;
    made->flaw = evaluation->flaw;
    made->at = evaluation->at;
    if (made->fails && evaluation->item.data != NULL) {
        made->item = arena_copy(evaluation->command->arena, evaluation->item);
    }
}

/* Returns the number of order ids in the value, which is nil, one id or a list of ids. */
static uint32_t
count_targets(struct value value)
{
    struct wire_reader reader = wire_reader_of(value.encoded);
    return value.type == VALUE_NIL ? 0 : value.type == VALUE_LIST ? wire_read_array(&reader) : 1;
}

/* A list can have thousands of ids, but only a few of them can influence the result, because an
 * operation reaches at most QO_EFFECTS_OF_OPERATION_MAX other orders (apply/orders/effects.c).
 *
 * Among the first TARGETS_FIRST ids, enough are refused to fill the event's list of refused
 * effects. After them, only an effect that succeeds matters, and it needs a valid id that is not a
 * repeat. Once TARGETS_MAX ids are collected, the operation has reached its limit: the later ones
 * include QO_EFFECTS_OF_OPERATION_MAX distinct ids besides that of the operation's own order. */
enum {
    TARGETS_FIRST = 2 * QO_EFFECTS_OF_OPERATION_MAX,
    TARGETS_MAX = TARGETS_FIRST + QO_EFFECTS_OF_OPERATION_MAX + 1,
};

/* Reports whether `id` can influence the result, after `count` effects from the same list. */
static bool
target_matters(struct bytes id, const struct machine_effect *earlier, uint32_t count)
{
    if (count < TARGETS_FIRST) {
        return true;
    }
    bool matters = id.size >= 1 && id.size <= QO_ID_MAX;
    for (uint32_t i = 0; i < count && matters; i++) {
        matters = !bytes_equal(earlier[i].order, id);
    }
    return matters;
}

/* Adds an effect for each order id in `target` that matters. `target` is one id or a list of ids. A
 * list item that is not a string becomes an empty id, which no order has. */
static void
collect_effect(struct evaluation *evaluation, const struct definition_effect *effect,
               struct value target, struct machine_effect *effects, uint32_t *count)
{
    struct wire_reader reader = wire_reader_of(target.encoded);
    uint32_t targets = count_targets(target), first = *count;
    struct machine_effect made = {.optional = effect->optional,
                                  .event =
                                      effect->creates ? bytes_text(EVENT_RESERVED) : effect->name,
                                  .machine = effect->creates ? effect->name : BYTES_NONE};
    if (targets > 0) {
        collect_attributes(evaluation, effect, &made);
    }
    if (target.type == VALUE_LIST) {
        (void)wire_read_array(&reader);
    }
    for (uint32_t i = 0; i < targets && *count - first < TARGETS_MAX; i++) {
        struct wire_reader at = reader;
        struct wire_token token;
        bool read = wire_next(&at, &token) && wire_skip(&reader, NULL);
        QO_ASSERT(read);
        struct bytes id = token.kind == WIRE_STR ? token.bytes : bytes_make("", 0);
        if (!target_matters(id, &effects[first], *count - first)) {
            continue;
        }
        /* The id is copied, since it may point into the record of the order that sends the effect.
         * This record may be overwritten before the effect is executed. */
        made.order = arena_copy(evaluation->command->arena, id);
        effects[(*count)++] = made;
    }
}

void
effects_collect(struct evaluation *evaluation, const struct definition_rule *rule,
                const struct attribute_values *after, struct machine_step *step_out)
{
    if (rule->effects_count == 0) {
        return; /* The definition may have no array of effects. */
    }
    const struct definition_effect *written =
        evaluation->machine->definition.effects + rule->effects;
    uint32_t room = 0;
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        uint32_t targets = count_targets(after->of[written[i].attribute]);
        room += targets < TARGETS_MAX ? targets : TARGETS_MAX;
    }
    struct machine_effect *effects =
        room == 0 ? NULL : arena_alloc(evaluation->command->arena, room * sizeof effects[0]);
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        collect_effect(evaluation, &written[i], after->of[written[i].attribute], effects,
                       &step_out->effects_count);
    }
    step_out->effects = effects;
}
