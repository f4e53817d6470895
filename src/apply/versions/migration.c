/* See apply/migration.h. Thread: any; pure. */
#include "apply/migration.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "machine/lineage.h"
#include "wire/request.h"

/* -- Values ------------------------------------------------------------------------------------ */

/* Returns the attributes for the event: the differences between two lists, with nil for a name that
 * only `before` has. With `overrides`, returns their union instead, in which `after` wins. */
static struct bytes
list_changes(struct bytes before, struct bytes after, bool overrides, struct arena *arena)
{
    static const uint8_t nil = 0xc0;
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    struct attributes_iterator olds = attributes_begin(before);
    struct attributes_iterator news = attributes_begin(after);
    struct attribute old;
    struct attribute now;
    bool has_old = attributes_next(&olds, &old);
    bool has_new = attributes_next(&news, &now);
    while (has_old || has_new) {
        int order = !has_old ? 1 : !has_new ? -1 : bytes_compare(old.name, now.name);
        if (order < 0 && overrides) {
            attributes_append(&builder, old.name, old.type, old.value);
        } else if (order < 0) {
            attributes_append(&builder, old.name, VALUE_NIL, bytes_make(&nil, 1));
        } else if (order > 0 || overrides || !bytes_equal(old.value, now.value)) {
            attributes_append(&builder, now.name, now.type, now.value);
        }
        has_old = order <= 0 ? attributes_next(&olds, &old) : has_old;
        has_new = order >= 0 ? attributes_next(&news, &now) : has_new;
    }
    struct bytes changes = arena_copy(arena, attributes_built(&builder));
    buf_free(&list);
    return changes;
}

static bool
refuse_limit(const char *field, uint64_t limit, struct outcome *outcome)
{
    outcome->error = QO_BAD_REQUEST;
    outcome->field = field;
    outcome->limit = limit;
    return false;
}

static bool
refuse_values(const struct migration_input *input, const struct machine_refusal *refusal,
              struct outcome *outcome)
{
    if (input->budget->spent > input->budget->limit) {
        return refuse_limit("cost", QO_GROUP_COST_MAX, outcome);
    }
    outcome->error = QO_INVALID_ATTRIBUTE;
    outcome->attribute = refusal->attribute;
    outcome->why = refusal->why;
    outcome->flaw = refusal->flaw;
    outcome->resource = refusal->item;
    return false;
}

/* Sets `declared_out` to the state to which the definitions alone would lead. */
static bool
find_migrated_step(const struct migration_input *input, struct machine_step *step,
                   struct bytes *declared_out, struct outcome *outcome)
{
    struct machine_command command = {.state = input->record->state,
                                      .held = input->record->attributes,
                                      .id = input->id,
                                      .now = input->now,
                                      .arena = input->arena,
                                      .budget = input->budget};
    struct migrated_order order;
    struct machine_refusal refusal = {.error = QO_OK};
    if (!lineage_migrate(input->from, input->to, &command, &order, &refusal)) {
        return refuse_values(input, &refusal, outcome);
    }
    *declared_out = order.state;
    struct bytes name = input->state.data != NULL ? input->state : order.state;
    int32_t state = machine_state_find(input->to, name);
    if (state < 0) {
        outcome->error = QO_NOT_FOUND;
        outcome->what = "state";
        outcome->state = order.state;
        return false;
    }

    command.state = (uint16_t)state;
    command.brought = list_changes(command.held, order.attributes, false, input->arena);
    if (input->attributes.data != NULL) {
        command.brought = list_changes(command.brought, input->attributes, true, input->arena);
    }
    enum qo_error error = machine_amend(input->to, input->from, &command, step, &refusal);
    if (error != QO_OK && refusal.why == MACHINE_TYPE &&
        machine_read_empty(input->to, input->arena, &command.brought)) {
        error = machine_amend(input->to, input->from, &command, step, &refusal);
    }
    if (error != QO_OK) {
        return refuse_values(input, &refusal, outcome);
    }
    size_t size = attributes_encoded_size(step->held);
    return size <= QO_ATTRIBUTES_MAX || size <= attributes_encoded_size(command.held) ||
           refuse_limit("attributes", QO_ATTRIBUTES_MAX, outcome);
}

/* -- The state --------------------------------------------------------------------------------- */

static void
decide_entry(const struct migration_input *input, struct bytes declared,
             struct migration *migration, struct hazards *hazards)
{
    const struct machine *latest = lineage_newer(input->from, input->to);
    struct bytes from = machine_state_name(input->from, input->record->state);
    struct bytes to = machine_state_name(input->to, migration->step.to);
    bool is_final = machine_state_final(input->to, migration->step.to);
    /* A correction onto a state that the old version does not know counts as a rename too. */
    bool is_same =
        lineage_is_same(latest, LINEAGE_STATE, from, to) ||
        (!bytes_equal(declared, to) && lineage_find(latest, LINEAGE_STATE, input->from, to) < 0);
    /* Retention finds an ended order by the event with which it has entered its state. */
    migration->step.stays =
        is_same && is_final == machine_state_final(input->from, input->record->state);
    migration->renames_state = migration->step.stays && !bytes_equal(from, to);
    if (!migration->step.stays) {
        hazards_add(hazards, HAZARD_ENTERS, "the order in `%.*s` %s `%.*s`", BYTES_FORMAT(from),
                    is_final ? "ends in" : "enters", BYTES_FORMAT(to));
    }
}

/* -- Timeouts ---------------------------------------------------------------------------------- */

/* A timeout that the order had before the migration. */
struct old_timeout {
    struct machine_timeout declared;
    struct bytes event; /* No data once a new timeout has taken its place. */
    int64_t nominal;    /* Its time by the definition, without restarts. */
    struct order_timeout pending;
};

static uint32_t
list_old_timeouts(const struct migration_input *input, struct old_timeout *olds)
{
    const struct order_record *record = input->record;
    uint32_t count = machine_timeouts_count(input->from, record->state);
    for (uint32_t i = 0; i < count; i++) {
        olds[i].declared = machine_timeout(input->from, record->state, i);
        olds[i].event = machine_event_name(input->from, olds[i].declared.event);
        olds[i].nominal = machine_timeout_due(input->from, record->state, i, record->attributes,
                                              record->entered_at);
        olds[i].pending = record->timeouts_count > 0
                              ? record->timeouts[i]
                              : (struct order_timeout){.due = record->deadline};
    }
    return count;
}

/* Gives an unchanged timeout the time that it had. Returns false if it is new or changed. */
static bool
keep_timeout(struct old_timeout *olds, uint32_t count, struct bytes event, int64_t after_us,
             struct order_timeout *timeout)
{
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(olds[i].event, event) && olds[i].declared.after_us == after_us &&
            olds[i].nominal == timeout->due) {
            *timeout = olds[i].pending;
            olds[i].event = BYTES_NONE;
            return true;
        }
    }
    return false;
}

/* Reports whether a changed reminder was already sent at its old time. */
static bool
was_reminded(struct old_timeout *olds, uint32_t count, struct bytes event)
{
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(olds[i].event, event) && olds[i].nominal != 0 && olds[i].pending.due == 0) {
            olds[i].event = BYTES_NONE;
            return true;
        }
    }
    return false;
}

static void
decide_timeouts(const struct migration_input *input, struct order_side after,
                struct migration *migration, struct hazards *hazards)
{
    struct old_timeout olds[MACHINE_TIMEOUTS_MAX];
    bool is_kept[MACHINE_TIMEOUTS_MAX] = {false};
    uint32_t olds_count = migration->step.stays ? list_old_timeouts(input, olds) : 0;
    int64_t since = migration->step.stays ? input->record->entered_at : input->now;
    uint32_t count = machine_timeouts_count(input->to, after.state);
    for (uint32_t i = 0; i < count; i++) {
        const struct machine_timeout declared = machine_timeout(input->to, after.state, i);
        migration->timeouts[i].due =
            machine_timeout_due(input->to, after.state, i, after.attributes, since);
        is_kept[i] = keep_timeout(olds, olds_count, machine_event_name(input->to, declared.event),
                                  declared.after_us, &migration->timeouts[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint16_t event = machine_timeout(input->to, after.state, i).event;
        int64_t *due = &migration->timeouts[i].due;
        if (is_kept[i] || *due == 0 || *due > input->now) {
            continue;
        }
        if (machine_may_stay(input->to, after.state, event) &&
            was_reminded(olds, olds_count, machine_event_name(input->to, event))) {
            *due = 0;
        } else {
            hazards_add_timeout(hazards, after, i);
        }
    }
}

/* -- The whole order --------------------------------------------------------------------------- */

bool
migration_decide(const struct migration_input *input, struct migration *migration_out,
                 struct hazards *hazards, struct outcome *refusal_out)
{
    struct bytes declared = BYTES_NONE;
    *migration_out = (struct migration){.renames_state = false};
    if (!find_migrated_step(input, &migration_out->step, &declared, refusal_out)) {
        return false;
    }
    const struct order_side before = {input->from, input->record->state, input->record->attributes};
    const struct order_side after = {input->to, migration_out->step.to, migration_out->step.held};
    decide_entry(input, declared, migration_out, hazards);
    decide_timeouts(input, after, migration_out, hazards);
    migration_out->needs = hazards_of_stock(hazards, before, after, input->arena);
    migration_out->changes_values = hazards_of_values(hazards, before, after);
    return true;
}

static const char *
describe_attribute(const struct outcome *refusal)
{
    if (refusal->error == QO_NOT_UNIQUE) {
        return "must be unique, but another order has the value";
    }
    if (refusal->flaw != FLAW_NONE) {
        return refusal->flaw == FLAW_DIVISION_BY_ZERO ? "needs a division by zero"
                                                      : "exceeds the limits of its type";
    }
    switch (refusal->why) {
    case MACHINE_UNDECLARED:
        return "is no longer declared: add it to `attributes` or `drop` under `migrate`";
    case MACHINE_MISSING:
    case MACHINE_HAS:
        return refusal->resource.data != NULL ? "has no amount for one of the items"
                                              : "is missing: add a `default` under `migrate`";
    case MACHINE_MIN:
        return "is below its `min`";
    case MACHINE_MAX:
        return "is above its `max`";
    case MACHINE_ENUM_VALUE:
        return "has a value that the enum no longer has: keep that value until these orders have "
               "ended or are corrected";
    case MACHINE_TYPE:
    case MACHINE_NOT_ACCEPTED:
    case MACHINE_IMMUTABLE:
        break;
    }
    return "does not fit its new type";
}

void
migration_explain(const struct outcome *refusal, struct hazards *hazards)
{
    if (refusal->error == QO_NOT_FOUND) {
        hazards_add(hazards, HAZARD_REFUSED,
                    "the state `%.*s` is gone: add it to `states` under `migrate`",
                    BYTES_FORMAT(refusal->state));
    } else if (refusal->error == QO_BAD_REQUEST) {
        hazards_add(hazards, HAZARD_REFUSED, "the order exceeds the limit of its %s",
                    refusal->field);
    } else if (refusal->error == QO_INSUFFICIENT || refusal->error == QO_RESOURCE_TAKEN) {
        struct bytes kind = wire_resource_kind(refusal->resource);
        hazards_add(hazards, HAZARD_REFUSED, "the order needs `%.*s` that is not free",
                    BYTES_FORMAT(kind));
    } else {
        hazards_add(hazards, HAZARD_REFUSED, "`%.*s` %s", BYTES_FORMAT(refusal->attribute),
                    describe_attribute(refusal));
    }
}
