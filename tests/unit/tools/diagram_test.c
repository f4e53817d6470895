/*
 * Goal: an imported diagram of Mermaid or PlantUML becomes the expected definition; a machine that
 * quorderctl has drawn can be imported again; every import is a valid definition or an error.
 * Method: diagrams and their definitions, compared without the introductory comment; pictures of
 * the shipped machines; diagrams with random changes.
 */
#include "support/test.h"

#include "diagrams/diagram.h"
#include "support/seed.h"
#include "tools/picture.h"
#include "unit/machine/support.h"

/* Returns the definition of a diagram without its first comment, the hint about attributes, and
 * empty lines. The caller frees it with mem_free(). */
static char *
imported(const char *diagram)
{
    static const char hint[] = "# attributes:\n#   customer_id: {type: string, required: true, "
                               "immutable: true}\n";
    struct buf out = {0};
    struct machine_error error;
    if (!diagram_import(bytes_text(diagram), bytes_text("m"), &out, &error)) {
        fail_msg("%u:%u: %s", error.line, error.column, error.why);
    }
    buf_put_u8(&out, 0);
    char *text = mem_zalloc(out.size);
    const char *at = strstr((const char *)out.data, "who may send it.\n");
    assert_non_null(at);
    at += strlen("who may send it.\n");
    for (size_t used = 0; *at != '\0';) {
        if (strncmp(at, hint, sizeof hint - 1) == 0) {
            at += sizeof hint - 1;
        } else if (at[0] == '\n' && at[-1] == '\n') {
            at++;
        } else {
            text[used++] = *at++;
        }
    }
    buf_free(&out);
    return text;
}

struct picture {
    const char *name, *diagram, *definition;
};

static void
expect_definitions(const struct picture *pictures, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char *text = imported(pictures[i].diagram);
        if (strcmp(text, pictures[i].definition) != 0) {
            fail_msg("%s:\n%s", pictures[i].name, text);
        }
        mem_free(text);
    }
}

static void
imports_state_diagrams(void **state)
{
    (void)state;
    static const struct picture pictures[] = {
        {"an empty composite state", "stateDiagram-v2\n[*] --> A\nstate B {\n}\nA --> B: go\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {}\n  B: {final: true}\n"
         "events:\n  go: {from: A, to: B}\n"},
        {"an inner composite state that is declared first",
         "stateDiagram-v2\nstate I {\n[*] --> C\n}\nstate B {\n[*] --> I\nI --> D: end\n}\n"
         "[*] --> A\nA --> B: go\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  C: {}\n  D: {final: true}\n  A: {}\n"
         "events:\n  end: {from: C, to: D}\n  go: {from: A, to: C}\n"},
        {"a composite state that starts in itself",
         "stateDiagram-v2\n[*] --> A\nA --> B: go\nstate B {\n[*] --> C\n[*] --> B\n}\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {}\n  C: {final: true}\n"
         "events:\n  go: {from: A, to: C}\n"},
        {"Mermaid",
         "---\ntitle: Checkout\n---\nstateDiagram-v2\n    direction LR\n    %% a comment\n"
         "    s1 : Waiting for payment\n    [*] --> s1 : checked out\n    s1-->Paid: pay\n"
         "    s1 --> Lost: after 30 min\n    Paid --> Paid: add note\n    Paid --> [*]\n"
         "    Lost --> [*]\n",
         "machine: m\nversion: 1\ninitial: Waiting_for_payment # begins with: checked out\n"
         "states:\n  Waiting_for_payment: {timeout: {after: 30m, event: lost}}\n"
         "  Paid: {}\n  Lost: {final: true}\n  ENDED: {final: true}\n"
         "events:\n  pay: {from: Waiting_for_payment, to: Paid}\n"
         "  lost: {from: Waiting_for_payment, to: Lost} # The diagram names no event.\n"
         "  add_note: {from: Paid}\n"
         "  ended: {from: Paid, to: ENDED} # The diagram names no event.\n"},
        {"durations with several units, or with words after them",
         "stateDiagram\n [*] --> A\n A --> B: expire after 1 hour 30 min\n B --> C: after(1d12h)\n"
         " C --> D: lose after 2h without news\n D --> [*]\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {timeout: {after: 90m, event: "
         "expire}}\n"
         "  B: {timeout: {after: 36h, event: c}}\n  C: {timeout: {after: 2h, event: lose}}\n"
         "  D: {final: true}\nevents:\n  expire: {from: A, to: B}\n"
         "  c: {from: B, to: C} # The diagram names no event.\n"
         "  lose: {from: C, to: D} # without news\n"},
        {"weeks", "stateDiagram\n [*] --> A\n A --> B: expire after 2 weeks\n B --> [*]\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {timeout: {after: 2w, event: expire}}\n"
         "  B: {final: true}\nevents:\n  expire: {from: A, to: B}\n"},
        {"a choice",
         "stateDiagram\n state check <<choice>>\n [*] --> New\n New --> check: pay\n"
         " check --> Paid: ok\n check --> New: declined\n Paid --> [*]\n",
         "machine: m\nversion: 1\ninitial: New\nstates:\n  New: {}\n  Paid: {final: true}\n"
         "events:\n  pay_ok: {from: New, to: Paid}\n  pay_declined: {from: New}\n"},
        {"PlantUML with states in a state",
         "@startuml\nskinparam state {\n  BackgroundColor white\n}\nstate \"Pay\xc3\xa9\" as P "
         "#green\n"
         "state Sending {\n  [*] --> Packed\n  Packed -> Sent : hand over\n  Sent --> [*]\n}\n"
         "[*] --> P\nP -down-> Sending : send [in stock] / thank\nSending --> Lost : lose\n"
         "Sending --> Done\nnote right of P : text\nnote left of Done\n  P --> Done\nend note\n"
         "Lost -[#red]-> P : find\nwhat is this\n@enduml\n",
         "# Line 20 was not understood: what is this\n"
         "machine: m\nversion: 1\ninitial: Paye\nstates:\n  Paye: {} # Pay\xc3\xa9\n  Packed: {}\n"
         "  Sent: {}\n  Lost: {}\n  Done: {final: true}\n"
         "events:\n  hand_over: {from: Packed, to: Sent}\n"
         "  send: {from: Paye, to: Packed} # [in stock] / thank\n"
         "  lose: {from: [Packed, Sent], to: Lost}\n"
         "  done: {from: Sent, to: Done} # The diagram names no event.\n"
         "  find: {from: Lost, to: Paye}\n"},
        {"names that need quotes, or are taken",
         "stateDiagram-v2\n[*] --> on\non --> A: no\non --> B: no\nA --> on: create\nB --> on\n",
         "machine: m\nversion: 1\ninitial: \"on\"\nstates:\n  \"on\": {}\n  A: {}\n  B: {}\n"
         "events:\n  \"no\": {from: \"on\", to: A}\n  no_2: {from: \"on\", to: B}\n"
         "  create_it: {from: A, to: \"on\"}\n"
         "  \"on\": {from: B, to: \"on\"} # The diagram names no event.\n"},
        {"an end from a state with other events",
         "stateDiagram-v2\n[*] --> A\nA --> B: go\nB --> A: back\nB --> [*]: close\n",
         "machine: m\nversion: 1\ninitial: A\nstates:\n  A: {}\n  B: {}\n  ENDED: {final: true}\n"
         "events:\n  go: {from: A, to: B}\n  back: {from: B, to: A}\n"
         "  close: {from: B, to: ENDED}\n"},
    };
    expect_definitions(pictures, sizeof pictures / sizeof pictures[0]);
}

static void
imports_activity_diagrams(void **state)
{
    (void)state;
    static const struct picture pictures[] = {
        {"old form",
         "@startuml\n(*) -down->[order paid] CREATED\n-down->[partner picked up] PICKED_UP\n"
         "-down-> (*)\nPICKED_UP ->[invalid address] FAILED\n@enduml\n",
         "machine: m\nversion: 1\ninitial: CREATED # begins with: order paid\n"
         "states:\n  CREATED: {}\n  PICKED_UP: {}\n  FAILED: {final: true}\n  ENDED: {final: "
         "true}\n"
         "events:\n  partner_picked_up: {from: CREATED, to: PICKED_UP}\n"
         "  ended: {from: PICKED_UP, to: ENDED} # The diagram names no event.\n"
         "  invalid_address: {from: PICKED_UP, to: FAILED}\n"},
        {"old form with a question",
         "@startuml\n(*) --> \"Placed\"\nif \"in stock?\" then\n  -->[yes] \"Packed\"\nelse\n"
         "  -->[no] \"Refunded\"\nendif\n@enduml\n",
         "machine: m\nversion: 1\ninitial: Placed\nstates:\n  Placed: {}\n  Packed: {final: true}\n"
         "  Refunded: {final: true}\nevents:\n  \"yes\": {from: Placed, to: Packed}\n"
         "  \"no\": {from: Placed, to: Refunded}\n"},
        {"new form",
         "@startuml\nstart\n:Receive order\nand thank;\nif (In stock?) then (yes)\n  repeat\n  "
         ":Ship;\n"
         "  repeat while (lost?) is (again) not (arrived)\nelse (no)\n  :Refund;\n  stop\nendif\n"
         ":Close order;\nstop\n@enduml\n",
         "machine: m\nversion: 1\ninitial: Receive_order\nstates:\n  Receive_order: {}\n  Ship: "
         "{}\n"
         "  Refund: {final: true}\n  Close_order: {final: true}\n"
         "events:\n  In_stock_yes: {from: Receive_order, to: Ship}\n  again: {from: Ship}\n"
         "  In_stock_no: {from: Receive_order, to: Refund}\n"
         "  arrived: {from: Ship, to: Close_order}\n"},
    };
    expect_definitions(pictures, sizeof pictures / sizeof pictures[0]);
}

static void
imports_pictures_of_shipped_machines(void **state)
{
    (void)state;
    /* A picture has the version and the held resources, which an import does not restore. */
    static const char *const names[] = {"cluster/definitions/bench.yaml",
                                        "tests/support/definitions/order@1.yaml"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct buf drawn = {0}, again = {0}, definition = {0};
        struct machine_error error;
        struct machine *machine = open_file(names[i]);
        picture_mermaid(machine, &drawn);
        assert_true(diagram_import(buf_bytes(&drawn), machine_name(machine), &definition, &error));
        machine_close(machine);
        buf_put_u8(&definition, 0);
        machine = open_text(names[i], (const char *)definition.data);
        picture_mermaid(machine, &again);
        machine_close(machine);
        if (!bytes_equal(buf_bytes(&drawn), buf_bytes(&again))) {
            fail_msg("%s:\n%.*s", names[i], BYTES_FORMAT(again));
        }
        buf_free(&drawn);
        buf_free(&again);
        buf_free(&definition);
    }
}

/* Appends `count` lines, each with its number between `before` and `after`. */
static void
add_lines(struct buf *out, uint32_t count, const char *before, const char *after)
{
    for (uint32_t i = 0; i < count; i++) {
        buf_format(out, "%s%u%s\n", before, i, after);
    }
}

/* Checks that the import rejects the diagram as too large, and then frees the diagram. */
static void
assert_too_large(struct buf *diagram)
{
    struct buf definition = {0};
    struct machine_error error;
    assert_false(diagram_import(buf_bytes(diagram), bytes_text("m"), &definition, &error));
    assert_string_equal(error.why, "this diagram is too large: split it, or remove states");
    buf_free(diagram);
}

static void
rejects_too_many_open_arrows(void **state)
{
    (void)state;
    struct buf text = {0};
    buf_format(&text, "@startuml\nstart\n:A;\nswitch (x)\n");
    add_lines(&text, 65, "case (c", ")\n:B;");
    buf_format(&text, "endswitch\n:C;\n@enduml\n");
    assert_too_large(&text);
}

/* Each arrow out of a composite state becomes one step for each inner state. */
static void
rejects_too_many_steps(void **state)
{
    (void)state;
    struct buf text = {0};
    buf_format(&text, "stateDiagram\n[*] --> C\nstate C {\n");
    add_lines(&text, 60, "A --> S", "");
    buf_format(&text, "}\n");
    add_lines(&text, 70, "C --> D: e", "");
    assert_too_large(&text);
}

static void
rejects_deep_nesting(void **state)
{
    (void)state;
    struct buf text = {0};
    buf_format(&text, "stateDiagram\n");
    add_lines(&text, 17, "state C", " {");
    buf_format(&text, "A --> B\n");
    assert_too_large(&text);
    buf_format(&text, "@startuml\n(*) --> A\n");
    add_lines(&text, 17, "if \"q", "\" then\n--> B");
    assert_too_large(&text);
}

static void
keeps_all_arrows_from_the_start(void **state)
{
    (void)state;
    struct buf text = {0};
    buf_format(&text, "stateDiagram\n");
    add_lines(&text, 17, "[*] --> S", "");
    buf_put_u8(&text, 0);
    char *definition = imported((const char *)text.data);
    assert_non_null(strstr(definition, "to: S16"));
    mem_free(definition);
    buf_free(&text);
}

/* An error is always about the diagram, never about the definition made from it. */
static void
changed_diagrams_become_valid_definitions_or_errors(void **state)
{
    (void)state;
    static const char *const seeds[] = {
        "stateDiagram-v2\n state c <<choice>>\n [*] --> A\n A --> c: pay [x] / y\n c --> B: no\n"
        " c --> A\n state C {\n  [*] --> D\n  D --> [*]\n }\n B --> C: after 3 days\n C --> [*]\n",
        "@startuml\nstart\n:A;\nif (x?) then (yes)\n:B;\nwhile (y?) is (on)\n:C;\nendwhile (off)\n"
        "else (no)\nstop\nendif\nrepeat\n:D;\nrepeat while (z)\n-> label;\n:E;\n@enduml\n",
        "@startuml\n(*) -down->[paid] \"A b\" as X\nif \"q\" then\n-->[1] B\nelse\n--> C\nendif\n"
        "X <-- B : \xc3\xa9t\xc3\xa9\nstate \"L\" as M {\nM2 --> M3\n}\nM --> (*)\n@enduml\n",
    };
    static const char *const parts[] = {" --> ",      "[*]",    "{",   "}\n",      "\n",
                                        ":",          "\"",     "[",   "]",        "A",
                                        " after 2h",  "create", "#",   "\x7f",     "\xc2\x85",
                                        "<<choice>>", "else\n", "(*)", "repeat\n", "-"};
    uint64_t prng = seed_init();
    uint32_t taken = 0, refused = 0;
    for (int round = 0; round < SEED_ROUNDS(20000); round++) {
        struct buf text = {0}, definition = {0};
        struct machine_error error;
        const char *seed = seeds[seed_next(&prng) % 3];
        buf_append(&text, seed, strlen(seed));
        for (uint64_t change = seed_next(&prng) % 6; change > 0; change--) {
            size_t at = seed_next(&prng) % text.size;
            const char *part = parts[seed_next(&prng) % (sizeof parts / sizeof parts[0])];
            size_t size = strlen(part);
            (void)buf_reserve(&text, size);
            if (seed_next(&prng) % 2 == 0) {
                memmove(text.data + at + size, text.data + at, text.size - at);
                memcpy(text.data + at, part, size);
                text.size += size;
            } else {
                text.size = at + size < text.size ? text.size : at + size;
                memcpy(text.data + at, part, size);
            }
        }
        if (diagram_import(buf_bytes(&text), bytes_text("m"), &definition, &error)) {
            taken++;
        } else if (strncmp(error.why, "this diagram", 12) != 0 &&
                   strncmp(error.why, "invalid UTF-8", 13) != 0 &&
                   strncmp(error.why, "unknown diagram", 15) != 0) {
            fail_msg("%s\n%.*s", error.why, BYTES_FORMAT(text));
        } else {
            refused++;
        }
        buf_free(&text);
        buf_free(&definition);
    }
    assert_true(taken > 1000 && refused > 10);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(imports_state_diagrams),
        cmocka_unit_test(imports_activity_diagrams),
        cmocka_unit_test(imports_pictures_of_shipped_machines),
        cmocka_unit_test(rejects_too_many_open_arrows),
        cmocka_unit_test(rejects_too_many_steps),
        cmocka_unit_test(rejects_deep_nesting),
        cmocka_unit_test(keeps_all_arrows_from_the_start),
        cmocka_unit_test(changed_diagrams_become_valid_definitions_or_errors),
    };
    return cmocka_run_group_tests_name("tools/diagram", tests, NULL, NULL);
}
