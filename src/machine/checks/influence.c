/* See influence.h. Each stake spreads backwards, from the attribute that an assignment writes to
 * those that it reads. An attribute gets each stake once, so the work is linear. Thread: any. */
#include "influence.h"

#include "fit.h"
#include "language/code.h"
#include "machine/lineage.h"
#include "opened.h"

/* An item of `set` or `with`. */
struct assignment {
    struct assignment *next;
    struct party *writer;
    struct attribute_set sources, capped; /* Attributes of the writer. */
    bool accumulates;                     /* It adds to its own target. */
};

struct party {
    const struct definition *definition;
    const struct definition_rule *rules;
    uint32_t rules_count;
    struct attribute_set guarded; /* Each entry that accepts one of these also caps it. */
    struct attribute_set reached[STAKES];
    struct assignment *writes[QO_DECLARED_ATTRIBUTES_MAX];
    struct destination destinations[QO_DECLARED_ATTRIBUTES_MAX][STAKES];
};

/* A stake that has yet to spread from an attribute. */
struct pending {
    struct pending *next;
    struct party *party;
    uint16_t attribute;
    enum stake stake;
};

struct influence {
    struct draft *draft;
    struct party *parties[INFLUENCE_MACHINES_MAX];
    uint32_t count, steps;
    struct pending *pending;
};

/* -- Expressions ----------------------------------------------------------------------------- */

/* For a number, the set has the attributes with which it grows. For a condition, it has the
 * attributes that the condition caps. */
static struct attribute_set
combine_caps(enum expression_operation operation, struct attribute_set a, struct attribute_set b)
{
    switch (operation) {
    case EXPRESSION_SUBTRACT:
    case EXPRESSION_DIVIDE:
    case EXPRESSION_LESS:
    case EXPRESSION_LESS_OR_EQUAL:
        return a;
    case EXPRESSION_GREATER:
    case EXPRESSION_GREATER_OR_EQUAL:
        return b;
    case EXPRESSION_OR:
    case EXPRESSION_MIN:
        return set_without(a, set_without(a, b));
    case EXPRESSION_ADD:
    case EXPRESSION_MULTIPLY:
    case EXPRESSION_MAX:
    case EXPRESSION_ADD_MONTHS:
    case EXPRESSION_SUM:
    case EXPRESSION_SIZE:
    case EXPRESSION_EQUAL:
    case EXPRESSION_ONE_OF:
    case EXPRESSION_AND:
        return set_union(a, b);
    case EXPRESSION_NOT:
    case EXPRESSION_UNEQUAL:
    case EXPRESSION_ADD_DAYS:
    case EXPRESSION_ADD_LOCAL_MONTHS:
    case EXPRESSION_AT_TIME:
    case EXPRESSION_ADD_OPEN_DAYS:
    case EXPRESSION_IN:
    case EXPRESSION_NIL:
    case EXPRESSION_FALSE:
    case EXPRESSION_TRUE:
    case EXPRESSION_INTEGER:
    case EXPRESSION_NUMBER:
    case EXPRESSION_TEXT:
    case EXPRESSION_ATTRIBUTE:
    case EXPRESSION_THERE:
    case EXPRESSION_MISSING:
    case EXPRESSION_NOW:
    case EXPRESSION_ID:
    case EXPRESSION_ACTOR:
        break;
    }
    return (struct attribute_set){{0, 0}};
}

/* Returns the attributes that a condition limits from above, as `sum(goods) <= 10` does. */
static struct attribute_set
find_capped(const struct definition *definition, struct bytes code)
{
    struct attribute_set stack[EXPRESSION_DEPTH_MAX] = {{{0, 0}}};
    uint32_t depth = 0;
    bool is_counts = false; /* size() limits only the names of counts. */
    for (size_t at = 0; at < code.size; at = expression_skip(code, at)) {
        const enum expression_operation operation = code.data[at];
        const uint32_t operands = expression_operands(operation);
        struct attribute_set result = {{0, 0}};
        QO_ASSERT(depth >= operands);
        if (operation == EXPRESSION_ATTRIBUTE) {
            set_add(&result, code.data[at + 1]);
            is_counts = definition->attributes[code.data[at + 1]].type == MACHINE_COUNTS;
        } else if (operands > 0 && (operation != EXPRESSION_SIZE || !is_counts)) {
            result = combine_caps(operation, stack[depth - operands], stack[depth - 1]);
        }
        depth -= operands;
        stack[depth++] = result;
    }
    return stack[0];
}

/* Returns the attributes that decide a value. Removing items from a list or from counts only
 * chooses among those that the order has already. */
static struct attribute_set
find_sources(const struct definition *definition, struct bytes code)
{
    enum code_type type = code_type(definition, code);
    return type == CODE_INTEGER || type == CODE_AMOUNTS ? code_reads(definition, code)
                                                        : code_copies(definition, code);
}

/* -- Stakes ---------------------------------------------------------------------------------- */

static void
reach_attribute(struct influence *influence, struct party *party, uint16_t attribute,
                struct destination destination)
{
    const struct definition_attribute *declared = &party->definition->attributes[attribute];
    const enum stake stake = destination.stake;
    if (set_contains(&party->reached[stake], attribute)) {
        return;
    }
    set_add(&party->reached[stake], attribute);
    /* An owner who chooses quantities does not choose their prices. */
    if ((stake == STAKE_MONEY && declared->type == MACHINE_COUNTS) ||
        (stake == STAKE_HELD &&
         (declared->max.kind != BOUND_NONE || code_type_of(declared->type) == CODE_TEXT))) {
        return;
    }
    destination.passes_draft = destination.passes_draft || party == influence->parties[0];
    party->destinations[attribute][stake] = destination;
    struct pending *pending = arena_alloc(influence->draft->arena, sizeof *pending);
    *pending = (struct pending){influence->pending, party, attribute, stake};
    influence->pending = pending;
}

static void
spread_stake(struct influence *influence, const struct pending *from,
             const struct assignment *assignment)
{
    struct destination destination = from->party->destinations[from->attribute][from->stake];
    struct attribute_set sources = assignment->sources;
    if (from->stake == STAKE_HELD && assignment->accumulates &&
        !set_contains(&assignment->capped, from->attribute)) {
        destination.stake = STAKE_HELD_SUM;
        set_remove(&sources, from->attribute);
    } else if (from->stake == STAKE_HELD) {
        sources = set_without(sources, assignment->capped);
    }
    sources = set_without(sources, assignment->writer->reached[destination.stake]);
    for (uint16_t i = 0; !set_empty(&sources); set_remove(&sources, i++)) {
        if (set_contains(&sources, i)) {
            reach_attribute(influence, assignment->writer, i, destination);
        }
    }
}

static int32_t
find_attribute(const struct definition *definition, struct bytes name)
{
    return definition_find(definition->attributes, definition->attributes_count,
                           sizeof definition->attributes[0], name);
}

/* Adds the attributes that decide each stake directly. */
static void
list_stakes(const struct party *party, struct attribute_set stakes[STAKES])
{
    const struct definition *definition = party->definition;
    for (uint32_t i = 0; i < party->rules_count; i++) {
        stakes[STAKE_ID] =
            set_union(stakes[STAKE_ID], definition_targets(definition, &party->rules[i]));
    }
    for (uint32_t i = 0; i < definition->owners_count; i++) {
        if (definition->owners[i].attribute != OWNER_IS_ID) {
            set_add(&stakes[STAKE_OWNER], definition->owners[i].attribute);
        }
    }
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (definition->attributes[i].money.data != NULL) {
            int32_t currency = find_attribute(definition, definition->attributes[i].money);
            set_add(&stakes[STAKE_MONEY], i);
            set_add(&stakes[STAKE_MONEY], currency >= 0 ? (uint16_t)currency : i);
        }
    }
    for (uint32_t i = 0; i < definition->supplies_count; i++) {
        set_add(&stakes[STAKE_SUPPLY], definition->supplies[i].attribute);
    }
    for (uint16_t i = 0; i < definition->kinds_count; i++) {
        if (definition->kinds[i].used) {
            set_add(&stakes[STAKE_HELD], definition->kinds[i].attribute);
        }
    }
}

static void
place_stakes(struct influence *influence, struct party *party)
{
    struct attribute_set stakes[STAKES] = {{{0, 0}}};
    list_stakes(party, stakes);
    for (enum stake stake = 0; stake < STAKES; stake++) {
        for (uint16_t i = 0; i < party->definition->attributes_count; i++) {
            if (set_contains(&stakes[stake], i)) {
                reach_attribute(influence, party, i,
                                (struct destination){party->definition, i, stake, false});
            }
        }
    }
}

/* -- Machines -------------------------------------------------------------------------------- */

/* Returns NULL at a limit. */
static struct party *
find_or_add_party(struct influence *influence, const struct definition *definition)
{
    for (uint32_t i = 0; i < influence->count; i++) {
        if (influence->parties[i]->definition == definition) {
            return influence->parties[i];
        }
    }
    if (influence->count == INFLUENCE_MACHINES_MAX || influence->steps >= INFLUENCE_STEPS_MAX) {
        return NULL;
    }
    const struct draft *draft = influence->draft;
    struct party *party = arena_zalloc(draft->arena, sizeof *party);
    struct attribute_set accepted = {{0, 0}}, uncapped = {{0, 0}};
    party->definition = definition;
    party->rules = influence->count == 0 ? draft->rules : definition->rules;
    party->rules_count = influence->count == 0 ? draft->rules_count : definition->rules_count;
    for (uint32_t i = 0; i < party->rules_count; i++) {
        const struct definition_rule *rule = &party->rules[i];
        const struct attribute_set sent = set_union(rule->requires, rule->accepts);
        accepted = set_union(accepted, sent);
        uncapped = set_union(uncapped, set_without(sent, find_capped(definition, rule->when)));
    }
    party->guarded = set_without(accepted, uncapped);
    influence->steps += party->rules_count + definition->sets_count + definition->withs_count;
    influence->parties[influence->count++] = party;
    return party;
}

/* Returns the next stored machine that is the latest of its name, or NULL. */
static const struct definition *
next_stored(struct influence *influence, uint32_t *index)
{
    const struct machine_others *others = influence->draft->others;
    while (others != NULL && others->get != NULL && influence->steps++ < INFLUENCE_STEPS_MAX) {
        const struct machine *machine = others->get(others->context, (*index)++);
        if (machine == NULL) {
            break;
        }
        if (fit_find_machine(influence->draft, machine->definition.name) == &machine->definition) {
            return &machine->definition;
        }
    }
    return NULL;
}

static void
add_assignment(struct influence *influence, struct assignment **list, struct assignment assignment)
{
    assignment.next = *list;
    *list = arena_alloc(influence->draft->arena, sizeof **list);
    **list = assignment;
}

/* Returns the receiver's attribute that may get a value sent as `name`, under any of its names. If
 * the receiver is the draft, no machine knows its own renames yet. */
static int32_t
find_receiving(const struct draft *draft, const struct definition *receiver, struct bytes name)
{
    const struct machine *stored =
        draft->others != NULL ? draft->others->find(draft->others->context, receiver->name) : NULL;
    struct bytes alias = name;
    int32_t found = -1;
    do {
        found = find_attribute(receiver, alias);
        if (found < 0 && receiver->migration != NULL) {
            found = definition_map(&receiver->migration->attributes, alias);
        }
        alias = stored != NULL ? lineage_next_name(stored, LINEAGE_ATTRIBUTE, alias) : name;
    } while (found < 0 && !bytes_equal(alias, name));
    return found;
}

/* `sent` has the writer of the effect, and the caps of its entry. */
static void
link_receiver(struct influence *influence, struct assignment sent,
              const struct definition_effect *effect, const struct definition *receiver)
{
    const struct definition *sender = sent.writer->definition;
    if (!effect->creates && definition_find(receiver->events, receiver->events_count,
                                            sizeof receiver->events[0], effect->name) < 0) {
        return;
    }
    influence->steps += effect->withs_count;
    for (uint32_t i = effect->withs; i < effect->withs + effect->withs_count; i++) {
        int32_t target = find_receiving(influence->draft, receiver, sender->withs[i].name);
        struct party *party = target >= 0 ? find_or_add_party(influence, receiver) : NULL;
        if (party != NULL) {
            struct assignment one = sent;
            one.sources = find_sources(sender, sender->withs[i].value);
            if (!effect->creates && set_contains(&party->guarded, (uint16_t)target)) {
                one.capped = one.sources;
            }
            add_assignment(influence, &party->writes[target], one);
        }
    }
}

/* If the receiver's machine is unknown, each machine that has the event may be the receiver. */
static void
link_effect(struct influence *influence, struct assignment sent,
            const struct definition_effect *effect, struct bytes machine)
{
    const struct draft *draft = influence->draft;
    const struct definition *receiver =
        machine.data != NULL ? fit_find_machine(draft, machine) : &draft->definition;
    for (uint32_t index = 0; receiver != NULL;) {
        link_receiver(influence, sent, effect, receiver);
        receiver = machine.data != NULL ? NULL : next_stored(influence, &index);
    }
}

static void
link_party(struct influence *influence, struct party *party)
{
    const struct definition *definition = party->definition;
    struct bytes machines[QO_DECLARED_ATTRIBUTES_MAX] = {{0}};
    for (uint16_t i = 0; i < definition->attributes_count && definition->withs_count > 0; i++) {
        machines[i] = fit_guess_machine(influence->draft, definition,
                                        &(struct definition_effect){.attribute = i});
    }
    for (uint32_t n = 0; n < party->rules_count; n++) {
        const struct definition_rule *rule = &party->rules[n];
        struct assignment one = {.writer = party, .capped = find_capped(definition, rule->when)};
        for (uint32_t i = rule->effects; i < rule->effects + rule->effects_count; i++) {
            const struct definition_effect *effect = &definition->effects[i];
            if (effect->withs_count > 0) {
                link_effect(influence, one, effect,
                            effect->creates ? effect->name : machines[effect->attribute]);
            }
        }
        for (uint32_t i = rule->sets; i < rule->sets + rule->sets_count; i++) {
            const struct definition_set *set = &definition->sets[i];
            one.sources = find_sources(definition, set->value);
            one.accumulates = set_contains(&one.sources, set->attribute);
            add_assignment(influence, &party->writes[set->attribute], one);
        }
    }
}

struct influence *
influence_find(struct draft *draft)
{
    struct influence *influence = arena_zalloc(draft->arena, sizeof *influence);
    influence->draft = draft;
    uint32_t index = 0, linked = 0;
    for (const struct definition *one = &draft->definition; one != NULL;
         one = next_stored(influence, &index)) {
        if (one == &draft->definition || (one->owners_count > 0 && one->withs_count > 0)) {
            (void)find_or_add_party(influence, one);
        }
        for (; linked < influence->count; linked++) {
            place_stakes(influence, influence->parties[linked]);
            link_party(influence, influence->parties[linked]);
        }
    }
    while (influence->pending != NULL) {
        const struct pending *from = influence->pending;
        influence->pending = from->next;
        for (const struct assignment *one = from->party->writes[from->attribute]; one != NULL;
             one = one->next) {
            spread_stake(influence, from, one);
        }
    }
    return influence;
}

const struct definition *
influence_machine(const struct influence *influence, uint32_t number)
{
    return number < influence->count ? influence->parties[number]->definition : NULL;
}

void
influence_of_rule(const struct influence *influence, uint32_t number,
                  const struct definition_rule *rule, struct destination *out)
{
    const struct party *party = influence->parties[number];
    const struct attribute_set capped = find_capped(party->definition, rule->when);
    for (uint16_t i = 0; i < party->definition->attributes_count; i++) {
        out[i] = (struct destination){.definition = NULL};
        for (enum stake stake = 0; stake < STAKES && out[i].definition == NULL; stake++) {
            if (stake != STAKE_HELD || !set_contains(&capped, i)) {
                out[i] = party->destinations[i][stake];
            }
        }
    }
}
