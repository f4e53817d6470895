/*
 * Goal: an order whose state and attributes are only renamed behaves like its twin that was not
 *     migrated.
 * Method: two real stores get the same random commands for a random definition. One also gets
 *     versions with other names, and migrates half of its orders at random moments. It is swept and
 *     restarted, and both remove old orders. Their results, events, deadlines, stock, deliveries,
 *     lists and indexes must be equal. A name is a random letter and a digit, which identifies it.
 */
#include "support/test.h"

#include "apply/movements.h"
#include "feed/feed.h"
#include "keep_support.h"
#include "store/consumer.h"
#include "store/movement.h"
#include "support/seed.h"

enum { LIVE = 4, STATES = LIVE + 1, VERSIONS = 5, ORDERS = 24, STEPS = 600, LETTERS = 3 };
enum { WHO, CODE, TABLE, DUE, TRIES, ATTRIBUTES };
enum { PLAIN, RENAMING, TWINS };
enum { SWEEP_BLOCK = 1 << 14 };

struct names {
    char states[STATES][3], attributes[ATTRIBUTES][3];
};

struct twin {
    struct world world;
    struct buf seen;                /* Everything that the two must agree on. */
    uint64_t seq, versions[ORDERS]; /* The version that a worker has seen last. */
};

static struct names names[VERSIONS + 1];
static uint64_t migrations, timeouts, swept, removals;

static __attribute__((format(printf, 2, 3))) void
add(struct buf *out, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    buf_append(out, text, (size_t)size);
}

/* -- Definitions ------------------------------------------------------------------------------- */

static void
add_states(struct buf *out, const struct names *own, bool has_rules, uint64_t *shape)
{
    add(out, "states:\n  %s: {final: true}\n", own->states[LIVE]);
    for (int i = 0; i < LIVE; i++) {
        int seconds = 2 + (int)seed_below(shape, 9);
        uint64_t kind = seed_below(shape, has_rules ? 5 : 2);
        add(out, "  %s: {%s", own->states[i],
            has_rules && seed_below(shape, 2) ? "holds: [table], " : "");
        if (kind == 1) {
            add(out, "timeout: {after: %ds, event: next}", seconds);
        } else if (kind == 2) {
            add(out, "timeout: {at: %s + %ds, event: end}", own->attributes[DUE], seconds);
        } else if (kind > 2) {
            add(out,
                "timeouts: [{after: 1s, event: remind}, {at: %s, event: remind}, {after: %ds, "
                "event: end}]",
                own->attributes[DUE], seconds);
        }
        add(out, "}\n");
    }
}

static void
add_events(struct buf *out, const struct names *own, bool has_rules, uint64_t *shape)
{
    char live[32];
    (void)snprintf(live, sizeof live, "[%s, %s, %s, %s]", own->states[0], own->states[1],
                   own->states[2], own->states[3]);
    add(out, "events:\n  end: {from: %s, to: %s}\n  next:\n", live, own->states[LIVE]);
    for (int i = 0; i < LIVE; i++) {
        add(out, "    - {from: %s, to: %s}\n", own->states[i],
            own->states[i + 1 < LIVE ? i + 1 : (int)seed_below(shape, LIVE - 1)]);
    }
    add(out, "  edit: {from: %s, accepts: [%s]}\n  again: {from: %s, restart: true}\n", live,
        own->attributes[WHO], live);
    if (has_rules) {
        add(out, "  delay: {from: %s, set: {%s: now + 3s}}\n  create: {set: {%s: now + 4s}}\n",
            live, own->attributes[DUE], own->attributes[DUE]);
        add(out, "  remind: {from: %s, set: {%s: %s + 1}}\n", live, own->attributes[TRIES],
            own->attributes[TRIES]);
        add(out, "resources: {table: %s}\n", own->attributes[TABLE]);
    }
}

/* The same `shape` gives the same machine, with the names of the version. */
static struct buf
write_source(uint32_t version, uint64_t shape)
{
    const struct names *own = &names[version];
    struct buf out = {0};
    bool has_rules = shape % 4 != 0;
    add(&out, "machine: twin\nversion: %u\nkeep: 9s\ninitial: %s\nattributes:\n", version,
        own->states[0]);
    add(&out, "  %s: {type: integer, indexed: %s}\n", own->attributes[WHO],
        has_rules ? "true" : "false");
    add(&out, "  %s: {type: integer, unique: true, required: true, immutable: true}\n",
        own->attributes[CODE]);
    add(&out,
        "  %s: {type: string, required: true}\n  %s: {type: timestamp}\n  %s: {type: integer}\n",
        own->attributes[TABLE], own->attributes[DUE], own->attributes[TRIES]);
    add_states(&out, own, has_rules, &shape);
    add_events(&out, own, has_rules, &shape);
    add(&out, "migrate:\n  states:\n");
    for (int i = 0; i < STATES; i++) {
        add(&out, "    %s: %s\n", own[-1].states[i], own->states[i]);
    }
    add(&out, "  attributes:\n");
    for (int i = 0; i < ATTRIBUTES; i++) {
        add(&out, "    %s: %s\n", own[-1].attributes[i], own->attributes[i]);
    }
    buf_put_u8(&out, 0);
    return out;
}

static void
define(struct twin *twin, uint32_t version, uint64_t shape)
{
    struct buf source = write_source(version, shape);
    assert_true(world_define(&twin->world, (const char *)source.data)->changed);
    buf_free(&source);
}

/* Chooses the names, and a shape that the compiler accepts. Each fourth round has no rules. */
static uint64_t
choose_shape(uint64_t *seed, uint64_t round)
{
    struct machine_error error;
    for (int version = 0; version <= VERSIONS; version++) {
        for (int i = 0; i < STATES + ATTRIBUTES; i++) {
            char *name =
                i < STATES ? names[version].states[i] : names[version].attributes[i - STATES];
            name[0] = (char)('a' + seed_below(seed, LETTERS));
            name[1] = (char)('0' + i % STATES);
        }
    }
    for (int tries = 0; tries < 1000; tries++) {
        uint64_t shape = seed_next(seed) * 4 + round % 4;
        struct buf source = write_source(1, shape);
        struct buf compiled = {0};
        bool is_valid =
            machine_compile(bytes_text((const char *)source.data), &compiled, &error) == QO_OK;
        buf_free(&source);
        buf_free(&compiled);
        if (is_valid) {
            return shape;
        }
    }
    fail_msg("%s", error.why);
    return 0;
}

/* -- Observations ------------------------------------------------------------------------------ */

static const struct machine *
machine_of(struct twin *twin, uint16_t definition)
{
    return registry_get(store_registry(twin->world.store), REGISTRY_PUBLISHED, definition)->machine;
}

static void
see_values(struct twin *twin, uint16_t definition, uint16_t state, struct bytes values)
{
    const struct machine *machine = machine_of(twin, definition);
    add(&twin->seen, " in %c", machine_state_name(machine, state).data[1]);
    for (int i = 0; i < ATTRIBUTES; i++) {
        struct attribute one;
        if (attributes_find(values, bytes_text(names[machine_version(machine)].attributes[i]),
                            &one)) {
            add(&twin->seen, " %d=%x", i, hash_crc32c(one.value));
        }
    }
}

static void
see_events(struct twin *twin)
{
    const struct registry *registry = store_registry(twin->world.store);
    const struct bytes entered[LETTERS] = {bytes_text("a1"), bytes_text("b1"), bytes_text("c1")};
    const struct consumer_filters consumer = {.enters = {true, LETTERS, entered}};
    while (twin->seq < apply_applied(twin->world.apply)->seq) {
        struct buf buf = {0};
        struct buf stock = {0};
        struct event_record event;
        world_event(&twin->world, ++twin->seq, &buf, &event);
        if (consumer_accepts(&consumer, registry, REGISTRY_PUBLISHED, &event)) {
            add(&twin->seen, " delivered");
        }
        if (event.movements.data != NULL) {
            movements_put(&stock, MOVEMENTS_RESOURCES, event.movements, event.seq);
            add(&twin->seen, " stock %x", hash_crc32c(buf_bytes(&stock)));
        }
        if (!event.is_migration) {
            twin->versions[event.id.data[0] - 'A'] = event.version;
            add(&twin->seen, "\n%c gets %u at %lld", event.id.data[0], event.event,
                (long long)event.at);
            see_values(twin, event.definition, event.to, event.attributes);
        }
        buf_free(&stock);
        buf_free(&buf);
    }
}

static void
see_orders(struct twin *twin, struct store_view *view)
{
    int64_t counts[LETTERS * STATES] = {0};
    struct store_list *list = store_list_begin(view, 0, RECORD_NONE, 0);
    struct bytes id;
    struct bytes encoded;
    store_view_count(view, 0, counts);
    while (store_list_next(list, &id, &encoded)) {
        struct order_record record;
        char why[FEED_WHY_MAX];
        assert_true(order_record_decode(encoded, &record));
        add(&twin->seen, "\n%c since %lld until %lld", id.data[0], (long long)record.entered_at,
            (long long)record.deadline);
        see_values(twin, record.definition, record.state, record.attributes);
        counts[registry_get(store_registry(twin->world.store), REGISTRY_PUBLISHED,
                            record.definition)
                   ->state_numbers[record.state]]--;
        if (record.seq == twin->seq && !feed_verify_order(view, id, why)) {
            fail_msg("%s", why);
        }
    }
    store_list_end(list);
    for (int i = 0; i < LETTERS * STATES; i++) {
        assert_int_equal(counts[i], 0);
    }
}

static void
see_index(struct twin *twin, struct store_view *view, uint8_t who)
{
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(twin->world.store), REGISTRY_PUBLISHED, 0);
    for (uint32_t i = 0; i < indexes->count; i++) {
        const struct store_indexed place = {.attribute = indexes->items[i].number,
                                            .value = bytes_make(&who, 1)};
        struct store_matches *matches = store_matches_begin(view, &place, false);
        struct bytes id;
        struct bytes record;
        for (uint32_t looks = UINT32_MAX; store_matches_next(matches, &looks, &id, &record);) {
            add(&twin->seen, " finds %c", id.data[0]);
        }
        store_matches_end(matches);
    }
}

/* -- Steps ------------------------------------------------------------------------------------- */

static void
pass_time(struct twin *twin, int64_t us)
{
    struct world *world = &twin->world;
    struct arena arena = {0};
    struct store_deadline due;
    world->time += us;
    const struct deadline_place from = {world->time - us, 0};
    struct deadline_place next;
    while (store_scan_deadlines(world->store, from, world->time, &arena, &due, 1, &next) > 0) {
        const char id[] = {(char)due.id.data[0], 0};
        const struct command timer = timer_of(id, due.entered_version, due.deadline);
        timeouts += world_submit(world, &timer, 1).events_count;
    }
    arena_free(&arena);
}

static int
compare_words(const void *a, const void *b)
{
    return strcmp(a, b);
}

static struct bytes
new_values(uint64_t *choice, struct arena *arena)
{
    char words[3][16];
    char text[64];
    (void)snprintf(words[0], sizeof words[0], "%s=%u", names[1].attributes[WHO],
                   (uint8_t)seed_below(choice, 3));
    (void)snprintf(words[1], sizeof words[1], "%s=%u", names[1].attributes[CODE],
                   (uint8_t)seed_below(choice, 50));
    (void)snprintf(words[2], sizeof words[2], "%s=t%u", names[1].attributes[TABLE],
                   (uint8_t)seed_below(choice, 30));
    qsort(words, 3, sizeof words[0], compare_words);
    (void)snprintf(text, sizeof text, "%s,%s,%s", words[0], words[1], words[2]);
    return list_of(arena, text);
}

/* Creates or imports a random order, or else sends it an event. */
static void
send_command(struct twin *twin, uint64_t choice)
{
    static const char *const events[] = {"edit", "next", "next", "again", "delay", "end"};
    const char id[] = {(char)('A' + seed_below(&choice, ORDERS)), 0};
    struct arena arena = {0};
    struct buf buf = {0};
    struct order_record record;
    struct operation operation = create_of(id, "twin", new_values(&choice, &arena));
    uint64_t event = seed_below(&choice, sizeof events / sizeof events[0]);
    operation.machine_version = 1;
    if (world_record(&twin->world, id, &buf, &record)) {
        char who[16];
        (void)snprintf(who, sizeof who, "%s=%u",
                       names[machine_version(machine_of(twin, record.definition))].attributes[WHO],
                       (uint8_t)seed_below(&choice, 3));
        operation =
            transition_of(id, events[event], event == 0 ? list_of(&arena, who) : BYTES_NONE);
        operation.has_expect_version = true;
        operation.expect_version = twin->versions[id[0] - 'A'];
    } else if (event == 0) {
        operation.state = bytes_text(names[1].states[seed_below(&choice, LIVE)]);
        operation.since = twin->world.time - 5 * SECOND;
    }
    const struct command command = command_of(&operation, 1, NULL);
    add(&twin->seen, "%s", error_code(world_outcome(&twin->world, &command)->error));
    buf_free(&buf);
    arena_free(&arena);
}

static void
migrate_one(struct twin *twin, uint32_t version, uint64_t *seed)
{
    const char id[] = {(char)('A' + seed_below(seed, ORDERS / 2)), 0};
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(id),
                                  .machine = bytes_text("twin"),
                                  .machine_version = 1 + (uint32_t)seed_below(seed, version)};
    const struct command command = command_of(&operation, 1, NULL);
    const struct outcome *outcome = world_outcome(&twin->world, &command);
    assert_null(outcome->hazards);
    migrations += outcome->error == QO_OK;
}

/* The sweeper works only on blocks of events that are complete. */
static void
close_block(struct twin *twin)
{
    static struct command commands[QO_ENTRY_COMMANDS_MAX];
    static struct operation note;
    note = transition_of("filler", "start", BYTES_NONE);
    (void)world_define(&twin->world,
                       "machine: job\nversion: 1\ninitial: A\nstates: {A: {}, B: {final: "
                       "true}}\nevents: {start: {from: A}, end: {from: A, to: B}}");
    (void)world_create(&twin->world, "filler", "job", "", NULL);
    for (uint32_t i = 0; i < QO_ENTRY_COMMANDS_MAX; i++) {
        commands[i] = command_of(&note, 1, NULL);
    }
    for (uint32_t i = 0; i < SWEEP_BLOCK / QO_ENTRY_COMMANDS_MAX; i++) {
        (void)world_submit(&twin->world, commands, QO_ENTRY_COMMANDS_MAX);
    }
    twin->seq = apply_applied(twin->world.apply)->seq;
}

static const char *
take_step(struct twin *twin, uint64_t choice)
{
    buf_clear(&twin->seen);
    pass_time(twin, 1 + (int64_t)seed_below(&choice, SECOND / 4));
    see_events(twin);
    send_command(twin, choice);
    see_events(twin);
    removals += seed_below(&choice, 10) == 0 && remove_old(&twin->world, "twin");
    struct store_view *view = store_view_begin(twin->world.store);
    see_orders(twin, view);
    see_index(twin, view, (uint8_t)seed_below(&choice, 3));
    store_view_end(view);
    buf_put_u8(&twin->seen, 0);
    return (const char *)twin->seen.data;
}

static void
play_round(uint64_t *seed, uint64_t round)
{
    static const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    struct twin twins[TWINS] = {{.seq = 0}, {.seq = 0}};
    struct twin *renaming = &twins[RENAMING];
    uint64_t shape = choose_shape(seed, round);
    uint32_t version = 1;
    for (int i = 0; i < TWINS; i++) {
        world_open(&twins[i].world, 0);
        twins[i].world.time = DAY;
        (void)world_outcome(&twins[i].world, &raise);
        define(&twins[i], 1, shape);
    }
    for (int step = 1; step <= STEPS; step++) {
        if (step % 200 == 0) {
            close_block(renaming);
        }
        if (version < VERSIONS && seed_below(seed, 50) == 0) {
            define(renaming, ++version, shape);
        }
        migrate_one(renaming, version, seed);
        swept += step % 20 == 0 ? store_sweep(renaming->world.store, UINT32_MAX) : 0;
        if (step % 250 == 0) {
            world_reopen(&renaming->world);
        }
        uint64_t choice = seed_next(seed);
        assert_string_equal(take_step(&twins[PLAIN], choice), take_step(renaming, choice));
    }
    for (int i = 0; i < TWINS; i++) {
        world_close(&twins[i].world);
        buf_free(&twins[i].seen);
    }
}

static void
twins_stay_equal(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    for (uint64_t round = 1; round <= SEED_ROUNDS(12); round++) {
        play_round(&seed, round);
    }
    assert_true(migrations > 10 && timeouts > 10 && swept > 0 && removals > 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(twins_stay_equal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
