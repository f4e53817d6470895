/*
 * Goal: definitions with the same meaning have the same compiled form, and definitions with
 * different meanings have different forms. Only a valid compiled form can be opened. The compiled
 * form is the byte string that the compiler produces from the YAML. It contains the tables of
 * src/machine/definition.h, such as states, edges and rules.
 *
 * Method: one definition written in many ways; one definition changed in every part; compiled
 * forms with changed bytes, which are either rejected or encode to the same bytes again.
 */
#include "support/test.h"

#include "common/hash.h"
#include "common/level.h"
#include "language/definition.h"
#include "support/seed.h"
#include "unit/machine/support.h"

/* -- Same meaning ---------------------------------------------------------------------------- */

static const char plain[] = "machine: m\n"
                            "version: 3\n"
                            "description: Two words\n"
                            "initial: A\n"
                            "attributes:\n"
                            "  colour: {type: enum, values: [RED, GREEN]}\n"
                            "  note: {type: string}\n"
                            "  who: {type: string, required: true, immutable: true, unique: true}\n"
                            "states:\n"
                            "  A: {timeout: {after: 72h, event: end}}\n"
                            "  B: {has: [who, note]}\n"
                            "  C: {final: true}\n"
                            "events:\n"
                            "  go: {from: A, to: B, requires: [note], accepts: [colour]}\n"
                            "  end: {from: [A, B], to: C, roles: [x, y]}\n"
                            "  stay: {from: B, accepts: [colour, note]}\n";

static const char *const same[] = {
    /* Comments, order of keys, block style, quotes. */
    "# A comment\n"
    "events:\n"
    "  stay:\n"
    "    accepts:\n"
    "      - note\n"
    "      - colour\n"
    "    from: B\n"
    "  end:\n"
    "    roles: [y, x]   # and another\n"
    "    to: C\n"
    "    from: [B, A]\n"
    "  go: {accepts: [colour], requires: [note], to: B, from: A}\n"
    "states:\n"
    "  C: {final: true}\n"
    "  B: {has: [note, who]}\n"
    "  A:\n"
    "    timeout:\n"
    "      event: end\n"
    "      after: 72h\n"
    "attributes:\n"
    "  who: {unique: true, immutable: true, required: true, type: string}\n"
    "  note: {type: 'string'}\n"
    "  colour: {values: [GREEN, RED], type: \"enum\"}\n"
    "initial: 'A'\n"
    "description: \"Two words\"\n"
    "version: 3\n"
    "machine: \"m\"\n",
    /* Saved by an editor on Windows: with a byte-order mark and CRLF. */
    "\xef\xbb\xbf"
    "machine: m\r\n"
    "version: 3\r\n"
    "description: Two words\r\n"
    "initial: A\r\n"
    "attributes:\r\n"
    "  colour: {type: enum, values: [RED, GREEN]}\r\n"
    "  note: {type: string}\r\n"
    "  who: {type: string, required: true, immutable: true, unique: true}\r\n"
    "states:\r\n"
    "  A: {timeout: {after: 72h, event: end}}\r\n"
    "  B: {has: [who, note]}\r\n"
    "  C: {final: true}\r\n"
    "events:\r\n"
    "  go: {from: A, to: B, requires: [note], accepts: [colour]}\r\n"
    "  end: {from: [A, B], to: C, roles: [x, y]}\r\n"
    "  stay: {from: B, accepts: [colour, note]}\r\n",
    /* Events split into several entries, `to` and defaults written out, and the same duration in
       another unit. */
    "machine: m\n"
    "version: 3\n"
    "description: >-\n"
    "  Two\n"
    "  words\n"
    "initial: A\n"
    "acyclic: false\n"
    "attributes:\n"
    "  colour: {type: enum, values: [RED, GREEN], required: false, unique: false}\n"
    "  note: {type: string, immutable: false}\n"
    "  who: {type: string, required: true, immutable: true, unique: true}\n"
    "states:\n"
    "  A: {timeout: {after: 259200000ms, event: end}, has: [], final: false}\n"
    "  B: {has: [who, note]}\n"
    "  C: {final: true, has: []}\n"
    "events:\n"
    "  go: [{from: [A], to: B, requires: [note], accepts: [colour, note], restart: false}]\n"
    "  end:\n"
    "    - {from: B, to: C, roles: [x, y], requires: []}\n"
    "    - {from: A, to: C, roles: [x, y]}\n"
    "  stay: {from: B, to: B, accepts: [colour, note]}\n",
    /* On one line, with a YAML directive and document markers. */
    "%YAML 1.1\n"
    "---\n"
    "{events: {go: {from: A, to: B, requires: [note], accepts: [colour]}, stay: {from: B, accepts: "
    "[colour, note]}, end: {from: [A, B], to: C, roles: [x, y]}}, states: {A: {timeout: {after: "
    "3d, "
    "event: end}}, B: {has: [who, note]}, C: {final: true}}, machine: m, version: 3, initial: A, "
    "description: Two words, attributes: {colour: {type: enum, values: [RED, GREEN]}, note: {type: "
    "string}, who: {type: string, required: true, immutable: true, unique: true}}}\n"
    "...\n",
};

static void
same_meaning_gives_same_form(void **state)
{
    struct machine *first = open_text("plain", plain);
    struct bytes content = machine_compiled(first);
    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        struct machine *other = open_text("same", same[i]);
        struct bytes others = machine_compiled(other);
        if (strcmp(machine_checksum(first), machine_checksum(other)) != 0 ||
            content.size != others.size ||
            memcmp(content.data + COMPILED_HEADER_SIZE, others.data + COMPILED_HEADER_SIZE,
                   content.size - COMPILED_HEADER_SIZE) != 0) {
            fail_msg("variant %zu has another form", i);
        }
        machine_close(other);
    }
    machine_close(first);
}

static void
form_has_a_fixed_checksum(void **state)
{
    /* Another program computed this checksum from the description in definition.h. If a later
     * version of the compiler wrote other bytes, every definition of every cluster would seem to
     * have changed. Such a version needs a new COMPILED_FORMAT. */
    static const char checksum[] =
        "2f6a5fa72bf018cdde874e5cca97547cfe94827e383526e66d679c2857b83301";
    struct machine *machine = open_text("plain", plain);
    (void)state;
    assert_string_equal(machine_checksum(machine), checksum);
    struct bytes compiled = machine_compiled(machine);
    struct sha256 sum = hash_sha256(
        bytes_make(compiled.data + COMPILED_HEADER_SIZE, compiled.size - COMPILED_HEADER_SIZE));
    char hex[65];
    hash_hex(bytes_make(sum.bytes, sizeof sum.bytes), hex);
    assert_string_equal(hex, checksum);
    assert_int_equal(compiled.data[0], COMPILED_FORMAT);
    machine_close(machine);
}

static void
place_of_the_version_is_not_part_of_the_checksum(void **state)
{
    char source[2048];
    struct machine *first = open_text("plain", plain);
    (void)state;
    (void)snprintf(source, sizeof source, "# one line\n\n%s", plain);
    struct machine *moved = open_text("moved", source);
    assert_int_equal(machine_version_line(first), 2);
    assert_int_equal(machine_version_column(first), 10);
    assert_int_equal(machine_version_line(moved), 4);
    assert_int_equal(machine_version_column(moved), 10);
    assert_string_equal(machine_checksum(first), machine_checksum(moved));
    assert_false(bytes_equal(machine_compiled(first), machine_compiled(moved)));
    machine_close(first);
    machine_close(moved);
    struct machine *wide =
        open_text("wide", "{description: 'äö', version: 1, machine: m, initial: A,"
                          " states: {A: {final: true}}, events: {}}\n");
    assert_int_equal(machine_version_line(wide), 1);
    assert_int_equal(machine_version_column(wide), 32);
    machine_close(wide);
}

/* -- Different meaning ----------------------------------------------------------------------- */

static void
different_content_gives_different_checksum(void **state)
{
    static const struct {
        const char *from, *to;
    } changes[] = {
        {"machine: m", "machine: n"},
        {"version: 3", "version: 4"},
        {"Two words", "Two wordz"},
        {"description: Two words\n", ""},
        {"initial: A", "initial: A\nacyclic: true"},
        {"initial: A", "initial: A\nkeep: 30d"},
        {"initial: A", "initial: A\nkeep: 31d"},
        {"RED, GREEN", "RED, BLUE"},
        {"RED, GREEN", "RED, GREEN, BLUE"},
        {"note: {type: string}", "note: {type: map}"},
        {"note: {type: string}", "note: {type: string, immutable: true}"},
        {"note: {type: string}", "note: {type: string, required: true}"},
        {"unique: true", "unique: false"},
        {"after: 72h", "after: 71h"},
        {"{timeout: {after: 72h, event: end}}", "{}"},
        {"event: end", "event: out"},
        {"[who, note]", "[who]"},
        {"accepts: [colour]", "accepts: []"},
        {"requires: [note], accepts: [colour]", "requires: [note, colour]"},
        {"out: {from: A, to: C}", "out: {from: [A, B], to: C}"},
        {"roles: [x, y]", "roles: [x, z]"},
        {", roles: [x, y]", ", roles: []"},
        {", roles: [x, y]", ""},
        {"{from: B, accepts", "{from: B, restart: true, accepts"},
        {"{from: B, accepts", "{from: B, to: A, accepts"},
        {"  stay:", "  wait:"},
        {"C: {final: true}", "C: {final: true, has: [who]}"},
    };
    enum { CHANGES = sizeof changes / sizeof changes[0] };
    char checksums[CHANGES + 1][65];
    (void)state;
    for (size_t i = 0; i <= CHANGES; i++) {
        char source[2048];
        (void)snprintf(source, sizeof source, "%s  out: {from: A, to: C}\n", plain);
        if (i < CHANGES) {
            char rest[2048];
            char *at = strstr(source, changes[i].from);
            assert_non_null(at);
            (void)snprintf(rest, sizeof rest, "%s", at + strlen(changes[i].from));
            (void)snprintf(at, sizeof source - (size_t)(at - source), "%s%s", changes[i].to, rest);
        }
        struct machine *machine = open_text(i < CHANGES ? changes[i].to : "base", source);
        memcpy(checksums[i], machine_checksum(machine), 65);
        for (size_t j = 0; j < i; j++) {
            if (strcmp(checksums[i], checksums[j]) == 0) {
                fail_msg("change %zu has the checksum of %zu", i, j);
            }
        }
        machine_close(machine);
    }
}

/* -- Opening --------------------------------------------------------------------------------- */

static const char *const files[] = {
    "cluster/definitions/bench.yaml",          "cluster/definitions/checkout.yaml",
    "cluster/definitions/delivery.yaml",       "cluster/definitions/food-delivery.yaml",
    "cluster/definitions/marketplace.yaml",    "cluster/definitions/order.yaml",
    "cluster/definitions/order-tracking.yaml", "tests/support/definitions/order@1.yaml",
    "tests/support/definitions/order@2.yaml",
};

/* A kind of resource can use an attribute of type `list`, whose strings name the resources.
 * Releases that do not know cluster level 5 (common/level.h) cannot decode such a definition. */
static void
a_list_of_resources_needs_level_5(void **state)
{
    static const char source[] = "machine: m\nversion: 1\ninitial: A\n"
                                 "attributes: {seats: {type: %s}}\nresources: {seat: seats}\n"
                                 "states: {A: {holds: [seat]}, B: {final: true}}\n"
                                 "events: {end: {from: A, to: B}}\n";
    (void)state;
    for (uint32_t level = LEVEL_4; level <= LEVEL_5; level++) {
        char text[sizeof source + 8];
        (void)snprintf(text, sizeof text, source, level == LEVEL_4 ? "counts" : "list");
        struct machine *machine = open_text("seats", text);
        assert_int_equal(machine_level(machine_compiled(machine)), level);
        machine_close(machine);
    }
}

static void
replaces_needs_level_14(void **state)
{
    struct machine *machine =
        open_text("replaces", "machine: m\nversion: 3\ninitial: A\nmigrate: {replaces: 2}\n"
                              "states: {A: {}, B: {final: true}}\n"
                              "events: {end: {from: A, to: B}}\n");
    (void)state;
    assert_int_equal(machine_level(machine_compiled(machine)), LEVEL_14);
    machine_close(machine);
}

static struct machine *
open_with_periods(const char *longer, const char *shorter)
{
    char source[512];
    (void)snprintf(source, sizeof source,
                   "machine: m\nversion: 1\nkeep: %s\nforget: %s\ninitial: A\n"
                   "attributes: {due: {type: timestamp, personal: true}, "
                   "plan: {type: enum, values: [1w, 2w]}}\n"
                   "states: {A: {timeouts: [{after: %s, event: end}, {at: due - %s, event: end}]}, "
                   "B: {final: true}}\n"
                   "events: {end: {from: A, to: B}, skip: {from: A, to: B, when: plan = 1w}}\n",
                   longer, shorter, longer, shorter);
    return open_text(longer, source);
}

static void
weeks_compile_to_the_bytes_of_days(void **state)
{
    struct machine *weeks = open_with_periods("521w", "1w");
    struct machine *days = open_with_periods("3647d", "7d");
    int64_t us;
    (void)state;
    assert_true(bytes_equal(machine_compiled(weeks), machine_compiled(days)));
    assert_true(machine_read_keep(bytes_text("5214w"), &us));
    assert_int_equal(us, INT64_C(36498) * 86400 * 1000 * 1000);
    assert_false(machine_read_keep(bytes_text("5215w"), &us));

    struct buf altered = {0}; /* 0.9.0 cannot open stored weeks, so no member may. */
    buf_append(&altered, machine_compiled(days).data, machine_compiled(days).size);
    uint8_t *forget = altered.data + altered.size - 3; /* Only the end tag follows it. */
    assert_memory_equal(forget, "7d", 2);
    forget[1] = 'w';
    assert_null(machine_open(buf_bytes(&altered)));
    buf_free(&altered);
    machine_close(weeks);
    machine_close(days);
}

static void
reads_the_retention_period(void **state)
{
    struct bytes text;
    struct machine *kept = open_text("kept", "machine: m\nversion: 1\nkeep: 24h\ninitial: A\n"
                                             "states: {A: {}, B: {final: true}}\n"
                                             "events: {end: {from: A, to: B}}\n");
    struct machine *forever = open_text("forever", "machine: m\nversion: 1\ninitial: A\n"
                                                   "states: {A: {}, B: {final: true}}\n"
                                                   "events: {end: {from: A, to: B}}\n");
    (void)state;
    assert_int_equal(machine_keep(kept, &text), INT64_C(86400) * 1000 * 1000);
    assert_true(bytes_equal(text, bytes_text("24h")));
    assert_int_equal(machine_compiled(kept).data[0], COMPILED_FORMAT_MORE);
    assert_int_equal(machine_level(machine_compiled(kept)), LEVEL_5);
    assert_false(machine_has_rules(kept)); /* `keep` does not change how commands are checked. */
    assert_int_equal(machine_keep(forever, &text), 0);
    assert_null(text.data);
    assert_int_equal(machine_level(machine_compiled(forever)), LEVEL_1);
    machine_close(kept);
    machine_close(forever);
}

static void
opens_what_was_compiled(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        char *text = read_text(files[i]);
        struct buf compiled = {0}, again = {0};
        struct machine_error error;
        buf_append(&compiled, "before", 6); /* machine_compile() must keep these bytes. */
        assert_int_equal(machine_compile(bytes_text(text), &compiled, &error), QO_OK);
        struct bytes form = bytes_make(compiled.data + 6, compiled.size - 6);
        struct machine *machine = machine_open(form);
        assert_non_null(machine);
        assert_true(bytes_equal(machine_compiled(machine), form));
        struct definition definition = {0};
        assert_true(definition_decode(form, &definition));
        definition_encode(&again, &definition);
        assert_true(bytes_equal(buf_bytes(&again), form));
        definition_free(&definition);
        buf_clear(&again);
        assert_int_equal(machine_compile(bytes_text(text), &again, &error), QO_OK);
        assert_true(bytes_equal(buf_bytes(&again), form));
        machine_close(machine);
        buf_free(&compiled);
        buf_free(&again);
        mem_free(text);
    }
}

/* Each block of YAML in a page is a complete definition. tests/system/ctl/flows_test.py
 * tests the flows in its comments, which are sequences of events with their results. */
static void
compile_examples(const char *page)
{
    static const char open[] = "```yaml\n", close[] = "```";
    char *text = read_text(page);
    uint32_t count = 0;
    for (char *start = strstr(text, open); start != NULL; start = strstr(start, open)) {
        start += strlen(open);
        char *end = strstr(start, close);
        assert_non_null(end);
        *end = '\0';
        machine_close(open_text(start, start));
        start = end + 1;
        count++;
    }
    assert_true(count > 1);
    mem_free(text);
}

static void
examples_of_the_manual_compile(void **state)
{
    (void)state;
    compile_examples("docs/reference/language.md");
    compile_examples("docs/reference/rules.md");
}

static void
rejects_shorter_and_longer_forms(void **state)
{
    struct machine *machine = open_file("cluster/definitions/food-delivery.yaml");
    struct bytes form = machine_compiled(machine);
    (void)state;
    for (size_t size = 0; size < form.size; size++) {
        /* A copy of exactly that size, so that a sanitizer finds reads past the end. */
        uint8_t *cut = mem_alloc(size);
        memcpy(cut, form.data, size);
        assert_null(machine_open(bytes_make(cut, size)));
        mem_free(cut);
    }
    struct buf longer = {0};
    buf_append(&longer, form.data, form.size);
    buf_put_u8(&longer, 0);
    assert_null(machine_open(buf_bytes(&longer)));
    assert_null(machine_open(BYTES_NONE));
    longer.data[0] = COMPILED_FORMAT + 1;
    assert_null(machine_open(bytes_make(longer.data, form.size)));
    buf_free(&longer);
    machine_close(machine);
}

/* Changes up to four bytes. A form that can still be opened must encode to the same bytes. */
static void
rejects_forms_that_it_would_not_write(void **state)
{
    enum { ROUNDS = SEED_ROUNDS(40000) };
    uint64_t prng = seed_init();
    uint32_t opened = 0, refused = 0;
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct machine *machine = open_file(files[i]);
        struct bytes form = machine_compiled(machine);
        uint8_t *changed = mem_alloc(form.size);
        for (uint32_t round = 0; round < ROUNDS; round++) {
            memcpy(changed, form.data, form.size);
            for (uint64_t n = 1 + seed_below(&prng, 4); n > 0; n--) {
                uint8_t *at = &changed[seed_below(&prng, form.size)];
                *at = seed_below(&prng, 2) == 0 ? (uint8_t)seed_next(&prng)
                                                : (uint8_t)(*at + seed_below(&prng, 3) - 1);
            }
            struct definition definition = {0};
            bool good = definition_decode(bytes_make(changed, form.size), &definition);
            if (good) {
                struct buf again = {0};
                definition_encode(&again, &definition);
                if (!bytes_equal(buf_bytes(&again), bytes_make(changed, form.size))) {
                    fail_msg("%s: round %u encodes to other bytes", files[i], round);
                }
                buf_free(&again);
            }
            opened += good;
            refused += !good;
            definition_free(&definition);
        }
        mem_free(changed);
        machine_close(machine);
    }
    assert_true(opened > 0 && refused > 0); /* Otherwise this would test too little. */
}

/* Each function below breaks one property of the decoded form of `plain` (struct definition). */
static void
unsort_rules(struct definition *d)
{
    struct definition_rule first = d->rules[0];
    d->rules[0] = d->rules[1];
    d->rules[1] = first;
}

static void
duplicate_a_rule(struct definition *d)
{
    d->rules[1] = d->rules[0];
}

static void
leave_a_rule_unused(struct definition *d)
{
    for (uint32_t i = 0; i < d->edges_count; i++) {
        d->edges[i].rule = 0;
    }
}

static void
leave_an_event_unused(struct definition *d)
{
    for (uint32_t i = 0; i + 1 < d->edges_count; i++) {
        if (d->edges[i].event == 1) { /* The event `go`. State A then accepts only `end`. */
            memmove(&d->edges[i], &d->edges[i + 1], (d->edges_count - i - 1) * sizeof d->edges[0]);
            d->edges_count--;
        }
    }
}

static void
unsort_edges(struct definition *d)
{
    struct definition_edge first = d->edges[0];
    d->edges[0] = d->edges[1];
    d->edges[1] = first;
}

static void
start_an_edge_at_a_final_state(struct definition *d)
{
    d->edges[d->edges_count - 1].from = 2;
}

static void
point_an_edge_to_an_unknown_state(struct definition *d)
{
    d->edges[0].to = d->states_count;
}

static void
set_restart_on_an_edge_to_another_state(struct definition *d)
{
    d->rules[d->edges[0].rule].restart = true;
}

static void
give_a_final_state_a_timeout(struct definition *d)
{
    d->states[2].timeouts_count = 1;
    d->states[2].timeouts[0].us = 1000000;
}

static void
make_a_timeout_too_short(struct definition *d)
{
    d->states[0].timeouts[0].us = DURATION_US_MIN - 1;
}

static void
make_a_timeout_too_long(struct definition *d)
{
    d->states[0].timeouts[0].us = DURATION_US_MAX + 1000;
}

static void
use_a_timeout_event_that_does_not_leave_the_state(struct definition *d)
{
    d->states[0].timeouts[0].event = 2;
}

static void
use_a_timeout_event_that_requires_an_attribute(struct definition *d)
{
    d->states[0].timeouts[0].event = 1;
}

static void
make_attributes_both_required_and_optional(struct definition *d)
{
    for (uint16_t i = 0; i < d->rules_count; i++) {
        d->rules[i].accepts.bits[0] |= d->rules[i].requires.bits[0];
    }
}

static void
make_a_unique_attribute_optional(struct definition *d)
{
    d->attributes[2].required = false;
}

static void
remove_all_values_of_an_enum(struct definition *d)
{
    d->attributes[0].values_count = 0;
}

static void
unsort_enum_values(struct definition *d)
{
    struct bytes first = d->texts[d->attributes[0].values];
    d->texts[d->attributes[0].values] = d->texts[d->attributes[0].values + 1];
    d->texts[d->attributes[0].values + 1] = first;
}

static void
unsort_states(struct definition *d)
{
    struct bytes first = d->states[0].name;
    d->states[0].name = d->states[1].name;
    d->states[1].name = first;
}

static void
duplicate_an_attribute_name(struct definition *d)
{
    d->attributes[1].name = d->attributes[0].name;
}

static void
name_an_event_create(struct definition *d)
{
    d->events[0] = bytes_text("create");
}

static void
put_a_space_in_the_machine_name(struct definition *d)
{
    d->name = bytes_text("a b");
}

static void
set_an_unknown_initial_state(struct definition *d)
{
    d->initial = d->states_count;
}

static void
set_version_to_zero(struct definition *d)
{
    d->version = 0;
}

static void
set_version_above_the_limit(struct definition *d)
{
    d->version = DEFINITION_VERSION_MAX + 1;
}

static void
set_source_line_to_zero(struct definition *d)
{
    d->line = 0;
}

static void
rejects_forms_with_invalid_tables(void **state)
{
    static const struct {
        const char *name;
        void (*spoil)(struct definition *);
    } table[] = {
#define ROW(function) {#function, function}
        ROW(unsort_rules),
        ROW(duplicate_a_rule),
        ROW(leave_a_rule_unused),
        ROW(leave_an_event_unused),
        ROW(unsort_edges),
        ROW(start_an_edge_at_a_final_state),
        ROW(point_an_edge_to_an_unknown_state),
        ROW(set_restart_on_an_edge_to_another_state),
        ROW(give_a_final_state_a_timeout),
        ROW(make_a_timeout_too_short),
        ROW(make_a_timeout_too_long),
        ROW(use_a_timeout_event_that_does_not_leave_the_state),
        ROW(use_a_timeout_event_that_requires_an_attribute),
        ROW(make_attributes_both_required_and_optional),
        ROW(make_a_unique_attribute_optional),
        ROW(remove_all_values_of_an_enum),
        ROW(unsort_enum_values),
        ROW(unsort_states),
        ROW(duplicate_an_attribute_name),
        ROW(name_an_event_create),
        ROW(put_a_space_in_the_machine_name),
        ROW(set_an_unknown_initial_state),
        ROW(set_version_to_zero),
        ROW(set_version_above_the_limit),
        ROW(set_source_line_to_zero),
#undef ROW
    };
    struct machine *machine = open_text("plain", plain);
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct definition definition = {0}, spoiled = {0};
        struct buf form = {0};
        assert_true(definition_decode(machine_compiled(machine), &definition));
        table[i].spoil(&definition);
        definition_encode(&form, &definition);
        if (definition_decode(buf_bytes(&form), &spoiled)) {
            fail_msg("%s: opened", table[i].name);
        }
        assert_null(machine_open(buf_bytes(&form)));
        definition_free(&definition);
        definition_free(&spoiled);
        buf_free(&form);
    }
    machine_close(machine);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(same_meaning_gives_same_form),
        cmocka_unit_test(form_has_a_fixed_checksum),
        cmocka_unit_test(place_of_the_version_is_not_part_of_the_checksum),
        cmocka_unit_test(different_content_gives_different_checksum),
        cmocka_unit_test(a_list_of_resources_needs_level_5),
        cmocka_unit_test(replaces_needs_level_14),
        cmocka_unit_test(weeks_compile_to_the_bytes_of_days),
        cmocka_unit_test(reads_the_retention_period),
        cmocka_unit_test(opens_what_was_compiled),
        cmocka_unit_test(examples_of_the_manual_compile),
        cmocka_unit_test(rejects_shorter_and_longer_forms),
        cmocka_unit_test(rejects_forms_with_invalid_tables),
        cmocka_unit_test(rejects_forms_that_it_would_not_write),
    };
    return cmocka_run_group_tests_name("machine/canonical", tests, NULL, NULL);
}
