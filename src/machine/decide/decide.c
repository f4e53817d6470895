/*
 * See machine/machine.h: machine_create() and machine_transition(). Thread: any; pure.
 *
 * This file decides commands if the definition has no conditions, `set`, resources or other
 * keywords that definition_uses_rules() lists. Otherwise decide_rules.c decides them. A transition
 * costs one binary search among the events of the state, one binary search for each attribute that
 * is sent, and the merge of two sorted lists. Its only allocation is to grow the caller's buffer.
 */
#include "common/attributes.h"
#include "decide_rules.h"
#include "machine/machine.h"
#include "opened.h"
#include "roles.h"
#include "value.h"

const char *
machine_why_text(enum machine_why why)
{
    static const char *const texts[] = {
#define X(name, text) text,
        MACHINE_WHY_MAP(X)
#undef X
    };
    QO_PRE((size_t)why < sizeof texts / sizeof texts[0]);
    return texts[why];
}

/* A command with the requirements that it must satisfy. A command *brings* the attributes that it
 * sends, and an order *holds* its attributes. */
struct request {
    const struct machine *machine;
    const struct definition_rule *rule; /* NULL for a creation, which accepts every attribute. */
    const struct attribute_set *needed; /* The command must bring these. */
    const struct attribute_set *has;    /* The order must have these afterwards. */
    struct bytes held, brought;
    struct machine_refusal *refusal;
};

/* Records that an attribute is invalid. Only one refusal is reported: that of the attribute whose
 * name sorts first. If this attribute has several faults, it is the one that comes first in
 * `enum machine_why`. */
static void
keep_first_refusal(const struct request *request, struct bytes attribute, enum machine_why why)
{
    struct machine_refusal *first = request->refusal;
    int order = first->error != QO_OK ? bytes_compare(attribute, first->attribute) : -1;
    if (order < 0 || (order == 0 && why < first->why)) {
        (void)refuse_attribute(first, attribute, why);
    }
}

/* Returns whether the attribute may take the value. If not, sets `*why_out`. */
static bool
may_change(const struct request *request, uint16_t index, const struct attribute *brought,
           enum machine_why *why_out)
{
    const struct definition_attribute *attribute = &request->machine->definition.attributes[index];
    struct attribute unused;
    /* An immutable attribute cannot be changed once the order has it. The order always has a
     * required attribute, so the search with attributes_find() is skipped in that case. */
    if (attribute->immutable && request->rule != NULL &&
        (brought->type == VALUE_NIL || attribute->required ||
         attributes_find(request->held, brought->name, &unused))) {
        *why_out = MACHINE_IMMUTABLE;
        return false;
    }
    if (brought->type == VALUE_NIL) {
        *why_out = MACHINE_MISSING;
        return !attribute->required;
    }
    return value_fits(request->machine, index, brought, why_out);
}

/* The results of one pass over the brought attributes. */
struct survey {
    /* The attributes brought with a value, and those brought as nil. */
    struct attribute_set given, removed;
    bool needs_normalising;
};

static void
survey_brought(const struct request *request, struct survey *survey)
{
    struct attributes_iterator iterator = attributes_begin(request->brought);
    struct attribute brought;
    while (attributes_next(&iterator, &brought)) {
        int32_t found = machine_attribute_find(request->machine, brought.name);
        if (found < 0) {
            keep_first_refusal(request, brought.name, MACHINE_UNDECLARED);
            continue;
        }
        uint16_t index = (uint16_t)found;
        enum machine_why why;
        if (request->rule != NULL && !set_contains(&request->rule->requires, index) &&
            !set_contains(&request->rule->accepts, index)) {
            keep_first_refusal(request, brought.name, MACHINE_NOT_ACCEPTED);
        } else if (!may_change(request, index, &brought, &why)) {
            keep_first_refusal(request, brought.name, why);
            (void)value_explain(request->machine, index, &brought, request->refusal);
        }
        if (brought.type == VALUE_NIL) {
            set_add(&survey->removed, index);
            survey->needs_normalising = survey->needs_normalising || request->rule == NULL;
        } else {
            set_add(&survey->given, index);
            survey->needs_normalising =
                survey->needs_normalising ||
                (brought.type == VALUE_INTEGER &&
                 request->machine->definition.attributes[index].type == MACHINE_NUMBER);
        }
    }
}

/* Returns the first attribute by name. The set must not be empty. */
static uint16_t
first_of_set(const struct attribute_set *set)
{
    uint16_t attribute = 0;
    QO_PRE(!set_empty(set));
    while (!set_contains(set, attribute)) {
        attribute++;
    }
    return attribute;
}

/* Refuses the command if it does not bring an attribute that it must bring, or if the order would
 * not have an attribute that the next state must have. */
static void
check_missing(const struct request *request, const struct survey *survey)
{
    struct attribute_set missing = set_without(*request->needed, survey->given);
    if (!set_empty(&missing)) {
        uint16_t first = first_of_set(&missing);
        keep_first_refusal(request, machine_attribute_name(request->machine, first),
                           MACHINE_MISSING);
    }
    struct attribute_set open = set_without(*request->has, survey->given);
    if (request->rule != NULL) {
        /* Required attributes are set at the creation and never removed. */
        open = set_without(open, request->machine->required);
    }
    struct attribute unused;
    while (!set_empty(&open)) {
        uint16_t first = first_of_set(&open);
        struct bytes name = machine_attribute_name(request->machine, first);
        if (set_contains(&survey->removed, first) ||
            !attributes_find(request->held, name, &unused)) {
            keep_first_refusal(request, name, MACHINE_HAS);
            return;
        }
        set_remove(&open, first);
    }
}

/* Appends the brought attributes as the event records them: a creation omits attributes that are
 * nil, and an integer becomes a binary64 if the declared type is `number`. Returns the number of
 * bytes appended. */
static size_t
normalise(const struct request *request, struct buf *out)
{
    size_t start = out->size;
    struct attributes_builder builder = attributes_build(out);
    struct attributes_iterator iterator = attributes_begin(request->brought);
    struct attribute brought;
    while (attributes_next(&iterator, &brought)) {
        if (brought.type == VALUE_NIL && request->rule == NULL) {
            continue;
        }
        int32_t index = machine_attribute_find(request->machine, brought.name);
        QO_ASSERT(index >= 0);
        if (brought.type == VALUE_INTEGER &&
            request->machine->definition.attributes[index].type == MACHINE_NUMBER) {
            uint8_t number[9];
            /* The conversion is exact: value_fits() has checked it. */
            value_put_number(number, (double)value_integer(brought.value));
            attributes_append(&builder, brought.name, VALUE_NUMBER,
                              bytes_make(number, sizeof number));
        } else {
            attributes_append(&builder, brought.name, brought.type, brought.value);
        }
    }
    (void)attributes_built(&builder);
    return out->size - start;
}

/* Checks the request, and fills the attributes of the step if it is accepted. */
static enum qo_error
decide_request(const struct request *request, struct buf *out, struct machine_step *step_out)
{
    struct survey survey = {.needs_normalising = false};
    request->refusal->error = QO_OK;
    survey_brought(request, &survey);
    check_missing(request, &survey);
    if (request->refusal->error != QO_OK) {
        return request->refusal->error;
    }
    size_t start = out->size, brought_size = 0;
    struct bytes brought = request->brought;
    if (survey.needs_normalising) {
        brought_size = normalise(request, out);
        /* Reserves room for the merge below, which must not reallocate the buffer: `brought` points
         * into it. */
        (void)buf_reserve(out, request->held.size + brought_size + 2);
        brought = bytes_make(out->data + start, brought_size);
    }
    step_out->brought = brought;
    if (request->rule == NULL) {
        step_out->held = brought;
    } else if (attributes_count(brought) == 0) {
        step_out->held = request->held;
    } else {
        (void)buf_reserve(out, request->held.size + brought.size + 2);
        size_t held_start = out->size;
        attributes_merge(out, request->held, brought);
        step_out->held = bytes_make(out->data + held_start, out->size - held_start);
        QO_POST(!survey.needs_normalising || step_out->brought.data == out->data + start);
    }
    return QO_OK;
}

enum qo_error
machine_create(const struct machine *machine, const struct machine_command *command,
               struct buf *out, struct machine_step *step_out, struct machine_refusal *refusal_out)
{
    if (machine->definition.rules_used) {
        return rules_create(machine, command, step_out, refusal_out);
    }
    uint16_t initial = machine->definition.initial;
    struct request request = {.machine = machine,
                              .needed = &machine->required,
                              .has = &machine->definition.states[initial].has,
                              .held = BYTES_NONE,
                              .brought = command->brought,
                              .refusal = refusal_out};
    QO_VERIFY(attributes_valid(command->brought));
    *step_out = (struct machine_step){.to = initial, .rule = MACHINE_NO_RULE};
    return decide_request(&request, out, step_out);
}

enum qo_error
machine_transition(const struct machine *machine, const struct machine_command *command,
                   struct buf *out, struct machine_step *step_out,
                   struct machine_refusal *refusal_out)
{
    const struct definition *definition = &machine->definition;
    const struct definition_edge *edge = machine_edge(machine, command->state, command->event);
    QO_VERIFY(attributes_valid(command->held) && attributes_valid(command->brought));
    if (edge == NULL) {
        *refusal_out = (struct machine_refusal){.error = QO_INVALID_TRANSITION};
        return QO_INVALID_TRANSITION;
    }
    if (command->sender != NULL && command->sender->is_owner &&
        !roles_admit_owner(machine, edge, command, refusal_out)) {
        return refusal_out->error;
    }
    if (definition->rules_used) {
        return rules_transition(machine, command, edge, step_out, refusal_out);
    }
    const struct definition_rule *rule = &definition->rules[edge->rule];
    if (!roles_admit(definition, rule, command, refusal_out)) {
        return QO_FORBIDDEN;
    }
    struct request request = {.machine = machine,
                              .rule = rule,
                              .needed = &rule->requires,
                              .has = &definition->states[edge->to].has,
                              .held = command->held,
                              .brought = command->brought,
                              .refusal = refusal_out};
    *step_out = (struct machine_step){.to = edge->to,
                                      .rule = edge->rule,
                                      .stays = edge->to == command->state,
                                      .restart = rule->restart};
    QO_ASSERT(QO_IMPLIES(step_out->restart, step_out->stays));
    return decide_request(&request, out, step_out);
}
