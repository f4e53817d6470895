/*
 * Goal: a plan is a creation and events that bring an imported order, with its attributes, into its
 * state. It has the fewest possible events, and sends each attribute with an event that accepts it.
 * If there is no plan, the message names what is missing.
 * Method: small machines; plans are written as `create(a b) pay(c)`.
 */
#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "files/plan.h"
#include "support/test.h"

static const char shop[] = "machine: shop\n"
                           "version: 1\n"
                           "initial: NEW\n"
                           "attributes:\n"
                           "  owner:   {type: string, required: true, immutable: true}\n"
                           "  size:    {type: enum, values: [S, M]}\n"
                           "  payment: {type: string, immutable: true}\n"
                           "  ticket:  {type: string, immutable: true}\n"
                           "  parcel:  {type: string}\n"
                           "states:\n"
                           "  NEW:  {}\n"
                           "  PAID: {has: [payment]}\n"
                           "  SENT: {has: [payment, parcel]}\n"
                           "  GIFT: {}\n"
                           "  OVER: {final: true}\n"
                           "events:\n"
                           "  pay:    {from: NEW, to: PAID, requires: [payment]}\n"
                           "  pack:   {from: PAID, accepts: [parcel]}\n"
                           "  send:   {from: PAID, to: SENT, requires: [parcel]}\n"
                           "  donate: {from: NEW, to: GIFT, requires: [ticket]}\n"
                           "  end:    {from: [SENT, GIFT], to: OVER}\n";

/* Here the values of an order determine which events it accepts. */
static const char rules[] = "machine: rules\n"
                            "version: 1\n"
                            "initial: ASKED\n"
                            "attributes:\n"
                            "  cents: {type: integer, required: true, min: 1}\n"
                            "  back:  {type: integer, max: cents}\n"
                            "  days:  {type: integer, min: 5, max: 30}\n"
                            "  rate:  {type: number, max: 1.5}\n"
                            "  goods: {type: counts, max: 10}\n"
                            "  since: {type: timestamp, min: 1500000000000000}\n"
                            "  due:   {type: timestamp}\n"
                            "states:\n"
                            "  ASKED:   {}\n"
                            "  CHECKED: {}\n"
                            "  PAID:    {}\n"
                            "  OVER:    {final: true}\n"
                            "events:\n"
                            "  create:\n"
                            "    - {to: PAID, when: cents <= 50}\n"
                            "    - {}\n"
                            "  check:  {from: ASKED, to: CHECKED, requires: [days]}\n"
                            "  pay:\n"
                            "    - {from: ASKED, to: PAID, when: cents <= 500}\n"
                            "    - {from: CHECKED, to: PAID}\n"
                            "  end:    {from: PAID, to: OVER, when: due < now}\n";

static struct machine *
open_source(const char *source)
{
    struct buf compiled = {0};
    struct machine_error error = {.line = 0};
    if (machine_compile(bytes_text(source), &compiled, &error) != QO_OK) {
        fail_msg("%u:%u: %s", error.line, error.column, error.why);
    }
    struct machine *machine = machine_open(buf_bytes(&compiled));
    buf_free(&compiled);
    return machine;
}

static void
append(char *out, size_t size, const char *before, struct bytes text, const char *after)
{
    size_t used = strlen(out);
    (void)snprintf(out + used, size - used, "%s%.*s%s", before, BYTES_FORMAT(text), after);
}

/* Writes the plan, or the reason for its failure, to `out`. */
static void
describe_plan(struct plans *plans, const char *state, const char *attributes, char *out,
              size_t size)
{
    const struct machine *machine = plans->machine;
    const struct plan *plan = NULL;
    char why[PLAN_WHY_SIZE] = "";
    json_t *object = json_loads(attributes, 0, NULL);
    assert_non_null(object);
    out[0] = '\0';
    int32_t wanted = machine_state_find(machine, bytes_text(state));
    assert_true(wanted >= 0);
    if (!plan_find(plans, (uint16_t)wanted, object, &plan, why)) {
        append(out, size, "", bytes_text(why), "");
    }
    for (uint32_t i = 0; plan != NULL && i < plan->count; i++) {
        const struct plan_step *step = &plan->steps[i];
        const char *space = "";
        append(out, size, i > 0 ? " " : "",
               step->event < 0 ? bytes_text("create")
                               : machine_event_name(machine, (uint16_t)step->event),
               "(");
        for (uint16_t j = 0; j < machine_attribute_count(machine); j++) {
            if (attribute_set_has(&step->brings, j)) {
                append(out, size, space, machine_attribute_name(machine, j), "");
                space = " ";
            }
        }
        append(out, size, "", bytes_text(")"), "");
    }
    json_decref(object);
}

static void
a_plan_has_the_fewest_possible_events(void **state)
{
    (void)state;
    static const struct {
        const char *state, *attributes, *want;
    } table[] = {
        {"NEW", "{\"owner\":\"a\"}", "create(owner)"},
        {"NEW", "{\"owner\":\"a\",\"payment\":\"p\",\"size\":\"S\"}", "create(owner payment size)"},
        {"PAID", "{\"owner\":\"a\",\"payment\":\"p\"}", "create(owner) pay(payment)"},
        {"SENT", "{\"owner\":\"a\",\"payment\":\"p\",\"parcel\":\"z\"}",
         "create(owner parcel) pay(payment) send(parcel)"},
        {"OVER", "{\"owner\":\"a\",\"payment\":\"p\",\"parcel\":\"z\"}",
         "create(owner parcel) pay(payment) send(parcel) end()"},
        {"OVER", "{\"owner\":\"a\",\"payment\":\"p\",\"ticket\":\"t\"}",
         "create(owner payment) donate(ticket) end()"},
        {"PAID", "{\"owner\":\"a\"}", "`payment` is missing; it is needed to reach PAID (pay)"},
        {"SENT", "{\"owner\":\"a\",\"payment\":\"p\"}",
         "`parcel` is missing; it is needed to reach SENT (pay, send)"},
        {"SENT", "{\"owner\":\"a\"}",
         "`parcel` and `payment` are missing; they are needed to reach SENT (pay, send)"},
        {"OVER", "{\"owner\":\"a\"}",
         "`ticket` is missing; it is needed to reach OVER (donate, end)"},
        {"SENT", "{}",
         "`owner`, `parcel` and `payment` are missing; they are needed to reach SENT (pay, "
         "send)"},
        {"PAID", "{\"payment\":\"p\"}", "`owner` is missing; every order must have it"},
        {"NEW", "{\"owner\":\"a\",\"size\":\"L\"}", "`size` must be M or S, not L"},
    };
    struct machine *machine = open_source(shop);
    struct plans plans = {.machine = machine};
    for (int round = 0; round < 2; round++) { /* The second round uses cached plans. */
        for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
            char found[1024];
            describe_plan(&plans, table[i].state, table[i].attributes, found, sizeof found);
            if (strcmp(found, table[i].want) != 0) {
                fail_msg("%s %s: %s", table[i].state, table[i].attributes, found);
            }
        }
    }
    /* Every row of the table has a cached plan, except the last, whose value is invalid. */
    assert_int_equal(plans.count, 12);
    plans_free(&plans);
    machine_close(machine);
}

static void
plans_depend_on_the_values_of_an_order(void **state)
{
    (void)state;
    static const struct {
        const char *state, *attributes, *want;
    } table[] = {
        {"PAID", "{\"cents\":500}", "create(cents) pay()"},
        {"PAID", "{\"cents\":50}", "create(cents)"},
        {"PAID", "{\"cents\":900}", "`days` is missing; it is needed to reach PAID (check, pay)"},
        {"PAID", "{\"cents\":900,\"days\":7}", "create(cents days) check(days) pay()"},
        {"PAID", "{\"cents\":0}", "`cents` must be at least 1, not 0"},
        {"PAID", "{\"days\":7}", "`cents` is missing; every order must have it"},
        {"ASKED", "{\"cents\":501}", "create(cents)"},
        {"ASKED", "{\"cents\":50}", "no events lead to ASKED with these attributes"},
        {"ASKED", "{\"cents\":501,\"days\":30}", "create(cents days)"},
        {"ASKED", "{\"cents\":501,\"days\":31}", "`days` must be at most 30, not 31"},
        {"ASKED", "{\"cents\":501,\"back\":502}", "`back` must be at most `cents` (501), not 502"},
        {"ASKED", "{\"cents\":501,\"rate\":1.75}", "`rate` must be at most 1.5, not 1.75"},
        {"ASKED", "{\"cents\":501,\"goods\":{\"tea\":10,\"mug\":11}}",
         "`goods` must be at most 10, not mug=11"},
        {"ASKED", "{\"cents\":501,\"since\":1400000000000000}",
         "`since` must be no earlier than 2017-07-14T02:40:00Z, not 2014-05-13T16:53:20Z"},
        {"OVER", "{\"cents\":50,\"due\":1500000000000000}", "create(cents due) end()"},
        {"OVER", "{\"cents\":50,\"due\":7000000000000000}",
         "no events lead to OVER with these attributes"},
    };
    struct machine *machine = open_source(rules);
    struct plans plans = {.machine = machine};
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
            char found[1024];
            describe_plan(&plans, table[i].state, table[i].attributes, found, sizeof found);
            if (strcmp(found, table[i].want) != 0) {
                fail_msg("%s %s: %s", table[i].state, table[i].attributes, found);
            }
        }
    }
    plans_free(&plans);
    machine_close(machine);
}

static void
events_can_use_what_the_creation_has_set(void **state)
{
    (void)state;
    static const char debts[] = "machine: debts\n"
                                "version: 1\n"
                                "initial: OPEN\n"
                                "attributes:\n"
                                "  cents: {type: integer, required: true}\n"
                                "  left:  {type: integer}\n"
                                "  note:  {type: string}\n"
                                "  agent: {type: string}\n"
                                "states:\n"
                                "  OPEN:  {has: [left]}\n"
                                "  LARGE: {final: true}\n"
                                "  SMALL: {final: true}\n"
                                "  GIVEN: {final: true}\n"
                                "  ENDED: {final: true}\n"
                                "events:\n"
                                "  create: {accepts: [], set: {left: cents}}\n"
                                "  sort:\n"
                                "    - {from: OPEN, to: LARGE, when: left > 100}\n"
                                "    - {from: OPEN, to: SMALL}\n"
                                "  give: {from: OPEN, to: GIVEN, requires: [agent]}\n"
                                "  end:  {from: OPEN, to: ENDED, set: {left: 0}}\n";
    static const struct {
        const char *state, *attributes, *want;
    } table[] = {
        {"LARGE", "{\"cents\":500}", "create(cents) sort()"},
        {"SMALL", "{\"cents\":50}", "create(cents) sort()"},
        {"LARGE", "{\"cents\":50}", "no events lead to LARGE with these attributes"},
        {"LARGE", "{\"cents\":500,\"left\":500}", "create(cents) sort()"},
        {"OPEN", "{\"cents\":500,\"left\":500}", "create(cents)"},
        {"OPEN", "{\"cents\":500,\"left\":400}",
         "no events lead to OPEN with these attributes: the creation sets `left` to 500, and does "
         "not accept it"},
        {"OPEN", "{\"cents\":500,\"note\":\"a\"}",
         "no events lead to OPEN with these attributes: the creation does not accept `note`"},
        {"GIVEN", "{\"cents\":500,\"agent\":\"a\"}", "create(cents) give(agent)"},
        {"ENDED", "{\"cents\":500,\"left\":0}", "create(cents) end()"},
        {"ENDED", "{\"cents\":500,\"left\":500}", "no events lead to ENDED with these attributes"},
    };
    struct machine *machine = open_source(debts);
    struct plans plans = {.machine = machine};
    for (size_t i = 0; i < 2 * sizeof table / sizeof table[0]; i++) {
        char found[1024];
        size_t row = i % (sizeof table / sizeof table[0]);
        describe_plan(&plans, table[row].state, table[row].attributes, found, sizeof found);
        if (strcmp(found, table[row].want) != 0) {
            fail_msg("%s %s: %s", table[row].state, table[row].attributes, found);
        }
    }
    plans_free(&plans);
    machine_close(machine);
}

/* The creation copies a required attribute from another attribute, which the order does not
 * have. */
static void
a_creation_that_is_always_refused_ends_the_search(void **state)
{
    (void)state;
    static const char copies[] = "machine: copies\n"
                                 "version: 1\n"
                                 "initial: NEW\n"
                                 "attributes:\n"
                                 "  payer: {type: string, required: true}\n"
                                 "  buyer: {type: string}\n"
                                 "states:\n"
                                 "  NEW: {}\n"
                                 "  OVER: {final: true}\n"
                                 "events:\n"
                                 "  create: [{set: {payer: buyer}}]\n"
                                 "  end: {from: NEW, to: OVER}\n";
    struct machine *machine = open_source(copies);
    struct plans plans = {.machine = machine};
    char found[1024];
    describe_plan(&plans, "NEW", "{\"payer\":\"a\"}", found, sizeof found);
    assert_string_equal(found, "no events lead to NEW with these attributes");
    describe_plan(&plans, "OVER", "{\"payer\":\"a\",\"buyer\":\"a\"}", found, sizeof found);
    assert_string_equal(found, "create(buyer payer) end()");
    plans_free(&plans);
    machine_close(machine);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plan_has_the_fewest_possible_events),
        cmocka_unit_test(plans_depend_on_the_values_of_an_order),
        cmocka_unit_test(events_can_use_what_the_creation_has_set),
        cmocka_unit_test(a_creation_that_is_always_refused_ends_the_search)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
