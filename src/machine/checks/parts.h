/*
 * parts: the checks that draft_check() runs on a draft, which is a definition that is being
 * compiled. Each check is in a file of its own. Definitions *with rules* use conditions, `set`,
 * resources or other keywords that definition_uses_rules() lists.
 *
 * Thread: any.
 */
#ifndef MACHINE_CHECKS_PARTS_H
#define MACHINE_CHECKS_PARTS_H

#include "fit.h"
#include "language/draft.h"
#include "reach.h"

/* The name of a state, event, attribute or kind of resource in a message. */
#define CHECK_NAME(draft, names, index) QUOTE((draft)->names.sorted[index].name)

/* Returns the key of an attribute under `set` in one of the draft's entries. */
static inline const struct node *
check_key_of_set(const struct draft *draft, uint32_t entry, uint16_t attribute)
{
    const struct node *key = draft->entries[entry].words[ENTRY_SET].value->first;
    while (!bytes_equal(key->text, draft->attributes.sorted[attribute].name)) {
        key = key->next->next;
    }
    return key;
}

/* Checks that the event of each timeout suits its state and requires no attributes, and, in
 * definitions with rules, that the event can never be refused (check_timeout.c). */
void check_timeouts(struct draft *draft);

/* These two functions report events that can never happen, or can happen only once (check_event.c).
 * held[s] has the attributes that every order in state s has. Every state must be reachable. */
void check_events(struct draft *draft, const struct attribute_set *held);
void warn_of_events(struct draft *draft, const struct attribute_set *held,
                    const struct reach *reach);

/* Reports entries by which an owner could reach the orders of other people, or decide money or
 * stock (check_owners.c). The draft must have no errors. */
void check_owners(struct draft *draft);
/* Warns if the owners of the finished draft differ from those of its previous version. */
void warn_of_changed_owners(struct draft *draft, const struct definition *before);

/* Warns about `roles`, `actor` and the keywords for resources if they have no effect, or have one
 * only in some cases (warn_rules.c). */
void warn_of_rules(struct draft *draft, const struct attribute_set *held);

/* Warns about comparisons of emptied counts with nil, about copies of personal attributes that
 * are not personal, and about effects that send outdated values (warn_values.c). */
void warn_of_values(struct draft *draft);
/* Warns if the effect copies a personal attribute to an attribute that is not personal. `item` is
 * the effect in the source. */
void warn_of_sent_values(struct draft *draft, const struct fit *fit, const struct node *item);

/* Warns if an event that omits an attribute adds the value of an earlier event to a running total
 * again (warn_totals.c). */
void warn_of_totals(struct draft *draft);

/* Warns if the finished draft refuses effects of stored definitions (warn_senders.c). `own` is
 * the draft as a linked machine. */
void warn_of_senders(struct draft *draft, const struct machine *own);

/* Adds all warnings that need no other machine (warn.c). Changes `held`. */
void warn_of_all(struct draft *draft, struct attribute_set *held, const struct reach *reach);

#endif
