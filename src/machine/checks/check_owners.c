/* See parts.h: checks the attributes that owners may send, and changes of `owners`. Thread: any. */
#include <stdio.h>

#include "influence.h"
#include "machine/machine.h"
#include "parts.h"

/* Returns the first owner's role that the rule names. It has no data if there is none. */
static struct bytes
find_owners_role(const struct definition *definition, const struct definition_rule *rule)
{
    for (uint32_t i = rule->roles; i < rule->roles + rule->roles_count; i++) {
        if (definition_find_owner(definition, definition->texts[i]) >= 0) {
            return definition->texts[i];
        }
    }
    return BYTES_NONE;
}

static bool
is_creation(const struct draft *draft, uint32_t entry)
{
    return draft->entries[entry].words[ENTRY_FROM].key == NULL;
}

static bool
entry_accepts(const struct draft *draft, uint32_t entry, uint16_t attribute)
{
    const struct definition_rule *rule = &draft->rules[entry];
    return set_contains(&rule->requires, attribute) || set_contains(&rule->accepts, attribute) ||
           (is_creation(draft, entry) &&
            (!rule->accepts_given || draft->definition.attributes[attribute].required));
}

/* Warns that the owner `role` of the machine `sender` can send the attribute. */
static void
warn_of_stake(struct draft *draft, const struct node *place, const struct definition *sender,
              struct bytes role, uint16_t attribute, struct destination to)
{
    static const char *const consequences[STAKES] = {
        [STAKE_ID] = "aim an effect at any order: do not accept it",
        [STAKE_OWNER] = "give the order to another owner: accept it only if you intend that",
        [STAKE_MONEY] = "set an amount of money: accept it only if intended",
        [STAKE_SUPPLY] = "change a capacity: accept it only if you intend that",
        [STAKE_HELD_SUM] = "hold resources without a limit: limit the total with `max` or `when`",
        [STAKE_HELD] = "hold resources without a limit: add one with `max` or `when`",
    };
    char owner[QO_ERROR_MESSAGE_MAX] = "", path[QO_ERROR_MESSAGE_MAX] = "";
    const struct quoted target = findings_quote(to.definition->attributes[to.attribute].name);
    if (sender != &draft->definition) {
        (void)snprintf(owner, sizeof owner, " of machine `%s`", QUOTE(sender->name));
    }
    if (to.definition != &draft->definition) {
        (void)snprintf(path, sizeof path, ", which reaches `%s` of machine `%s`", target.text,
                       QUOTE(to.definition->name));
    } else if (to.definition != sender || to.attribute != attribute) {
        (void)snprintf(path, sizeof path, ", which reaches `%s`", target.text);
    }
    (void)DRAFT_WARNING(draft, place, "the owner `%s`%s can send `%s`%s, and so %s", QUOTE(role),
                        owner, QUOTE(sender->attributes[attribute].name), path,
                        consequences[to.stake]);
}

static void
check_owners_entry(struct draft *draft, uint32_t entry, const struct influence *influence)
{
    const struct definition *definition = &draft->definition;
    struct bytes role = find_owners_role(definition, &draft->rules[entry]);
    if (role.data == NULL) {
        return;
    }
    struct attribute_set targets = definition_targets(definition, &draft->rules[entry]);
    const struct node *roles = draft->entries[entry].words[ENTRY_ROLES].value;
    struct destination to[QO_DECLARED_ATTRIBUTES_MAX];
    influence_of_rule(influence, 0, &draft->rules[entry], to);
    for (uint16_t i = 0; i < definition->attributes_count; i++) {
        if (!entry_accepts(draft, entry, i) || to[i].definition == NULL) {
            continue;
        }
        if (set_contains(&targets, i)) {
            (void)DRAFT_ERROR(draft, roles,
                              "the owner `%s` could send any id in `%s`, and the effect would "
                              "reach that order: do not accept the attribute, or remove the role",
                              QUOTE(role), CHECK_NAME(draft, attributes, i));
        } else if (to[i].stake == STAKE_ID || !is_creation(draft, entry)) {
            /* Only services create orders, and they must name the owner, the goods and the price.
             */
            warn_of_stake(draft, roles, definition, role, i, to[i]);
        }
    }
}

/* Warns of the values that the owners of a stored machine send into the draft. So the sequence in
 * which two machines are stored does not matter. */
static void
warn_of_other_owners(struct draft *draft, const struct influence *influence, uint32_t number)
{
    const struct definition *sender = influence_machine(influence, number);
    for (uint32_t n = 0; n < sender->rules_count; n++) {
        const struct definition_rule *rule = &sender->rules[n];
        const struct attribute_set sent = set_union(rule->requires, rule->accepts);
        struct bytes role = find_owners_role(sender, rule);
        bool creates = false;
        for (uint16_t i = 0; i < sender->creations_count; i++) {
            creates = creates || sender->creations[i].rule == n;
        }
        if (role.data == NULL || creates) {
            continue;
        }
        struct destination to[QO_DECLARED_ATTRIBUTES_MAX];
        influence_of_rule(influence, number, rule, to);
        for (uint16_t i = 0; i < sender->attributes_count; i++) {
            if (set_contains(&sent, i) && to[i].passes_draft) {
                warn_of_stake(draft, draft->version, sender, role, i, to[i]);
            }
        }
    }
}

void
check_owners(struct draft *draft)
{
    if (draft->definition.owners_count == 0 && draft->others == NULL) {
        return;
    }
    const struct influence *influence = influence_find(draft);
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        check_owners_entry(draft, i, influence);
    }
    for (uint32_t i = 1; influence_machine(influence, i) != NULL; i++) {
        warn_of_other_owners(draft, influence, i);
    }
}

void
warn_of_changed_owners(struct draft *draft, const struct definition *before)
{
    const struct definition *definition = &draft->definition;
    for (uint32_t i = 0; i < before->owners_count; i++) {
        if (definition_find_owner(definition, before->owners[i].role) < 0) {
            (void)DRAFT_WARNING(draft, draft->version,
                                "`%s` is no longer under `owners`, so this role now applies to all "
                                "orders: add it again, or revoke it from its principals",
                                QUOTE(before->owners[i].role));
        }
    }
    if (before->owners_count == 0 && definition->owners_count > 0 &&
        draft->others->live(draft->others->context, definition->name) > 0) {
        (void)DRAFT_WARNING(draft, draft->version,
                            "`owners` also applies to live orders, but these keep the events and "
                            "`roles` of their version: check those, or migrate the orders");
    }
}
