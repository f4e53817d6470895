/*
 * Goal: the event loop may execute a log entry itself if the entry is *light*. An entry counts as
 *     light only if executing it reads nothing from the store and does not wait. Asking whether an
 *     entry is light changes nothing.
 * Method: there is a scenario for each reason why an entry needs a read or takes too long. Then two
 *     nodes execute the same entries, and one of them asks before each entry whether it is light.
 *     The only mocked function is store_stalls() (with the linker's --wrap).
 */
#include "support/test.h"

#include "support.h"

bool __real_store_stalls(struct store *store);
bool __wrap_store_stalls(struct store *store);

static bool stalls; /* store/stalls_test.c tests the real function. */

bool
__wrap_store_stalls(struct store *store)
{
    return __real_store_stalls(store) || stalls;
}

static bool
commands_light(struct world *world, const struct command *commands, uint32_t count)
{
    struct buf entry = {0};
    world_encode(world, &entry, commands, count);
    bool light = apply_light(world->apply, buf_bytes(&entry));
    buf_free(&entry);
    return light;
}

static bool
operation_light(struct world *world, struct operation operation, const char *request_id)
{
    struct command command = command_of(&operation, 1, request_id);
    return commands_light(world, &command, 1);
}

static bool
go_light(struct world *world, const char *id, const char *request_id)
{
    return operation_light(world, transition_of(id, "go", BYTES_NONE), request_id);
}

static void
a_cached_order_is_enough(void **state)
{
    struct world world = world_with_machines();
    (void)state;
    assert_false(go_light(&world, "a", "r1")); /* An unknown order must be read from the store. */
    assert_applied(world_create(&world, "a", "loop", "", "r0"));
    assert_true(go_light(&world, "a", "r1"));
    assert_true(go_light(&world, "a", NULL));
    uint64_t misses = apply_counters(world.apply).cache_misses;
    assert_applied(world_send(&world, "a", "go", "", "r1"));
    assert_int_equal(apply_counters(world.apply).cache_misses, misses);
    /* The machine refuses this event, which needs no read either. */
    assert_true(operation_light(&world, transition_of("a", "go", BYTES_NONE), "r2"));

    world_stop(&world);
    world_start(&world);
    assert_false(go_light(&world, "a", "r2"));
    world_close(&world);
}

static void
an_entry_that_needs_reads_is_not_light(void **state)
{
    struct world world = world_with_machines();
    struct arena arena = {0};
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", "r0"));
    assert_applied(world_create(&world, "s", "shop", "key=k", NULL));
    assert_false(operation_light(&world, create_of("b", "loop", BYTES_NONE), NULL));
    /* The event with the request id r0 must be read, to compare the requests. */
    assert_false(go_light(&world, "a", "r0"));
    assert_false(operation_light(&world, transition_of("s", "touch", BYTES_NONE), NULL));

    struct operation two[] = {transition_of("a", "go", BYTES_NONE),
                              transition_of("a", "back", BYTES_NONE)};
    struct command both = command_of(two, 2, NULL);
    struct command timer = timer_of("a", 1, world.time);
    assert_false(commands_light(&world, &both, 1));
    assert_false(commands_light(&world, &timer, 1));
    arena_free(&arena);
    world_close(&world);
}

static void
an_entry_is_light_if_all_its_commands_are(void **state)
{
    struct world world = world_with_machines();
    struct operation known = transition_of("a", "go", BYTES_NONE);
    struct operation unknown = transition_of("b", "go", BYTES_NONE);
    struct command commands[QO_LIGHT_ENTRY_COMMANDS_MAX + 1];
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", "r0"));
    for (uint32_t i = 0; i <= QO_LIGHT_ENTRY_COMMANDS_MAX; i++) {
        commands[i] = command_of(&known, 1, NULL);
    }
    assert_true(commands_light(&world, commands, QO_LIGHT_ENTRY_COMMANDS_MAX));
    assert_false(commands_light(&world, commands, QO_LIGHT_ENTRY_COMMANDS_MAX + 1));
    commands[1] = command_of(&unknown, 1, NULL);
    assert_true(commands_light(&world, commands, 1));
    assert_false(commands_light(&world, commands, 2));
    world_close(&world);
}

/* An order's record has fingerprints (short hashes) of its last request ids. The fingerprints of
 * older ids are in pages (apply/request_ids/pages.h), which may be in the cache or not. */
static void
an_order_with_cached_pages_is_light(void **state)
{
    struct world world = world_with_machines();
    char request_id[16];
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", "r1"));
    for (uint32_t version = 2; version <= 4 * QO_FINGERPRINTS_MAX; version++) {
        bool spills = version % QO_FINGERPRINTS_MAX == 1;
        assert_true(go_light(&world, "a", "new") != spills);
        (void)snprintf(request_id, sizeof request_id, "r%u", version);
        uint64_t misses = apply_counters(world.apply).cache_misses;
        const char *event = version % 2 == 0 ? "go" : "back";
        assert_applied(world_send(&world, "a", event, "", request_id));
        assert_true(spills || apply_counters(world.apply).cache_misses == misses);
    }
    assert_applied(world_send(&world, "a", "back", "", "r0"));
    /* A page has the fingerprint of r5, so the event with this request id must be read. */
    assert_false(go_light(&world, "a", "r5"));
    assert_true(go_light(&world, "a", "new"));

    world_stop(&world);
    world_start(&world);
    assert_applied(world_send(&world, "a", "go", "", NULL)); /* Loads the record, but no page. */
    assert_false(go_light(&world, "a", "new"));
    assert_true(go_light(&world, "a", NULL));
    assert_applied(world_send(&world, "a", "back", "", "r6x"));
    assert_true(go_light(&world, "a", "new"));
    world_close(&world);
}

/* The record has a slot for the fingerprint of each of the order's last QO_FINGERPRINTS_MAX
 * versions. Before the first slot is reused, all these fingerprints are appended to a page. That
 * page must be read first, so the entry is not light. */
static void
a_version_that_writes_a_page_is_not_light(void **state)
{
    struct world world = world_with_machines();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", "r0"));
    for (uint32_t version = 2; version <= QO_FINGERPRINTS_MAX + 2; version++) {
        bool spills = version == QO_FINGERPRINTS_MAX + 1;
        assert_true(go_light(&world, "a", NULL) != spills);
        assert_applied(world_send(&world, "a", version % 2 == 0 ? "go" : "back", "", NULL));
    }
    world_close(&world);
}

static void
large_and_damaged_entries_are_not_light(void **state)
{
    struct world world = world_with_machines();
    struct buf entry = {0};
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    struct operation operation = transition_of("a", "go", BYTES_NONE);
    struct command command = command_of(&operation, 1, NULL);
    world_encode(&world, &entry, &command, 1);
    assert_true(apply_light(world.apply, buf_bytes(&entry)));
    assert_false(apply_light(world.apply, bytes_make(entry.data, entry.size - 1)));
    entry.data[entry.size / 2] ^= 1;
    assert_false(apply_light(world.apply, buf_bytes(&entry)));
    struct buf list = {0};
    struct attributes_builder builder = attributes_build(&list);
    uint8_t note[QO_LIGHT_ENTRY_BYTES_MAX] = {0xda, (sizeof note - 3) >> 8,
                                              (sizeof note - 3) & 255};
    memset(note + 3, 'x', sizeof note - 3);
    attributes_append(&builder, bytes_text("note"), VALUE_TEXT, bytes_make(note, sizeof note));
    operation.attributes = attributes_built(&builder);
    command = command_of(&operation, 1, NULL);
    assert_false(commands_light(&world, &command, 1));
    assert_applied(world_outcome(&world, &command));
    buf_free(&list);
    buf_free(&entry);
    world_close(&world);
}

static void
nothing_is_light_while_the_store_stalls(void **state)
{
    struct world world = world_with_machines();
    (void)state;
    assert_applied(world_create(&world, "a", "loop", "", NULL));
    assert_true(go_light(&world, "a", NULL));
    stalls = true;
    bool light = go_light(&world, "a", NULL);
    stalls = false;
    assert_false(light);
    assert_true(go_light(&world, "a", NULL));
    world_close(&world);
}

static void
asking_changes_nothing(void **state)
{
    enum { ENTRIES = 200 };
    struct world asked = world_with_machines(), other = world_with_machines();
    uint32_t light = 0;
    (void)state;
    assert_applied(world_create(&asked, "a", "loop", "", "r"));
    assert_applied(world_create(&other, "a", "loop", "", "r"));
    for (uint32_t i = 0; i < ENTRIES; i++) {
        char request_id[16];
        (void)snprintf(request_id, sizeof request_id, "r%u", i % 150);
        const char *event = i % 3 == 0 ? "go" : "back";
        light += go_light(&asked, "a", request_id);
        const struct outcome *first = world_send(&asked, "a", event, "", request_id);
        enum qo_error error = first->error;
        assert_int_equal(world_send(&other, "a", event, "", request_id)->error, error);
    }
    assert_in_range(light, 1, ENTRIES - 1);
    const struct applied_point *a = store_applied(asked.store), *b = store_applied(other.store);
    assert_memory_equal(&a->digest, &b->digest, sizeof a->digest);
    assert_int_equal(a->seq, b->seq);
    world_close(&asked);
    world_close(&other);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cached_order_is_enough),
        cmocka_unit_test(an_entry_that_needs_reads_is_not_light),
        cmocka_unit_test(an_entry_is_light_if_all_its_commands_are),
        cmocka_unit_test(an_order_with_cached_pages_is_light),
        cmocka_unit_test(a_version_that_writes_a_page_is_not_light),
        cmocka_unit_test(large_and_damaged_entries_are_not_light),
        cmocka_unit_test(nothing_is_light_while_the_store_stalls),
        cmocka_unit_test(asking_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
