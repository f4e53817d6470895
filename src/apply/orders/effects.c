/* Collects the changes of one command: first its operations, then their effects. An effect is a
 * creation or transition that the event of one order causes for another order. Each effect is
 * followed at once by its own effects. Thread: state. Writes scratch memory only, except in
 * changes_write().
 *
 * The overlays `apply->group_*` (overlay.h) are in-memory maps with the changes that the command
 * has decided so far, but not yet written. If an optional effect is refused, it and its own effects
 * are undone. For this purpose, `apply->undo` keeps the earlier values of the overlays. */
#include "machine/rules.h"

#include "common/assert.h"
#include "common/attributes.h"
#include "cost.h"
#include "light.h"
#include "machine/translate.h"
#include "orders/orders.h"
#include "resources/resources.h"
#include "state.h"
#include "wire/reader.h"
#include "wire/writer.h"

/* -- Overlays with undo -------------------------------------------------------------------- */

struct undo {
    struct overlay *overlay;
    struct bytes key, value;
    bool existed;
};

static void
stage_value(struct apply *apply, struct overlay *overlay, struct bytes key, struct bytes value)
{
    struct undo undo = {.overlay = overlay, .key = key};
    undo.existed = overlay_get(overlay, key, &undo.value);
    buf_append(&apply->undo, &undo, sizeof undo);
    overlay_put(overlay, key, value);
}

static void
undo_staged(struct apply *apply, size_t size)
{
    while (apply->undo.size > size) {
        struct undo undo;
        apply->undo.size -= sizeof undo;
        memcpy(&undo, apply->undo.data + apply->undo.size, sizeof undo);
        if (undo.existed) {
            overlay_put(undo.overlay, undo.key, undo.value);
        } else {
            overlay_forget(undo.overlay, undo.key);
        }
    }
}

/* -- The list of changes ------------------------------------------------------------------- */

void
changes_begin(struct apply *apply, struct changes *changes)
{
    *changes = (struct changes){.first = NULL};
    overlay_reset(&apply->group_orders);
    overlay_reset(&apply->group_unique);
    overlay_reset(&apply->group_resources);
    buf_clear(&apply->undo);
    apply->owes = false;
    cost_begin_group(apply);
}

void
changes_add(struct apply *apply, struct changes *changes, struct change *change, bool staged)
{
    change->next = NULL;
    *(changes->last == NULL ? &changes->first : &changes->last->next) = change;
    changes->last = change;
    changes->count++;
    if (!staged) {
        return;
    }
    change->record = arena_copy(&apply->scratch, change->record);
    stage_value(apply, &apply->group_orders, change->id, change->record);
    for (uint32_t i = 0; i < change->uniques_count; i++) {
        const struct unique_write *unique = &change->uniques[i];
        stage_value(apply, &apply->group_unique, unique->key,
                    unique->frees ? BYTES_NONE : change->id);
    }
    for (uint32_t i = 0; i < change->resources_count; i++) {
        const struct resource_write *resource = &change->resources[i];
        stage_value(apply, &apply->group_resources, resource->key, resource->record);
    }
}

void
changes_unstage(struct apply *apply)
{
    undo_staged(apply, 0);
}

/* A point to which the changes can be undone. */
struct mark {
    struct change *last;
    uint32_t count;
    uint64_t next_seq;
    size_t undo, events;
};

static struct mark
mark_here(const struct apply *apply, const struct changes *changes)
{
    return (struct mark){changes->last, changes->count, apply->next_seq, apply->undo.size,
                         apply->events.size};
}

static void
undo_changes(struct apply *apply, struct changes *changes, const struct mark *mark)
{
    QO_PRE(mark->last != NULL && mark->undo <= apply->undo.size);
    QO_PRE(mark->next_seq <= apply->next_seq && mark->events <= apply->events.size);
#if !defined(QO_MUTANT_REFUSED_EFFECT_STAYS_STAGED)
    undo_staged(apply, mark->undo);
#endif
    changes->last = mark->last;
    changes->last->next = NULL;
    changes->count = mark->count;
    apply->next_seq = mark->next_seq;
    apply->events.size = mark->events;
}

/* -- Effects ------------------------------------------------------------------------------- */

enum { EFFECTS_ON_ONE_ORDER_MAX = 1 };

/* The orders that one operation changes, including all effects. */
struct reach {
    const struct cause *root;
    uint32_t count;
    struct bytes orders[1 + QO_EFFECTS_OF_OPERATION_MAX]; /* Without duplicates. */
};

static bool
refuse_effect(struct outcome *outcome, uint64_t limit)
{
    outcome->error = QO_BAD_REQUEST;
    outcome->field = "then";
    outcome->limit = limit;
    return false;
}

/* Adds an order to `reach`. Returns false and fills `outcome` if the operation has changed this
 * order already, or if a limit is reached. */
static bool
reach_order(struct reach *reach, const struct changes *changes, struct bytes order,
            struct outcome *outcome)
{
    if (reach->count > QO_EFFECTS_OF_OPERATION_MAX) {
        return refuse_effect(outcome, QO_EFFECTS_OF_OPERATION_MAX);
    }
    if (changes->count >= QO_EVENTS_OF_COMMAND_MAX) {
        return refuse_effect(outcome, QO_EVENTS_OF_COMMAND_MAX);
    }
    for (uint32_t i = 0; i < reach->count; i++) {
        if (bytes_equal(reach->orders[i], order)) {
            return refuse_effect(outcome, EFFECTS_ON_ONE_ORDER_MAX);
        }
    }
    reach->orders[reach->count++] = order;
    return true;
}

/* Returns the attributes of the effect, with the names of the version that receives them. If the
 * order `exists`, its record is in `apply->record`. */
static struct bytes
received_attributes(struct apply *apply, const struct machine_effect *effect, bool exists)
{
    bool creates = effect->machine.data != NULL;
    if (apply->applied.level < FEATURE_TRANSLATED_EFFECTS || creates == exists ||
        attributes_count(effect->attributes) == 0) {
        return effect->attributes;
    }
    const struct machine *own = exists ? order_definition(apply, &apply->record)->machine : NULL;
    const struct definition *latest = registry_find(
        apply->registry, apply_definitions(apply), exists ? machine_name(own) : effect->machine, 0);
    return latest == NULL ? effect->attributes
                          : translate_attributes(latest->machine, exists ? own : latest->machine,
                                                 effect->attributes, &apply->scratch, &apply->cost);
}

static struct operation
effect_operation(struct apply *apply, const struct machine_effect *effect, bool exists)
{
    bool creates = effect->machine.data != NULL;
    return (struct operation){.kind = creates ? OPERATION_CREATE : OPERATION_TRANSITION,
                              .id = effect->order,
                              .machine = effect->machine,
                              .event = creates ? BYTES_NONE : effect->event,
                              .attributes = received_attributes(apply, effect, exists)};
}

/* Decides the next change. If the order `exists`, its record is in `apply->record`. Returns NULL if
 * the operation is refused. */
static struct change *
decide_next(struct apply *apply, struct changes *changes, const struct operation *operation,
            struct cause *cause, const struct prepared_operation *prepared, bool exists,
            struct outcome *outcome)
{
    struct change *change = arena_zalloc(&apply->scratch, sizeof *change);
    change->id = operation->id;
    change->hash = prepared->hash;
    change->shard = prepared->shard;
    if (!decide_operation(apply, operation, cause, exists, &apply->record, outcome, change)) {
        return NULL;
    }
    changes_add(apply, changes, change, changes->count > 0 || change->effects_count > 0);
    return change;
}

static bool run_effects(struct apply *apply, struct changes *changes, struct reach *reach,
                        struct change *change, struct outcome *outcome);

/* Decides an effect, then its own effects. */
static bool
run_effect(struct apply *apply, struct changes *changes, struct reach *reach,
           const struct change *parent, const struct machine_effect *effect,
           struct outcome *outcome)
{
    if (effect->order.size < 1 || effect->order.size > QO_ID_MAX) {
        outcome->error = QO_NOT_FOUND;
        outcome->what = "order";
        return false;
    }
    if (!reach_order(reach, changes, effect->order, outcome)) {
        return false;
    }
    if (effect->fails) {
        outcome->error = QO_INVALID_ATTRIBUTE;
        outcome->why = effect->why;
        outcome->flaw = effect->flaw;
        outcome->attribute = effect->at;
        outcome->resource =
            effect->item.data == NULL ? BYTES_NONE : arena_copy(apply->results, effect->item);
        return false;
    }
    struct prepared_operation prepared = order_prepare(apply, effect->order);
    struct cause cause = {.trace = reach->root->trace,
                          .actor = reach->root->actor,
                          .principal = reach->root->principal,
                          .operations = 1,
                          .timer = reach->root->timer,
                          .cause_id = parent->id,
                          .cause_seq = parent->seq};
    bool exists = order_load(apply, effect->order, &prepared, &apply->record);
    struct operation operation = effect_operation(apply, effect, exists);
    struct change *change =
        decide_next(apply, changes, &operation, &cause, &prepared, exists, outcome);
    if (change == NULL) {
        return false;
    }
    change->is_effect = true;
    change->event = cause.event;
    return run_effects(apply, changes, reach, change, outcome);
}

/* Returns the id of a refused effect's order, for the outcome. The id comes from an attribute, so
 * it may be longer than the 255 bytes that a stored refusal can hold (refusals.c). A dry run stores
 * no refusal, and older releases return the whole id for it. */
static struct bytes
refused_id(struct apply *apply, const struct cause *root, struct bytes id)
{
    bool whole = root->dry_run && apply->applied.level < FEATURE_REFUSAL_DETAILS;
    return arena_copy(apply->results, whole ? id : wire_cut_text(id, UINT8_MAX));
}

/* Reports whether the refusal of an optional effect is a loss, which operators must see. The
 * effects of a timeout are optional only because the language demands it, so all their refusals
 * are. Other effects are optional because the author expects that the other order may be absent, in
 * another state, or short of resources. Their refusal is a loss only if the machines do not fit
 * together, or if a limit is reached. */
static bool
is_loss(const struct cause *root, const struct outcome *outcome)
{
    enum qo_error error = outcome->error;
    bool is_unknown_event = error == QO_INVALID_TRANSITION && outcome->of_event == RECORD_NONE &&
                            outcome->of_state != RECORD_NONE;
    bool is_unknown_machine = error == QO_NOT_FOUND && strcmp(outcome->what, "machine") == 0;
    bool is_at_limit = error == QO_BAD_REQUEST && outcome->limit != EFFECTS_ON_ONE_ORDER_MAX;
    return root->timer || error == QO_INVALID_ATTRIBUTE || is_unknown_event || is_unknown_machine ||
           is_at_limit;
}

static void
note_refused_effect(struct apply *apply, const struct cause *root, struct change *parent,
                    const struct machine_effect *effect, const struct outcome *outcome)
{
    if (parent->not_done_count == QO_EFFECTS_OF_OPERATION_MAX) {
        return; /* The event's list of refused effects is full. */
    }
    struct refused_effect *refused = arena_alloc(&apply->scratch, sizeof *refused);
    *refused = (struct refused_effect){parent->not_done, effect->order, effect->event,
                                       outcome->error, NULL};
    parent->not_done = refused;
    parent->not_done_count++;
    cost_add(apply, COST_EVENT + COST_NAME_BYTE * effect->order.size);
    if (is_loss(root, outcome)) {
        struct effect_loss *loss = arena_alloc(&apply->scratch, sizeof *loss);
        *loss =
            (struct effect_loss){.event = parent->is_effect ? parent->event : root->event,
                                 .actor = root->actor,
                                 .request_id = parent->is_effect ? BYTES_NONE : root->request_id,
                                 .outcome = *outcome};
        if (outcome->order.data == NULL) {
            loss->outcome.order = wire_cut_text(effect->order, UINT8_MAX);
        }
        loss->outcome.origin = parent->definition;
        refused->loss = loss;
    }
}

static bool
run_effects(struct apply *apply, struct changes *changes, struct reach *reach,
            struct change *change, struct outcome *outcome)
{
    for (uint32_t i = 0; i < change->effects_count; i++) {
        const struct machine_effect *effect = &change->effects[i];
        struct mark mark = mark_here(apply, changes);
        struct outcome own = {.error = QO_OK, .order = BYTES_NONE};
        if (run_effect(apply, changes, reach, change, effect, &own)) {
            continue;
        }
        QO_ASSERT(own.error != QO_OK);
        /* A client can split a group that costs too much, but a timeout must fire. */
        bool is_too_costly = own.error == QO_BAD_REQUEST && own.limit == QO_GROUP_COST_MAX;
        if (effect->optional && (!is_too_costly || reach->root->timer)) {
            undo_changes(apply, changes, &mark);
            changes->some_not_done = true;
            note_refused_effect(apply, reach->root, change, effect, &own);
            continue;
        }
#if defined(QO_MUTANT_REFUSED_EFFECT_IGNORED)
        undo_changes(apply, changes, &mark);
        continue;
#endif
        if (own.order.data == NULL) { /* If set, it names the order of a nested effect. */
            own.order = refused_id(apply, reach->root, effect->order);
        }
        if (claims_settled(apply, change, outcome)) {
            *outcome = own;
        }
        return false;
    }
    return claims_settled(apply, change, outcome);
}

bool
effects_decide(struct apply *apply, struct changes *changes, struct change *change,
               const struct cause *cause, struct outcome *outcome)
{
    struct reach reach = {.root = cause, .count = 1, .orders = {change->id}};
    if (run_effects(apply, changes, &reach, change, outcome)) {
        return true;
    }
    outcome->origin = outcome->order.data != NULL ? change->definition : NULL;
    return false;
}

/* -- Events with refused effects ----------------------------------------------------------- */

/* Fills `refused` with the refused effects of the change, in the order in which they were refused.
 * Returns their number. */
static uint32_t
list_not_done(const struct change *change, const struct refused_effect **refused)
{
    uint32_t left = change->not_done_count;
    for (const struct refused_effect *one = change->not_done; one != NULL; one = one->next) {
        QO_ASSERT(left > 0);
        refused[--left] = one;
    }
    QO_POST(left == 0);
    return change->not_done_count;
}

/* Encodes the refused effects as the event records them: `[{order, event, code}]`. */
static struct bytes
encode_not_done(struct apply *apply, const struct change *change)
{
    const struct refused_effect *refused[QO_EFFECTS_OF_OPERATION_MAX];
    uint32_t count = list_not_done(change, refused);
    struct buf list = {0};
    wire_put_array(&list, count);
    for (uint32_t i = 0; i < count; i++) {
        wire_put_map(&list, 3);
        wire_put_key(&list, "code");
        wire_put_text(&list, bytes_text(error_code(refused[i]->error)));
        wire_put_key(&list, "event");
        wire_put_text(&list, refused[i]->event);
        wire_put_key(&list, "order");
        wire_put_text(&list, refused[i]->order);
    }
    struct bytes copy = arena_copy(&apply->scratch, buf_bytes(&list));
    buf_free(&list);
    return copy;
}

/* Returns the chain hash (store/record.h) of the order's previous event. It may differ from
 * change->before if the command has an earlier event of the same order: rewrite_event() may have
 * changed the hash of that event. */
static struct sha256
chain_before(const struct changes *changes, const struct change *change)
{
    struct sha256 chain = change->before;
    for (const struct change *earlier = changes->first; earlier != change;
         earlier = earlier->next) {
        if (earlier->hash == change->hash && bytes_equal(earlier->id, change->id)) {
            chain = earlier->chain;
        }
    }
    return chain;
}

/* Encodes the event again, with its refused effects, and updates the order's chain hash. This is
 * needed because an event is first encoded before its effects are decided. If a command has a
 * refused effect, all its events are encoded again, because the chain hashes of later events depend
 * on earlier ones. */
static void
rewrite_event(struct apply *apply, const struct changes *changes, struct change *change)
{
    struct event_place *place = &apply->places[change->seq - apply->first_seq];
    struct bytes encoded =
        arena_copy(&apply->scratch, bytes_make(apply->events.data + place->at, place->size));
    struct event_record event;
    bool decoded = event_record_decode(change->seq, encoded, &event) &&
                   order_record_decode(change->record, &apply->record);
    QO_ASSERT(decoded);
    if (change->not_done != NULL) {
        event.not_done = encode_not_done(apply, change);
    }
    place->at = apply->events.size;
    change->before = chain_before(changes, change);
    change->chain = event_record_append(&event, change->before, &apply->events);
    apply->record.chain = change->chain;
    place->size = apply->events.size - place->at;
    buf_clear(&apply->encoded);
    order_encode(apply, &apply->record, &apply->encoded);
    change->record = arena_copy(&apply->scratch, buf_bytes(&apply->encoded));
}

static void
list_effect(struct apply *apply, const struct change *change)
{
    struct applied_effect *effect = arena_alloc(apply->results, sizeof *effect);
    *effect = (struct applied_effect){.next = apply->effects,
                                      .definition = change->definition,
                                      .event = change->event,
                                      .left = change->left,
                                      .from = change->from,
                                      .stayed_us = change->stayed_us};
    apply->effects = effect;
}

static void
list_loss(struct apply *apply, const struct change *change, const struct refused_effect *refused)
{
    struct lost_effect *lost = arena_alloc(apply->results, sizeof *lost);
    *lost = (struct lost_effect){
        .next = apply->lost_effects,
        .definition = change->definition,
        .event = refused->loss->event,
        .id = arena_copy(apply->results, change->id),
        .order = arena_copy(apply->results, wire_cut_text(refused->order, UINT8_MAX)),
        .effect = arena_copy(apply->results, refused->event),
        .error = refused->error};
    if (refused->error == QO_INVALID_ATTRIBUTE) {
        lost->attribute = arena_copy(apply->results, refused->loss->outcome.attribute);
    }
    apply->lost_effects = lost;
}

/* Stores the refusals of the change's lost effects, and lists them in the entry's results. */
static void
report_losses(struct apply *apply, const struct change *change)
{
    const struct refused_effect *refused[QO_EFFECTS_OF_OPERATION_MAX];
    uint32_t count = list_not_done(change, refused);
    for (uint32_t i = 0; i < count; i++) {
        if (refused[i]->loss != NULL) {
            list_loss(apply, change, refused[i]);
            refusal_keep_effect(apply, change->id, refused[i]);
        }
    }
}

void
changes_write(struct apply *apply, struct changes *changes)
{
    if (changes->some_not_done) {
        for (struct change *change = changes->first; change != NULL; change = change->next) {
            rewrite_event(apply, changes, change);
            report_losses(apply, change);
        }
    }
    for (const struct change *change = changes->first; change != NULL; change = change->next) {
        change_write(apply, change);
        if (change->is_effect) {
            list_effect(apply, change);
        }
    }
    QO_POST(apply->applied.seq + 1 == apply->next_seq); /* Every decided event is written. */
}

const struct tried_events *
changes_preview(struct apply *apply, const struct changes *changes)
{
    struct tried_events *tried =
        arena_zalloc(apply->results, sizeof *tried + changes->count * sizeof tried->items[0]);
    tried->total = changes->count;
    for (const struct change *change = changes->first; change != NULL; change = change->next) {
        if (apply->principal == NULL ||
            principal_covers(apply->principal, machine_name(change->definition->machine))) {
            struct event_place place = apply->places[change->seq - apply->first_seq];
            struct bytes encoded = bytes_make(apply->events.data + place.at, place.size);
            struct tried_event *one = &tried->items[tried->count++];
            one->definition = change->definition;
            bool decoded =
                event_record_decode(change->seq, arena_copy(apply->results, encoded), &one->event);
            QO_ASSERT(decoded);
            if (change->not_done != NULL) {
                one->event.not_done = arena_copy(apply->results, encode_not_done(apply, change));
            }
        }
    }
    return tried;
}

bool
transition_execute(struct apply *apply, struct changes *changes, const struct operation *operation,
                   struct cause *cause, const struct prepared_operation *prepared,
                   struct outcome *outcome)
{
    *outcome = (struct outcome){.error = QO_OK};
    struct change *change = decide_next(apply, changes, operation, cause, prepared, true, outcome);
    bool is_accepted = change != NULL && effects_decide(apply, changes, change, cause, outcome);
    if (light_yields(apply, changes->first) || !is_accepted) {
        events_drop(apply);
        changes_begin(apply, changes);
        return false;
    }
    changes_write(apply, changes);
    change_receipt(apply, change, cause->event, &outcome->receipt);
    return true;
}
