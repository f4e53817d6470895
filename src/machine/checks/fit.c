/* See fit.h. Thread: any; pure. */
#include "fit.h"

#include <stdio.h>

#include "language/code.h"
#include "language/findings.h"
#include "machine/machine.h"
#include "opened.h"

/* Sets the reason to: verb `name` rest. Returns false. */
static bool
set_misfit(struct misfit *misfit, const char *verb, struct bytes name, const char *rest,
           const char *remedy)
{
    (void)snprintf(misfit->reason, sizeof misfit->reason, "%s `%s`%s", verb, QUOTE(name), rest);
    misfit->remedy = remedy;
    return false;
}

static const struct definition_attribute *
find_attribute(const struct definition *definition, struct bytes name)
{
    int32_t found = definition_find(definition->attributes, definition->attributes_count,
                                    sizeof definition->attributes[0], name);
    return found < 0 ? NULL : &definition->attributes[found];
}

/* Returns the index of the effect's event in the receiver, or -1. */
static int32_t
find_event(const struct fit *fit)
{
    return definition_find(fit->receiver->events, fit->receiver->events_count,
                           sizeof fit->receiver->events[0], fit->effect->name);
}

/* Returns the item of `with` for an attribute of the receiver, or NULL. */
static const struct definition_with *
find_with(const struct fit *fit, struct bytes name)
{
    for (uint32_t i = 0; i < fit->effect->withs_count; i++) {
        const struct definition_with *with = &fit->sender->withs[fit->effect->withs + i];
        if (bytes_equal(with->name, name)) {
            return with;
        }
    }
    return NULL;
}

/* -- Values ---------------------------------------------------------------------------------- */

static bool
is_map(enum code_type type)
{
    return type == CODE_MAP || type == CODE_COUNTS || type == CODE_AMOUNTS;
}

static bool
type_may_fit(enum code_type sent, enum machine_type declared)
{
    enum code_type wanted = code_type_of(declared);
    return sent == CODE_NIL || sent == wanted || (sent == CODE_INTEGER && wanted == CODE_NUMBER) ||
           (is_map(sent) && is_map(wanted));
}

/* Returns whether the expression is a single constant of this kind, and if so, sets `*rest_out` to
 * its encoded value. */
static bool
is_constant(struct bytes code, enum expression_operation kind, struct cursor *rest_out)
{
    struct cursor cursor = cursor_of(code);
    if (cursor_u8(&cursor) != kind) {
        return false;
    }
    *rest_out = cursor;
    if (kind == EXPRESSION_TEXT) {
        (void)cursor_bytes16(&cursor);
    } else {
        (void)cursor_le64(&cursor);
    }
    return cursor_done(&cursor);
}

/* Returns false if the expression is a constant that the attribute does not allow. */
static bool
constant_fits(const struct definition *receiver, const struct definition_attribute *target,
              struct bytes code)
{
    struct cursor value;
    if (target->type == MACHINE_ENUM && is_constant(code, EXPRESSION_TEXT, &value)) {
        return definition_has_value(receiver, target, cursor_bytes16(&value));
    }
    if (!is_constant(code, EXPRESSION_INTEGER, &value)) {
        return true;
    }
    int64_t integer = (int64_t)cursor_le64(&value);
    return (target->min.kind != BOUND_INTEGER || integer >= target->min.integer) &&
           (target->max.kind != BOUND_INTEGER || integer <= target->max.integer);
}

static bool
value_may_fit(const struct fit *fit, const struct definition_with *with, struct misfit *misfit)
{
    const struct definition_attribute *target = find_attribute(fit->receiver, with->name);
    if (target == NULL) {
        return set_misfit(misfit, "has no attribute", with->name, "", "remove it from `with`");
    }
    if (!type_may_fit(code_type(fit->sender, with->value), target->type)) {
        return set_misfit(misfit, "declares", with->name, " with another type",
                          "send a value of that type");
    }
    bool removes = code_is_nil(with->value) && !fit->effect->creates;
    if ((removes && (target->required || target->immutable)) ||
        !constant_fits(fit->receiver, target, with->value)) {
        return set_misfit(misfit, "does not allow the value for", with->name, "",
                          "send another value");
    }
    return true;
}

/* -- Rules ----------------------------------------------------------------------------------- */

/* Whether a command must bring the attribute for this rule of the receiver. */
static bool
rule_needs(const struct fit *fit, const struct definition_rule *rule, uint16_t attribute)
{
    if (fit->effect->creates && fit->receiver->attributes[attribute].required) {
        struct attribute_set sets = definition_sets(fit->receiver, rule);
        return set_contains(&rule->requires, attribute) || !set_contains(&sets, attribute);
    }
    return set_contains(&rule->requires, attribute);
}

static bool
rule_may_fit(const struct fit *fit, const struct definition_rule *rule, struct misfit *misfit)
{
    bool creates = fit->effect->creates;
    for (uint16_t i = 0; i < fit->receiver->attributes_count; i++) {
        const struct definition_attribute *attribute = &fit->receiver->attributes[i];
        const struct definition_with *with = find_with(fit, attribute->name);
        bool has_value = with != NULL && !code_is_nil(with->value);
        bool is_accepted = set_contains(&rule->requires, i) || set_contains(&rule->accepts, i) ||
                           (creates && (!rule->accepts_given || attribute->required || !has_value));
        if (!has_value && rule_needs(fit, rule, i)) {
            return set_misfit(misfit, "requires", attribute->name, "", "add it to `with`");
        }
        if (with != NULL && !is_accepted) {
            return set_misfit(misfit, "does not accept", attribute->name, " here",
                              "remove it from `with`");
        }
    }
    return true;
}

/* Iterates over the receiver's rules for the effect. Set `*next` to 0 before the first call.
 * Returns NULL at the end. Sets `*from_out` to the name of the rule's state, or to `create`. */
static const struct definition_rule *
next_rule(const struct fit *fit, uint32_t *next, struct bytes *from_out)
{
    static const struct definition_rule plain_creation;
    const struct definition *receiver = fit->receiver;
    if (fit->effect->creates) {
        uint32_t i = (*next)++;
        *from_out = bytes_text(EVENT_RESERVED);
        if (receiver->creations_count == 0) {
            return i == 0 ? &plain_creation : NULL;
        }
        return i < receiver->creations_count ? &receiver->rules[receiver->creations[i].rule] : NULL;
    }
    int32_t event = find_event(fit);
    while (*next < receiver->edges_count) {
        const struct definition_edge *edge = &receiver->edges[(*next)++];
        if (edge->event == event) {
            *from_out = receiver->states[edge->from].name;
            return &receiver->rules[edge->rule];
        }
    }
    return NULL;
}

bool
fit_is_possible(const struct fit *fit, struct misfit *misfit_out)
{
    if (!fit->effect->creates && find_event(fit) < 0) {
        return set_misfit(misfit_out, "has no event", fit->effect->name, "", NULL);
    }
    for (uint32_t i = 0; i < fit->effect->withs_count; i++) {
        if (!value_may_fit(fit, &fit->sender->withs[fit->effect->withs + i], misfit_out)) {
            return false;
        }
    }
    struct bytes from;
    uint32_t next = 0;
    const struct definition_rule *rule = next_rule(fit, &next, &from);
    QO_ASSERT(rule != NULL); /* Every event has an entry. */
    while (rule != NULL && !rule_may_fit(fit, rule, misfit_out)) {
        rule = next_rule(fit, &next, &from);
    }
    return rule != NULL;
}

/* -- Two versions of the receiver ------------------------------------------------------------ */

static bool
is_tighter(const struct definition_bound *now, const struct definition_bound *old, bool is_max)
{
    if (now->kind == BOUND_NONE || now->kind != old->kind) {
        return now->kind != BOUND_NONE;
    }
    if (now->kind == BOUND_NUMBER) {
        return is_max ? now->number < old->number : now->number > old->number;
    }
    return now->kind == BOUND_INTEGER &&
           (is_max ? now->integer < old->integer : now->integer > old->integer);
}

/* Whether the receiver refuses some values of the attribute that its previous version allows. */
static bool
has_fewer_values(const struct definition *receiver, const struct definition_attribute *now,
                 const struct definition *before, const struct definition_attribute *old)
{
    bool fewer = is_tighter(&now->min, &old->min, false) || is_tighter(&now->max, &old->max, true);
    if (now->type != old->type) {
        return fewer || now->type == MACHINE_ENUM || now->type == MACHINE_COUNTS ||
               (now->type == MACHINE_AMOUNTS && old->type == MACHINE_MAP);
    }
    for (uint32_t i = 0; i < old->values_count && !fewer; i++) {
        fewer = !definition_has_value(receiver, now, before->texts[old->values + i]);
    }
    return fewer || (now->type == MACHINE_LIST && now->indexed && !old->indexed);
}

/* Whether the expression has a value for every order of the sender. */
static bool
is_always_sent(const struct definition *sender, struct bytes code)
{
    struct attribute_set required = {{0, 0}};
    for (uint16_t i = 0; i < sender->attributes_count; i++) {
        if (sender->attributes[i].required) {
            set_add(&required, i);
        }
    }
    struct code_needs needs = code_needs(sender, code);
    return code_needs_are_met(&needs, required);
}

/* Whether one of the receiver's rules for the effect needs the attribute. */
static bool
some_rule_needs(const struct fit *fit, const struct definition_attribute *attribute)
{
    const struct definition_rule *rule;
    struct bytes from;
    for (uint32_t next = 0; (rule = next_rule(fit, &next, &from)) != NULL;) {
        if (rule_needs(fit, rule, (uint16_t)(attribute - fit->receiver->attributes))) {
            return true;
        }
    }
    return false;
}

static bool
keeps_value(const struct fit *fit, const struct fit *before, const struct definition_with *with,
            struct misfit *misfit)
{
    const struct definition_attribute *now = find_attribute(fit->receiver, with->name);
    const struct definition_attribute *old = find_attribute(before->receiver, with->name);
    QO_ASSERT(now != NULL && old != NULL);
    struct attribute_set reads = code_reads(fit->sender, with->value);
    if (!set_empty(&reads) && has_fewer_values(fit->receiver, now, before->receiver, old)) {
        return set_misfit(misfit, "allows fewer values for", with->name, "", NULL);
    }
    if (now->unique && !old->unique) {
        return set_misfit(misfit, "makes", with->name, " unique", NULL);
    }
    if (now->immutable && !old->immutable && !fit->effect->creates) {
        return set_misfit(misfit, "makes", with->name, " immutable", NULL);
    }
    if (some_rule_needs(fit, now) && !some_rule_needs(before, old) &&
        !is_always_sent(fit->sender, with->value)) {
        return set_misfit(misfit, "requires", with->name, ", which the sender may not have", NULL);
    }
    return true;
}

/* Returns the index of the first edge that leaves the state, or a later state. */
static uint32_t
first_edge_from(const struct definition *definition, int32_t state)
{
    uint32_t low = 0, high = definition->edges_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (definition->edges[middle].from < state) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Whether the receiver still accepts the effect in the state `from` if the condition `when` holds.
 * A state that the receiver does not have refuses nothing. */
static bool
keeps_rule(const struct fit *fit, struct bytes from, struct bytes when)
{
    const struct definition *receiver = fit->receiver;
    const struct definition_rule *rule;
    struct bytes state;
    struct misfit unused;
    uint32_t next = 0;
    if (!fit->effect->creates) {
        int32_t found = definition_find(receiver->states, receiver->states_count,
                                        sizeof receiver->states[0], from);
        if (found < 0) {
            return true;
        }
        next = first_edge_from(receiver, found);
    }
    while ((rule = next_rule(fit, &next, &state)) != NULL && bytes_equal(state, from)) {
        if ((rule->when.size == 0 || bytes_equal(rule->when_text, when)) &&
            rule_may_fit(fit, rule, &unused)) {
            return true;
        }
    }
    return false;
}

static bool
keeps_rules(const struct fit *fit, const struct fit *before, struct misfit *misfit)
{
    const struct definition_rule *rule;
    struct bytes from;
    for (uint32_t next = 0; (rule = next_rule(before, &next, &from)) != NULL;) {
        if (rule_may_fit(before, rule, misfit) && !keeps_rule(fit, from, rule->when_text)) {
            const char *verb = fit->effect->creates ? "has other conditions for"
                                                    : "does not always accept the event in";
            return set_misfit(misfit, verb, from, "", NULL);
        }
    }
    return true;
}

bool
fit_is_narrower(const struct fit *fit, const struct definition *before, struct misfit *misfit_out)
{
    const struct fit old = {fit->sender, fit->effect, before};
    for (uint32_t i = 0; i < fit->effect->withs_count; i++) {
        if (!keeps_value(fit, &old, &fit->sender->withs[fit->effect->withs + i], misfit_out)) {
            return true;
        }
    }
    return !keeps_rules(fit, &old, misfit_out);
}

struct bytes
fit_created_machine(const struct definition *sender, const struct definition_effect *effect)
{
    if (effect->creates) {
        return effect->name;
    }
    for (uint32_t i = 0; i < sender->effects_count; i++) {
        if (sender->effects[i].creates && sender->effects[i].attribute == effect->attribute) {
            return sender->effects[i].name;
        }
    }
    return BYTES_NONE;
}

const struct definition *
fit_find_machine(const struct draft *draft, struct bytes name)
{
    if (bytes_equal(name, draft->definition.name)) {
        return &draft->definition;
    }
    const struct machine *machine =
        draft->others != NULL ? draft->others->find(draft->others->context, name) : NULL;
    return machine != NULL ? &machine->definition : NULL;
}

struct bytes
fit_guess_machine(const struct draft *draft, const struct definition *sender,
                  const struct definition_effect *effect)
{
    static const char *const suffixes[] = {"", "_id", "_ids", "s"};
    struct bytes machine = fit_created_machine(sender, effect);
    struct bytes attribute = sender->attributes[effect->attribute].name;
    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0] && machine.data == NULL; i++) {
        struct bytes suffix = bytes_text(suffixes[i]);
        if (attribute.size <= suffix.size) {
            continue;
        }
        struct bytes stem = bytes_make(attribute.data, attribute.size - suffix.size);
        if (bytes_equal(bytes_make(stem.data + stem.size, suffix.size), suffix) &&
            fit_find_machine(draft, stem) != NULL) {
            return stem;
        }
    }
    return machine;
}
