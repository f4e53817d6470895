/*
 * Goal: a check reports every mistake in a definition once, at its place, and suggests the intended
 * name; it warns about valid parts that were probably not intended, and about nothing else.
 * Method: definitions whose complete list of errors and warnings is compared.
 */
#include "support/test.h"

#include "unit/machine/support.h"

/* Appends `line:column why` for each error or warning. */
static void
put_findings(struct buf *out, const struct machine_error *list, uint32_t count, const char *before)
{
    for (uint32_t i = 0; i < count; i++) {
        char line[QO_ERROR_MESSAGE_MAX + 64];
        int size = snprintf(line, sizeof line, "%s%u:%u %s\n", before, list[i].line, list[i].column,
                            list[i].why);
        buf_append(out, line, (size_t)size);
    }
}

static void
expect_findings_with(const struct machine_others *others, const char *source, const char *wanted)
{
    static struct machine_findings found;
    struct buf compiled = {0}, out = {0};
    enum qo_error error = machine_check(bytes_text(source), others, &compiled, &found);
    put_findings(&out, found.errors, found.errors_count, "");
    put_findings(&out, found.warnings, found.warnings_count, "warning ");
    buf_put_u8(&out, 0);
    assert_string_equal((const char *)out.data, wanted);
    assert_int_equal(error, found.errors_count == 0 ? QO_OK : QO_INVALID_MACHINE);
    assert_int_equal(compiled.size > 0, error == QO_OK);
    assert_false(found.more);
    buf_free(&compiled);
    buf_free(&out);
}

static void
expect_findings(const char *source, const char *wanted)
{
    expect_findings_with(NULL, source, wanted);
}

static void
reports_every_mistake_once(void **state)
{
    (void)state;
    expect_findings("machine: m\n"
                    "version: 1.0\n"
                    "initial: CREATD\n"
                    "attributes:\n"
                    "  a: {typ: string}\n"
                    "  b: {type: integr, requird: true}\n"
                    "  on: {type: string}\n"
                    "states:\n"
                    "  CREATED: {timeout: {after: 5 min, event: expir}}\n"
                    "  PAID: {}\n"
                    "  SHIPPED: {final: yes}\n"
                    "events:\n"
                    "  pay: {from: CREATED, to: PAYD, requires: [aa]}\n"
                    "  ship: {from: PAID, target: SHIPPED}\n"
                    "  expire: {from: CREATED, to: SHIPPED}\n",
                    "2:10 `version` must be a whole number from 1 to 2147483648\n"
                    "3:10 unknown state `CREATD`: did you mean `CREATED`?\n"
                    "5:7 unknown key `typ`: did you mean `type`?\n"
                    "6:13 `type` must be string, integer, number, boolean, timestamp, enum, list, "
                    "map, counts or amounts\n"
                    "6:21 unknown key `requird`: did you mean `required`?\n"
                    "7:3 YAML may not read `on` as a string: put quotes around it\n"
                    "9:30 `after` must be a duration from 1ms to 3650d, such as 90m: a whole "
                    "number without leading zeros, and ms, s, m, h, d or w\n"
                    "9:44 unknown event `expir`: did you mean `expire`?\n"
                    "11:20 `final` must be true or false, without quotes\n"
                    "13:28 unknown state `PAYD`: did you mean `PAID`?\n"
                    "13:45 unknown attribute `aa`: declare it under `attributes`\n"
                    "14:22 unknown key `target`: did you mean `to`?\n");
    /* Mistakes that concern the whole definition. */
    expect_findings(
        "machine: m\n"
        "version: 1\n"
        "initial: A\n"
        "states:\n"
        "  A: {}\n"
        "  B: {}\n"
        "  C: {final: true}\n"
        "  D: {final: true}\n"
        "events:\n"
        "  go: {from: A, to: B}\n",
        "6:3 no event leaves state `B`: add one that leads to another state, or write `final: "
        "true`\n"
        "7:3 state `C` cannot be reached: add an event that leads to it, or remove it\n"
        "8:3 state `D` cannot be reached: add an event that leads to it, or remove it\n");
    expect_findings("machine: m\nversion: \"1\"\ninitial: A\nstates: {A: {}, B: {final: true}}\n"
                    "events: {go: {from: A, to: B}}\n",
                    "");
    expect_findings("machine: &m m\nversion: !int 1\n",
                    "1:1 a definition needs `initial`, `states` and `events`: add them\n"
                    "1:10 anchors are not allowed: repeat the value where it is used\n"
                    "2:10 tags are not allowed: remove the word that starts with `!`\n");
}

#define HEAD "machine: m\nversion: 1\ninitial: A\n"

#define TIMEOUT_STATES "states: {A: {timeout: {after: 1s, event: go}}, B: {final: true}}\n"

/* The checks of a timeout must not take an unknown attribute for the first declared one, which may
 * not even exist. */
static void
reports_only_the_unknown_attribute_of_an_effect_or_resource(void **state)
{
    (void)state;
    expect_findings(HEAD TIMEOUT_STATES
                    "resources: {car: car}\n"
                    "events: {go: {from: A, to: B, then: [{create: v, id: v, optional: true}]}}\n",
                    "5:18 unknown attribute `car`: declare it under `attributes`\n"
                    "6:54 unknown attribute `v`: declare it under `attributes`\n");
    expect_findings(HEAD TIMEOUT_STATES
                    "attributes: {a: {type: string, unique: true}}\n"
                    "events: {go: {from: A, to: B, then: [{create: v, id: v, optional: true}]}}\n",
                    "6:54 unknown attribute `v`: declare it under `attributes`\n");
    expect_findings(HEAD TIMEOUT_STATES
                    "events: {go: {from: A, to: B, then: [{create: v, order: v, optional: true}]}}",
                    "5:50 an effect has either `order` and `event`, or `create` and `id`\n");
    expect_findings(HEAD TIMEOUT_STATES "attributes: {a: {type: string}}\n"
                                        "resources: {car: car}\n"
                                        "events: {go: {from: A, to: B, set: {a: id}}}\n",
                    "6:18 unknown attribute `car`: declare it under `attributes`\n");
}

static void
names_characters_that_only_look_like_ascii(void **state)
{
    (void)state;
    expect_findings("machine:\xc2\xa0 m\nversion: 1\n",
                    "1:9 found a no-break space (U+00A0): write a regular space\n");
    expect_findings(HEAD "states:\n  A: {}\n  B: {final:\xc2\xa0 true}\nevents:\n"
                         "  go: {from: A, to: B}\n",
                    "6:13 found a no-break space (U+00A0): write a regular space\n");
    expect_findings(HEAD "states:\n  A: {}\n  \xe2\x80\x9c"
                         "B\xe2\x80\x9d: {final: true}\nevents:\n  go: {from: A, to: B}\n",
                    "6:3 found a curly quote (U+201C): write `\"`\n"
                    "8:21 unknown state `B`: declare it under `states`\n");
    expect_findings(HEAD "states:\n  A: {}\n  B: {final: true}\nevents:\n"
                         "  go: {from: A, to: B\xe2\x80\x8b}\n",
                    "8:22 found a zero width space (U+200B), which is invisible: remove it\n");
    expect_findings(
        HEAD "states:\n  A: {}\n  \xef\xbc\xa2: {final: true}\nevents:\n"
             "  go: {from: A, to: \xef\xbc\xa2}\n",
        "6:3 found a wide letter or symbol (U+FF01 to U+FF5E): write the ASCII character\n"
        "8:21 found a wide letter or symbol (U+FF01 to U+FF5E): write the ASCII character\n");
    expect_findings("```yaml\nmachine: m\n```\n",
                    "1:1 invalid YAML: found character that cannot start any token: remove the "
                    "lines with ```, which belong to Markdown\n");
    /* A valid string may contain any character. */
    expect_findings(HEAD
                    "description: 5\xc2\xa0\xe2\x82\xac \xe2\x80\x93 \xe2\x80\x9cnow\xe2\x80\x9d\n"
                    "states:\n  A: {}\n  B: {final: true}\nevents:\n  go: {from: A, to: B}\n",
                    "");
}

static void
warns_about_events_and_timeouts_without_effect(void **state)
{
    (void)state;
    expect_findings(HEAD "attributes: {t: {type: string, required: true, immutable: true}}\n"
                         "states: {A: {}, B: {final: true}}\n"
                         "events: {go: {from: A, to: B, requires: [t]}}\n",
                    "warning 6:31 event `go` can never happen in `A`: it requires `t`, which is "
                    "immutable and always set by then\n");
    expect_findings(HEAD "attributes: {t: {type: string, immutable: true}}\n"
                         "states: {A: {}, B: {}, C: {final: true}}\n"
                         "events: {ship: {from: A, to: B, requires: [t]}, back: {from: B, to: A},\n"
                         "         done: {from: B, to: C}}\n",
                    "warning 6:33 event `ship` can happen only once, though an order may return "
                    "to `A`: it requires `t`, which is immutable\n");
    /* An attribute that is not immutable can be removed and set again. */
    expect_findings(HEAD "attributes: {t: {type: string}}\n"
                         "states: {A: {}, B: {}, C: {final: true}}\n"
                         "events: {ship: {from: A, to: B, requires: [t]}, back: {from: B, to: A},\n"
                         "         done: {from: B, to: C}}\n",
                    "");
    expect_findings(
        HEAD "attributes: {t: {type: string}}\n"
             "states: {A: {}, B: {timeout: {after: 1s, event: go}},\n"
             "         C: {final: true, has: [t]}}\n"
             "events: {put: {from: A, to: B, requires: [t]}, go: {from: B, to: C},\n"
             "         drop: {from: B, accepts: [t]}}\n",
        "warning 5:49 this timeout has no effect on an order that has lost `t`, which `C` must "
        "have: add it to `has` of `B`\n");
    expect_findings(
        HEAD "states: {A: {}, y: {final: true}}\n"
             "events: {2026-12-24: {from: A, to: \"y\"}}\n",
        "warning 4:17 some programs do not read `y` as a string: put quotes around it\n"
        "warning 5:10 some programs do not read `2026-12-24` as a string: put quotes around it\n");
}

static void
warns_about_rules_without_effect(void **state)
{
    (void)state;
    expect_findings(
        HEAD "attributes:\n"
             "  id: {type: string, required: true}\n"
             "  once: {type: string, immutable: true}\n"
             "  truck: {type: string}\n"
             "  goods: {type: counts}\n"
             "resources: {stock: id, truck: truck, shelf: goods}\n"
             "states:\n"
             "  A: {holds: [shelf, truck]}\n"
             "  B: {}\n"
             "  C: {final: true}\n"
             "events:\n"
             "  go: {from: A, to: B, when: actor = id, set: {once: actor}, spends: [stock]}\n"
             "  back: {from: B, to: A, roles: [clerk]}\n"
             "  end: {from: B, to: C}\n",
        "warning 9:13 no state holds `stock`: add `holds: [stock]` to the states that use it\n"
        "warning 11:7 an order may arrive here without `truck`, and then holds no `truck`: require "
        "it in the events that lead here\n"
        "warning 15:30 `actor` is verified only while access control is on\n"
        "warning 15:38 `id` is a keyword here: for the attribute write `id` in backquotes\n"
        "warning 15:42 event `go` is refused if an order in `A` already has another `once`, which "
        "is immutable\n"
        "warning 15:62 this spends nothing: no state in `from` holds it\n");
}

static void
warns_about_numbers_of_another_unit(void **state)
{
    (void)state;
    expect_findings(
        HEAD "attributes: {cents: {type: integer}, rate: {type: number}}\n"
             "states: {A: {}, B: {final: true}}\n"
             "events:\n"
             "  go: {from: A, to: B, when: cents <= 50.00 and rate < 1.5 and cents > 5}\n",
        "warning 7:39 `cents` is an integer: write an integer in the same unit, not `50.00`\n");
}

/* The context is a list of machines that ends with NULL. Later versions come last. */
static const struct machine *
find_machine(void *context, struct bytes name)
{
    const struct machine *latest = NULL;
    for (struct machine *const *machines = context; *machines != NULL; machines++) {
        latest = bytes_equal(machine_name(*machines), name) ? *machines : latest;
    }
    return latest;
}

static const struct machine *
get_machine(void *context, uint32_t index)
{
    struct machine *const *machines = context;
    return machines[index];
}

static uint64_t
report_three_live_orders(void *context, struct bytes name)
{
    (void)context;
    (void)name;
    return 3;
}

static void
warns_about_effects_that_other_machines_will_refuse(void **state)
{
    struct machine *machines[] = {
        open_text("payment", "machine: payment\nversion: 4\ninitial: A\n"
                             "attributes: {cents: {type: integer}}\n"
                             "states: {A: {}, B: {final: true}}\n"
                             "events:\n  refund: {from: A, requires: [cents]}\n"
                             "  take: [{from: A, to: B, when: cents = 1, requires: [cents]}, "
                             "{from: A, to: B}]\n"),
        open_text("visit", "machine: visit\nversion: 1\ninitial: A\n"
                           "attributes:\n  guest: {type: string, required: true}\n"
                           "  since: {type: timestamp, required: true}\n"
                           "states: {A: {}, B: {final: true}}\n"
                           "events: {create: {set: {since: now}}, go: {from: A, to: B}}\n"),
        open_text("call", "machine: call\nversion: 1\ninitial: A\n"
                          "attributes: {m: {type: string}}\nstates: {A: {}, B: {final: true}}\n"
                          "events:\n  create: {then: [{order: m, event: a}]}\n"
                          "  end: {from: A, to: B, then: [{order: m, event: a}]}\n"
                          "  ring: {from: A}\n"),
        NULL,
    };
    const struct machine_others others = {
        .find = find_machine, .live = report_three_live_orders, .context = machines};
    (void)state;
    expect_findings_with(
        &others,
        HEAD
        "attributes: {payment: {type: string}, visit: {type: string}, sum: {type: integer}, call: "
        "{type: string}}\n"
        "states: {A: {}, B: {final: true}}\n"
        "events:\n"
        "  a: {from: A, then: [{order: payment, event: void}, {order: payment, event: take}]}\n"
        "  b: {from: A, then: [{order: payment, event: refund, with: {cents: nil}}]}\n"
        "  c: {from: A, then: [{order: payment, event: refund, with: {cents: sum}}]}\n"
        "  d: {from: A, then: [{create: visit, id: visit}]}\n"
        "  e: {from: A, to: B, then: [{create: visit, id: visit, with: {guest: id}}]}\n"
        "  f: {from: A, then: [{create: call, id: call}]}\n"
        "  g: {from: A, then: [{order: call, event: end}]}\n"
        "  h: {from: A, then: [{order: call, event: ring}]}\n",
        "warning 7:23 machine `payment` has no event `void`: its orders will refuse this\n"
        "warning 8:23 machine `payment` requires `cents` and will refuse this: add it to `with`\n"
        "warning 10:23 machine `visit` requires `guest` and will refuse this: add it to `with`\n"
        "warning 12:23 machine `call` may send an event back to this order, which is refused: let "
        "a client or a timeout send it\n"
        "warning 13:23 machine `call` may send an event back to this order, which is refused: let "
        "a client or a timeout send it\n");
    for (uint32_t i = 0; machines[i] != NULL; i++) {
        machine_close(machines[i]);
    }
}

static void
warns_if_a_new_version_holds_resources_that_live_orders_do_not(void **state)
{
    struct machine *machines[] = {
        open_text("before", HEAD "attributes: {car: {type: string}, items: {type: counts}}\n"
                                 "resources: {stock: items}\n"
                                 "states: {A: {}, B: {holds: [stock]}, C: {final: true}}\n"
                                 "events: {go: {from: A, to: B}, end: {from: B, to: C}}\n"),
        NULL,
    };
    const struct machine_others others = {
        .find = find_machine, .live = report_three_live_orders, .context = machines};
    (void)state;
    expect_findings_with(
        &others,
        "machine: m\nversion: 2\ninitial: A\n"
        "attributes: {car: {type: string, required: true}, items: {type: counts}}\n"
        "resources: {car: car, stock: items}\n"
        "states:\n  A: {}\n  B: {holds: [stock]}\n  NEW: {holds: [car, stock]}\n"
        "  C: {final: true}\n"
        "events: {go: {from: A, to: B}, next: {from: B, to: NEW}, end: {from: NEW, to: C}}\n",
        "warning 9:9 the live orders of older versions (3) do not hold `car` here, so other orders "
        "may "
        "take it: migrate them to this version\n");
    /* Two warnings about the same place. */
    expect_findings_with(
        &others,
        "machine: m\nversion: 2\ninitial: A\nattributes: {car: {type: string}}\n"
        "resources: {car: car}\nstates:\n  A: {holds: [car]}\n  C: {final: true}\n"
        "events: {end: {from: A, to: C}}\n",
        "warning 7:7 an order may arrive here without `car`, and then holds no `car`: require it "
        "in the events that lead here\n"
        "warning 7:7 the live orders of older versions (3) do not hold `car` here, so other "
        "orders may take it: migrate them to this version\n");
    machine_close(machines[0]);
}

/* -- Senders and receivers of effects -------------------------------------------------------- */

enum { SOURCE_SIZE = 1024 };

/* A version of the machine `refund`, which receives effects. */
struct receiver {
    const char *attributes, *events;
};

static const char *
write_receiver(char *out, int version, struct receiver receiver)
{
    (void)snprintf(out, SOURCE_SIZE,
                   "machine: refund\nversion: %d\ninitial: A\nattributes: {%s}\n"
                   "states: {A: {}, B: {}, C: {final: true}}\n"
                   "events: {next: {from: A, to: B}, end: {from: B, to: C}, %s}\n",
                   version, receiver.attributes, receiver.events);
    return out;
}

static const char *
write_sender(char *out, int version, const char *effect)
{
    (void)snprintf(out, SOURCE_SIZE,
                   "machine: sale\nversion: %d\ninitial: A\n"
                   "attributes: {refund: {type: string}, refund_id: {type: string}, "
                   "sale_id: {type: string}, other: {type: string}, cents: {type: integer}, "
                   "note: {type: string}}\n"
                   "states: {A: {}, B: {final: true}}\n"
                   "events: {end: {from: A, to: B, then: [%s]}}\n",
                   version, effect);
    return out;
}

/* Expects one warning that contains `wanted`, or none if `wanted` is NULL. */
static void
expect_warning(const struct machine_others *others, const char *source, const char *wanted)
{
    static struct machine_findings found;
    struct buf compiled = {0};
    assert_int_equal(machine_check(bytes_text(source), others, &compiled, &found), QO_OK);
    buf_free(&compiled);
    if (found.warnings_count != (wanted != NULL) ||
        (wanted != NULL && strstr(found.warnings[0].why, wanted) == NULL)) {
        fail_msg("%s%u warnings: %s; not: %s", source, found.warnings_count,
                 found.warnings_count > 0 ? found.warnings[0].why : "",
                 wanted != NULL ? wanted : "");
    }
}

static struct machine_others
cluster_of(struct machine **machines)
{
    return (struct machine_others){.find = find_machine,
                                   .live = report_three_live_orders,
                                   .get = get_machine,
                                   .context = machines};
}

#define CENTS "cents: {type: integer}"
#define NOTE "note: {type: string}"
#define BOTH CENTS ", " NOTE
#define PAY "pay: {from: [A, B], accepts: [cents, note]}"
#define CREATES "{create: refund, id: other, with: [cents, note]}"
#define PAYS(attribute) "{order: " attribute ", event: pay, with: [cents, note]}"

static void
warns_if_a_new_version_refuses_an_effect(void **state)
{
    static const struct {
        const char *effect;
        struct receiver second;
        const char *at_receiver, *at_sender;
    } cases[] = {
        {CREATES, {BOTH ", more: {type: string}", PAY}, NULL, NULL},
        {CREATES,
         {BOTH ", more: {type: string, required: true}", PAY},
         "this version requires `more`, so it refuses the effect `create` from version 1 of "
         "machine `sale`: allow it, or update that machine and migrate its live orders",
         "requires `more`"},
        {CREATES,
         {BOTH ", at: {type: timestamp, required: true}", "create: {set: {at: now}}, " PAY},
         NULL,
         NULL},
        {CREATES, {CENTS, ""}, "has no attribute `note`", "has no attribute `note`"},
        {CREATES,
         {"cents: {type: string}, " NOTE, PAY},
         "`cents` with another type",
         "`cents` with another type"},
        {CREATES, {"cents: {type: number}, " NOTE, PAY}, NULL, NULL},
        {CREATES,
         {BOTH, "create: {accepts: [cents]}"},
         "does not accept `note`",
         "does not accept `note`"},
        {CREATES,
         {BOTH, "create: {when: cents > 5}"},
         "other conditions for `create`, so it may",
         NULL},
        {CREATES, {"cents: {type: integer, max: 9}, " NOTE, PAY}, "fewer values for `cents`", NULL},
        {CREATES,
         {CENTS ", note: {type: enum, values: [X]}", PAY},
         "fewer values for `note`",
         NULL},
        {CREATES, {CENTS ", note: {type: string, unique: true}", PAY}, "makes `note` unique", NULL},
        {CREATES,
         {CENTS ", note: {type: string, required: true}", PAY},
         "requires `note`, which the sender may not have",
         NULL},
        {CREATES, {"cents: {type: integer, required: true}, " NOTE, PAY}, NULL, NULL},
        {"{create: refund, id: other, with: {cents: 10}}",
         {"cents: {type: integer, max: 9}", ""},
         "the value for `cents`",
         "the value for `cents`"},
        {"{create: refund, id: other, with: {note: '\"Y\"'}}",
         {"note: {type: enum, values: [X]}", ""},
         "the value for `note`",
         "the value for `note`"},
        {PAYS("refund"), {BOTH, ""}, "has no event `pay`, so it refuses", "has no event `pay`"},
        {PAYS("refund_id"), {BOTH, ""}, "has no event `pay`, so it refuses", NULL},
        {PAYS("other"), {BOTH, ""}, "has no event `pay`, so it may refuse", NULL},
        {PAYS("sale_id"), {BOTH, ""}, NULL, NULL},
        {"{order: other, event: unrelated}", {BOTH, ""}, NULL, NULL},
        {PAYS("refund"),
         {BOTH, "pay: {from: [A, B], accepts: [cents]}"},
         "does not accept `note`",
         "does not accept `note`"},
        {PAYS("refund"),
         {BOTH, "pay: {from: A, accepts: [cents, note]}"},
         "the event in `B`",
         NULL},
        {PAYS("refund"),
         {BOTH, "pay: {from: [A, B], when: cents > 5, accepts: [cents, note]}"},
         "the event in `A`",
         NULL},
        {PAYS("refund"),
         {CENTS ", note: {type: string, immutable: true}", PAY},
         "makes `note` immutable",
         NULL},
        /* Effects are not checked against roles. */
        {PAYS("refund"),
         {BOTH, "pay: {from: [A, B], accepts: [cents, note], roles: [boss]}"},
         NULL,
         NULL},
    };
    char source[SOURCE_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct machine *machines[] = {
            open_text("first", write_receiver(source, 1, (struct receiver){BOTH, PAY})),
            open_text("sale", write_sender(source, 1, cases[i].effect)), NULL, NULL};
        struct machine_others others = cluster_of(machines);
        others.has_access_control = true;
        expect_warning(&others, source, NULL);
        expect_warning(&others, write_receiver(source, 2, cases[i].second), cases[i].at_receiver);
        machines[2] = open_text("second", source);
        expect_warning(&others, write_sender(source, 2, cases[i].effect), cases[i].at_sender);
        for (uint32_t m = 0; machines[m] != NULL; m++) {
            machine_close(machines[m]);
        }
    }
}

static uint64_t
report_no_live_orders(void *context, struct bytes name)
{
    (void)context;
    (void)name;
    return 0;
}

static void
checks_first_versions_and_the_senders_with_live_orders(void **state)
{
    const struct receiver strict = {BOTH ", more: {type: string, required: true}", PAY};
    char source[SOURCE_SIZE];
    struct machine *machines[] = {open_text("sale", write_sender(source, 1, CREATES)), NULL, NULL,
                                  NULL};
    struct machine_others others = cluster_of(machines);
    (void)state;
    expect_warning(&others, write_receiver(source, 1, strict), "requires `more`");
    machines[1] = open_text("first", write_receiver(source, 1, (struct receiver){BOTH, PAY}));
    machines[2] = open_text("sale", write_sender(source, 2, PAYS("refund")));
    expect_warning(&others, write_receiver(source, 2, strict),
                   "version 1 of machine `sale`: allow it, or migrate the live orders");
    others.live = report_no_live_orders;
    expect_warning(&others, source, NULL);
    expect_warning(&others, write_sender(source, 3, "{create: sale, id: other, with: {more: 1}}"),
                   "machine `sale` has no attribute `more`");
    for (uint32_t m = 0; machines[m] != NULL; m++) {
        machine_close(machines[m]);
    }
}

static void
warns_if_an_effect_sends_a_value_from_before_set(void **state)
{
    static const struct {
        const char *set, *with, *wanted;
    } cases[] = {
        {"total: total + cents", "[total]",
         "`with` uses the value of `total` from before `set`: to send the new value, repeat its "
         "expression here"},
        {"total: cents", "{due: total * 2}", "`total` from before"},
        {"total: cents", "{is_known: total != nil}", "`total` from before"},
        {"total: total + cents", "{due: (total + cents) * 2}", NULL},
        {"total: total + cents", "[cents]", NULL},
        {"total: 0", "[total]", NULL},
        {"total: nil", "[total]", NULL},
        {"total: 5", "[total]", "`total` from before"},
        {"last: total, total: cents", "{last: total}", NULL},
        {"last: total, total: cents", "[total]", "`total` from before"},
        {"total: cents", "{own_id: bill}", "before `bill` gets the id of the new order"},
    };
    char source[SOURCE_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)snprintf(source, sizeof source,
                       HEAD "attributes: {" CENTS
                            ", total: {type: integer}, last: {type: integer}, "
                            "bill: {type: string}}\nstates: {A: {}, B: {final: true}}\n"
                            "events: {go: {from: A, to: B, set: {%s}, "
                            "then: [{create: bill, id: bill, with: %s}]}}\n",
                       cases[i].set, cases[i].with);
        expect_warning(NULL, source, cases[i].wanted);
    }
}

static void
warns_about_periods_in_minutes(void **state)
{
    (void)state;
#define PERSONAL "attributes: {who: {type: string, personal: true}}\n"
#define ENDS "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n"
    expect_findings(HEAD "keep: 18m\nforget: 6m\n" PERSONAL ENDS,
                    "warning 4:7 `keep: 18m` is in minutes, not months: give months in days, or "
                    "write `1080s` if you mean minutes\n"
                    "warning 5:9 `forget: 6m` is in minutes, not months: give months in days, or "
                    "write `360s` if you mean minutes\n");
    expect_findings(HEAD "keep: 1080s\nforget: 60000ms\n" PERSONAL ENDS, "");
    expect_findings(HEAD "keep: 548d\nforget: 1h\n" PERSONAL ENDS, "");
}

#define ADDS "accepts: [fee], set: {total: total + fee}"

static void
warns_if_an_omitted_value_is_counted_again(void **state)
{
    (void)state;
    static const char fee[] = "if `go` omits `fee`, the value of an earlier event is counted "
                              "again: require it, or `set` it to nil wherever it is counted";
    static const char box[] = "if `go` omits `box`";
    static const struct {
        const char *go, *back, *wanted; /* The events out of B and out of A. */
    } cases[] = {
        {ADDS, "", fee},
        {"to: A, " ADDS, "", fee},
        {"to: C, " ADDS, "", NULL},
        {"to: C, " ADDS, "requires: [fee], set: {total: total + fee}", fee},
        {"to: C, " ADDS, "requires: [fee]", NULL},
        {"to: A, " ADDS, "requires: [fee]", NULL},
        {"to: A, " ADDS, "set: {fee: nil}", NULL},
        {"to: A, " ADDS, "accepts: [fee]", fee},
        {"accepts: [fee], set: {total: total + fee, fee: nil}", "", NULL},
        {"accepts: [fee], set: {total: total + fee, fee: 0}", "", NULL},
        {"requires: [fee], set: {total: total + fee}", "", NULL},
        {"requires: [qty], accepts: [fee], set: {total: qty + fee + total}", "", fee},
        {"accepts: [fee], set: {total: 'max(total - fee * 9 / 10, 0)'}", "", fee},
        {"accepts: [fee], set: {total: qty + fee}", "", NULL},
        {"accepts: [fee], set: {total: 'max(total, fee)'}", "", NULL},
        {"set: {total: total + fee}", "accepts: [fee]", NULL},
        {"requires: [qty], accepts: [fee], set: {total: total + qty * fee}", "", NULL},
        {"requires: [qty], accepts: [fee], set: {total: 'total + min(qty, fee)'}", "", NULL},
        {"accepts: [fee], set: {total: total + qty / fee}", "", NULL},
        {"accepts: [fee], set: {due: due + fee * 1d}", "", NULL},
        {"accepts: [price], set: {total: total + price}", "", NULL},
        {"accepts: [box], set: {goods: goods - box}", "", box},
        {"accepts: [box], set: {total: total + sum(box)}", "", box},
        {"accepts: [box], supplies: {stock: box}, set: {box: goods}",
         "requires: [box], supplies: {stock: box}", NULL},
        {"accepts: [box], removes: {stock: box}", "", box},
        {"accepts: [box], sets: {stock: box}", "", NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char source[1024];
        (void)snprintf(source, sizeof source,
                       HEAD "attributes: {total: {type: integer}, fee: {type: integer}, "
                            "qty: {type: integer}, price: {type: integer, required: true}, "
                            "due: {type: timestamp}, goods: {type: counts}, box: {type: counts}}\n"
                            "states: {A: {}, B: {}, C: {final: true}}\n"
                            "events: {go: {from: B, %s}, back: {from: A, to: B, %s}, "
                            "end: {from: B, to: C}}\n",
                       cases[i].go, cases[i].back);
        expect_warning(NULL, source, cases[i].wanted);
    }
    /* A reset is no remedy here, because the event would then supply nothing. */
    expect_findings(HEAD "attributes: {box: {type: counts}}\n"
                         "states: {A: {}, B: {final: true}}\n"
                         "events: {go: {from: A, accepts: [box], supplies: {stock: box}}, "
                         "end: {from: A, to: B}}\n",
                    "warning 6:24 if `go` omits `box`, the value of an earlier event is counted "
                    "again: require it\n");
}

/* The shipped machines use `actor`, which always causes a warning. */
static void
shipped_machines_have_no_other_warnings(void **state)
{
    (void)state;
    static struct machine_findings found;
    static const char *const names[] = {"bench",         "checkout",    "delivery",
                                        "food-delivery", "marketplace", "order-tracking",
                                        "order",         "payment"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "cluster/definitions/%s.yaml", names[i]);
        char *text = read_text(path);
        struct buf compiled = {0};
        assert_int_equal(machine_check(bytes_text(text), NULL, &compiled, &found), QO_OK);
        for (uint32_t w = 0; w < found.warnings_count; w++) {
            assert_non_null(strstr(found.warnings[w].why, "only while access control is on"));
        }
        buf_free(&compiled);
        mem_free(text);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_every_mistake_once),
        cmocka_unit_test(reports_only_the_unknown_attribute_of_an_effect_or_resource),
        cmocka_unit_test(names_characters_that_only_look_like_ascii),
        cmocka_unit_test(warns_about_events_and_timeouts_without_effect),
        cmocka_unit_test(warns_about_rules_without_effect),
        cmocka_unit_test(warns_about_numbers_of_another_unit),
        cmocka_unit_test(warns_about_effects_that_other_machines_will_refuse),
        cmocka_unit_test(warns_if_a_new_version_holds_resources_that_live_orders_do_not),
        cmocka_unit_test(warns_if_a_new_version_refuses_an_effect),
        cmocka_unit_test(checks_first_versions_and_the_senders_with_live_orders),
        cmocka_unit_test(warns_if_an_effect_sends_a_value_from_before_set),
        cmocka_unit_test(warns_about_periods_in_minutes),
        cmocka_unit_test(warns_if_an_omitted_value_is_counted_again),
        cmocka_unit_test(shipped_machines_have_no_other_warnings),
    };
    return cmocka_run_group_tests_name("machine/findings", tests, NULL, NULL);
}
