/*
 * Goal: a search finds the orders that a scan of the whole queue would take, without repeating its
 *     work, and within its memory. Its guards keep a claim from overtaking an older one.
 * Method: scenarios that count slices; then the same random commands on two stores. One executes
 *     the candidates of a search, and the other the scanning command of earlier levels.
 */
#include "support/test.h"

#include "bounds.h"
#include "common/level.h"
#include "queues/search.h"
#include "support/seed.h"
#include "unit/apply/support.h"

static const char *const gate_source =
    "machine: gate\nversion: 1\ninitial: OPEN\n"
    "attributes: {size: {type: integer}, used: {type: integer}}\n"
    "states: {OPEN: {}, SHUT: {}, GONE: {final: true}}\n"
    "events:\n"
    "  pass: {from: OPEN, when: used < 2, set: {used: used + 1}}\n"
    "  flip: [{from: OPEN, to: SHUT}, {from: SHUT, to: OPEN, set: {used: 0}}]\n"
    "  weigh: {from: OPEN, accepts: [size], when: used + size < 8 and size > 0,\n"
    "          set: {used: used + size}}\n"
    "  ping: {from: [OPEN, SHUT]}\n"
    "  end: {from: SHUT, to: GONE}\n";
static const char *const task_source =
    "machine: task\nversion: 1\ninitial: OPEN\n"
    "attributes:\n"
    "  after: {type: integer}\n  bench: {type: string}\n  gate: {type: string}\n"
    "  key: {type: string}\n  lock: {type: string, unique: true}\n  note: {type: string}\n"
    "  place: {type: string}\n  size: {type: integer}\n  tool: {type: string}\n"
    "  units: {type: counts}\n"
    "resources: {tool: tool, bench: bench, stock: units}\n"
    "states: {OPEN: {}, BUSY: {holds: [tool, bench, stock]}, DONE: {final: true}}\n"
    "events:\n"
    "  take: {from: OPEN, to: BUSY, when: size < 5, accepts: [note], set: {lock: key},\n"
    "         then: [{order: gate, event: pass}]}\n"
    "  weigh: {from: OPEN, to: BUSY, then: [{order: gate, event: weigh, with: {size: size}}]}\n"
    "  timed: {from: OPEN, to: BUSY, when: now >= after}\n"
    "  plain: {from: OPEN, to: BUSY, accepts: [note, tool]}\n"
    "  edit: {from: OPEN, accepts: [after, bench, gate, key, place, size, tool]}\n"
    "  back: {from: BUSY, to: OPEN, set: {lock: nil}}\n"
    "  end: {from: [OPEN, BUSY], to: DONE}\n";

enum { BACKLOG = 20 * SLICE_ROWS, SEEKERS = 3, ORDERS = 40 };

struct fixture {
    struct world world;
    struct search *search;
    struct arena arena;
    struct seeker seekers[SEEKERS];
    size_t bytes_max, bytes;
    int64_t now_us;
    void (*after_slice)(struct fixture *f, uint32_t slices); /* May be NULL. */
};

static void
fixture_open(struct fixture *f, size_t bytes_max)
{
    *f = (struct fixture){.bytes_max = bytes_max};
    world_open(&f->world, 0);
    (void)world_outcome(&f->world, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_10});
    assert_true(world_define(&f->world, task_source)->changed);
    assert_true(world_define(&f->world, gate_source)->changed);
    int32_t open = registry_state_number(store_registry(f->world.store), REGISTRY_PUBLISHED, 0,
                                         bytes_text("OPEN"));
    f->search = search_open(0, (uint16_t)open);
    for (int i = 0; i < SEEKERS; i++) {
        f->seekers[i].query.state = (uint16_t)open;
    }
}

static void
fixture_close(struct fixture *f)
{
    for (int i = 0; i < SEEKERS; i++) {
        buf_free(&f->seekers[i].candidates);
        buf_free(&f->seekers[i].items);
    }
    search_close(f->search);
    arena_free(&f->arena);
    world_close(&f->world);
}

static struct take
take_of(struct fixture *f, const char *event, const char *match, uint32_t limit)
{
    return (struct take){.machine = bytes_text("task"),
                         .state = bytes_text("OPEN"),
                         .event = bytes_text(event),
                         .match = list_of(&f->arena, match),
                         .limit = limit};
}

/* Searches for one take, while those with lower numbers are in flight. Returns the slices. */
static uint32_t
search_for(struct fixture *f, uint32_t number, struct take take)
{
    struct seeker *seeker = &f->seekers[number];
    const struct seeker *holders[SEEKERS] = {&f->seekers[0], &f->seekers[1]};
    uint32_t slices = 0;
    seeker->query.take = take;
    seeker->query.key = take_query_key(&seeker->query, store_registry(f->world.store));
    seeker->needs_proof = true;
    seeker->arrival = number;
    seeker->since_index = store_applied(f->world.store)->index;
    do {
        struct slice slice = {
            .seekers = &seeker,
            .seekers_count = 1,
            .holders = holders,
            .holders_count = number,
            .now = f->world.time,
            .now_us = f->now_us += 1000,
            .bytes_max = f->bytes_max,
            .orders = (uint64_t)store_state_count(f->world.store, 0, seeker->query.state)};
        struct store_view *view = store_view_begin(f->world.store);
        search_run(f->search, view, &slice);
        store_view_end(view);
        f->bytes = slice.bytes;
        assert_true(++slices < 4000);
        if (f->after_slice != NULL) {
            f->after_slice(f, slices);
        }
    } while (seeker->result == SEARCH_UNFINISHED);
    return slices;
}

/* Executes the entry as the event loop does, so that takes also yield. */
static struct command_result
submit_on_loop(struct world *world, const struct command *command)
{
    struct apply_results results;
    world_encode(world, &world->entry, command, 1);
    if (!apply_light(world->apply, buf_bytes(&world->entry))) {
        return world_submit(world, command, 1).commands[0];
    }
    if (!apply_try(world->apply, ++world->index, world->term, buf_bytes(&world->entry),
                   &world->arena, &results)) {
        apply_resume(world->apply, &results);
    }
    apply_commit(world->apply);
    return results.commands[0];
}

/* Returns the ids of the taken orders, each followed by a space. */
static const char *
submit_take(struct fixture *f, struct take take)
{
    const struct command command = {.kind = COMMAND_TAKE, .take = &take};
    const struct command_result result = submit_on_loop(&f->world, &command);
    struct buf ids = {0};
    assert_false(result.failed);
    for (uint32_t i = 0; i < result.outcomes_count; i++) {
        buf_format(&ids, "%.*s ", BYTES_FORMAT(result.outcomes[i].receipt.id));
    }
    buf_put_u8(&ids, 0);
    struct bytes copy = arena_copy(&f->arena, buf_bytes(&ids));
    buf_free(&ids);
    return (const char *)copy.data;
}

static const char *
execute(struct fixture *f, uint32_t number)
{
    const struct seeker *seeker = &f->seekers[number];
    struct take take = seeker->query.take;
    take.candidates = seeker->result == SEARCH_FOUND ? buf_bytes(&seeker->items) : bytes_text("");
    return submit_take(f, take);
}

static void
put_capacity(struct fixture *f, const char *kind, const char *name, int64_t capacity)
{
    const struct command command = {.kind = COMMAND_RESOURCE,
                                    .resource_kind = bytes_text(kind),
                                    .resource_name = bytes_text(name),
                                    .capacity = capacity};
    assert_int_equal(world_outcome(&f->world, &command)->error, QO_OK);
}

/* Appends one of `variants` numbers to the attributes of each order. */
static void
create_backlog(struct fixture *f, const char *attributes, int variants)
{
    for (int i = 0; i < BACKLOG; i++) {
        char id[16], list[64];
        (void)snprintf(id, sizeof id, "b%d", i);
        (void)snprintf(list, sizeof list, "%s%d", attributes, i % variants);
        assert_applied(world_create(&f->world, id, "task", list, NULL));
    }
}

/* -- Scenarios --------------------------------------------------------------------------------- */

static void
misses_are_scanned_once_and_need_no_memory(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    create_backlog(&f, "place=p", 9);
    struct take take = take_of(&f, "plain", "place=south", 1);
    take.attributes = list_of(&f.arena, "note=one");
    assert_true(search_for(&f, 0, take) >= BACKLOG / SLICE_ROWS);
    assert_in_range(f.bytes, 1, 1024);

    assert_applied(world_send(&f.world, "b4000", "edit", "place=south", NULL));
    take.attributes = list_of(&f.arena, "note=two");
    take.actor = bytes_text("another");
    assert_int_equal(search_for(&f, 0, take), 1);
    assert_string_equal(execute(&f, 0), "b4000 ");
    fixture_close(&f);
}

static void
a_checked_value_has_its_own_skips(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    put_capacity(&f, "tool", "axe", 0);
    assert_applied(world_create(&f.world, "a", "task", "", NULL));
    struct take take = take_of(&f, "plain", "", 1);
    take.attributes = list_of(&f.arena, "tool=axe");
    (void)search_for(&f, 0, take);
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    take.attributes = list_of(&f.arena, "tool=saw");
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "a ");
    fixture_close(&f);
}

static void
a_search_stops_when_the_units_run_out(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    put_capacity(&f, "tool", "*", 0);
    create_backlog(&f, "tool=t", 2);
    const struct take take = take_of(&f, "take", "", 1);
    (void)search_for(&f, 0, take);
    put_capacity(&f, "tool", "t1", 1);
    assert_int_equal(search_for(&f, 0, take), 1);
    assert_int_equal(search_for(&f, 1, take), 1);
    assert_int_equal(f.seekers[1].result, SEARCH_CONTENDED);
    assert_string_equal(execute(&f, 0), "b1 ");
    assert_int_equal(search_for(&f, 0, take), 1);
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    assert_applied(world_send(&f.world, "b1", "end", "", NULL));
    assert_int_equal(search_for(&f, 0, take), 1);
    assert_string_equal(execute(&f, 0), "b3 ");
    fixture_close(&f);
}

static void
a_full_cache_forgets_no_order(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, QO_KIB(64u));
    create_backlog(&f, "gate=g", BACKLOG);
    const struct take take = take_of(&f, "take", "", 1);
    (void)search_for(&f, 0, take);
    assert_in_range(f.bytes, f.bytes_max / 2, f.bytes_max);

    assert_applied(world_create(&f.world, "new", "task", "", NULL));
    assert_int_equal(search_for(&f, 0, take), 1);
    assert_string_equal(execute(&f, 0), "new ");
    assert_applied(world_create(&f.world, "g5000", "gate", "", NULL));
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "b5000 ");
    fixture_close(&f);
}

static void
units_that_arrive_during_a_proposal_go_to_the_older_claim(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    put_capacity(&f, "bench", "oak", 0);
    assert_applied(world_create(&f.world, "old", "task", "bench=oak tool=saw", NULL));
    assert_applied(world_create(&f.world, "new", "task", "tool=saw", NULL));
    const struct take take = take_of(&f, "take", "", 1);
    (void)search_for(&f, 0, take);
    assert_int_equal(f.seekers[0].result, SEARCH_FOUND);
    put_capacity(&f, "bench", "oak", 1);
    assert_string_equal(execute(&f, 0), "");

    put_capacity(&f, "tool", "saw", 2);
    (void)search_for(&f, 0, take);
    (void)search_for(&f, 1, take);
    assert_int_equal(f.seekers[1].result, SEARCH_FOUND);
    put_capacity(&f, "tool", "saw", 0);
    assert_string_equal(execute(&f, 0), "");
    put_capacity(&f, "tool", "saw", 1);
    assert_string_equal(execute(&f, 1), "");
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "old ");
    fixture_close(&f);
}

static void
create_claim(struct fixture *f, const char *id, uint8_t name, uint8_t units)
{
    const uint8_t map[] = {0x81, 0xa1, name, units};
    struct buf buf = {0};
    struct attributes_builder list = attributes_build(&buf);
    attributes_append(&list, bytes_text("units"), VALUE_MAP, bytes_make(map, sizeof map));
    struct operation operation = create_of(id, "task", attributes_built(&list));
    const struct command command = command_of(&operation, 1, NULL);
    assert_applied(world_outcome(&f->world, &command));
    buf_free(&buf);
}

static void
only_units_that_suffice_for_an_older_claim_void_a_take(void **state)
{
    (void)state;
    static const struct {
        uint32_t limit;
        int64_t capacity;
        const char *taken;
    } cases[] = {{1, 49, "one "}, {1, 50, ""}, {2, 19, "one two "}, {2, 20, ""}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fixture f;
        fixture_open(&f, SIZE_MAX);
        put_capacity(&f, "stock", "*", 5);
        create_claim(&f, "medium", 'a', 50);
        create_claim(&f, "large", 'a', 100);
        create_claim(&f, "one", 'b', 1);
        create_claim(&f, "small", 'a', 20);
        create_claim(&f, "two", 'a', 1);
        (void)search_for(&f, 0, take_of(&f, "plain", "", cases[i].limit));
        assert_int_equal(seeker_count(&f.seekers[0]), cases[i].limit);
        put_capacity(&f, "stock", "a", cases[i].capacity);
        assert_string_equal(execute(&f, 0), cases[i].taken);
        fixture_close(&f);
    }
}

static void
too_few_units_cause_no_rescan(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    put_capacity(&f, "stock", "a", 5);
    for (int i = 0; i < 2 * SLICE_ROWS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "b%d", i);
        create_claim(&f, id, 'a', 100);
    }
    const struct take take = take_of(&f, "plain", "", 1);
    assert_true(search_for(&f, 0, take) > 1);
    create_claim(&f, "small", 'a', 20);
    for (int units = 0; units < 20; units++) {
        put_capacity(&f, "stock", "a", units);
        assert_int_equal(search_for(&f, 0, take), 1);
        assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    }
    put_capacity(&f, "stock", "a", 20);
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "small ");
    put_capacity(&f, "stock", "a", 120);
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "b0 ");
    fixture_close(&f);
}

static void
ping_gate(struct fixture *f, uint32_t slices)
{
    (void)slices;
    assert_applied(world_send(&f->world, "g0", "ping", "", NULL));
}

static void
open_gate_midway(struct fixture *f, uint32_t slices)
{
    (void)world_send(&f->world, "g0", slices == 5 ? "flip" : "ping", "", NULL);
}

static void
a_busy_blocker_neither_stalls_nor_reorders_the_queue(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    assert_applied(world_create(&f.world, "g0", "gate", "", NULL));
    assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
    create_backlog(&f, "gate=g0 size=", 1);
    f.after_slice = ping_gate;
    (void)search_for(&f, 0, take_of(&f, "take", "", 2));
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    f.after_slice = open_gate_midway;
    assert_int_equal(search_for(&f, 0, take_of(&f, "take", "gate=g0", 2)), 6);
    assert_string_equal(execute(&f, 0), "b0 b1 ");

    f.after_slice = ping_gate;
    (void)search_for(&f, 0, take_of(&f, "weigh", "", 1));
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    fixture_close(&f);
}

/* Changes more gates and waiting orders than a slice has rows. */
static void
change_many(struct fixture *f, uint32_t slices)
{
    for (int i = 0; i < SLICE_ROWS; i++) {
        char gate[16], task[16];
        (void)snprintf(gate, sizeof gate, "g%d", i);
        (void)snprintf(task, sizeof task, "b%d", SLICE_ROWS + i);
        assert_applied(slices == 0 ? world_create(&f->world, gate, "gate", "", NULL)
                                   : world_send(&f->world, gate, "ping", "", NULL));
        assert_applied(world_send(&f->world, task, "edit", "", NULL));
    }
}

static void
a_stream_of_changes_starves_no_order(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    create_backlog(&f, "gate=g", SLICE_ROWS);
    change_many(&f, 0);
    assert_applied(world_create(&f.world, "last", "task", "", NULL));
    f.after_slice = change_many;
    (void)search_for(&f, 0, take_of(&f, "weigh", "", 1));
    assert_string_equal(execute(&f, 0), "last ");
    fixture_close(&f);
}

static void
alternate_resources(struct fixture *f, uint32_t slices)
{
    put_capacity(f, "bench", "oak", slices % 2);
    put_capacity(f, "tool", "t0", 1 - slices % 2);
}

static void
alternating_blockers_starve_no_order(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    alternate_resources(&f, 0);
    create_backlog(&f, "bench=oak tool=t", 1);
    f.after_slice = alternate_resources;
    (void)search_for(&f, 0, take_of(&f, "take", "", 1));
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    assert_applied(world_create(&f.world, "last", "task", "tool=saw", NULL));
    (void)search_for(&f, 0, take_of(&f, "take", "", 1));
    f.after_slice = NULL;
    put_capacity(&f, "bench", "oak", 0);
    put_capacity(&f, "tool", "t0", 0);
    assert_string_equal(execute(&f, 0), "last ");
    put_capacity(&f, "bench", "oak", 1);
    put_capacity(&f, "tool", "t0", 1);
    (void)search_for(&f, 0, take_of(&f, "take", "", 1));
    assert_string_equal(execute(&f, 0), "b0 ");
    fixture_close(&f);
}

/* The backlog waits for a gate, or for a unique value. */
static void
the_backlog_of_one_blocker_is_not_rescanned(void **state)
{
    (void)state;
    for (int is_unique = 0; is_unique <= 1; is_unique++) {
        struct fixture f;
        fixture_open(&f, SIZE_MAX);
        assert_applied(world_create(&f.world, "g0", "gate", "used=1", NULL));
        create_backlog(&f, is_unique ? "key=k" : "gate=g", 1);
        const struct take take = take_of(&f, "take", "", 10);
        (void)search_for(&f, 0, take);
        assert_string_equal(execute(&f, 0), "b0 ");
        (void)search_for(&f, 0, take);

        assert_applied(world_send(&f.world, "b0", "end", "", NULL));
        assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
        assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
        assert_applied(world_create(&f.world, "other", "task", "", NULL));
        assert_int_equal(search_for(&f, 0, take), 1);
        assert_string_equal(execute(&f, 0), is_unique ? "b1 other " : "b1 b2 other ");
        fixture_close(&f);
    }
}

static void
a_rescan_finds_an_order_behind_one_that_stays_blocked(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    assert_applied(world_create(&f.world, "g0", "gate", "used=1", NULL));
    assert_applied(world_create(&f.world, "never", "task", "gate=g0 size=9", NULL));
    assert_applied(world_create(&f.world, "fits", "task", "gate=g0 size=7", NULL));
    const struct take take = take_of(&f, "weigh", "", 1);
    (void)search_for(&f, 0, take);
    assert_int_equal(f.seekers[0].result, SEARCH_NONE);
    assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
    assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "fits ");
    fixture_close(&f);
}

static void
only_a_take_that_finds_nothing_forces_a_rescan(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    assert_applied(world_create(&f.world, "g0", "gate", "used=1", NULL));
    create_backlog(&f, "gate=g0 size=1", 1);
    assert_applied(world_create(&f.world, "fits", "task", "gate=g0 size=7", NULL));
    const struct take take = take_of(&f, "weigh", "", 1);
    (void)search_for(&f, 0, take);
    f.now_us = 0;
    uint32_t rescans = 0;
    for (int i = 0; i < 10; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "job%d", i);
        assert_applied(world_create(&f.world, id, "task", "", NULL));
        ping_gate(&f, 0);
        rescans += search_for(&f, 0, take) > 1;
        assert_memory_equal(execute(&f, 0), id, strlen(id));
        f.now_us = 0; /* So that the rate limit admits no further rescan. */
    }
    assert_int_equal(rescans, 1);
    assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
    assert_applied(world_send(&f.world, "g0", "flip", "", NULL));
    (void)search_for(&f, 0, take);
    assert_string_equal(execute(&f, 0), "fits ");
    fixture_close(&f);
}

static void
a_restock_of_many_resources_costs_one_scan(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SIZE_MAX);
    put_capacity(&f, "tool", "*", 0);
    create_backlog(&f, "bench=oak tool=t", BACKLOG);
    uint32_t first = search_for(&f, 0, take_of(&f, "take", "", 1));
    put_capacity(&f, "bench", "oak", 0);
    put_capacity(&f, "tool", "*", 1);
    assert_in_range(search_for(&f, 0, take_of(&f, "take", "", 1)), first / 2, 2 * first);
    fixture_close(&f);
}

/* -- Against a scan ---------------------------------------------------------------------------- */

static void
random_attributes(uint64_t *prng, int64_t now, struct buf *out)
{
    static const char *const names[] = {"bench=r", "gate=g", "key=k", "place=p", "size=", "tool=r"};
    buf_format(out, "after=%lld", (long long)now + (long long)seed_below(prng, 100));
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (seed_below(prng, 3) == 0) {
            buf_format(out, " %s%d", names[i], 3 + (int)seed_below(prng, 3));
        }
    }
    buf_put_u8(out, 0);
}

static void
random_change(struct fixture *f, uint64_t prng, int step)
{
    static const char *const resources[] = {"r3", "r4", "r5", "*"}, *const gates[] = {"g3", "g4",
                                                                                      "g5"};
    struct buf list = {0};
    char id[16];
    uint64_t kind = seed_below(&prng, 20);
    (void)snprintf(id, sizeof id, "t%d", step / 20 + (int)seed_below(&prng, ORDERS));
    random_attributes(&prng, ++f->world.time, &list);
    if (kind < 4) {
        (void)world_create(&f->world, id, "task", (const char *)list.data, NULL);
    } else if (kind < 7) {
        (void)world_send(&f->world, id, "edit", (const char *)list.data, NULL);
    } else if (kind < 16) {
        (void)world_send(&f->world, id, kind < 15 ? "back" : "end", "", NULL);
    } else if (kind < 18) {
        const char *name = resources[seed_below(&prng, 4)];
        put_capacity(f, kind == 16 ? "tool" : "bench", name, (int64_t)seed_below(&prng, 4));
    } else {
        const char *gate = gates[seed_below(&prng, 3)];
        (void)world_send(&f->world, gate, "flip", "", NULL);
        (void)world_create(&f->world, gate, "gate", "", NULL);
    }
    buf_free(&list);
}

/* Searches for some concurrent takes, of which the last ones may never be proposed. Returns how
 * many have taken orders. */
static uint32_t
compare_takes(struct fixture *f, struct fixture *oracle, uint64_t *prng)
{
    uint32_t count = 1 + (uint32_t)seed_below(prng, SEEKERS), served = 0;
    for (uint32_t i = 0; i < count; i++) {
        static const char *const events[] = {"timed", "weigh", "weigh", "take", "take", "take"};
        const char *event = events[seed_below(prng, sizeof events / sizeof events[0])];
        const char *match = seed_below(prng, 3) == 0 ? "place=p3" : "";
        (void)search_for(f, i, take_of(f, event, match, 1 + (uint32_t)seed_below(prng, 3)));
    }
    assert_int_not_equal(f->seekers[0].result, SEARCH_CONTENDED);
    count = (uint32_t)seed_below(prng, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        const char *ids = execute(f, i);
        assert_string_equal(ids, submit_take(oracle, f->seekers[i].query.take));
        assert_int_equal(*ids != '\0', f->seekers[i].result == SEARCH_FOUND);
        served += *ids != '\0';
    }
    return served;
}

static void
takes_the_same_orders_as_a_scan(void **state)
{
    (void)state;
    static const size_t limits[] = {SIZE_MAX, 4096, 0};
    uint64_t prng = seed_init();
    uint32_t served = 0;
    for (int round = 0; round < 3; round++) {
        struct fixture f, oracle;
        fixture_open(&f, limits[round]);
        fixture_open(&oracle, 0);
        for (int step = 0; step < 1500; step++) {
            uint64_t seed = seed_next(&prng);
            random_change(&f, seed, step);
            random_change(&oracle, seed, step);
            served += seed_below(&prng, 5) == 0 ? compare_takes(&f, &oracle, &prng) : 0;
        }
        const struct digest own = apply_digest(f.world.apply),
                            scanned = apply_digest(oracle.world.apply);
        assert_memory_equal(&own, &scanned, sizeof own);
        fixture_close(&f);
        fixture_close(&oracle);
    }
    assert_true(served > 50);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(misses_are_scanned_once_and_need_no_memory),
        cmocka_unit_test(a_checked_value_has_its_own_skips),
        cmocka_unit_test(a_search_stops_when_the_units_run_out),
        cmocka_unit_test(a_full_cache_forgets_no_order),
        cmocka_unit_test(units_that_arrive_during_a_proposal_go_to_the_older_claim),
        cmocka_unit_test(only_units_that_suffice_for_an_older_claim_void_a_take),
        cmocka_unit_test(too_few_units_cause_no_rescan),
        cmocka_unit_test(a_busy_blocker_neither_stalls_nor_reorders_the_queue),
        cmocka_unit_test(a_stream_of_changes_starves_no_order),
        cmocka_unit_test(alternating_blockers_starve_no_order),
        cmocka_unit_test(the_backlog_of_one_blocker_is_not_rescanned),
        cmocka_unit_test(a_rescan_finds_an_order_behind_one_that_stays_blocked),
        cmocka_unit_test(only_a_take_that_finds_nothing_forces_a_rescan),
        cmocka_unit_test(a_restock_of_many_resources_costs_one_scan),
        cmocka_unit_test(takes_the_same_orders_as_a_scan),
    };
    return cmocka_run_group_tests_name("queues/search", tests, NULL, NULL);
}
