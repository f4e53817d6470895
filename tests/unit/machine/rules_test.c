/*
 * Goal: the compiler accepts valid conditions, resources and effects (changes that an event makes
 * to other orders), and rejects all others. It also rejects a definition in which the event of a
 * timeout could be refused. docs/reference/rules.md explains these parts of the language, and when
 * a definition "has rules".
 * Method: for each rule of the language, definitions that follow it, and ones that break it, with
 * `^` before the place of the error.
 */
#include "support/test.h"

#include "common/level.h"
#include "language/definition.h"
#include "machine/outline.h"
#include "unit/machine/support.h"

#define TOP "machine: m\nversion: 1\ninitial: A\n"
#define ATTRIBUTES                                                                                 \
    "attributes:\n"                                                                                \
    "  items:   {type: counts, required: true}\n"                                                  \
    "  back:    {type: counts, max: items}\n"                                                      \
    "  driver:  {type: string}\n"                                                                  \
    "  payment: {type: string, required: true, immutable: true}\n"                                 \
    "  parcel:  {type: string}\n"                                                                  \
    "  parcels: {type: list}\n"                                                                    \
    "  tries:   {type: integer}\n"                                                                 \
    "  cents:   {type: integer, min: 0}\n"                                                         \
    "  due_at:  {type: timestamp}\n"                                                               \
    "  once:    {type: string, immutable: true}\n"                                                 \
    "  number:  {type: string, unique: true}\n"                                                    \
    "  reason:  {type: enum, values: [LATE, LOST]}\n"                                              \
    "resources:\n  stock: items\n  driver: driver\n"
#define STATES "states:\n  A: {holds: [stock]}\n  B: {holds: [stock]}\n  C: {final: true}\n"
#define EVENTS "events:\n  go: {from: A, to: B}\n  end: {from: [A, B], to: C}\n"
#define HEAD TOP ATTRIBUTES STATES EVENTS
/* A definition with one more event, `x`, which leads from A to B and has the keywords `words`. */
#define ENTRY(words) HEAD "  x: {from: A, to: B, " words "}\n"
/* A definition in which the timeout of state B sends the event `x`. `b` and `c` are more keywords
 * of the states B and C; the last parameter is the description of the event. */
#define TIMEOUT(b, c, x)                                                                           \
    TOP ATTRIBUTES "states:\n  A: {}\n  B: {timeout: {after: 1m, event: x}" b "}\n  C: {" c "}\n"  \
                   "  D: {final: true}\n"                                                          \
                   "events:\n  go: {from: A, to: B, requires: [driver, number, due_at]}\n"         \
                   "  end: {from: [A, C], to: D}\n  x: " x "\n"

struct sample {
    const char *name, *source;
};

static void
expect_accepted(const struct sample *table, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        machine_close(open_text(table[i].name, table[i].source));
    }
}
#define EXPECT_ACCEPTED(table) expect_accepted(table, sizeof(table) / sizeof(table)[0])

/* -- Attributes ------------------------------------------------------------------------------ */

#define ONE(body)                                                                                  \
    TOP "attributes:\n  other: {type: integer, required: true}\n  a: {" body "}\n"                 \
        "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n"

static void
attributes_may_have_bounds_and_be_searchable(void **state)
{
    static const struct sample good[] = {
        {"indexed", ONE("type: boolean, indexed: true")},
        {"unique for a while", ONE("type: string, unique: true")},
        {"between constants", ONE("type: integer, min: -5, max: 5")},
        {"one value", ONE("type: integer, min: 5, max: 5")},
        {"numbers", ONE("type: number, min: 0.5, max: 2")},
        {"counts", ONE("type: counts, min: 2, max: 9007199254740992")},
        {"another attribute", ONE("type: integer, max: other")},
        {"a time", ONE("type: timestamp, min: 1700000000000000")},
    };
    static const struct refusal bad[] = {
        {"indexed map", ONE("type: map, ^indexed: true"), "a list, counts or amounts"},
        {"unique boolean", ONE("type: boolean, ^unique: true"), "an enum or a timestamp"},
        {"unique counts", ONE("type: counts, ^unique: true"), "`unique` needs a string"},
        {"bounded text", ONE("type: string, ^min: 3"), "`min` needs an integer"},
        {"no room", ONE("type: integer, min: 6, max: ^5"), "must not be below its `min`"},
        {"no room for counts", ONE("type: counts, max: ^0"), "must be at least 1"},
        {"a fraction for an integer", ONE("type: integer, min: ^0.5"), "a whole number"},
        {"a leading zero", ONE("type: integer, min: ^01"), "without leading zeros"},
        {"of another type", ONE("type: number, max: ^other"),
         "another attribute, which has type number and `required: true`"},
        {"itself", ONE("type: integer, required: true, max: ^a"), "another attribute"},
        {"nobody", ONE("type: integer, max: ^b"), "unknown attribute `b`"},
        {"not always there", HEAD "  x: {from: A, ^when}\n", "`when` needs an expression"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
    expect_refused("a bound that may be absent",
                   bytes_text(TOP "attributes:\n  a: {type: integer}\n"
                                  "  b: {type: integer, max: a}\n"
                                  "states: {A: {}, B: {final: true}}\n"
                                  "events: {go: {from: A, to: B}}\n"),
                   6, 27, "another attribute, which has type integer and `required: true`");
}

/* -- Entries: the alternative rules of an event ---------------------------------------------- */

static void
entries_of_an_event_apply_in_order(void **state)
{
    static const struct sample good[] = {
        {"the last without a condition",
         HEAD "  x:\n    - {from: A, to: B, when: tries < 2}\n    - {from: A, to: C}\n"},
        {"all with one",
         HEAD "  x:\n    - {from: A, to: B, when: tries < 2}\n    - {from: A, when: tries > 5}\n"},
        {"each state by itself",
         HEAD "  x:\n    - {from: B, to: C}\n    - {from: [A], to: B, when: tries < 2}\n"},
    };
    static const struct refusal bad[] = {
        {"one that is never tried",
         HEAD "  x:\n    - {from: A, to: B}\n    - {from: ^A, to: C, when: tries < 2}\n",
         "event `x` already leads out of `A`: remove one of the two, or add `when` to all but the "
         "last"},
        {"the same entry twice", HEAD "  x: {from: [A, ^A], to: B, when: tries < 2}\n",
         "already leads out of `A`"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
    struct buf source = {0};
    buf_append(&source, HEAD "  x:\n", strlen(HEAD "  x:\n"));
    for (uint32_t i = 0; i <= QO_ENTRIES_OF_EVENT_MAX; i++) {
        static const char entry[] = "    - {from: A, to: B, when: tries < 2}\n";
        if (i == QO_ENTRIES_OF_EVENT_MAX) {
            struct buf compiled = {0};
            struct machine_error error;
            assert_int_equal(machine_compile(buf_bytes(&source), &compiled, &error), QO_OK);
            buf_free(&compiled);
        }
        buf_append(&source, entry, strlen(entry));
    }
    expect_refused("too many", buf_bytes(&source), 44, 14,
                   "too many entries out of `A`: use at most 16");
    buf_free(&source);
}

/* Definitions that would have no rules (machine_has_rules()) without the event `create`. */
#define ALONE(create)                                                                              \
    TOP "states: {A: {}, B: {}, C: {final: true}}\n"                                               \
        "events: {create: " create ", go: {from: A, to: B}, back: {from: B, to: A}, "              \
        "end: {from: B, to: C}}\n"

static void
create_alone_makes_a_definition_with_rules(void **state)
{
    static const char *const creations[] = {ALONE("{}"), ALONE("{to: B}"), ALONE("{accepts: []}")};
    (void)state;
    for (size_t i = 0; i < sizeof creations / sizeof creations[0]; i++) {
        struct machine *machine = open_text("create alone", creations[i]);
        assert_true(machine_has_rules(machine));
        machine_close(machine);
    }
}

static void
create_decides_where_an_order_starts(void **state)
{
    static const struct sample good[] = {
        {"without a word", HEAD "  create: {}\n"},
        {"with all of them", HEAD
         "  create: {to: A, when: tries < 2, requires: [driver], accepts: [tries], set: {cents: "
         "0}, supplies: {shelf: items}, then: [{order: payment, event: hold}]}\n"},
        {"by conditions", HEAD "  create:\n    - {to: B, when: tries > 2}\n    - {}\n"},
        {"what it sets is there",
         TOP "attributes: {owner: {type: string}}\n"
             "states: {A: {has: [owner]}, B: {final: true}}\n"
             "events: {create: {set: {owner: actor}}, go: {from: A, to: B}}\n"},
    };
    static const struct refusal bad[] = {
        {"from somewhere", HEAD "  create: {^from: A}\n", "has no `from`"},
        {"with a restart", HEAD "  create: {^restart: true}\n", "has no `restart`"},
        {"spending", HEAD "  create: {^spends: [stock]}\n", "has no `spends`"},
        {"to nowhere", HEAD "  create: {to: ^D}\n", "unknown state `D`"},
        {"never tried", HEAD "  create:\n    - {to: B}\n    - ^{}\n", "this entry never applies"},
        {"no map", HEAD "  create: ^now\n", "`create` must be a map"},
        {"an empty list", HEAD "  create: ^[]\n", "`create` must be a map"},
        {"by a timeout",
         TOP "states: {A: {timeout: {after: 1s, event: ^create}}, B: {final: true}}\n"
             "events: {create: {}, go: {from: A, to: B}}\n",
         "unknown event `create`"},
        {"not into `initial`",
         TOP "states: {^A: {}, B: {}, C: {final: true}}\n"
             "events: {create: {to: B}, go: {from: [A, B], to: C}}\n",
         "state `A` cannot be reached"},
        {"without what its state has",
         TOP "attributes: {owner: {type: string}}\n"
             "states: {A: {has: [^owner]}, B: {final: true}}\n"
             "events: {create: {}, go: {from: A, to: B}}\n",
         "an order may start here without `owner`"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
}

static void
attributes_that_an_event_sets_are_present(void **state)
{
    static const struct sample good[] = {
        {"by the entry", TOP "attributes: {why: {type: enum, values: [LATE]}}\n"
                             "states: {A: {}, B: {final: true, has: [why]}}\n"
                             "events: {go: {from: A, to: B, set: {why: LATE}}}\n"},
        {"a made id", TOP "attributes: {parcel: {type: string}}\n"
                          "states: {A: {}, B: {final: true, has: [parcel]}}\n"
                          "events: {go: {from: A, to: B, then: [{create: p, id: parcel}]}}\n"},
    };
    static const struct refusal bad[] = {
        {"from what may be absent",
         TOP "attributes: {a: {type: string}, b: {type: string}}\n"
             "states: {A: {}, B: {final: true, has: [^a]}}\n"
             "events: {go: {from: A, to: B, set: {a: b}}}\n",
         "event `go` from `A` may lead here without `a`"},
        {"removed",
         TOP "attributes: {a: {type: string}}\n"
             "states: {A: {}, B: {}, C: {final: true, has: [^a]}}\n"
             "events: {go: {from: A, to: B, requires: [a]},\n"
             "         end: {from: B, to: C, set: {a: nil}}}\n",
         "event `end` from `B` may lead here without `a`"},
        {"an undeclared attribute", ENTRY("set: {^trie: 1}"), "did you mean `tries`?"},
        {"twice", ENTRY("set: {tries: 1, ^tries: 2}"), "duplicate key"},
        {"no map", ENTRY("set: ^[tries]"), "`set` must be a map"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
}

/* -- Resources ------------------------------------------------------------------------------- */

static void
a_kind_of_resources_is_declared_once_and_used_in_one_way(void **state)
{
    static const struct sample good[] = {
        {"spent and supplied", ENTRY("spends: [stock], supplies: {stock: back, shelf: items}")},
        {"an enum names a resource",
         TOP "attributes: {gate: {type: enum, required: true, values: [EAST, WEST]}}\n"
             "resources: {gate: gate}\n"
             "states: {A: {holds: [gate]}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n"},
        {"a list names resources",
         TOP "attributes: {seats: {type: list}}\nresources: {seat: seats}\n"
             "states: {A: {holds: [seat]}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n"},
    };
    static const struct refusal bad[] = {
        {"a kind of integers",
         TOP "attributes: {a: {type: integer}}\nresources: {stock: ^a}\n"
             "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n",
         "`a` cannot name resources: use a string or an enum for one resource, and a list"},
        {"a kind of nothing",
         TOP "resources: {stock: ^a}\n"
             "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n",
         "unknown attribute `a`"},
        {"no map of kinds",
         TOP "resources: ^[stock]\n"
             "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n",
         "`resources` must be a map with at most 32 keys"},
        {"a kind twice",
         TOP "attributes: {a: {type: string}}\nresources: {d: a, ^d: a}\n"
             "states: {A: {}, B: {final: true}}\nevents: {go: {from: A, to: B}}\n",
         "duplicate key"},
        {"held and not named",
         TOP ATTRIBUTES "states:\n  A: {holds: [^stok]}\n  C: {final: true}\n"
                        "events: {go: {from: A, to: C}}\n",
         "unknown kind of resources `stok`: did you mean `stock`?"},
        {"held twice",
         TOP ATTRIBUTES "states:\n  A: {holds: [stock, ^stock]}\n  C: {final: true}\n"
                        "events: {go: {from: A, to: C}}\n",
         "is in this list twice"},
        {"held at the end",
         TOP ATTRIBUTES "states:\n  A: {}\n  C: {final: true, ^holds: [stock]}\n"
                        "events: {go: {from: A, to: C}}\n",
         "`C` is final, and an order that has ended holds no resources"},
        {"spent and only supplied", ENTRY("spends: [^shelf], supplies: {shelf: items}"),
         "unknown kind of resources `shelf`: declare it under `resources`"},
        {"supplied by a string", ENTRY("supplies: {stock: ^driver}"), "declare `driver` as counts"},
        {"supplied to a kind without counts", ENTRY("supplies: {^driver: items}"),
         "`driver` cannot be supplied"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
}

#define COUNTING(entry)                                                                            \
    TOP "attributes: {items: {type: counts}, found: {type: amounts}, tries: {type: integer}}\n"    \
        "states: {A: {timeout: {after: 1h, event: go}}, B: {final: true}}\n"                       \
        "events: {go: {from: A, to: B, " entry "}}\n"

static void
removes_and_sets_change_capacities_from_level_7_on(void **state)
{
    static const struct {
        const char *source, *does;
        uint32_t level;
    } good[] = {
        {ENTRY("supplies: {stock: back}"), "supplies stock", LEVEL_4},
        {ENTRY("removes: {stock: back}"), "removes stock", LEVEL_7},
        {ENTRY("sets: {stock: back}, removes: {shelf: items}, supplies: {bin: items}"),
         "supplies bin; removes shelf; sets the capacity of stock", LEVEL_7},
        {COUNTING("sets: {stock: found}"), "sets the capacity of stock", LEVEL_7},
    };
    static const struct refusal bad[] = {
        {"in a timeout", COUNTING("^removes: {stock: items}"), "the timeout of `A` may be refused"},
        {"amounts are supplied", COUNTING("supplies: {stock: ^found}"),
         "declare `found` as counts"},
        {"a string is removed", ENTRY("removes: {stock: ^driver}"), "`removes` needs counts"},
        {"set to a string", ENTRY("sets: {stock: ^driver}"), "`sets` needs amounts or counts"},
        {"names are set", ENTRY("sets: {^driver: items}"), "`driver` cannot be set"},
        {"two keywords", ENTRY("supplies: {stock: items}, sets: {^stock: back}"),
         "`stock` is under both `supplies` and `sets`"},
        {"in place of set", ENTRY("sets: {^tries: tries + 1}"), "did you mean `set`?"},
    };
    (void)state;
    EXPECT_TABLE(bad);
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        struct machine *machine = open_text(good[i].does, good[i].source);
        bool is_described = false;
        for (uint32_t way = 0; way < machine_ways_count(machine); way++) {
            const struct machine_note note = machine_way_note(machine, way);
            is_described = is_described || strcmp(note.does, good[i].does) == 0;
        }
        assert_true(is_described);
        assert_int_equal(machine_level(machine_compiled(machine)), good[i].level);
        machine_close(machine);
    }
}

/* -- Effects --------------------------------------------------------------------------------- */

static void
effects_name_an_order_or_create_one(void **state)
{
    static const struct sample good[] = {
        {"an event", ENTRY("then: [{order: payment, event: capture}]")},
        {"to each in a list", ENTRY("then: [{order: parcels, event: stop, optional: true}]")},
        {"an order", ENTRY("then: [{create: parcel, id: parcel, with: [items]}]")},
        {"with expressions",
         ENTRY("then: [{create: parcel, id: parcel, with: {of: id, until: now + 1h, n: nil}}]")},
    };
    static const struct refusal bad[] = {
        {"no list", ENTRY("then: ^{order: payment, event: capture}"),
         "must be a list of at most 4"},
        {"no map in it", ENTRY("then: [^payment]"), "an effect must be a map"},
        {"too many",
         ENTRY("then: ^[{order: payment, event: a}, {order: payment, event: b}, {order: payment, "
               "event: c}, {order: payment, event: d}, {order: payment, event: e}]"),
         "must be a list of at most 4"},
        {"no event", ENTRY("then: [^{order: payment}]"), "an effect needs `event`"},
        {"no order", ENTRY("then: [^{event: capture}]"), "an effect needs `order`"},
        {"no id", ENTRY("then: [^{create: parcel}]"), "an effect needs `id`"},
        {"both kinds", ENTRY("then: [{create: parcel, id: parcel, ^event: a}]"),
         "`order` and `event`, or `create` and `id`"},
        {"of a number", ENTRY("then: [{order: ^tries, event: a}]"),
         "declare it as a string or a list"},
        {"an id in a list", ENTRY("then: [{create: parcel, id: ^parcels}]"),
         "declare it as a string"},
        {"with an undeclared attribute", ENTRY("then: [{order: payment, event: a, with: [^cent]}]"),
         "did you mean `cents`?"},
        {"with the same twice", ENTRY("then: [{order: payment, event: a, with: ^[cents, cents]}]"),
         "twice"},
        {"`with` as a string", ENTRY("then: [{order: payment, event: a, with: ^cents}]"),
         "`with` must be a list of attributes that both orders have"},
        {"with a wrong sum",
         ENTRY("then: [{order: payment, event: a, with: {cents: payment ^+ 1}}]"),
         "`+` cannot combine"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
}

/* -- Timeouts -------------------------------------------------------------------------------- */

static void
a_timeout_may_expire_at_a_time_in_an_attribute(void **state)
{
#define AT(timeout)                                                                                \
    TOP "attributes: {due_at: {type: timestamp}, n: {type: integer}}\n"                            \
        "states: {A: {timeout: {" timeout ", event: go}}, B: {final: true}}\n"                     \
        "events: {go: {from: A, to: B}}\n"
    static const struct sample good[] = {
        {"the time", AT("at: due_at")},
        {"later", AT("at: due_at + 4h")},
        {"earlier", AT("at: due_at - 4h")},
        {"in backquotes", AT("at: '`due_at` + 4h'")},
    };
    static const struct refusal bad[] = {
        {"no attribute", AT("at: ^4h"), "`at` must be an attribute of type timestamp"},
        {"from a duration", AT("at: ^4h - due_at"), "optionally with a duration added"},
        {"a number", AT("at: ^due_at + 4"), "optionally with a duration added"},
        {"an integer", AT("at: \"^n\""), "declare `n` as a timestamp"},
        {"not declared", AT("at: ^due"), "unknown attribute `due`"},
        {"both", AT("at: due_at, ^after: 1h"), "a timeout has `after` or `at`"},
        {"a time behind `after`", AT("^after: due_at"), "write `at: due_at`"},
        {"a sum behind `after`", AT("^after: due_at + 4h"), "write `at: due_at + 4h`"},
        {"nothing", AT("^at: "), "`at` must be an attribute"},
    };
    static const struct {
        const char *source, *due, *text;
        uint32_t level;
        int64_t deadline;
    } times[] = {
        {AT("at: due_at + 4s"), "due_at=9000000", "due_at + 4s", LEVEL_4, 13000000},
        {AT("at: due_at - 4s"), "due_at=9000000", "due_at - 4s", LEVEL_5, 5000000},
        {AT("at: due_at - 4s"), "due_at=4000000", "due_at - 4s", LEVEL_5, 1},
        {AT("at: due_at - 4s"), "", "due_at - 4s", LEVEL_5, 0},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        struct machine *machine = open_text("a time", times[i].source);
        struct buf held = {0};
        put_list(&held, times[i].due);
        assert_int_equal(machine_deadline(machine, 0, buf_bytes(&held), 7), times[i].deadline);
        assert_int_equal(machine_level(machine_compiled(machine)), times[i].level);
        assert_string_equal(machine_timeout_text(machine, 0, 0).text, times[i].text);
        buf_free(&held);
        machine_close(machine);
    }
}

static void
rejects_timeouts_that_may_be_refused(void **state)
{
    static const struct sample good[] = {
        {"everything that is allowed",
         TIMEOUT(
             ", holds: [stock, driver], has: [driver]", "holds: [stock], has: [reason, due_at]",
             "{from: B, to: C, set: {reason: LATE, driver: nil, number: nil, tries: tries + 1,\n"
             "     due_at: now + 1h}, then: [{order: payment, event: void, optional: true}]}")},
        {"the last without a condition",
         TIMEOUT("", "", "[{from: B, to: C, when: tries < 2}, {from: B, to: A}]")},
        {"an order is created, with an id that is present or unique",
         TIMEOUT(", has: [number]", "",
                 "{from: B, to: C, then: [{create: m, id: number, optional: true},\n"
                 "     {create: m, id: parcel, optional: true}]}")},
    };
    static const struct refusal bad[] = {
        {"it requires",
         TOP ATTRIBUTES "states:\n  A: {timeout: {after: 1m, event: ^end}}\n  C: {final: true}\n"
                        "events: {end: {from: A, to: C, requires: [driver]}}\n",
         "event `end` requires attributes in `A`, and a timeout sends none"},
        {"one of its entries stays",
         TOP ATTRIBUTES "states:\n  A: {timeout: {after: 1m, event: ^end}}\n  C: {final: true}\n"
                        "events: {end: [{from: A, when: tries < 2}, {from: A, to: C}]}\n",
         "event `end` does not leave `A`"},
        {"no entry may hold", TIMEOUT("", "", "{from: B, to: C, when: ^tries < 2}"),
         "remove `when` from the last entry"},
        {"its condition may come below 0",
         TIMEOUT("", "", "[{from: B, to: C, when: ^items - back = items}, {from: B, to: A}]"),
         "the difference of these counts may be below 0"},
        {"the next state needs an attribute that may be absent",
         TOP ATTRIBUTES
         "states:\n  A: {}\n  B: {timeout: {after: 1m, event: ^end}}\n"
         "  C: {final: true, has: [driver]}\n"
         "events: {go: {from: A, to: B, requires: [driver]}, end: {from: B, to: C}}\n",
         "`C` must have `driver`; set it in event `end`, or add it to `has` of `B`"},
        {"the next state needs a resource that may be taken",
         TOP ATTRIBUTES
         "states:\n  A: {timeout: {after: 1m, event: ^go}}\n  B: {holds: [stock]}\n"
         "  C: {final: true}\nevents: {go: {from: A, to: B}, end: {from: B, to: C}}\n",
         "`B` holds `stock`, which another order may use by then; let `A` hold it too"},
        {"another order may refuse",
         TIMEOUT("", "", "{from: B, to: C, then: [^{order: payment, event: void}]}"),
         "add `optional: true`"},
        {"it sets what is bounded", TIMEOUT("", "", "{from: B, to: C, set: {^cents: 5}}"),
         "sets `cents`, which has `min` or `max`"},
        {"it sets what bounds", TIMEOUT("", "", "{from: B, to: C, set: {^items: items + back}}"),
         "sets `items`, which is used under `resources`"},
        {"it sets what is unique", TIMEOUT("", "", "{from: B, to: C, set: {^number: id}}"),
         "sets `number`, which is `unique`"},
        {"it names a resource", TIMEOUT("", "", "{from: B, to: C, set: {^driver: id}}"),
         "sets `driver`, which is used under `resources`"},
        {"it makes an id that is unique",
         TIMEOUT("", "", "{from: B, to: C, then: [^{create: m, id: number, optional: true}]}"),
         "stores the id of the new order in `number`, which is `unique`"},
        {"it makes an id that names a resource",
         TIMEOUT(", has: [driver]", "",
                 "{from: B, to: C, set: {driver: nil},\n"
                 "     then: [^{create: m, id: driver, optional: true}]}"),
         "stores the id of the new order in `driver`, which is used under `resources`"},
        {"it sets what may be there", TIMEOUT("", "", "{from: B, to: C, set: {^once: id}}"),
         "sets `once`, which is `immutable` and may be set already"},
    };
    (void)state;
    EXPECT_ACCEPTED(good);
    EXPECT_TABLE(bad);
    machine_close(open_text(
        "immutable, but never set before",
        TIMEOUT("", "", "{from: B, to: C, set: {once: id}}") "  create: {accepts: []}\n"));
}

static void
rejects_an_event_that_can_never_happen(void **state)
{
    static const struct refusal bad[] = {
        {"it requires what is always set", HEAD "  x: {from: A, to: B, ^requires: [payment]}\n",
         "event `x` can never happen in `A`: it requires `payment`, which is immutable"},
    };
    (void)state;
    EXPECT_TABLE(bad);
}

static void
attributes_may_be_personal_with_and_without_rules(void **state)
{
    static const struct {
        const char *name, *source;
        bool personal, rules;
        uint32_t level;
    } samples[] = {
        {"without rules", ONE("type: string, personal: true"), true, false, LEVEL_5},
        {"with rules", ONE("type: string, personal: true, indexed: true"), true, true, LEVEL_5},
        {"any type", ONE("type: map, required: true, immutable: true, personal: true"), true, false,
         LEVEL_5},
        {"set to false", ONE("type: string, personal: false"), false, false, LEVEL_1},
    };
    static const struct refusal bad[] = {
        {"not a boolean", ONE("type: string, personal: ^maybe"), "true"},
    };
    (void)state;
    EXPECT_TABLE(bad);
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        struct machine *machine = open_text(samples[i].name, samples[i].source);
        uint16_t a = (uint16_t)machine_attribute_find(machine, bytes_text("a"));
        uint16_t other = (uint16_t)machine_attribute_find(machine, bytes_text("other"));
        assert_int_equal(machine_attribute_personal(machine, a), samples[i].personal);
        assert_false(machine_attribute_personal(machine, other));
        assert_int_equal(machine_has_rules(machine), samples[i].rules);
        assert_int_equal(machine_level(machine_compiled(machine)), samples[i].level);
        machine_close(machine);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(attributes_may_have_bounds_and_be_searchable),
        cmocka_unit_test(attributes_may_be_personal_with_and_without_rules),
        cmocka_unit_test(entries_of_an_event_apply_in_order),
        cmocka_unit_test(create_decides_where_an_order_starts),
        cmocka_unit_test(create_alone_makes_a_definition_with_rules),
        cmocka_unit_test(attributes_that_an_event_sets_are_present),
        cmocka_unit_test(a_kind_of_resources_is_declared_once_and_used_in_one_way),
        cmocka_unit_test(removes_and_sets_change_capacities_from_level_7_on),
        cmocka_unit_test(effects_name_an_order_or_create_one),
        cmocka_unit_test(a_timeout_may_expire_at_a_time_in_an_attribute),
        cmocka_unit_test(rejects_timeouts_that_may_be_refused),
        cmocka_unit_test(rejects_an_event_that_can_never_happen),
    };
    return cmocka_run_group_tests_name("machine/rules", tests, NULL, NULL);
}
