/* See machine/probe.h. Thread: any; pure. */
#include "machine/probe.h"

#include "decide/evaluate.h"
#include "language/code.h"
#include "language/formula.h"
#include "opened.h"
#include "probe_values.h"
#include "wire/writer.h"

/* -- Conditions ------------------------------------------------------------------------------ */

struct bytes
probe_compile(const struct machine *machine, struct bytes text, struct arena *arena,
              struct machine_error *error_out)
{
    const struct definition *definition = &machine->definition;
    struct machine_findings findings = {.errors_count = 0};
    struct draft draft = {
        .source = text, .arena = arena, .findings = &findings, .definition = *definition};
    const struct node key = {.kind = NODE_TEXT, .plain = true, .text = bytes_text("where")};
    const struct node value = {.kind = NODE_TEXT, .plain = true, .text = text};
    struct draft_names *names = &draft.attributes;
    names->count = definition->attributes_count;
    names->sorted = arena_alloc(arena, names->count * sizeof *names->sorted);
    names->in_source = arena_alloc(arena, names->count * sizeof *names->in_source);
    for (uint16_t i = 0; i < names->count; i++) {
        names->sorted[i] = (struct draft_name){definition->attributes[i].name, &key, &value};
        names->in_source[i] = i;
    }
    struct bytes code = formula_condition(&draft, (struct pair){&key, &value});
    if (findings.errors_count > 0) {
        *error_out = findings.errors[0];
        return BYTES_NONE;
    }
    return code;
}

void
probe_load_values(const struct machine *machine, struct bytes attributes,
                  struct attribute_values *values_out)
{
    for (uint16_t i = 0; i < machine->definition.attributes_count; i++) {
        struct attribute held;
        values_out->of[i] = attributes_find(attributes, machine_attribute_name(machine, i), &held)
                                ? (struct value){held.type, held.value}
                                : (struct value){VALUE_NIL, BYTES_NONE};
    }
}

bool
probe_compute(struct evaluation evaluation, struct bytes code, long double *number_out)
{
    const struct value value = evaluate(&evaluation, code);
    if (value.type == VALUE_INTEGER) {
        *number_out = (long double)value_integer(value.encoded);
    } else if (value.type == VALUE_NUMBER) {
        *number_out = (long double)value_number(value.encoded);
    } else if (value.type == VALUE_BOOLEAN) {
        *number_out = value.encoded.data[0] == 0xc3;
    } else {
        return false;
    }
    return !evaluation.failed;
}

bool
probe_holds(const struct machine *machine, struct bytes code, const struct machine_command *command)
{
    struct attribute_values values;
    probe_load_values(machine, command->held, &values);
    struct evaluation evaluation = {.machine = machine, .command = command, .values = &values};
    return evaluate_condition(&evaluation, code) && !evaluation.failed;
}

bool
probe_fits(const struct machine *machine, uint16_t attribute, const struct attribute *value)
{
    enum machine_why why;
    return value_fits(machine, attribute, value, &why);
}

/* -- Operands -------------------------------------------------------------------------------- */

static void
read_constant(uint8_t operation, struct cursor *code, struct buf *constants)
{
    if (operation == EXPRESSION_TEXT) {
        wire_put_text(constants, cursor_bytes16(code));
        return;
    }
    uint64_t bits = cursor_le64(code);
    if (operation == EXPRESSION_INTEGER) {
        wire_put_integer(constants, (int64_t)bits);
    } else {
        double number;
        memcpy(&number, &bits, sizeof number);
        wire_put_number(constants, number);
    }
}

struct probe_terms
probe_terms(struct bytes code, struct buf *constants)
{
    struct probe_terms terms = {.only_adds = true};
    struct buf unwanted = {0};
    for (struct cursor cursor = cursor_of(code); !cursor_done(&cursor);) {
        uint8_t operation = cursor_u8(&cursor);
        QO_ASSERT(!cursor.failed);
        const enum expression_category category = expression_category(operation);
        if (operation == EXPRESSION_INTEGER || operation == EXPRESSION_NUMBER ||
            operation == EXPRESSION_TEXT) {
            read_constant(operation, &cursor, constants != NULL ? constants : &unwanted);
        } else if (operation == EXPRESSION_ATTRIBUTE) {
            terms.reads[cursor_u8(&cursor)] = true;
            terms.reads_count++;
        } else if (operation == EXPRESSION_THERE || operation == EXPRESSION_MISSING) {
            terms.tests[cursor_u8(&cursor)] = true;
        } else if (operation == EXPRESSION_ONE_OF) {
            (void)cursor_le16(&cursor); /* Its constants follow as ordinary code. */
        }
        terms.nows_count += operation == EXPRESSION_NOW;
        terms.has_id = terms.has_id || operation == EXPRESSION_ID;
        terms.has_actor = terms.has_actor || operation == EXPRESSION_ACTOR;
        terms.has_threshold = terms.has_threshold || operation == EXPRESSION_SUBTRACT ||
                              category == CATEGORY_COMPARISON || category == CATEGORY_EXTREME ||
                              category == CATEGORY_MEMBERSHIP;
        terms.only_adds =
            terms.only_adds && (category == CATEGORY_OPERAND || category == CATEGORY_ADDITION);
    }
    buf_free(&unwanted);
    return terms;
}

struct bytes
probe_substitute(struct bytes code, uint16_t attribute, struct bytes formula, struct arena *arena)
{
    struct buf out = {0};
    uint32_t operands = 0;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        if (code.data[at] == EXPRESSION_ATTRIBUTE && code.data[at + 1] == attribute) {
            buf_append(&out, formula.data, formula.size);
        } else {
            buf_append(&out, code.data + at, expression_skip(code, at) - at);
        }
    }
    const struct bytes result = arena_copy(arena, buf_bytes(&out));
    buf_free(&out);
    for (size_t at = 0; at < result.size; at = expression_skip(result, at)) {
        operands += expression_operands(result.data[at]) == 0;
    }
    return operands <= EXPRESSION_DEPTH_MAX ? result : BYTES_NONE;
}

/* Returns the operand with which a comparison compares the attribute alone, or BYTES_NONE. */
static struct bytes
other_operand(struct bytes left, struct bytes right, uint16_t attribute)
{
    const uint8_t code[] = {EXPRESSION_ATTRIBUTE, (uint8_t)attribute};
    const struct bytes alone = bytes_make(code, sizeof code);
    return bytes_equal(left, alone) ? right : bytes_equal(right, alone) ? left : BYTES_NONE;
}

void
probe_compared_integers(const struct machine *machine, struct bytes code, uint16_t attribute,
                        const struct machine_command *command, struct buf *out)
{
    size_t begins[EXPRESSION_DEPTH_MAX] = {0}; /* Of the code of each value on the stack. */
    uint32_t depth = 0;
    struct attribute_values values;
    probe_load_values(machine, command->held, &values);
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const uint32_t operands = expression_operands(code.data[at]);
        QO_ASSERT(depth >= operands);
        if (operands == 0) {
            begins[depth++] = at;
            continue;
        }
        const size_t left = begins[depth - operands], right = begins[depth - 1];
        const struct bytes other =
            other_operand(bytes_make(code.data + left, right - left),
                          bytes_make(code.data + right, at - right), attribute);
        depth -= operands - 1;
        if (other.size == 0 || !expression_compares(code.data[at])) {
            continue;
        }
        const struct probe_terms terms = probe_terms(other, NULL);
        struct evaluation evaluation = {.machine = machine, .command = command, .values = &values};
        const struct value value = evaluate(&evaluation, other);
        if (value.type == VALUE_INTEGER && !evaluation.failed && !terms.reads[attribute] &&
            terms.nows_count == 0) {
            wire_put_integer(out, value_integer(value.encoded));
        }
    }
}

static bool
rule_reads_actor(const struct definition *definition, const struct definition_rule *rule)
{
    bool reads = probe_terms(rule->when, NULL).has_actor;
    for (uint32_t i = 0; i < rule->sets_count; i++) {
        reads = reads || probe_terms(definition->sets[rule->sets + i].value, NULL).has_actor;
    }
    for (uint32_t i = 0; i < rule->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[rule->effects + i];
        for (uint32_t n = 0; n < effect->withs_count; n++) {
            struct bytes code = definition->withs[effect->withs + n].value;
            reads = reads || probe_terms(code, NULL).has_actor;
        }
    }
    return reads;
}

struct probe_way
probe_way(const struct machine *machine, uint32_t way)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(way < definition->edges_count);
    const struct definition_rule *rule = &definition->rules[definition->edges[way].rule];
    return (struct probe_way){.rule = definition->edges[way].rule,
                              .when = rule->when,
                              .when_text = rule->when_text,
                              .has_effects = rule->effects_count > 0,
                              .reads_actor = rule_reads_actor(definition, rule)};
}

struct bytes
probe_creation_when(const struct machine *machine, uint32_t creation)
{
    const struct definition *definition = &machine->definition;
    QO_PRE(creation < definition->creations_count);
    return definition->rules[definition->creations[creation].rule].when;
}

bool
probe_reads_actor(const struct machine *machine)
{
    bool reads = false;
    for (uint16_t i = 0; i < machine->definition.rules_count && !reads; i++) {
        reads = rule_reads_actor(&machine->definition, &machine->definition.rules[i]);
    }
    return reads;
}

void
probe_each_assignment(const struct machine *machine, probe_assignment_fn *each, void *context)
{
    const struct definition *definition = &machine->definition;
    for (uint32_t i = 0; i < definition->sets_count; i++) {
        const struct definition_set *set = &definition->sets[i];
        each(context,
             &(struct probe_assignment){.target = definition->attributes[set->attribute].name,
                                        .code = set->value});
    }
    for (uint32_t i = 0; i < definition->effects_count; i++) {
        const struct definition_effect *effect = &definition->effects[i];
        for (uint32_t n = 0; n < effect->withs_count; n++) {
            const struct definition_with *with = &definition->withs[effect->withs + n];
            each(context, &(struct probe_assignment){with->name, with->value,
                                                     effect->creates ? BYTES_NONE : effect->name,
                                                     effect->creates ? effect->name : BYTES_NONE});
        }
    }
}

/* -- Weights --------------------------------------------------------------------------------- */

static void
raise_weight(struct probe_weights *weights, uint16_t attribute, enum probe_weight weight)
{
    weights->of[attribute] = weight > weights->of[attribute] ? weight : weights->of[attribute];
}

static void
raise_age(struct probe_weights *weights, uint16_t attribute, int64_t us)
{
    weights->age_us[attribute] = us > weights->age_us[attribute] ? us : weights->age_us[attribute];
}

/* Returns the sum of the constants that may be durations. */
static int64_t
sum_durations(struct bytes code)
{
    int64_t sum = 0;
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        int64_t us =
            code.data[at] == EXPRESSION_INTEGER ? (int64_t)get_le64(code.data + at + 1) : 0;
        sum += us >= DURATION_US_MIN && us <= DURATION_US_MAX ? us : 0;
    }
    return sum;
}

void
probe_weigh_code(struct bytes code, struct probe_weights *weights)
{
    const struct probe_terms terms = probe_terms(code, NULL);
    const int64_t durations = sum_durations(code);
    for (uint16_t i = 0; i < QO_DECLARED_ATTRIBUTES_MAX; i++) {
        raise_age(weights, i, terms.reads[i] ? durations : 0);
        raise_weight(weights, i,
                     terms.reads[i]   ? PROBE_VALUE
                     : terms.tests[i] ? PROBE_PRESENCE
                                      : PROBE_NOTHING);
    }
}

static void
weigh_declarations(const struct definition *definition, struct probe_weights *weights)
{
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        const struct definition_attribute *attribute = &definition->attributes[i];
        const struct definition_bound *bounds[] = {&attribute->min, &attribute->max};
        if (attribute->unique || (attribute->indexed && attribute->type == MACHINE_LIST)) {
            raise_weight(weights, i, PROBE_VALUE);
        } else if (attribute->immutable) {
            raise_weight(weights, i, PROBE_PRESENCE);
        }
        for (size_t n = 0; n < sizeof bounds / sizeof bounds[0]; n++) {
            if (bounds[n]->kind != BOUND_NONE) {
                raise_weight(weights, i, PROBE_VALUE);
            }
            if (bounds[n]->kind == BOUND_ATTRIBUTE) {
                raise_weight(weights, bounds[n]->attribute, PROBE_VALUE);
            }
        }
    }
    for (uint8_t i = 0; i < definition->owners_count; i++) {
        if (definition->owners[i].attribute != OWNER_IS_ID) {
            raise_weight(weights, definition->owners[i].attribute, PROBE_VALUE);
        }
    }
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        if (definition->kinds[i].used) {
            raise_weight(weights, definition->kinds[i].attribute, PROBE_VALUE);
        }
    }
}

static void
weigh_state(const struct definition *definition, const struct definition_state *state,
            struct probe_weights *weights)
{
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        raise_weight(weights, i, set_contains(&state->has, i) ? PROBE_PRESENCE : PROBE_NOTHING);
    }
    for (uint8_t i = 0; i < state->timeouts_count; i++) {
        if (state->timeouts[i].at) {
            raise_weight(weights, state->timeouts[i].attribute, PROBE_VALUE);
            raise_age(weights, state->timeouts[i].attribute, state->timeouts[i].us);
        }
    }
}

/* Reports whether the assignment can be refused because of the values that it reads. */
static bool
may_refuse(const struct definition *definition, const struct definition_set *set,
           const struct attribute_set *sent)
{
    const struct probe_terms terms = probe_terms(set->value, NULL);
    uint32_t numbers = 0;
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        enum machine_type type = definition->attributes[i].type;
        if (terms.reads[i] && type != MACHINE_STRING && type != MACHINE_LIST) {
            numbers += type == MACHINE_INTEGER && !set_contains(sent, i) ? 1 : 2;
        }
    }
    bool is_counter = numbers == 1 && terms.reads_count == 1;
    return !terms.only_adds || (numbers > 0 && !is_counter);
}

static bool
is_sum(const struct definition *definition, const struct definition_set *set)
{
    return probe_terms(set->value, NULL).reads[set->attribute] &&
           !code_has_trait(definition, set->value, CODE_SUBTRACTS_COUNTS) &&
           !code_has_trait(definition, set->value, CODE_COMPUTES_LINES) &&
           !code_has_trait(definition, set->value, CODE_DIVIDES_BY_VARIABLE);
}

static void
weigh_assignments(const struct definition *definition, bool with_overflow,
                  struct probe_weights *weights)
{
    struct attribute_set sent = {{0}};
    struct probe_weights before;
    for (uint16_t i = 0; i < definition->rules_count; i++) {
        sent = set_union(sent, definition->rules[i].requires);
        sent = set_union(sent, definition->rules[i].accepts);
    }
    do {
        before = *weights;
        for (uint32_t i = 0; i < definition->sets_count; i++) {
            const struct definition_set *set = &definition->sets[i];
            const struct definition_attribute *target = &definition->attributes[set->attribute];
            if (target->immutable) { /* `set` may only repeat its value. */
                raise_weight(weights, set->attribute, PROBE_VALUE);
            }
            if (weights->of[set->attribute] != PROBE_NOTHING || target->required ||
                (may_refuse(definition, set, &sent) &&
                 (with_overflow || !is_sum(definition, set)))) {
                probe_weigh_code(set->value, weights);
            }
        }
    } while (memcmp(&before, weights, sizeof before) != 0);
}

static void
weigh_decisions(const struct definition *definition, struct probe_weights *weights)
{
    weigh_declarations(definition, weights);
    for (uint16_t i = 0; i < definition->states_count; i++) {
        weigh_state(definition, &definition->states[i], weights);
    }
    for (uint16_t i = 0; i < definition->rules_count; i++) {
        probe_weigh_code(definition->rules[i].when, weights);
    }
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        raise_weight(weights, definition->supplies[i].attribute, PROBE_VALUE);
    }
    for (uint32_t i = 0; i < definition->effects_count; i++) {
        raise_weight(weights, definition->effects[i].attribute, PROBE_VALUE);
    }
    for (uint32_t i = 0; i < definition->withs_count; i++) {
        probe_weigh_code(definition->withs[i].value, weights);
    }
}

void
probe_weigh_machine(const struct machine *machine, struct probe_weights *weights)
{
    weigh_decisions(&machine->definition, weights);
    weigh_assignments(&machine->definition, true, weights);
}

bool
probe_ignore_sums(const struct machine *machine, struct probe_weights *weights)
{
    const struct definition *definition = &machine->definition;
    struct probe_weights needed = {.of = {PROBE_NOTHING}};
    bool has_sums = false;
    weigh_decisions(definition, &needed);
    weigh_assignments(definition, false, &needed);
    for (uint32_t i = 0; i < definition->sets_count; i++) {
        const uint16_t sum = definition->sets[i].attribute;
        if (is_sum(definition, &definition->sets[i]) && needed.of[sum] < weights->of[sum]) {
            weights->of[sum] = needed.of[sum];
            has_sums = true;
        }
    }
    return has_sums;
}
