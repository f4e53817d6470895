/*
 * Goal: from level 8 on, the cost (cost.h) limits each entry and each command, in the same way on
 *     every member. Earlier entries keep their results.
 * Method: scenarios on a real store, with orders that hold 256 articles in each of 32 kinds.
 */
#include "support/test.h"

#include "keep_support.h"
#include "wire/writer.h"

enum { KINDS = 32, ARTICLES = 256, ORDERS = 16, NOTE_BYTES = 15000 };

static struct world world;
static struct arena arena;

static const char *
numbered(const char *prefix, unsigned number)
{
    char *text = arena_alloc(&arena, 32);
    (void)snprintf(text, 32, "%s%u", prefix, number);
    return text;
}

/* Returns "k0<suffix>k1<suffix>...". */
static const char *
all_kinds(const char *suffix)
{
    enum { ROOM = 2048 };
    char *text = arena_alloc(&arena, ROOM);
    for (int i = 0, at = 0; i < KINDS; i++) {
        at += snprintf(text + at, (size_t)(ROOM - at), "k%d%s", i, suffix);
    }
    return text;
}

static void
define_machines(void)
{
    char source[4096];
    (void)snprintf(source, sizeof source,
                   "machine: sale\nversion: 1\ninitial: NEW\nattributes: {goods: {type: counts}}\n"
                   "resources: {%s}\n"
                   "states: {NEW: {}, HELD: {holds: [%s]}, DONE: {final: true}}\n"
                   "events: {hold: {from: NEW, to: HELD}, edit: {from: HELD, requires: [goods]},\n"
                   "  end: {from: HELD, to: DONE}}\n",
                   all_kinds(": goods, "), all_kinds(", "));
    assert_true(world_define(&world, source)->changed);
    assert_true(
        world_define(&world,
                     "machine: tour\nversion: 1\ninitial: NEW\nattributes: {sales: {type: list}}\n"
                     "states: {NEW: {timeout: {after: 1s, event: hold}}, DONE: {final: true}}\n"
                     "events:\n"
                     "  hold: {from: NEW, to: DONE,\n"
                     "    then: [{order: sales, event: hold, optional: true}]}\n"
                     "  end: {from: NEW, to: DONE, then: [{order: sales, event: end}]}\n")
            ->changed);
}

static void
open_at(uint8_t level)
{
    world_open(&world, 0);
    (void)world_outcome(&world, &(struct command){.kind = COMMAND_LEVEL, .level = level});
    define_machines();
    for (unsigned i = 0; i < KINDS; i++) {
        const struct command put = {.kind = COMMAND_RESOURCE,
                                    .resource_kind = bytes_text(numbered("k", i)),
                                    .resource_name = bytes_text("*"),
                                    .capacity = 1000};
        assert_true(world_outcome(&world, &put)->changed);
    }
}

static int
close_world(void **state)
{
    (void)state;
    world_close(&world);
    arena_free(&arena);
    return 0;
}

/* Returns a list with one attribute, and frees `value`. */
static struct bytes
attribute_of(const char *name, enum value_type type, struct buf *value)
{
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    attributes_append(&builder, bytes_text(name), type, buf_bytes(value));
    struct bytes copy = arena_copy(&arena, attributes_built(&builder));
    buf_free(&list);
    buf_free(value);
    return copy;
}

static struct bytes
goods_of(unsigned first, unsigned count)
{
    struct buf map = {0};
    wire_put_map(&map, count);
    for (unsigned i = first; i < first + count; i++) {
        char name[64];
        (void)snprintf(name, sizeof name, "%059u", i);
        wire_put_text(&map, bytes_text(name));
        buf_put_u8(&map, 1);
    }
    return attribute_of("goods", VALUE_MAP, &map);
}

static const struct outcome *
execute(struct operation operation)
{
    const struct command command = command_of(&operation, 1, NULL);
    return world_outcome(&world, &command);
}

/* Creates the sales s0 to s15 and their tour t. Returns the operations that hold their goods. */
static struct operation *
create_tour(unsigned articles)
{
    struct operation *holds = arena_alloc(&arena, ORDERS * sizeof *holds);
    struct buf sales = {0};
    wire_put_array(&sales, ORDERS);
    for (unsigned i = 0; i < ORDERS; i++) {
        assert_applied(execute(create_of(numbered("s", i), "sale", goods_of(0, articles))));
        holds[i] = transition_of(numbered("s", i), "hold", BYTES_NONE);
        wire_put_text(&sales, holds[i].id);
    }
    assert_applied(execute(create_of("t", "tour", attribute_of("sales", VALUE_LIST, &sales))));
    return holds;
}

/* Executes an entry with a command for each operation. Returns the number of executed commands. */
static uint32_t
submit_tagged(struct operation *operations, uint32_t count, uint16_t cut_tag)
{
    const struct entry_header header = {
        .term = world.term, .time = world.time, .count = count, .cut_tag = cut_tag};
    struct apply_results results;
    entry_begin(&world.entry);
    for (uint32_t i = 0; i < count; i++) {
        const struct command command = command_of(&operations[i], 1, NULL);
        entry_add(&world.entry, &command);
    }
    entry_end(&world.entry, &header);
    apply_execute(world.apply, ++world.index, world.term, buf_bytes(&world.entry), &arena,
                  &results);
    apply_commit(world.apply);
    assert_int_equal(results.events_count, results.commands_count);
    return results.commands_count;
}

static void
assert_exceeds(const struct outcome *outcome, const char *field, uint64_t limit)
{
    assert_string_equal(error_code(outcome->error), "bad_request");
    assert_string_equal(outcome->field, field);
    assert_int_equal(outcome->limit, limit);
}

static uint64_t
cost_so_far(void)
{
    return apply_counters(world.apply).cost;
}

/* -- Entries ----------------------------------------------------------------------------------- */

static void
no_entry_overtakes_a_cut_even_after_a_restart(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    struct operation *holds = create_tour(ARTICLES);
    uint16_t before = apply_cut_tag(world.apply);
    assert_int_equal(submit_tagged(holds, 6, before), 3);
    assert_int_equal(submit_tagged(holds + 6, 1, before), 0);
    uint16_t after = apply_cut_tag(world.apply);
    world_reopen(&world);
    assert_int_equal(submit_tagged(holds + 7, 1, before), 0);
    assert_int_equal(world_numbers(&world, "s3").version, 1);
    assert_int_equal(submit_tagged(holds + 3, 3, after), 3);
    assert_int_equal(apply_cut_tag(world.apply), after); /* No command was left. */
}

static void
level_7_has_no_limits(void **state)
{
    (void)state;
    open_at(LEVEL_7);
    struct operation *holds = create_tour(ARTICLES);
    assert_int_equal(submit_tagged(holds, 4, apply_cut_tag(world.apply)), 4);
    assert_false(submit_group(&world, holds + 4, ORDERS - 4, NULL).failed);
    assert_applied(execute(transition_of("s0", "edit", goods_of(ARTICLES, ARTICLES))));
}

/* If this number changes, members of two releases cut the same entry differently. */
static void
the_cost_of_level_8_never_changes(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    (void)create_tour(3);
    assert_applied(world_send(&world, "t", "hold", "", "once"));
    assert_true(world_send(&world, "t", "hold", "", "once")->receipt.replayed);
    assert_true(world_define(&world, job)->changed);
    assert_applied(world_create(&world, "j", "job", "who=1", NULL));
    assert_applied(world_send(&world, "j", "lose", "", NULL));
    remove_all_events(&world);
    assert_true(world_define(&world, shop_source)->changed);
    assert_applied(world_create(&world, "u", "shop", "key=k", NULL));
    assert_int_equal(cost_so_far(), 1515068);
}

/* -- Groups ------------------------------------------------------------------------------------ */

static void
a_group_may_change_12800_resources(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    assert_false(submit_group(&world, create_tour(12800 / ORDERS / KINDS), ORDERS, NULL).failed);
    assert_true(cost_so_far() < QO_GROUP_COST_MAX / 4);
}

static void
a_costly_group_is_refused_but_its_orders_can_end(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    struct operation *holds = create_tour(ARTICLES);
    assert_exceeds(world_send(&world, "t", "hold", "", NULL), "cost", QO_GROUP_COST_MAX);
    assert_true(submit_group(&world, holds, ORDERS, NULL).failed);
    assert_int_equal(submit_tagged(holds, ORDERS, 0), ORDERS);
    assert_exceeds(execute(transition_of("s0", "edit", goods_of(ARTICLES, ARTICLES))), "resources",
                   QO_EVENT_RESOURCES_MAX);
    uint64_t before = cost_so_far();
    assert_applied(world_send(&world, "t", "end", "", NULL));
    assert_true(cost_so_far() - before > QO_GROUP_COST_MAX);
    assert_int_equal(world_numbers(&world, "s15").version, 3);
}

static void
a_costly_timeout_fires_and_reports_lost_effects(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    (void)create_tour(ARTICLES);
    world.time += SECOND;
    const struct command timer = timer_of("t", 1, world.time);
    assert_non_null(world_submit(&world, &timer, 1).lost_effects);
    assert_int_equal(world_numbers(&world, "t").version, 2);
    assert_int_equal(world_numbers(&world, "s0").version, 2);
    assert_int_equal(world_numbers(&world, "s15").version, 1);
}

static struct bytes
long_note(void)
{
    struct buf note = {0};
    char *text = memset(arena_alloc(&arena, NOTE_BYTES), 'x', NOTE_BYTES);
    wire_put_text(&note, bytes_make(text, NOTE_BYTES));
    return attribute_of("note", VALUE_TEXT, &note);
}

#define TEN_COMPARISONS                                                                            \
    "note = note and note = note and note = note and note = note and note = note and "             \
    "note = note and note = note and note = note and note = note and note = note"

static void
create_letter(void)
{
    assert_true(world_define(&world, "machine: letter\nversion: 1\ninitial: NEW\n"
                                     "attributes: {note: {type: string}}\n"
                                     "states: {NEW: {}, SENT: {final: true}}\n"
                                     "events:\n"
                                     "  send: {from: NEW, to: SENT}\n"
                                     "  touch: {from: NEW}\n"
                                     "  sort: {from: NEW, to: SENT, when: '" TEN_COMPARISONS
                                     " and " TEN_COMPARISONS " and " TEN_COMPARISONS
                                     " and " TEN_COMPARISONS " and note = \"short\"'}\n"
                                     "  read: {from: NEW, when: " TEN_COMPARISONS "}\n")
                    ->changed);
    assert_applied(execute(create_of("l", "letter", long_note())));
}

static void
expressions_count_towards_the_limit(void **state)
{
    enum { COUNT = 256 };
    static struct operation touches[COUNT], reads[COUNT];
    (void)state;
    open_at(LEVEL_8);
    create_letter();
    for (unsigned i = 0; i < COUNT; i++) {
        touches[i] = transition_of("l", "touch", BYTES_NONE);
        reads[i] = transition_of("l", "read", BYTES_NONE);
    }
    assert_false(submit_group(&world, touches, COUNT, NULL).failed);
    assert_false(submit_group(&world, reads, COUNT / 2, NULL).failed);
    assert_true(submit_group(&world, reads, COUNT, NULL).failed);
}

/* -- Commands that stop early ------------------------------------------------------------------ */

static void
a_take_leaves_costly_orders_for_the_next_one(void **state)
{
    const struct take take = {.machine = bytes_text("sale"),
                              .state = bytes_text("NEW"),
                              .event = bytes_text("hold"),
                              .limit = ORDERS};
    const struct command command = {.kind = COMMAND_TAKE, .take = &take};
    (void)state;
    open_at(LEVEL_8);
    (void)create_tour(ARTICLES);
    for (unsigned first = 0; first < 6; first += 3) {
        const struct command_result took = world_submit(&world, &command, 1).commands[0];
        assert_int_equal(took.outcomes_count, 3);
        assert_true(bytes_equal(took.outcomes[0].receipt.id, bytes_text(numbered("s", first))));
    }
}

static void
a_take_skips_many_costly_orders_and_reports_its_limit(void **state)
{
    const struct take take = {.machine = bytes_text("letter"),
                              .state = bytes_text("NEW"),
                              .event = bytes_text("sort"),
                              .limit = 1};
    const struct command command = {.kind = COMMAND_TAKE, .take = &take};
    (void)state;
    open_at(LEVEL_8);
    create_letter();
    const struct bytes note = long_note();
    for (unsigned i = 0; i < 1000; i++) {
        assert_applied(execute(create_of(numbered("l", i), "letter", note)));
        if (i == 700) {
            assert_applied(world_create(&world, "short", "letter", "note=short", NULL));
        }
    }
    uint64_t before = cost_so_far();
    assert_applied(world_outcome(&world, &command));
    assert_true(cost_so_far() - before > QO_TAKE_SKIPPED_COST_MAX / 2);
    assert_exceeds(world_outcome(&world, &command), "skipped", QO_TAKE_SKIPPED_COST_MAX);
}

/* Defines a machine with 32 indexed lists. Returns attributes that fill them. */
static struct bytes
define_pallet(void)
{
    char source[4096];
    struct buf list = {0}, items = {0};
    (void)snprintf(source, sizeof source,
                   "machine: pallet\nversion: 1\nkeep: 10s\ninitial: NEW\nattributes: {%s}\n"
                   "states: {NEW: {}, SENT: {final: true}}\n"
                   "events: {send: {from: NEW, to: SENT}, fill: {from: NEW, accepts: [%s]}}\n",
                   all_kinds(": {type: list, indexed: true, personal: true}, "), all_kinds(", "));
    assert_true(world_define(&world, source)->changed);
    wire_put_array(&items, MACHINE_INDEXED_ITEMS_MAX);
    for (unsigned i = 0; i < MACHINE_INDEXED_ITEMS_MAX; i++) {
        wire_put_text(&items, bytes_text(numbered("", i)));
    }
    struct attributes_builder builder = attributes_build(&list);
    for (unsigned i = 10; i < KINDS; i++) { /* These names are sorted. */
        attributes_append(&builder, bytes_text(numbered("k", i)), VALUE_LIST, buf_bytes(&items));
    }
    struct bytes attributes = arena_copy(&arena, attributes_built(&builder));
    buf_free(&list);
    buf_free(&items);
    return attributes;
}

static void
a_costly_erasure_takes_several_commands(void **state)
{
    enum { VERSIONS = 60 };
    (void)state;
    open_at(LEVEL_8);
    struct bytes boxes = define_pallet();
    assert_applied(execute(create_of("p", "pallet", boxes)));
    for (unsigned version = 2; version < VERSIONS; version++) {
        assert_applied(execute(transition_of("p", "fill", boxes)));
    }
    assert_applied(world_send(&world, "p", "send", "", NULL));
    (void)forget(&world, "p", "asked");
    assert_int_equal(world_numbers(&world, "p").version, VERSIONS);
    (void)forget(&world, "p", NULL);
    assert_int_equal(world_numbers(&world, "p").version, VERSIONS + 1);
    struct buf buf = {0};
    for (uint64_t seq = 1; seq <= VERSIONS; seq++) {
        struct event_record event;
        world_event(&world, seq, &buf, &event);
        assert_true(buf.size < boxes.size / 4);
    }
    buf_free(&buf);
}

static void
a_costly_removal_takes_several_commands(void **state)
{
    (void)state;
    open_at(LEVEL_8);
    struct bytes boxes = define_pallet();
    for (unsigned i = 0; i < 60; i++) {
        assert_applied(execute(create_of(numbered("p", i), "pallet", boxes)));
        assert_applied(world_send(&world, numbered("p", i), "send", "", NULL));
    }
    world.time += 11 * SECOND;
    assert_true(remove_old(&world, "pallet"));
    assert_true(!exists(&world, "p0") && exists(&world, "p59"));
    assert_true(remove_old(&world, "pallet"));
    for (unsigned i = 0; i < 60; i++) {
        assert_false(exists(&world, numbered("p", i)));
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(no_entry_overtakes_a_cut_even_after_a_restart, close_world),
        cmocka_unit_test_teardown(level_7_has_no_limits, close_world),
        cmocka_unit_test_teardown(the_cost_of_level_8_never_changes, close_world),
        cmocka_unit_test_teardown(a_group_may_change_12800_resources, close_world),
        cmocka_unit_test_teardown(a_costly_group_is_refused_but_its_orders_can_end, close_world),
        cmocka_unit_test_teardown(a_costly_timeout_fires_and_reports_lost_effects, close_world),
        cmocka_unit_test_teardown(expressions_count_towards_the_limit, close_world),
        cmocka_unit_test_teardown(a_take_leaves_costly_orders_for_the_next_one, close_world),
        cmocka_unit_test_teardown(a_take_skips_many_costly_orders_and_reports_its_limit,
                                  close_world),
        cmocka_unit_test_teardown(a_costly_erasure_takes_several_commands, close_world),
        cmocka_unit_test_teardown(a_costly_removal_takes_several_commands, close_world),
    };
    return cmocka_run_group_tests_name("apply/cost", tests, NULL, NULL);
}
