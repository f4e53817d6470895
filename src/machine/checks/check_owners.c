/* See parts.h: checks the attributes that owners may send, and changes of `owners`. Thread: any. */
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

static bool
names_owner(const struct definition *definition, uint16_t attribute)
{
    for (uint32_t i = 0; i < definition->owners_count; i++) {
        if (definition->owners[i].attribute == attribute) {
            return true;
        }
    }
    return false;
}

/* `all_targets` has the result of definition_targets() for all entries. */
static void
check_owners_entry(struct draft *draft, uint32_t entry, const struct attribute_set *all_targets)
{
    const struct definition *definition = &draft->definition;
    struct bytes role = find_owners_role(definition, &draft->rules[entry]);
    struct attribute_set targets = definition_targets(definition, &draft->rules[entry]);
    const struct node *roles = draft->entries[entry].words[ENTRY_ROLES].value;
    for (uint16_t i = 0; i < definition->attributes_count && role.data != NULL; i++) {
        if (!entry_accepts(draft, entry, i)) {
            continue;
        }
        if (set_contains(&targets, i)) {
            (void)DRAFT_ERROR(draft, roles,
                              "the owner `%s` could send any id in `%s`, and the effect would "
                              "reach that order: do not accept the attribute, or remove the role",
                              QUOTE(role), CHECK_NAME(draft, attributes, i));
        } else if (set_contains(all_targets, i)) {
            (void)DRAFT_WARNING(draft, roles,
                                "the owner `%s` can send any id in `%s`, and the effect of a later "
                                "event reaches that order: do not accept the attribute",
                                QUOTE(role), CHECK_NAME(draft, attributes, i));
        } else if (names_owner(definition, i) && !is_creation(draft, entry)) {
            (void)DRAFT_WARNING(draft, roles,
                                "the owner `%s` can send `%s`, and so give the order to another "
                                "owner: do not accept the attribute, unless you intend that",
                                QUOTE(role), CHECK_NAME(draft, attributes, i));
        }
    }
}

void
check_owners(struct draft *draft)
{
    struct attribute_set all_targets = {{0, 0}};
    if (draft->definition.owners_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        all_targets =
            set_union(all_targets, definition_targets(&draft->definition, &draft->rules[i]));
    }
    for (uint32_t i = 0; i < draft->rules_count; i++) {
        check_owners_entry(draft, i, &all_targets);
    }
}

void
warn_of_changed_owners(struct draft *draft, const struct definition *before)
{
    const struct definition *definition = &draft->definition;
    for (uint32_t i = 0; i < before->owners_count; i++) {
        if (definition_find_owner(definition, before->owners[i].role) < 0) {
            (void)DRAFT_WARNING(draft, draft->version,
                                "`%s` is no longer under `owners`, so this role now counts for all "
                                "orders: add it again, or take it from its principals",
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
