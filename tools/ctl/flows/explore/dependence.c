/* See dependence.h. Thread: main. */
#include "flows/explore/dependence.h"

#include "machine/dates.h"
#include "tools/json.h"

/* The definitions that take part in a search. Both arrays have room for all definitions. */
struct party_list {
    struct rehearsal *rehearsal;
    const struct definition **definitions;
    struct dates_party *parties;
    uint32_t count;
};

static void
add_party(struct party_list *list, const struct definition *definition, bool is_live)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->definitions[i] == definition) {
            return;
        }
    }
    const struct definition *latest =
        rehearsal_machine(list->rehearsal, machine_name(definition->machine));
    list->definitions[list->count] = definition;
    list->parties[list->count++] = (struct dates_party){
        .machine = definition->machine, .latest = latest->machine, .is_live = is_live};
}

static void
add_parties(struct party_list *list, const struct situation *start)
{
    for (uint32_t i = 0; i < start->orders_count; i++) {
        const struct situation_order *order = start->orders[i];
        if (!machine_state_final(order->definition->machine, order->state)) {
            add_party(list, order->definition, true);
        }
    }
    for (uint32_t i = 0; i < list->count; i++) {
        struct bytes name;
        uint32_t position = 0;
        while ((name = dates_next_created(list->parties[i].machine, &position)).data != NULL) {
            const struct definition *created = rehearsal_machine(list->rehearsal, name);
            if (created != NULL) {
                add_party(list, created, true);
            }
        }
    }
    for (uint32_t i = 0; i < start->orders_count; i++) {
        add_party(list, start->orders[i]->definition, false);
    }
}

static void
explain_definition(const struct party_list *list, uint32_t index, struct buf *out)
{
    const struct dates_finding found = dates_examine_party(list->parties, list->count, index);
    if (found.why != NULL) {
        bool is_event = found.event.data != NULL;
        const struct bytes name = is_event ? found.event : found.attribute;
        buf_format(out, "%s `%.*s` of machine `%.*s` %s",
                   is_event ? "event" : "a bound of attribute", BYTES_FORMAT(name),
                   BYTES_FORMAT(machine_name(list->parties[index].machine)), found.why);
    }
}

struct rule_check {
    const struct dates_party *party;
    struct buf *out;
};

static void
explain_rule(void *context, struct bytes code)
{
    const struct rule_check *check = context;
    const char *why = dates_examine_condition(check->party, code);
    if (why != NULL && check->out->size == 0) {
        buf_format(check->out, "a `never` rule %s", why);
    }
}

json_t *
dependence_on_date(struct rehearsal *rehearsal, const struct situation *start,
                   struct never_rules *rules)
{
    const uint32_t room =
        registry_count(store_registry(rehearsal_store(rehearsal)), REGISTRY_STATE);
    struct party_list list = {.rehearsal = rehearsal,
                              .definitions = mem_alloc(room * sizeof *list.definitions),
                              .parties = mem_alloc(room * sizeof *list.parties)};
    struct buf why = {0};
    add_parties(&list, start);
    dates_find_times(list.parties, list.count);
    for (uint32_t i = 0; i < list.count && why.size == 0; i++) {
        if (list.parties[i].is_live) {
            explain_definition(&list, i, &why);
        }
        never_each_code(rules, start, list.definitions[i], explain_rule,
                        &(struct rule_check){&list.parties[i], &why});
    }
    json_t *result = why.size > 0 ? json_bytes(buf_bytes(&why)) : NULL;
    buf_free(&why);
    mem_free(list.definitions);
    mem_free(list.parties);
    return result;
}
