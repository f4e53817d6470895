/*
 * Goal: the metric of the oldest order in each state is right while orders come and go, also for
 *     imported orders, and the work and the number of states are bounded.
 * Method: a real store, with more imported orders than one search reads.
 */
#include "support/test.h"

#include "apply/hazards.h"
#include "common/level.h"
#include "orders/ages.h"
#include "unit/apply/support.h"

enum { NO_ORDER = -1, NO_VALUE = -2 };

static const char *const source = "machine: parcel\n"
                                  "version: 1\n"
                                  "initial: PACKED\n"
                                  "states: {PACKED: {}, SENT: {}, DONE: {final: true}}\n"
                                  "events:\n"
                                  "  label: {from: PACKED}\n"
                                  "  send: {from: PACKED, to: SENT}\n"
                                  "  end: {from: SENT, to: DONE}\n";

static struct state_ages *
open_with_parcels(struct world *world)
{
    const struct command raise = {.kind = COMMAND_LEVEL, .level = LEVEL_NEWEST};
    world_open(world, 0);
    (void)world_outcome(world, &raise);
    assert_true(world_define(world, source)->changed);
    return state_ages_new();
}

/* Runs one search, and returns its result for a state. */
static int64_t
search(struct state_ages *ages, struct world *world, const char *state)
{
    uint32_t count = 0;
    state_ages_search(ages, world->store);
    state_ages_publish(ages);
    const struct state_age *found = state_ages_get(ages, &count);
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(found[i].state, bytes_text(state))) {
            return found[i].has_order ? found[i].entered_at : NO_ORDER;
        }
    }
    return NO_VALUE;
}

/* Returns the time at which the order has entered its state. */
static int64_t
create(struct world *world, const char *id, int64_t since)
{
    struct operation operation = create_of(id, "parcel", BYTES_NONE);
    operation.since = since;
    const struct command command = command_of(&operation, 1, NULL);
    world->time += 1000;
    assert_applied(world_outcome(world, &command));
    return world_numbers(world, id).entered_at;
}

static int64_t
move(struct world *world, const char *id, const char *event)
{
    world->time += 1000;
    assert_applied(world_send(world, id, event, "", NULL));
    return world_numbers(world, id).entered_at;
}

static void
follows_the_oldest_order(void **state)
{
    struct world world;
    struct state_ages *ages = open_with_parcels(&world);
    (void)state;
    assert_int_equal(search(ages, &world, "PACKED"), NO_ORDER);
    int64_t first = create(&world, "p-1", 0);
    int64_t second = create(&world, "p-2", 0);
    (void)move(&world, "p-1", "label");
    assert_int_equal(search(ages, &world, "PACKED"), first);
    int64_t sent = move(&world, "p-1", "send");
    assert_int_equal(search(ages, &world, "PACKED"), second);
    assert_int_equal(search(ages, &world, "SENT"), sent);
    (void)move(&world, "p-1", "end");
    assert_int_equal(search(ages, &world, "SENT"), NO_ORDER);
    assert_int_equal(search(ages, &world, "DONE"), NO_VALUE);
    mem_free(ages);
    world_close(&world);
}

static void
finds_the_oldest_imported_order_in_steps(void **state)
{
    struct world world;
    struct state_ages *ages = open_with_parcels(&world);
    (void)state;
    int64_t native = create(&world, "native", 0);
    assert_int_equal(search(ages, &world, "PACKED"), native);
    for (int i = 0; i < STATE_AGES_READS_MAX; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "i-%d", i);
        (void)create(&world, id, native - 1 - i);
    }
    assert_int_equal(search(ages, &world, "PACKED"), native);
    assert_int_equal(search(ages, &world, "PACKED"), native - STATE_AGES_READS_MAX);

    /* The imported orders are not read again, so a single search reaches the other state too. */
    int64_t sent = move(&world, "i-0", "send");
    assert_int_equal(search(ages, &world, "SENT"), sent);
    (void)move(&world, "i-1999", "send");
    (void)search(ages, &world, "PACKED");
    assert_int_equal(search(ages, &world, "PACKED"), native - STATE_AGES_READS_MAX + 1);
    mem_free(ages);
    world_close(&world);
}

static void
migrate(struct world *world, const char *id)
{
    struct operation operation = {.kind = OPERATION_MIGRATE,
                                  .id = bytes_text(id),
                                  .machine = bytes_text("parcel"),
                                  .machine_version = 2,
                                  .accepted = 1U << HAZARD_ENTERS};
    const struct command command = command_of(&operation, 1, NULL);
    assert_applied(world_outcome(world, &command));
}

static void
follows_a_rename(void **state)
{
    struct world world;
    struct state_ages *ages = open_with_parcels(&world);
    (void)state;
    int64_t first = create(&world, "p-1", 0);
    int64_t second = create(&world, "p-2", 0);
    assert_true(world_define(&world, "machine: parcel\nversion: 2\ninitial: READY\n"
                                     "migrate: {states: {PACKED: READY}}\n"
                                     "states: {READY: {}, DONE: {final: true}}\n"
                                     "events: {end: {from: READY, to: DONE}}\n")
                    ->changed);
    assert_int_equal(search(ages, &world, "READY"), NO_ORDER);
    migrate(&world, "p-2");
    assert_int_equal(search(ages, &world, "READY"), second);
    assert_int_equal(search(ages, &world, "PACKED"), first);
    migrate(&world, "p-1");
    assert_int_equal(search(ages, &world, "READY"), first);
    assert_int_equal(search(ages, &world, "PACKED"), NO_ORDER);
    mem_free(ages);
    world_close(&world);
}

static void
the_number_of_states_is_limited(void **state)
{
    enum { STATES = 128 };
    struct world world;
    struct state_ages *ages = open_with_parcels(&world);
    uint32_t count = 0;
    (void)state;
    for (int machine = 0; machine < STATE_AGES_MAX / STATES; machine++) {
        char text[16384];
        int size = snprintf(text, sizeof text, "machine: m%d\nversion: 1\ninitial: S0\nstates:\n",
                            machine);
        for (int i = 0; i < STATES; i++) {
            size += snprintf(text + size, sizeof text - (size_t)size, "  S%d: {}\n", i);
        }
        size += snprintf(text + size, sizeof text - (size_t)size, "  S%d: {final: true}\nevents:\n",
                         STATES);
        for (int i = 0; i < STATES; i++) {
            size += snprintf(text + size, sizeof text - (size_t)size,
                             "  e%d: {from: S%d, to: S%d}\n", i, i, i + 1);
        }
        assert_true(world_define(&world, text)->changed);
    }
    assert_int_equal(search(ages, &world, "PACKED"), NO_ORDER);
    (void)state_ages_get(ages, &count);
    assert_int_equal(count, STATE_AGES_MAX);
    mem_free(ages);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_the_oldest_order),
        cmocka_unit_test(finds_the_oldest_imported_order_in_steps),
        cmocka_unit_test(follows_a_rename),
        cmocka_unit_test(the_number_of_states_is_limited),
    };
    return cmocka_run_group_tests_name("server/state_ages", tests, NULL, NULL);
}
