/*
 * Goal: every mistake in a definition is an error with the right line and column.
 * Method: tables of definitions. `^` marks the byte at which the error must point. One test writes
 * words that a YAML parser may not read as strings, such as `no`, in every place for a name.
 * limits_test.c tests the sizes.
 */
#include "support/test.h"

#include "unit/machine/support.h"

#define HEAD "machine: m\nversion: 1\ninitial: A\n"
#define STATES "states:\n  A: {}\n  B: {final: true}\n"
#define EVENTS "events:\n  go: {from: A, to: B}\n"
#define NOTE "attributes:\n  note: {type: string}\n"

static void
accepts_the_definition_that_the_tables_vary(void **state)
{
    (void)state;
    machine_close(open_text("base", HEAD STATES EVENTS));
    machine_close(open_text("with attributes", HEAD NOTE STATES EVENTS));
}

static void
rejects_invalid_yaml(void **state)
{
    static const struct refusal table[] = {
        {"empty", "^", "empty"},
        {"only a comment", "^# nothing\n", "empty"},
        {"only space", "^\n\n", "empty"},
        {"a tab as indentation", HEAD "states:\n^\tA: {}\n", "spaces, not with tabs"},
        {"a sign that begins no text", "machine: m\ndescription: ^@home\n", "put quotes around"},
        {"an open list", HEAD "states: {A: {has: ^[x\n", "close every bracket"},
        {"an open quote", "machine: ^\"m\n", "close this quote"},
        {"a key without a colon", "machine: m\n^version 1\ninitial: A\n", "a colon and a space"},
        {"a comma too many", HEAD "events: {go: {from: [A,^, B]}}\n", "remove the extra comma"},
        {"a comma too few", HEAD "states: {A: {final: true} ^B: {}}\n",
         "separate entries with commas"},
        {"a bracket too many", HEAD "states: {A: {}}^}\n", "close every bracket"},
        {"keys in different columns", HEAD "states:\n  A: {}\n ^B: {}\n", "in the same column"},
        {"the first key in another column", " machine: m\n^version: 1\n", "in the same column"},
        {"no space behind a colon", HEAD "states:\n  A:{}\n  B^: {}\n", "a space after each colon"},
        {"two colons", "machine: m^: n\n", "quotes around a value"},
        {"a backslash", "description: \"C:^\\dir\"\n", "double the backslash"},
        {"a star", HEAD "events: {go: {from: *^, to: B}}\n", "put quotes around"},
        {"invalid UTF-8", "machine: m\n# ab^\xff\n", "save the file as UTF-8"},
        {"half a character", "machine: m\n# ^\xc3", "invalid YAML"},
        {"a control character", "machine: m\n# a^\x01\n", "invalid YAML"},
        {"UTF-16", "^\xff\xfem\n", "save the file as UTF-8"},
        {"a string in place of a map", "^hello\n", "a definition is a map"},
        {"a list in place of a map", "^- machine: m\n", "a definition is a map"},
        {"an empty document", "---\n^...\n", "a definition is a map"},
    };
    (void)state;
    EXPECT_TABLE(table);
    expect_refused("none", BYTES_NONE, 1, 1, "empty");
    expect_refused("a NUL", bytes_make("machine: \0", 10), 1, 10, "invalid YAML");
}

static void
rejects_surprising_features_of_yaml(void **state)
{
    static const struct refusal table[] = {
        {"duplicate key at the top", HEAD STATES EVENTS "^version: 1\n", "duplicate key"},
        {"duplicate state", HEAD "states:\n  A: {}\n  B: {final: true}\n  ^A: {}\n" EVENTS,
         "duplicate key"},
        {"duplicate state, quoted",
         HEAD "states:\n  A: {}\n  B: {final: true}\n  ^\"A\": {}\n" EVENTS, "duplicate key"},
        {"duplicate event", HEAD STATES EVENTS "  ^go: {from: A, to: B}\n", "duplicate key"},
        {"duplicate attribute", HEAD NOTE "  ^note: {type: string}\n" STATES EVENTS,
         "duplicate key"},
        {"duplicate key in a body",
         HEAD "states:\n  A: {}\n  B: {final: true, ^final: true}\n" EVENTS, "duplicate key"},
        {"duplicate key in a timeout",
         HEAD
         "states:\n  A: {timeout: {after: 1s, ^after: 1s, event: go}}\n  B: {final: true}\n" EVENTS,
         "duplicate key"},
        {"anchor on a map", HEAD "states:\n  A: ^&a {}\n  B: {final: true}\n" EVENTS, "anchors"},
        {"anchor on a string", "machine: ^&a m\n", "anchors"},
        {"anchor on a list", HEAD STATES "events:\n  go: {from: ^&a [A], to: B}\n", "anchors"},
        {"anchor on a key", HEAD "states:\n  ^&a A: {}\n", "anchors"},
        {"alias", "machine: m\nversion: ^*a\n", "aliases"},
        {"tag on a string", "machine: ^!!str m\n", "tags"},
        {"tag on a map", HEAD "states: ^!!map {}\n", "tags"},
        {"tag on a list", HEAD STATES "events:\n  go: {from: ^!x [A], to: B}\n", "tags"},
        {"lone tag on a string", "machine: ^! m\n", "tags"},
        {"lone tag on a quoted string", "machine: ^! 'm'\n", "tags"},
        {"lone tag behind wide characters", "description: äöü€\nmachine: ^! m\n", "tags"},
        {"tag directive", "^%TAG ! tag:x,2020:\n---\nmachine: m\n", "tags"},
        {"merge key", HEAD "states:\n  A: {^<<: {final: true}}\n", "merge keys"},
        {"second document", HEAD STATES EVENTS "^---\nmachine: n\n", "second document"},
        {"second document, empty", HEAD STATES EVENTS "^---\n", "second document"},
        {"second document after an end", HEAD STATES EVENTS "...\n^---\n{}\n", "second document"},
        {"a list as a key", HEAD "states:\n  ^[A, B]: {}\n", "a key must be a string"},
        {"a map as a key", HEAD "states:\n  ? ^{A: B}\n  : {}\n", "a key must be a string"},
        {"too deep", "machine: [[[[[[[^[[[[m]]]]]]]]]]\n", "nested too deeply"},
        {"yes for true", HEAD "states:\n  A: {}\n  B: {final: ^yes}\n" EVENTS,
         "must be true or false"},
        {"True for true", HEAD "states:\n  A: {}\n  B: {final: ^True}\n" EVENTS,
         "must be true or false"},
        {"quoted true", HEAD "states:\n  A: {}\n  B: {final: ^\"true\"}\n" EVENTS,
         "must be true or false"},
        {"on for true", HEAD "acyclic: ^on\n" STATES EVENTS, "must be true or false"},
        {"kept too shortly", HEAD "keep: ^999ms\n" STATES EVENTS, "from 1s to 36500d"},
        {"kept too long", HEAD "keep: ^36501d\n" STATES EVENTS, "from 1s to 36500d"},
        {"kept without a unit", HEAD "keep: ^30\n" STATES EVENTS, "from 1s to 36500d"},
        {"kept for nothing", HEAD "^keep:\n" STATES EVENTS, "from 1s to 36500d"},
        {"1 for true", HEAD "attributes:\n  a: {type: string, required: ^1}\n" STATES EVENTS,
         "must be true or false"},
        {"nothing for true", HEAD "states:\n  A: {}\n  B: {^final: }\n" EVENTS,
         "must be true or false"},
        {"nothing for true, short", HEAD "states:\n  A: {}\n  B: {^final}\n" EVENTS,
         "must be true or false"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_unknown_and_missing_keys(void **state)
{
    static const struct refusal table[] = {
        {"unknown at the top", HEAD "^colour: red\n" STATES EVENTS,
         "unknown key `colour`: a definition can have machine, version, description, initial, "
         "acyclic, attributes, resources, states, events, keep, forget, owners, migrate and "
         "calendars"},
        {"unknown in an attribute",
         HEAD "attributes:\n  a: {type: string, ^default: x}\n" STATES EVENTS,
         "unknown key `default`: an attribute can have type"},
        {"unknown in a state", HEAD "states:\n  A: {^entry: x}\n" EVENTS, "unknown key `entry`"},
        {"unknown in a timeout", HEAD "states:\n  A: {timeout: {^afterwards: 1s}}\n" EVENTS,
         "unknown key `afterwards`: a timeout can have after, at and event"},
        {"unknown in an event", HEAD STATES "events:\n  go: {from: A, to: B, ^guard: x}\n",
         "unknown key `guard`: did you mean `when`?"},
        {"unknown in an entry", HEAD STATES "events:\n  go: [{from: A, to: B, ^colour: x}]\n",
         "unknown key `colour`: an event can have from"},
        {"no space behind a colon", HEAD STATES "events:\n  go: {from: A, ^to:B}\n",
         "unknown key `to:B`: write a space after the colon"},
        {"words in capitals", "^Machine: m\n", "unknown key `Machine`"},
        {"a word with a control character", "^\"a\\nb\": m\n", "unknown key `a?b`"},
        {"no machine", "^version: 1\ninitial: A\n" STATES EVENTS, "needs `machine`"},
        {"no machine, behind a comment", "# x\n\n^version: 1\ninitial: A\n" STATES EVENTS,
         "needs `machine`"},
        {"no version", "^machine: m\ninitial: A\n" STATES EVENTS, "needs `version`"},
        {"no initial", "^machine: m\nversion: 1\n" STATES EVENTS, "needs `initial`"},
        {"no states", "^" HEAD EVENTS, "needs `states`"},
        {"no events", "^" HEAD STATES, "needs `events`"},
        {"nothing at all", "^{}\n", "needs `machine`"},
        {"no type", HEAD "attributes:\n  a: ^{required: true}\n" STATES EVENTS, "needs `type`"},
        {"no type, block", HEAD "attributes:\n  a:\n    ^required: true\n" STATES EVENTS,
         "needs `type`"},
        {"no values", HEAD "attributes:\n  a: ^{type: enum}\n" STATES EVENTS, "needs `values`"},
        {"no after", HEAD "states:\n  A: {timeout: ^{event: go}}\n" EVENTS, "needs `after`"},
        {"no event", HEAD "states:\n  A: {timeout: ^{after: 1s}}\n" EVENTS, "needs `event`"},
        {"no from", HEAD STATES "events:\n  go: ^{to: B}\n", "needs `from`"},
        {"no from in an entry", HEAD STATES "events:\n  go: [{from: A, to: B}, ^{to: B}]\n",
         "needs `from`"},
        {"no from in an entry, block",
         HEAD STATES "events:\n  go:\n    - from: A\n      to: B\n    - ^to: B\n", "needs `from`"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_values_of_the_wrong_kind(void **state)
{
    static const struct refusal table[] = {
        {"machine is a list", "machine: ^[m]\nversion: 1\ninitial: A\n" STATES EVENTS,
         "expected a name for `machine`"},
        {"machine is empty", "^machine:\nversion: 1\ninitial: A\n" STATES EVENTS, "a name"},
        {"machine is an empty string", "machine: ^''\nversion: 1\ninitial: A\n" STATES EVENTS,
         "invalid name"},
        {"machine has a space", "machine: ^my m\nversion: 1\ninitial: A\n" STATES EVENTS,
         "invalid name"},
        {"machine has an umlaut", "machine: ^mä\nversion: 1\ninitial: A\n" STATES EVENTS,
         "invalid name"},
        {"description is a map", HEAD "description: ^{a: b}\n" STATES EVENTS, "must be a string"},
        {"states is a list", HEAD "states: ^[A, B]\n" EVENTS, "must be a map"},
        {"states is empty", HEAD "^states:\n" EVENTS, "must be a map"},
        {"no state", "machine: m\nversion: 1\ninitial: ^A\nstates: {}\nevents: {}\n",
         "unknown state `A`: declare it under `states`"},
        {"a state without a body", HEAD "states:\n  ^A:\n  B: {final: true}\n" EVENTS,
         "must be a map"},
        {"a string as a state", HEAD "states:\n  A: ^final\n  B: {final: true}\n" EVENTS,
         "must be a map"},
        {"a string as an attribute", HEAD "attributes:\n  a: ^string\n" STATES EVENTS,
         "must be a map"},
        {"an event without a body", HEAD STATES "events:\n  ^go:\n", "must be a map with `from`"},
        {"a string as an event", HEAD STATES "events:\n  go: ^A\n", "must be a map with `from`"},
        {"an event with no entries", HEAD STATES "events:\n  go: ^[]\n", "must be a map"},
        {"an entry that is no map", HEAD STATES "events:\n  go: [{from: A, to: B}, ^A]\n",
         "must be a map with `from`"},
        {"a timeout that is no map", HEAD "states:\n  A: {timeout: ^72h}\n" EVENTS,
         "must be a map, such as {after: 30m, event: expire}"},
        {"an unknown type", HEAD "attributes:\n  a: {type: ^text}\n" STATES EVENTS,
         "`type` must be string"},
        {"a type as a list", HEAD "attributes:\n  a: {type: ^[string]}\n" STATES EVENTS,
         "`type` must be string"},
        {"no type behind the word", HEAD "attributes:\n  a: {^type: }\n" STATES EVENTS,
         "`type` must be string"},
        {"values of a string",
         HEAD "attributes:\n  a: {type: string, ^values: [A]}\n" STATES EVENTS, "only an enum"},
        {"values that are no list",
         HEAD "attributes:\n  a: {type: enum, values: ^A}\n" STATES EVENTS, "must be a list"},
        {"an enum of nothing", HEAD "attributes:\n  a: {type: enum, values: ^[]}\n" STATES EVENTS,
         "at least one value"},
        {"a value twice",
         HEAD "attributes:\n  a: {type: enum, values: [C, A, B, ^A, A]}\n" STATES EVENTS, "twice"},
        {"a value that is no name",
         HEAD "attributes:\n  a: {type: enum, values: [A, ^a b]}\n" STATES EVENTS, "invalid name"},
        {"a value that is a map",
         HEAD "attributes:\n  a: {type: enum, values: [A, ^{}]}\n" STATES EVENTS, "a name"},
        {"from nothing", HEAD STATES "events:\n  go: {from: ^[], to: B}\n", "at least one state"},
        {"from a map", HEAD STATES "events:\n  go: {from: ^{A: B}, to: B}\n", "a name"},
        {"from nothing as YAML writes it", HEAD STATES "events:\n  go: {from: ^~, to: B}\n",
         "invalid name `~`"},
        {"from a number with a sign that no name has",
         HEAD STATES "events:\n  go: {from: ^+1, to: B}\n", "invalid name `+1`"},
        {"from an empty value", HEAD STATES "events:\n  go: {to: B, ^from: }\n", "a name"},
        {"to a list", HEAD STATES "events:\n  go: {from: A, to: ^[B]}\n", "a name"},
        {"to an empty value", HEAD STATES "events:\n  go: {from: A, ^to: }\n", "a name"},
        {"a string as `requires`",
         HEAD NOTE STATES "events:\n  go: {from: A, to: B, requires: ^note}\n",
         "must be a list of attributes"},
        {"requires a list in a list",
         HEAD NOTE STATES "events:\n  go: {from: A, to: B, requires: [^[note]]}\n", "a name"},
        {"requires twice",
         HEAD NOTE STATES "events:\n  go: {from: A, to: B, requires: [note, ^note]}\n", "twice"},
        {"accepts a map", HEAD NOTE STATES "events:\n  go: {from: A, to: B, accepts: ^{}}\n",
         "must be a list of attributes"},
        {"a string as `has`", HEAD NOTE "states:\n  A: {}\n  B: {final: true, has: ^note}\n" EVENTS,
         "must be a list of attributes"},
        {"a string as `roles`", HEAD STATES "events:\n  go: {from: A, to: B, roles: ^partner}\n",
         "must be a list"},
        {"a role twice", HEAD STATES "events:\n  go: {from: A, to: B, roles: [p, ^p]}\n", "twice"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_versions_and_durations_out_of_range(void **state)
{
    static const char *const versions[] = {
        "0",          "-1",  "+1",  "01",          "1.0", "1e1", "0x1",        "'01'", "one",
        "2147483649", "[1]", "1_0", "99999999999", "~",   "{}",  "4294967297", "12:30"};
    static const char *const durations[] = {"0ms",
                                            "0s",
                                            "01s",
                                            "1",
                                            "s",
                                            "1.5h",
                                            "1h30m",
                                            "1 s",
                                            "1S",
                                            "1y",
                                            "1sec",
                                            "-1s",
                                            "+1s",
                                            "3651d",
                                            "87601h",
                                            "5256001m",
                                            "315360001s",
                                            "315360000001ms",
                                            "9999999999999ms",
                                            "[1s]",
                                            "{}",
                                            "1_0s",
                                            "''",
                                            "'1 h'"};
    (void)state;
    for (size_t i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        char source[512];
        (void)snprintf(source, sizeof source,
                       "machine: m\ninitial: A\nversion:   %s\n" STATES EVENTS, versions[i]);
        expect_refused(versions[i], bytes_text(source), 3, 12, "`version` must be a whole number");
    }
    for (size_t i = 0; i < sizeof durations / sizeof durations[0]; i++) {
        char source[512];
        (void)snprintf(source, sizeof source,
                       HEAD EVENTS "states:\n  A: {timeout: {event: go, after: %s}}\n"
                                   "  B: {final: true}\n",
                       durations[i]);
        expect_refused(durations[i], bytes_text(source), 7, 35, "`after` must be a duration");
    }
    expect_refused("no duration",
                   bytes_text(HEAD EVENTS "states:\n  A: {timeout: {event: go, after: "
                                          "}}\n  B: {final: true}\n"),
                   7, 28, "`after` must be");
    expect_refused("no version", bytes_text("machine: m\nversion:\ninitial: A\n" STATES EVENTS), 2,
                   1, "`version` must be");
}

static void
rejects_undeclared_names(void **state)
{
    static const struct refusal table[] = {
        {"initial unknown", "machine: m\nversion: 1\ninitial: ^C\n" STATES EVENTS,
         "unknown state `C`"},
        {"from unknown", HEAD STATES "events:\n  go: {from: ^C, to: B}\n", "unknown state `C`"},
        {"from unknown in a list", HEAD STATES "events:\n  go: {from: [A, ^C], to: B}\n",
         "unknown state `C`"},
        {"to unknown", HEAD STATES "events:\n  go: {from: A, to: ^C}\n", "unknown state `C`"},
        {"names mind capitals", HEAD STATES "events:\n  go: {from: ^a, to: B}\n",
         "unknown state `a`"},
        {"required and not declared",
         HEAD STATES "events:\n  go: {from: A, to: B, requires: [^note]}\n",
         "unknown attribute `note`"},
        {"accepted and not declared",
         HEAD NOTE STATES "events:\n  go: {from: A, to: B, accepts: [note, ^other]}\n",
         "unknown attribute `other`"},
        {"had and not declared", HEAD "states:\n  A: {}\n  B: {final: true, has: [^note]}\n" EVENTS,
         "unknown attribute `note`"},
        {"timeout's event unknown",
         HEAD "states:\n  A: {timeout: {after: 1s, event: ^gone}}\n  B: {final: true}\n" EVENTS,
         "unknown event `gone`"},
        {"event named create",
         HEAD STATES "events:\n  go: {from: A, to: B}\n"
                     "  create: {^from: A, to: B}\n",
         "`create` is the creation of an order and has no `from`"},
        {"event named create, quoted", HEAD STATES "events:\n  \"create\": {^from: A, to: B}\n",
         "rename the event"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_inconsistent_definitions(void **state)
{
    static const struct refusal table[] = {
        {"nothing reaches", HEAD STATES "  ^C: {final: true}\n" EVENTS,
         "state `C` cannot be reached"},
        {"only itself reaches",
         HEAD STATES "  ^C: {}\n" EVENTS "  stay: {from: C}\n"
                     "  out: {from: C, to: B}\n",
         "state `C` cannot be reached"},
        {"an island",
         HEAD STATES "  ^D: {}\n  C: {}\n" EVENTS "  x: {from: C, to: D}\n"
                     "  y: {from: D, to: C}\n",
         "state `D` cannot be reached"},
        {"nothing leaves", HEAD STATES "  ^C: {}\n" EVENTS "  x: {from: A, to: C}\n",
         "no event leaves state `C`"},
        {"staying is no way out",
         HEAD STATES "  ^C: {}\n" EVENTS "  x: {from: A, to: C}\n  y: {from: C}\n",
         "no event leaves state `C`"},
        {"to itself is no way out",
         HEAD STATES "  ^C: {}\n" EVENTS "  x: [{from: A, to: C}, {from: C, to: C}]\n",
         "no event leaves state `C`"},
        {"the start is left by nothing", HEAD "states:\n  ^A: {}\nevents: {}\n",
         "no event leaves state `A`"},
        {"from a final state", HEAD STATES EVENTS "  back: {from: ^B, to: A}\n", "`B` is final"},
        {"staying in a final state", HEAD STATES EVENTS "  note: {from: [A, ^B]}\n",
         "`B` is final"},
        {"two ways by one event",
         HEAD STATES "  C: {final: true}\nevents:\n  go: [{from: A, to: B}, {from: ^A, to: C}]\n",
         "already leads out of `A`"},
        {"two ways to the same state",
         HEAD STATES "events:\n  go: [{from: A, to: B}, {from: [^A], to: B}]\n",
         "already leads out of `A`"},
        {"twice in one list", HEAD STATES "events:\n  go: {from: [A, ^A], to: B}\n",
         "already leads out of `A`"},
        {"a way out and staying", HEAD STATES "events:\n  go: [{from: A, to: B}, {from: ^A}]\n",
         "already leads out of `A`"},
        {"timeout on a final state",
         HEAD "states:\n  A: {}\n  B: {final: true, ^timeout: {after: 1s, event: go}}\n" EVENTS,
         "is final and cannot have a timeout"},
        {"timeout by an event of another state",
         HEAD
         "states:\n  A: {timeout: {after: 1s, event: ^end}}\n  B: {}\n  C: {final: true}\n" EVENTS
         "  end: {from: B, to: C}\n",
         "`end` does not leave `A`"},
        {"timeout by an event that stays",
         HEAD "states:\n  A: {timeout: {after: 1s, event: ^stay}}\n  B: {final: true}\n" EVENTS
              "  stay: {from: A}\n",
         "`stay` does not leave `A`"},
        {"timeout by an event to itself",
         HEAD "states:\n  A: {timeout: {after: 1s, event: ^stay}}\n  B: {final: true}\n" EVENTS
              "  stay: {from: A, to: A}\n",
         "`stay` does not leave `A`"},
        {"timeout by an event that requires",
         HEAD NOTE "states:\n  A: {timeout: {after: 1s, event: ^go}}\n  B: {final: true}\n"
                   "events:\n  go: {from: A, to: B, requires: [note]}\n",
         "`go` requires attributes"},
        {"restart on a way out", HEAD STATES "events:\n  go: {from: A, to: B, ^restart: true}\n",
         "`restart` needs an event that stays"},
        {"restart on a way out for one of two",
         HEAD STATES "  C: {}\nevents:\n  go: {from: A, to: C}\n  end: {from: C, to: B}\n"
                     "  x: {from: [A, C], to: A, ^restart: true}\n",
         "`restart` needs an event that stays"},
        {"unique on a number",
         HEAD
         "attributes:\n  a: {type: number, required: true, immutable: true, ^unique: true}\n" STATES
             EVENTS,
         "`unique` needs a string"},
        {"unique on a boolean",
         HEAD "attributes:\n  a: {type: boolean, required: true, immutable: true, ^unique: "
              "true}\n" STATES EVENTS,
         "`unique` needs a string"},
        {"unique on a list",
         HEAD
         "attributes:\n  a: {type: list, required: true, immutable: true, ^unique: true}\n" STATES
             EVENTS,
         "`unique` needs a string"},
        {"unique on a map",
         HEAD
         "attributes:\n  a: {type: map, required: true, immutable: true, ^unique: true}\n" STATES
             EVENTS,
         "`unique` needs a string"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
rejects_a_cycle_if_acyclic(void **state)
{
    static const struct refusal table[] = {
        {"there and back",
         HEAD "acyclic: true\n" STATES "  C: {}\n" EVENTS "  x: {from: A, to: C}\n"
              "  y: {from: C, to: ^A}\n",
         "event `y` from `C` to `A` closes a cycle"},
        {"round three, closed in the middle of the text",
         HEAD "acyclic: true\n" STATES "  C: {}\n  D: {}\n" EVENTS "  x: {from: C, to: D}\n"
              "  y: {from: D, to: A}\n  z: {from: A, to: ^C}\n  w: {from: A, to: D}\n",
         "event `z` from `A` to `C` closes a cycle"},
        {"by a list of states",
         HEAD "acyclic: true\n" STATES "  C: {}\n" EVENTS "  x: {from: A, to: C}\n"
              "  y: {from: [A, C], to: ^A}\n",
         "event `y` from `C` to `A` closes a cycle"},
    };
    (void)state;
    EXPECT_TABLE(table);
    machine_close(open_text("staying is no cycle",
                            HEAD "acyclic: true\n" STATES EVENTS "  stay: {from: A}\n"
                                 "  same: {from: A, to: A}\n"));
    machine_close(open_text("two ways to one state are no cycle",
                            HEAD "acyclic: true\n" STATES "  C: {}\n" EVENTS
                                 "  x: {from: A, to: C}\n  y: {from: C, to: B}\n"));
    machine_close(open_text("a cycle is allowed where nothing forbids it",
                            HEAD "acyclic: false\n" STATES "  C: {}\n" EVENTS
                                 "  x: {from: A, to: C}\n  y: {from: C, to: A}\n"));
}

#define TWO "attributes:\n  p: {type: string}\n  q: {type: string, required: true}\n"

static void
rejects_a_state_whose_orders_may_lack_an_attribute(void **state)
{
    static const struct refusal table[] = {
        {"no event sets it", HEAD TWO "states:\n  A: {}\n  B: {final: true, has: [q, ^p]}\n" EVENTS,
         "event `go` from `A` may lead here without `p`"},
        {"accepting is not requiring",
         HEAD TWO "states:\n  A: {}\n  B: {final: true, has: [^p]}\n"
                  "events:\n  go: {from: A, to: B, accepts: [p]}\n",
         "without `p`"},
        {"the start has only what is required",
         HEAD TWO "states:\n  A: {has: [q, ^p]}\n"
                  "  B: {final: true}\n" EVENTS,
         "an order may start here without `p`"},
        {"one of two ways",
         HEAD TWO "states:\n  A: {}\n  B: {final: true, has: [^p]}\nevents:\n"
                  "  go: {from: A, to: B, requires: [p]}\n  also: {from: A, to: B}\n",
         "event `also` from `A` may lead here without `p`"},
        {"one of two ways, a step before",
         HEAD TWO "states:\n  A: {}\n  C: {}\n  B: {final: true, has: [^p]}\nevents:\n"
                  "  one: {from: A, to: C, requires: [p]}\n  two: {from: A, to: C}\n"
                  "  go: {from: C, to: B}\n",
         "event `go` from `C` may lead here without `p`"},
        {"a way around over a cycle",
         HEAD TWO "states:\n  A: {}\n  C: {has: [^p]}\n  D: {}\n  B: {final: true}\nevents:\n"
                  "  one: {from: A, to: C, requires: [p]}\n  jump: {from: A, to: D}\n"
                  "  loop: [{from: C, to: D}, {from: D, to: C}]\n  go: {from: D, to: B}\n",
         "event `loop` from `D` may lead here without `p`"},
        {"staying brings it too late",
         HEAD TWO "states:\n  A: {}\n  C: {has: [^p]}\n  B: {final: true}\nevents:\n"
                  "  in: {from: A, to: C}\n  note: {from: C, requires: [p]}\n"
                  "  go: {from: C, to: B}\n",
         "event `in` from `A` may lead here without `p`"},
        {"back to the start with it does not help",
         HEAD TWO "states:\n  A: {has: [^p]}\n  C: {}\n  B: {final: true}\nevents:\n"
                  "  in: {from: A, to: C}\n  back: {from: C, to: A, requires: [p]}\n"
                  "  go: {from: C, to: B}\n",
         "an order may start here without `p`"},
        {"an event that stays removes it",
         HEAD TWO "states:\n  A: {}\n  C: {has: [^p]}\n  B: {final: true}\nevents:\n"
                  "  in: {from: A, to: C, requires: [p]}\n  clear: {from: C, set: {p: nil}}\n"
                  "  go: {from: C, to: B}\n",
         "event `clear` from `C` may lead here without `p`: its expression under `set`"},
        {"the start, and not the return to it",
         HEAD TWO "states:\n  C: {has: [p]}\n  A: {has: [^p]}\n  B: {final: true}\nevents:\n"
                  "  pause: {from: A, to: C}\n  resume: {from: C, to: A}\n"
                  "  go: {from: A, to: B}\n",
         "an order may start here without `p`: set it in `create`"},
        {"the way into a cycle, and not the cycle",
         HEAD TWO "states:\n  A: {}\n  C: {has: [^p]}\n  D: {}\n  B: {final: true}\nevents:\n"
                  "  pause: {from: C, to: D}\n  resume: {from: D, to: C}\n"
                  "  in: {from: A, to: C}\n  go: {from: C, to: B}\n",
         "event `in` from `A` may lead here without `p`"},
        {"over a long way, written backwards",
         HEAD TWO "states:\n  A: {}\n  D: {}\n  E: {}\n  C: {}\n  B: {final: true, has: [^p]}\n"
                  "events:\n  go: {from: C, to: B}\n  three: {from: E, to: C}\n"
                  "  two: {from: D, to: E}\n  one: {from: A, to: D}\n",
         "event `go` from `C` may lead here without `p`"},
        {"in a block list",
         HEAD TWO "states:\n  A: {}\n  B:\n    final: true\n    has:\n"
                  "      - q\n      - ^p\n" EVENTS,
         "without `p`"},
    };
    (void)state;
    EXPECT_TABLE(table);
}

static void
accepts_a_state_whose_orders_have_its_attributes(void **state)
{
    static const struct {
        const char *name, *source;
    } table[] = {
        {"required", HEAD TWO "states:\n  A: {has: [q]}\n  B: {final: true, has: [q]}\n" EVENTS},
        {"brought by the last step", HEAD TWO "states:\n  A: {}\n  B: {final: true, has: [p]}\n"
                                              "events:\n  go: {from: A, to: B, requires: [p]}\n"},
        {"brought two steps before, by each of two ways",
         HEAD TWO "states:\n  A: {}\n  C: {}\n  B: {final: true, has: [p, q]}\nevents:\n"
                  "  one: {from: A, to: C, requires: [p]}\n"
                  "  two: {from: A, to: C, requires: [q, p]}\n  go: {from: C, to: B}\n"},
        {"kept over a cycle", HEAD TWO
         "states:\n  A: {}\n  C: {has: [p]}\n  D: {has: [p]}\n  B: {final: true}\nevents:\n"
         "  one: {from: A, to: C, requires: [p]}\n"
         "  loop: [{from: C, to: D}, {from: D, to: C}]\n  go: {from: D, to: B}\n"},
        {"accepted on the way, which could remove it: checked when it happens",
         HEAD TWO "states:\n  A: {}\n  C: {}\n  B: {final: true, has: [p]}\nevents:\n"
                  "  one: {from: A, to: C, requires: [p]}\n  note: {from: C, accepts: [p]}\n"
                  "  go: {from: C, to: B}\n"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        machine_close(open_text(table[i].name, table[i].source));
    }
}

static void
counts_columns_in_bytes(void **state)
{
    static const struct refusal table[] = {
        {"on a line with wide characters",
         HEAD "attributes:\n  a: {type: enum, values: [A, ^'€', B]}\n" STATES EVENTS,
         "invalid name"},
        {"behind them on the line",
         HEAD "states:\n  A: {}\n  B: {final: true}\n# 😀\nevents: {'go': {from: A, to: B}, 'x':\n"
              " {from: A, to: ^'Ä'}}\n",
         "invalid name"},
        {"behind four bytes on the line",
         "{machine: m, version: 1, description: \"😀😀\", initial: ^C, states: {A: {}}, events: "
         "{}}\n",
         "unknown state `C`"},
        {"CRLF", "machine: m\r\nversion: 1\r\ninitial: ^C\r\nstates: {A: {}}\r\nevents: {}\r\n",
         "unknown state `C`"},
        {"a line separator of Unicode ends no line",
         "{description: 'a\xe2\x80\xa8"
         "b', initial: ^C, machine: m, version: 1, states: {A: {}}, "
         "events: {}}\n",
         "unknown state `C`"},
    };
    (void)state;
    EXPECT_TABLE(table);
    struct machine_error error;
    struct buf compiled = {0};
    const char *cr = "machine: m\rversion: 1\rinitial: C\rstates: {A: {}}\revents: {}\r";
    assert_int_equal(machine_compile(bytes_text(cr), &compiled, &error), QO_INVALID_MACHINE);
    assert_int_equal(error.line, 3);
    assert_int_equal(error.column, 10);
    buf_free(&compiled);
    expect_refused("a byte-order mark is in no column",
                   bytes_text("\xef\xbb\xbf"
                              "maschine: m\n"),
                   1, 1, "unknown key `maschine`");
}

/* Every place for a name, as a format with one %s. */
static const char *const name_places[] = {
    "machine: %s\nversion: 1\ninitial: A\n" STATES EVENTS,
    "machine: m\nversion: 1\ninitial: %s\n" STATES EVENTS,
    HEAD "states:\n  A: {}\n  %s: {final: true}\n" EVENTS,
    HEAD STATES "events:\n  %s: {from: A, to: B}\n",
    HEAD STATES "events:\n  go: {from: A, to: %s}\n",
    HEAD STATES "events:\n  go: {from: %s, to: B}\n",
    HEAD STATES "events:\n  go: {from: [A, %s], to: B}\n",
    HEAD "attributes:\n  %s: {type: string}\n" STATES EVENTS,
    HEAD "attributes:\n  a: {type: enum, values: [A, %s]}\n" STATES EVENTS,
    HEAD NOTE STATES "events:\n  go: {from: A, to: B, requires: [%s]}\n",
    HEAD NOTE STATES "events:\n  go: {from: A, to: B, accepts: [%s]}\n",
    HEAD NOTE "states:\n  A: {has: [%s]}\n  B: {final: true}\n" EVENTS,
    HEAD STATES "events:\n  go: {from: A, to: B, roles: [%s]}\n",
    HEAD "states:\n  A: {timeout: {after: 1s, event: %s}}\n  B: {final: true}\n" EVENTS,
};

static void
rejects_names_that_yaml_may_not_read_as_strings(void **state)
{
    static const char *const words[] = {
        "true", "True",  "TRUE",   "tRuE", "false",  "False", "yes",  "Yes",   "YES",   "no",
        "No",   "NO",    "on",     "On",   "ON",     "off",   "Off",  "OFF",   "null",  "Null",
        "NULL", "0",     "1",      "-1",   "12",     "1.5",   "-1.5", ".5",    "1.",    "1e9",
        "1E9",  "1e-9",  "1.5e10", "0x1F", "0o17",   "0b11",  "017",  "1_000", "12:30", "12:30:45",
        ".inf", "-.INF", ".nan",   ".NaN", "1:20.5", "-0x1F"};
    (void)state;
    for (size_t p = 0; p < sizeof name_places / sizeof name_places[0]; p++) {
        for (size_t w = 0; w < sizeof words / sizeof words[0]; w++) {
            char marked[512], source[512], name[512];
            char word[32];
            uint32_t line, column;
            (void)snprintf(word, sizeof word, "^%s", words[w]);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
            (void)snprintf(marked, sizeof marked, name_places[p], word);
#pragma GCC diagnostic pop
            unmark(marked, source, &line, &column);
            (void)snprintf(name, sizeof name, "%s at place %zu", words[w], p);
            expect_refused(name, bytes_text(source), line, column, "put quotes around it");
        }
    }
}

static void
accepts_such_names_in_quotes_and_similar_ones(void **state)
{
    static const char *const words[] = {
        "'true'", "\"no\"", "'12'", "'1.5'", "'null'", "\"0x1F\"", "y",   "n",   "nope",   "truex",
        "1a",     "0x",     "0xg",  "1.2.3", "1e",     "_1",       "v1",  "a:b", "-a",     "e9",
        "1-2",    ".",      "..",   "nil",   "None",   "0b12",     "inf", "nan", "oN-line"};
    (void)state;
    for (size_t w = 0; w < sizeof words / sizeof words[0]; w++) {
        char source[512];
        (void)snprintf(
            source, sizeof source,
            "machine: %s\nversion: 1\ninitial: %s\nstates:\n  %s: {}\n  Z: {final: true}\n"
            "events:\n  %s: {from: %s, to: Z, roles: [%s]}\n",
            words[w], words[w], words[w], words[w], words[w], words[w]);
        machine_close(open_text(words[w], source));
    }
}

static void
recognises_diagrams_sent_in_place_of_a_definition(void **state)
{
    (void)state;
    static const struct refusal table[] = {
        {"Mermaid", "%% mine\n^stateDiagram-v2\n  [*] --> A\n",
         "this is a state diagram of Mermaid, not a definition: convert it with `quorderctl "
         "machine import`"},
        {"PlantUML, indented", "  ^@startuml\n[*] --> A\n",
         "a diagram of PlantUML, not a definition: convert it with `quorderctl machine import`"},
        {"a flowchart", "^graph TD\n  A --> B\n", "a flowchart of Mermaid, not a definition"},
        {"Graphviz", "^digraph m { a -> b }\n", "a graph of Graphviz"},
        {"SCXML", "^<?xml version=\"1.0\"?>\n<scxml/>\n", "this is XML"},
        {"a key, not a flowchart", "^graph: {a: b}\n", "unknown key `graph`"},
        {"a diagram in a description",
         "machine: m\nversion: 1\ndescription: |\n  graph TD\n  A --> B\ninitial: ^X\n"
         "states: {A: {final: true}}\nevents: {}\n",
         "unknown state `X`"},
    };
    EXPECT_TABLE(table);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_the_definition_that_the_tables_vary),
        cmocka_unit_test(rejects_invalid_yaml),
        cmocka_unit_test(rejects_surprising_features_of_yaml),
        cmocka_unit_test(rejects_unknown_and_missing_keys),
        cmocka_unit_test(rejects_values_of_the_wrong_kind),
        cmocka_unit_test(rejects_versions_and_durations_out_of_range),
        cmocka_unit_test(rejects_undeclared_names),
        cmocka_unit_test(rejects_inconsistent_definitions),
        cmocka_unit_test(rejects_a_cycle_if_acyclic),
        cmocka_unit_test(rejects_a_state_whose_orders_may_lack_an_attribute),
        cmocka_unit_test(accepts_a_state_whose_orders_have_its_attributes),
        cmocka_unit_test(counts_columns_in_bytes),
        cmocka_unit_test(rejects_names_that_yaml_may_not_read_as_strings),
        cmocka_unit_test(accepts_such_names_in_quotes_and_similar_ones),
        cmocka_unit_test(recognises_diagrams_sent_in_place_of_a_definition),
    };
    return cmocka_run_group_tests_name("machine/refuse", tests, NULL, NULL);
}
